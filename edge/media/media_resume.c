/* Appends to resumable uploads in `media.dir`, and completes them. */
#include "edge/media/media_resume.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "edge/media/media_sum.h"
#include "mesh/file.h"

#define LOCK_ATTEMPTS 100
#define LOCK_PAUSE_MS 2

/* Locks the file and reads its status. The wait is short, because the holder may be an edge that has stalled. */
static mesh_err lock(int fd, struct stat *st)
{
    for (unsigned attempt = 1; flock(fd, LOCK_EX | LOCK_NB) != 0; attempt++) {
        if (errno != EWOULDBLOCK) {
            return MESH_IO;
        }
        if (attempt == LOCK_ATTEMPTS) {
            return MESH_AGAIN;
        }
        (void)poll(NULL, 0, LOCK_PAUSE_MS);
    }
    return fstat(fd, st) == 0 ? MESH_OK : MESH_IO;
}

static bool is_stored(const edge_media_dir *dir, const char *id)
{
    char name[EDGE_MEDIA_NAME_SIZE];
    edge_media_dir_path(id, "", name);
    return faccessat(dir->fd, name, F_OK, 0) == 0;
}

static bool predates_boot(const struct stat *st)
{
    const mesh_time now = mesh_clock_now(); /* the monotonic clock starts when the host does */
    return (mesh_ms)st->st_mtim.tv_sec * 1000 + st->st_mtim.tv_nsec / 1000000 < now.wall - now.mono;
}

static void name_part(const char *id, edge_media_part *part)
{
    *part = (edge_media_part){ .fd = -1, .is_kept = true };
    edge_media_dir_path(id, EDGE_MEDIA_RESUMABLE, part->name);
}

/* Discards the bytes of an open upload if they are unreliable, and completes it if it has all of them. */
static mesh_err settle(const edge_media_dir *dir, const char *id, uint64_t size, edge_media_part *part,
                       uint64_t *offset)
{
    struct stat st;
    if (fstat(part->fd, &st) == 0 && (uint64_t)st.st_size < size && !predates_boot(&st)) {
        *offset = (uint64_t)st.st_size;
        return MESH_OK;
    }
    const mesh_err err = lock(part->fd, &st);
    if (err != MESH_OK || is_stored(dir, id)) { /* `part` may then be a second name of the complete file */
        return err;
    }
    if (st.st_nlink == 0) {
        return MESH_NOT_FOUND;
    }
    if (predates_boot(&st)) {
        return ftruncate(part->fd, 0) == 0 ? MESH_OK : MESH_IO;
    }
    *offset = (uint64_t)st.st_size;
    return *offset == size ? edge_media_sum_finish(dir, id, part) : MESH_OK;
}

mesh_err edge_media_resume_offset(const edge_media_dir *dir, const char *id, uint64_t size, uint64_t *offset)
{
    edge_media_part part;
    name_part(id, &part);
    *offset = 0;
    part.fd = openat(dir->fd, part.name, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
    mesh_err err = part.fd >= 0 ? settle(dir, id, size, &part, offset) : errno == ENOENT ? MESH_OK : MESH_IO;
    edge_media_dir_drop(dir, &part);
    if (err != MESH_OK || !is_stored(dir, id)) {
        return err;
    }
    *offset = size;
    (void)unlinkat(dir->fd, part.name, 0);
    return edge_media_dir_sync(dir, id); /* the request that named the file may not have synced the name yet */
}

mesh_err edge_media_resume_open(const edge_media_dir *dir, const char *id, uint64_t missing, edge_media_part *part)
{
    name_part(id, part);
    if (!edge_media_dir_has_space(dir, missing)) {
        return MESH_NO_SPACE;
    }
    part->fd = edge_media_dir_create(dir, part->name, 0);
    return part->fd >= 0 ? MESH_OK : mesh_file_error();
}

mesh_err edge_media_resume_write(const edge_media_dir *dir, const edge_media_part *part, uint64_t at, mesh_slice bytes)
{
    struct stat st;
    if (bytes.size == 0) {
        return MESH_OK;
    }
    mesh_err err = edge_media_dir_has_space(dir, bytes.size) ? lock(part->fd, &st) : MESH_NO_SPACE;
    uint64_t end = err == MESH_OK ? (uint64_t)st.st_size : at;
    err = end < at ? MESH_NOT_FOUND : err;
    while (err == MESH_OK && end < at + bytes.size) {
        const ssize_t n = pwrite(part->fd, bytes.data + (end - at), at + bytes.size - end, (off_t)end);
        if (n < 0 && errno != EINTR) {
            err = errno == ENOSPC || errno == EDQUOT ? MESH_NO_SPACE : MESH_IO;
        }
        end += n > 0 ? (uint64_t)n : 0;
    }
    (void)flock(part->fd, LOCK_UN);
    return err;
}

/* Appends to resumable uploads in `media.dir`, and completes them. */
#include "edge/media/media_resume.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "edge/media/media_sum.h"
#include "mesh/base/num.h"
#include "mesh/os/file.h"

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

static uint64_t allocated(const struct stat *st)
{
    return (uint64_t)st->st_blocks * 512;
}

/* Returns the space that the upload needs and has not reserved. Compressed bytes occupy less than their size. */
static uint64_t unreserved(const edge_media_part *part, const struct stat *st)
{
    const uint64_t held = mesh_max(allocated(st), (uint64_t)st->st_size);
    return part->size > held ? part->size - held : 0;
}

/* The file must be locked, because a failure truncates it to the size in `st`. That frees the blocks after its end. */
static mesh_err reserve(const edge_media_dir *dir, const edge_media_part *part, const struct stat *st)
{
    if (edge_media_dir_reserve(dir, part->fd, part->size, unreserved(part, st))) {
        return MESH_OK;
    }
    (void)!ftruncate(part->fd, st->st_size);
    return MESH_NO_SPACE;
}

mesh_err edge_media_resume_open(const edge_media_dir *dir, const char *id, uint64_t size, edge_media_part *part)
{
    struct stat st;
    name_part(id, part);
    part->size = size;
    if (faccessat(dir->fd, part->name, F_OK, 0) != 0 && !edge_media_dir_has_space(dir, size)) {
        return MESH_NO_SPACE;
    }
    part->fd = edge_media_dir_create(dir, part->name, 0);
    if (part->fd < 0) {
        return mesh_file_error();
    }
    mesh_err err = lock(part->fd, &st);
    if (err == MESH_OK) {
        err = reserve(dir, part, &st);
    }
    (void)flock(part->fd, LOCK_UN);
    return err;
}

/* Writes the bytes that the locked file lacks. */
static mesh_err append(const edge_media_dir *dir, const edge_media_part *part, const struct stat *st, uint64_t at,
                       mesh_slice bytes)
{
    uint64_t end = (uint64_t)st->st_size;
    if (end < at) {
        return MESH_NOT_FOUND;
    }
    if (unreserved(part, st) > 0 && reserve(dir, part, st) != MESH_OK) {
        return MESH_NO_SPACE;
    }
    while (end < at + bytes.size) {
        const ssize_t n = pwrite(part->fd, bytes.data + (end - at), at + bytes.size - end, (off_t)end);
        if (n < 0 && errno != EINTR) {
            return errno == ENOSPC || errno == EDQUOT ? MESH_NO_SPACE : MESH_IO;
        }
        end += n > 0 ? (uint64_t)n : 0;
    }
    return MESH_OK;
}

mesh_err edge_media_resume_write(const edge_media_dir *dir, const edge_media_part *part, uint64_t at, mesh_slice bytes)
{
    struct stat st;
    if (bytes.size == 0) {
        return MESH_OK;
    }
    mesh_err err = lock(part->fd, &st);
    if (err == MESH_OK) {
        err = append(dir, part, &st, at, bytes);
    }
    (void)flock(part->fd, LOCK_UN);
    return err;
}

void edge_media_resume_release(const edge_media_dir *dir, const char *id, uint64_t offset)
{
    edge_media_part part;
    struct stat st;
    name_part(id, &part);
    part.fd = openat(dir->fd, part.name, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
    if (part.fd >= 0 && lock(part.fd, &st) == MESH_OK && (uint64_t)st.st_size <= offset &&
        allocated(&st) >= (uint64_t)(st.st_size + st.st_blksize)) {
        /* Truncating renews the mtime, so unreliable bytes must go now, unless they are those of the complete file. */
        const bool is_unreliable = predates_boot(&st) && !is_stored(dir, id);
        (void)!ftruncate(part.fd, is_unreliable ? 0 : st.st_size);
    }
    edge_media_dir_drop(dir, &part);
}

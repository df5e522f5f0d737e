/* Stores uploaded files in `media.dir`. */
#include "edge/media/media_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "mesh/base/rand.h"
#include "mesh/os/file.h"
#include "mesh/os/log.h"

static const char KEY[] = "key";
static const char PART[] = EDGE_MEDIA_PART;

/* ---- the directory and its key ---- */

static mesh_err read_key(edge_media_dir *dir)
{
    int fd = openat(dir->fd, KEY, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0) {
        return mesh_file_error();
    }
    ssize_t n = read(fd, dir->key, sizeof dir->key);
    (void)close(fd);
    return n == (ssize_t)sizeof dir->key ? MESH_OK : MESH_IO;
}

/* Writes a file under a temporary name first, because other edges may read or write it at the same time. */
static mesh_err publish(const edge_media_dir *dir, const char *name, mesh_slice bytes, bool replace)
{
    char draft[EDGE_MEDIA_NAME_SIZE];
    snprintf(draft, sizeof draft, "%s.%016" PRIx64, name, mesh_rand_seed());
    int fd = openat(dir->fd, draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return mesh_file_error();
    }
    bool good = write(fd, bytes.data, bytes.size) == (ssize_t)bytes.size && fsync(fd) == 0;
    good = good && (replace ? renameat(dir->fd, draft, dir->fd, name) == 0
                            : linkat(dir->fd, draft, dir->fd, name, 0) == 0 || errno == EEXIST);
    mesh_err err = good && fsync(dir->fd) == 0 ? MESH_OK : mesh_file_error();
    (void)close(fd);
    (void)unlinkat(dir->fd, draft, 0);
    return err;
}

/* Creates the signing key file. If several edges do this at the same time, all use the key of the first. */
static mesh_err make_key(edge_media_dir *dir)
{
    uint8_t key[EDGE_MEDIA_KEY];
    randombytes_buf(key, sizeof key);
    mesh_err err = publish(dir, KEY, (mesh_slice){ key, sizeof key }, false);
    sodium_memzero(key, sizeof key);
    return err;
}

mesh_err edge_media_dir_get(const edge_media_dir *dir, const char *name, size_t max, mesh_buf *bytes)
{
    int fd = openat(dir->fd, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0) {
        return errno == ENOENT ? MESH_NOT_FOUND : MESH_IO;
    }
    ssize_t n = read(fd, mesh_buf_grow(bytes, max), max);
    bytes->size -= max - (n > 0 ? (size_t)n : 0);
    (void)close(fd);
    return n >= 0 ? MESH_OK : MESH_IO;
}

mesh_err edge_media_dir_put(const edge_media_dir *dir, const char *name, const char *text)
{
    return publish(dir, name, (mesh_slice){ (const uint8_t *)text, strlen(text) }, true);
}

mesh_err edge_media_dir_open(const char *path, edge_media_dir *dir)
{
    *dir = (edge_media_dir){ .fd = -1 };
    mesh_err err = mesh_file_make_dirs(path);
    if (err == MESH_OK) {
        dir->fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        err = dir->fd < 0 ? mesh_file_error() : read_key(dir);
    }
    if (err == MESH_NOT_FOUND && dir->fd >= 0) {
        err = make_key(dir);
        err = err == MESH_OK ? read_key(dir) : err;
    }
    if (err != MESH_OK) {
        mesh_log(MESH_ERROR, "media_dir_unusable", "dir=%s error=%s", path, mesh_err_name(err));
        edge_media_dir_close(dir);
    }
    return err;
}

void edge_media_dir_close(edge_media_dir *dir)
{
    if (dir->fd >= 0) {
        (void)close(dir->fd);
    }
    sodium_memzero(dir->key, sizeof dir->key);
    dir->fd = -1;
}

/* ---- paths ---- */

void edge_media_dir_path(const char *id, const char *end, char name[EDGE_MEDIA_NAME_SIZE])
{
    snprintf(name, EDGE_MEDIA_NAME_SIZE, "%.2s/%.32s%s", id + EDGE_MEDIA_ID - 2, id, end);
}

mesh_err edge_media_dir_sync(const edge_media_dir *dir, const char *id)
{
    char subdir[3];
    snprintf(subdir, sizeof subdir, "%.2s", id + EDGE_MEDIA_ID - 2);
    int fd = openat(dir->fd, subdir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    mesh_err err = fd < 0 || fsync(fd) != 0 ? mesh_file_error() : MESH_OK;
    if (fd >= 0) {
        (void)close(fd);
    }
    return err;
}

int edge_media_dir_create(const edge_media_dir *dir, const char *name, int flags)
{
    int all = O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW | flags;
    int fd = openat(dir->fd, name, all, 0600);
    if (fd < 0 && errno == ENOENT) {
        char subdir[3];
        snprintf(subdir, sizeof subdir, "%.2s", name);
        if (mkdirat(dir->fd, subdir, 0700) == 0) {
            (void)fsync(dir->fd);
        } else if (errno != EEXIST) {
            return -1;
        }
        fd = openat(dir->fd, name, all, 0600);
    }
    return fd;
}

/* ---- uploads ---- */

bool edge_media_dir_has_space(const edge_media_dir *dir, uint64_t size)
{
    struct statvfs fs;
    return fstatvfs(dir->fd, &fs) != 0 || (uint64_t)fs.f_bavail * fs.f_frsize >= dir->free_min + size;
}

bool edge_media_dir_reserve(const edge_media_dir *dir, int fd, uint64_t size, uint64_t missing)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* two threads must not count the same free space */
    (void)pthread_mutex_lock(&lock);
    bool fits = edge_media_dir_has_space(dir, missing);
    if (fits && size > 0 && fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, (off_t)size) != 0) {
        fits = errno != ENOSPC && errno != EDQUOT;
    }
    (void)pthread_mutex_unlock(&lock);
    return fits;
}

static mesh_err begin_part(const edge_media_dir *dir, const char *id, edge_media_part *part)
{
    char end[sizeof PART + 16];
    snprintf(end, sizeof end, "%s%016" PRIx64, PART, mesh_rand_seed());
    edge_media_dir_path(id, end, part->name);
    part->fd = edge_media_dir_create(dir, part->name, O_EXCL);
    return part->fd < 0 ? mesh_file_error() : MESH_OK;
}

mesh_err edge_media_dir_begin(const edge_media_dir *dir, const char *id, uint64_t size, edge_media_part *part)
{
    *part = (edge_media_part){ .fd = -1 };
    mesh_err err = edge_media_dir_has_space(dir, size) ? begin_part(dir, id, part) : MESH_NO_SPACE;
    if (err != MESH_OK) {
        return err;
    }
    if (!edge_media_dir_reserve(dir, part->fd, size, size)) {
        edge_media_dir_drop(dir, part);
        return MESH_NO_SPACE;
    }
    return MESH_OK;
}

/* Writes and syncs the sum of `part` as another partial upload. Errors: MESH_NO_SPACE, MESH_IO. */
static mesh_err draft_sum(const edge_media_dir *dir, const char *id, const edge_media_part *part, edge_media_part *sum)
{
    mesh_err err = begin_part(dir, id, sum);
    if (err != MESH_OK) {
        return err;
    }
    errno = ENOSPC; /* the cause of a short write */
    bool good = write(sum->fd, part->sum.data, part->sum.size) == (ssize_t)part->sum.size && fdatasync(sum->fd) == 0;
    return good ? MESH_OK : mesh_file_error();
}

/* Of several uploads to one URL, only the one that names the file may name its sum. */
static bool name_upload(const edge_media_dir *dir, const char *id, const edge_media_part *part,
                        const edge_media_part *sum)
{
    char name[EDGE_MEDIA_NAME_SIZE];
    edge_media_dir_path(id, "", name);
    if (linkat(dir->fd, part->name, dir->fd, name, 0) != 0) {
        return errno == EEXIST;
    }
    edge_media_dir_path(id, EDGE_MEDIA_SUM, name);
    return sum->fd < 0 || renameat(dir->fd, sum->name, dir->fd, name) == 0;
}

mesh_err edge_media_dir_finish(const edge_media_dir *dir, const char *id, edge_media_part *part)
{
    edge_media_part sum = { .fd = -1 };
    mesh_err err = part->sum.size > 0 ? draft_sum(dir, id, part, &sum) : MESH_OK;
    if (err == MESH_OK && fdatasync(part->fd) != 0) {
        err = mesh_file_error();
        part->is_kept = false; /* a second sync would succeed without writing the lost pages */
    }
    if (err == MESH_OK) {
        err = name_upload(dir, id, part, &sum) ? edge_media_dir_sync(dir, id) : mesh_file_error();
    }
    if (err == MESH_OK) {
        char resumable[EDGE_MEDIA_NAME_SIZE];
        edge_media_dir_path(id, EDGE_MEDIA_RESUMABLE, resumable);
        (void)unlinkat(dir->fd, resumable, 0);
    }
    edge_media_dir_drop(dir, &sum);
    edge_media_dir_drop(dir, part);
    return err;
}

void edge_media_dir_drop(const edge_media_dir *dir, edge_media_part *part)
{
    if (part->fd >= 0) {
        if (!part->is_kept) {
            (void)unlinkat(dir->fd, part->name, 0);
        }
        (void)close(part->fd);
        part->fd = -1;
    }
}

/* ---- files ---- */

static mesh_err find(const edge_media_dir *dir, const char *id, const char *end)
{
    char name[EDGE_MEDIA_NAME_SIZE];
    edge_media_dir_path(id, end, name);
    if (faccessat(dir->fd, name, F_OK, 0) == 0) {
        return MESH_OK;
    }
    return errno == ENOENT ? MESH_NOT_FOUND : MESH_IO;
}

mesh_err edge_media_dir_find(const edge_media_dir *dir, const char *id)
{
    const mesh_err err = find(dir, id, "");
    return err == MESH_NOT_FOUND ? find(dir, id, EDGE_MEDIA_SUM) : err;
}

mesh_err edge_media_dir_read(const edge_media_dir *dir, const char *id, int *fd_p, uint64_t *size)
{
    char name[EDGE_MEDIA_NAME_SIZE];
    struct stat st;
    edge_media_dir_path(id, "", name);
    int fd = openat(dir->fd, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0) {
        return mesh_file_error();
    }
    if (fstat(fd, &st) != 0 || !S_ISREG(st.st_mode)) {
        (void)close(fd);
        return MESH_IO;
    }
    *fd_p = fd;
    *size = (uint64_t)st.st_size;
    return MESH_OK;
}

mesh_err edge_media_dir_append(const edge_media_dir *dir, const char *id, const char *end, const char *text)
{
    char name[EDGE_MEDIA_NAME_SIZE];
    size_t size = strlen(text);
    edge_media_dir_path(id, end, name);
    int fd = edge_media_dir_create(dir, name, O_APPEND);
    if (fd < 0) {
        return mesh_file_error();
    }
    bool good = size == 0 || (write(fd, text, size) == (ssize_t)size && fdatasync(fd) == 0);
    const char subdir[] = { name[0], name[1], '\0' };
    (void)utimensat(dir->fd, subdir, NULL, 0); /* the archiver looks only into directories that have changed */
    mesh_err err = good ? edge_media_dir_sync(dir, id) : mesh_file_error();
    (void)close(fd);
    return err;
}

DIR *edge_media_dir_list(const edge_media_dir *dir, unsigned subdir)
{
    char name[3];
    snprintf(name, sizeof name, "%02x", subdir % EDGE_MEDIA_SUBDIRS);
    int fd = openat(dir->fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *list = fd >= 0 ? fdopendir(fd) : NULL;
    if (list == NULL && fd >= 0) {
        (void)close(fd);
    }
    return list;
}

bool edge_media_dir_is_upload(int subdir, const char *name, char id[EDGE_MEDIA_ID + 1])
{
    struct stat st;
    snprintf(id, EDGE_MEDIA_ID + 1, "%.32s", name);
    if (!edge_media_id_valid(id)) {
        return false;
    }
    const char *end = name + EDGE_MEDIA_ID;
    return *end == '\0' || (strcmp(end, EDGE_MEDIA_SUM) == 0 && fstatat(subdir, id, &st, AT_SYMLINK_NOFOLLOW) != 0);
}

void edge_media_dir_note_visit(edge_media_dir_backlog *backlog, unsigned subdir, bool is_complete, mesh_ms now)
{
    mesh_ms *since = &backlog->since[subdir % EDGE_MEDIA_SUBDIRS];
    if (is_complete) {
        *since = 0;
    } else if (*since == 0) {
        *since = now;
    }
}

mesh_ms edge_media_dir_backlog_ms(const edge_media_dir_backlog *backlog, mesh_ms now)
{
    mesh_ms oldest = now;
    for (size_t i = 0; i < EDGE_MEDIA_SUBDIRS; i++) {
        if (backlog->since[i] != 0 && backlog->since[i] < oldest) {
            oldest = backlog->since[i];
        }
    }
    return now - oldest;
}

/* Reads, atomically writes, copies and syncs whole files, such as configs, keys, database marker files and backup
 * manifests. */
#include "mesh/os/file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/base/num.h"
#include "mesh/os/file_guard.h"

#define READ_MIN 4096u /* size of the first read; small because most files are small */
#define READ_MAX (1024u * 1024)

mesh_err mesh_file_error(void)
{
    switch (errno) {
    case ENOENT:
    case ENOTDIR:
        return MESH_NOT_FOUND;
    case ENOSPC:
    case EDQUOT:
    case EFBIG:
        return MESH_NO_SPACE;
    default:
        return MESH_IO;
    }
}

/* Closes fd, preserving the errno of an earlier failure. */
static void close_quietly(int fd)
{
    int why = errno;
    (void)close(fd);
    errno = why;
}

static mesh_err read_all(int fd, size_t max, mesh_buf *out)
{
    size_t room = READ_MIN;
    for (size_t taken = 0;;) {
        uint8_t *to = mesh_buf_grow(out, room);
        ssize_t n = read(fd, to, room);
        size_t got = n > 0 ? (size_t)n : 0;
        out->size -= room - got;
        taken += got;
        if (taken > max) {
            errno = EFBIG;
            return MESH_TOO_BIG;
        }
        if (n == 0) {
            return MESH_OK;
        }
        if (n < 0 && errno != EINTR) {
            return mesh_file_error();
        }
        room = mesh_min(2 * room, READ_MAX);
    }
}

static mesh_err read_from(const char *path, uint64_t offset, size_t max, mesh_buf *out)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return mesh_file_error();
    }
    size_t before = out->size;
    const bool is_placed = offset == 0 || lseek(fd, (off_t)offset, SEEK_SET) >= 0; /* a pipe cannot seek */
    mesh_err err = is_placed ? read_all(fd, max, out) : mesh_file_error();
    if (err != MESH_OK) {
        out->size = before;
    }
    close_quietly(fd);
    return err;
}

static mesh_err read_path(const char *path, size_t max, mesh_buf *out)
{
    return read_from(path, 0, max, out);
}

mesh_err mesh_file_read_from(const char *path, uint64_t offset, mesh_buf *out)
{
    return read_from(path, offset, SIZE_MAX, out);
}

mesh_err mesh_file_read(const char *path, size_t max, mesh_buf *out)
{
    return mesh_file_guard_read(read_path, path, max, out);
}

static bool write_all(int fd, mesh_slice bytes)
{
    while (bytes.size > 0) {
        ssize_t n = write(fd, bytes.data, bytes.size);
        if (n < 0 && errno != EINTR) {
            return false;
        }
        bytes.data += n > 0 ? n : 0;
        bytes.size -= n > 0 ? (size_t)n : 0;
    }
    return true;
}

static bool write_temp(const char *temp, unsigned mode, mesh_slice bytes)
{
    (void)unlink(temp); /* remove any leftover from a crash, which may have a different mode */
    int fd = open(temp, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    if (fd < 0) {
        return false;
    }
    if (!write_all(fd, bytes) || fsync(fd) != 0) {
        close_quietly(fd);
        return false;
    }
    return close(fd) == 0;
}

mesh_err mesh_file_write(const char *path, unsigned mode, mesh_slice bytes)
{
    char temp[MESH_FILE_PATH];
    int n = snprintf(temp, sizeof temp, "%s.new", path);
    if (n < 0 || (size_t)n >= sizeof temp) {
        errno = ENAMETOOLONG;
        return MESH_IO;
    }
    mesh_err err = write_temp(temp, mode, bytes) ? mesh_file_rename(temp, path) : mesh_file_error();
    if (err != MESH_OK) {
        int why = errno;
        (void)unlink(temp);
        errno = why;
    }
    return err;
}

static bool copy_all(int from, int to)
{
    mesh_buf chunk = { 0 };
    uint8_t *data = mesh_buf_grow(&chunk, READ_MAX);
    ssize_t n;
    bool ok = true;
    while (ok && (n = read(from, data, READ_MAX)) != 0) {
        ok = n > 0 ? write_all(to, (mesh_slice){ data, (size_t)n }) : errno == EINTR;
    }
    mesh_buf_fini(&chunk);
    return ok;
}

mesh_err mesh_file_copy(const char *from, const char *to, unsigned mode)
{
    int in = open(from, O_RDONLY | O_CLOEXEC);
    if (in < 0) {
        return mesh_file_error();
    }
    int out = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    bool ok = out >= 0 && copy_all(in, out) && fsync(out) == 0;
    mesh_err err = ok ? MESH_OK : mesh_file_error();
    if (out >= 0) {
        close_quietly(out);
    }
    close_quietly(in);
    return err;
}

mesh_err mesh_file_rename(const char *from, const char *to)
{
    return rename(from, to) == 0 ? mesh_file_sync_parent(to) : mesh_file_error();
}

mesh_err mesh_file_sync(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return mesh_file_error();
    }
    mesh_err err = fsync(fd) == 0 ? MESH_OK : mesh_file_error();
    close_quietly(fd);
    return err;
}

mesh_err mesh_file_sync_parent(const char *path)
{
    const char *slash = strrchr(path, '/');
    size_t size = slash == path ? 1 : slash != NULL ? (size_t)(slash - path) : 0;
    char parent[MESH_FILE_PATH] = ".";
    if (size >= sizeof parent) {
        errno = ENAMETOOLONG;
        return MESH_IO;
    }
    if (size > 0) {
        memcpy(parent, path, size);
        parent[size] = '\0';
    }
    return mesh_file_sync(parent);
}

bool mesh_file_is_world_accessible(const char *path, unsigned *mode)
{
    char real[PATH_MAX];
    struct stat st;
    if (realpath(path, real) == NULL || stat(real, &st) != 0) {
        return false;
    }
    *mode = st.st_mode & 07777;
    bool open = (st.st_mode & S_IRWXO) != 0;
    for (char *slash = strrchr(real, '/'); open && slash != real; slash = strrchr(real, '/')) {
        *slash = '\0';
        open = stat(real, &st) == 0 && (st.st_mode & S_IXOTH) != 0;
    }
    return open;
}

bool mesh_file_is_private(const struct stat *st)
{
    bool member = st->st_gid == getegid() || group_member(st->st_gid) != 0;
    mode_t denied_to_group = !member ? S_IRWXG : st->st_uid != geteuid() ? S_IWGRP : 0;
    return (st->st_mode & (denied_to_group | S_IRWXO)) == 0;
}

mesh_err mesh_file_make_dirs(const char *path)
{
    char part[MESH_FILE_PATH];
    size_t size = strlen(path);
    if (size >= sizeof part) {
        errno = ENAMETOOLONG;
        return MESH_IO;
    }
    for (size_t i = 1; i <= size; i++) {
        if (path[i] == '/' || path[i] == '\0') {
            memcpy(part, path, i);
            part[i] = '\0';
            if (mkdir(part, 0700) != 0 && errno != EEXIST) {
                return mesh_file_error();
            }
        }
    }
    return MESH_OK;
}

bool mesh_file_changed(const char *path, mesh_file_stamp *stamp)
{
    const mesh_file_stamp was = *stamp;
    struct stat st;
    if (mesh_file_guard_stat(path, &st)) {
        *stamp = (mesh_file_stamp){ st.st_dev, st.st_ino, st.st_size, st.st_ctim };
    }
    return was.device != stamp->device || was.inode != stamp->inode || was.size != stamp->size ||
           was.changed.tv_sec != stamp->changed.tv_sec || was.changed.tv_nsec != stamp->changed.tv_nsec;
}

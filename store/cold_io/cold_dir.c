/* Reads, writes, lists and deletes segment files. Each operation returns false and sets errno on failure. */
#include "store/cold_io/cold_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/base/clock.h"
#include "mesh/os/file.h"
#include "mesh/text/utf8.h"

#define DRAFT_KEEP_S (24 * 3600) /* an older temporary file was left by a crash */

static bool get(const char *path, store_cold_job *job)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    uint8_t *to = mesh_buf_grow(&job->data, job->size);
    size_t got = 0;
    ssize_t n = 0;
    while (got < job->size && (n = pread(fd, to + got, job->size - got, (off_t)(job->offset + got))) > 0) {
        got += (size_t)n;
    }
    job->data.size -= job->size - got;
    int why = errno;
    (void)close(fd);
    errno = why;
    return n >= 0;
}

static bool put(const char *path, store_cold_job *job)
{
    char slot[MESH_FILE_PATH];
    snprintf(slot, sizeof slot, "%.*s", (int)(strrchr(path, '/') - path), path);
    if (job->replaces && access(path, F_OK) != 0) {
        return false;
    }
    return (mkdir(slot, 0700) == 0 || errno == EEXIST) && mesh_file_sync_parent(slot) == MESH_OK &&
           mesh_file_write(path, 0600, mesh_buf_slice(&job->data)) == MESH_OK;
}

static bool list_file(int dir, const char *file, store_cold_job *job)
{
    struct stat st;
    if (fstatat(dir, file, &st, 0) != 0) {
        return errno == ENOENT;
    }
    const char *suffix = strchr(file, '.');
    if (suffix == NULL && S_ISREG(st.st_mode)) {
        char name[MESH_FILE_PATH];
        snprintf(name, sizeof name, "%s%s", job->name, file);
        store_cold_job_add_object(job, name, (uint64_t)st.st_size);
    } else if (!job->keeps_drafts && suffix != NULL && strcmp(suffix, ".new") == 0 &&
               mesh_clock_now().wall / 1000 - st.st_mtime > DRAFT_KEEP_S) {
        (void)unlinkat(dir, file, 0); /* it never became an object, so the sweep would not find it */
    }
    return true;
}

static bool list(const char *path, store_cold_job *job)
{
    DIR *dir = opendir(path);
    if (dir == NULL) {
        return errno == ENOENT;
    }
    const struct dirent *entry;
    do {
        errno = 0;
        entry = readdir(dir);
    } while (entry != NULL && list_file(dirfd(dir), entry->d_name, job));
    int why = errno;
    (void)closedir(dir);
    errno = why;
    return why == 0;
}

static bool drop(const char *path, store_cold_job *job)
{
    (void)job;
    return unlink(path) == 0 || errno == ENOENT;
}

static void fail(store_cold_job *job, mesh_err err, const char *what)
{
    job->err = err;
    mesh_utf8_format(job->why, sizeof job->why, "%s: %s", what, strerror(errno));
}

void store_cold_dir_run(const char *setting, const char *root, store_cold_job *job)
{
    static bool (*const operations[STORE_COLD_OPS])(const char *, store_cold_job *) = {
        [STORE_COLD_GET] = get, [STORE_COLD_PUT] = put, [STORE_COLD_LIST] = list, [STORE_COLD_DELETE] = drop
    };
    char path[MESH_FILE_PATH];
    snprintf(path, sizeof path, "%s/%s", root, job->name);
    if (access(root, X_OK) != 0) {
        fail(job, MESH_IO, setting);
    } else if (!operations[job->op](path, job)) {
        fail(job, job->op == STORE_COLD_GET && errno == ENOENT ? MESH_NOT_FOUND : MESH_IO, job->name);
    }
}

/* Each guarded thread gets one helper, which lasts as long as the process. While the helper is busy, it owns `job`. */
#include "mesh/os/file_guard.h"

#include <assert.h>
#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <uv.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/os/io_wait.h"
#include "mesh/os/thread.h"

#define WAIT_US ((uint64_t)MESH_FILE_GUARD_WAIT_MS * 1000)
#define QUICK_US 100000 /* after a slower job, the caller does not wait for a status */

typedef struct watched_file {
    char *path;
    bool is_known;
    struct stat status;
    unsigned timeouts;
} watched_file;

typedef struct read_job {
    mesh_file_guard_reader *reader; /* NULL to update the watched files instead */
    char *path;
    size_t max;
    mesh_buf bytes;
    mesh_err err;
    int reason; /* errno */
} read_job;

typedef struct file_helper {
    uv_mutex_t lock;
    uv_cond_t changed;
    bool is_busy;
    read_job job;
    uint64_t started_us;
    uint64_t took_us; /* of the last finished job, without the time to wake either thread */
    watched_file files[MESH_FILE_GUARD_WATCHED];
    size_t n_files;
    mesh_io_wait wait;
    mesh_io_wait_budget read_budget;
} file_helper;

static _Thread_local unsigned depth;
static _Thread_local file_helper *own_helper;

static struct stat status_of(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 ? st : (struct stat){ 0 };
}

/* ---- the helper thread, which holds the lock unless it waits ---- */

/* Updates all files, because a caller that finds the helper busy starts no job for its own. */
static void update_files(file_helper *h)
{
    for (watched_file *file = h->files; file < h->files + h->n_files; file++) {
        uv_mutex_unlock(&h->lock);
        const struct stat status = status_of(file->path);
        uv_mutex_lock(&h->lock);
        file->status = status;
        file->is_known = true;
    }
}

static void read_file(file_helper *h)
{
    read_job *job = &h->job;
    uv_mutex_unlock(&h->lock);
    job->err = job->reader(job->path, job->max, &job->bytes);
    job->reason = errno;
    uv_mutex_lock(&h->lock);
}

static void run(void *arg)
{
    file_helper *h = arg;
    mesh_io_wait_op op;
    mesh_thread_name("config-files");
    uv_mutex_lock(&h->lock);
    for (;;) {
        while (!h->is_busy) {
            uv_cond_wait(&h->changed, &h->lock);
        }
        const uint64_t began_us = mesh_clock_us();
        mesh_io_wait_begin(&h->wait, &op, mesh_clock_now().mono);
        if (h->job.reader != NULL) {
            read_file(h);
        } else {
            update_files(h);
        }
        mesh_io_wait_end(&h->wait, &op, mesh_clock_now().mono);
        h->took_us = mesh_clock_us() - began_us;
        h->is_busy = false;
        uv_cond_signal(&h->changed);
    }
}

/* ---- the guarded thread ---- */

/* Returns NULL outside a guard, or if no thread can be started. */
static file_helper *get_helper(void)
{
    if (depth > 0 && own_helper == NULL) {
        uv_thread_t thread;
        file_helper *h = mesh_alloc(sizeof *h);
        if (uv_mutex_init(&h->lock) == 0 && uv_cond_init(&h->changed) == 0 && uv_thread_create(&thread, run, h) == 0) {
            own_helper = h;
        } else {
            free(h);
        }
    }
    return depth > 0 ? own_helper : NULL;
}

static void clear_job(read_job *job)
{
    if (job->bytes.size > 0) {
        sodium_memzero(job->bytes.data, job->bytes.size);
    }
    mesh_buf_fini(&job->bytes);
    free(job->path);
    *job = (read_job){ 0 };
}

static void start_job(file_helper *h, read_job job)
{
    clear_job(&h->job);
    h->job = job;
    h->is_busy = true;
    h->started_us = mesh_clock_us();
    uv_cond_signal(&h->changed);
}

/* Returns true if the helper is idle. The waits for one job never add up to more than WAIT_US. */
static bool await_job(file_helper *h, uint64_t deadline_us)
{
    const uint64_t end_us = mesh_min(deadline_us, h->started_us + WAIT_US);
    for (uint64_t now_us = mesh_clock_us(); h->is_busy && now_us < end_us; now_us = mesh_clock_us()) {
        (void)uv_cond_timedwait(&h->changed, &h->lock, (end_us - now_us) * 1000);
    }
    return !h->is_busy;
}

static watched_file *find_file(file_helper *h, const char *path)
{
    for (size_t i = 0; i < h->n_files; i++) {
        if (strcmp(h->files[i].path, path) == 0) {
            return &h->files[i];
        }
    }
    return NULL;
}

bool mesh_file_guard_stat(const char *path, struct stat *st)
{
    file_helper *h = path[0] != '\0' ? get_helper() : NULL;
    if (h == NULL) {
        *st = status_of(path);
        return true;
    }
    uv_mutex_lock(&h->lock);
    watched_file *file = find_file(h, path);
    if (file == NULL) {
        assert(h->n_files < MESH_FILE_GUARD_WATCHED);
        file = &h->files[h->n_files++];
        file->path = mesh_strdup(path);
    }
    if (!h->is_busy) {
        start_job(h, (read_job){ 0 });
    }
    if (h->took_us < QUICK_US) {
        (void)await_job(h, UINT64_MAX);
    }
    *st = file->status;
    st->st_ctim.tv_sec += file->timeouts;
    const bool is_known = file->is_known;
    uv_mutex_unlock(&h->lock);
    return is_known;
}

/* Returns false after a timeout. The budget keeps a series of slow reads from adding up. */
static bool read_in_time(file_helper *h, mesh_file_guard_reader *reader, const char *path, size_t max)
{
    const uint64_t began_us = mesh_clock_us();
    const uint64_t allowed_us = mesh_io_wait_allowed_us(&h->read_budget, WAIT_US, began_us);
    if (allowed_us == 0 || !await_job(h, began_us + allowed_us)) {
        return false;
    }
    start_job(h, (read_job){ .reader = reader, .path = mesh_strdup(path), .max = max });
    const bool is_done = await_job(h, began_us + allowed_us);
    mesh_io_wait_charge(&h->read_budget, began_us, is_done ? h->took_us : allowed_us);
    return is_done;
}

mesh_err mesh_file_guard_read(mesh_file_guard_reader *reader, const char *path, size_t max, mesh_buf *out)
{
    file_helper *h = get_helper();
    if (h == NULL) {
        return reader(path, max, out);
    }
    mesh_err err = MESH_IO;
    int reason = ETIMEDOUT;
    uv_mutex_lock(&h->lock);
    watched_file *file = find_file(h, path);
    if (read_in_time(h, reader, path, max)) {
        err = h->job.err;
        reason = h->job.reason;
        if (err == MESH_OK) { /* as after a direct read, out->data is not NULL even for an empty file */
            memcpy(mesh_buf_grow(out, h->job.bytes.size), h->job.bytes.data, h->job.bytes.size);
        }
        clear_job(&h->job);
    } else if (file != NULL) {
        file->timeouts++;
    }
    uv_mutex_unlock(&h->lock);
    errno = reason;
    return err;
}

void mesh_file_guard_enter(void)
{
    depth++;
}

void mesh_file_guard_leave(void)
{
    depth--;
}

static void print_wait(const mesh_io_wait *wait, const char *node, mesh_buf *out)
{
    mesh_io_wait_print(wait, "parley_config_wait_seconds",
                       "Duration of the longest current or recent access to a config, key or certificate file.", node,
                       out);
}

void mesh_file_guard_print_stats(const char *node, mesh_buf *out)
{
    if (own_helper == NULL) {
        print_wait(&(mesh_io_wait){ 0 }, node, out);
        return;
    }
    uv_mutex_lock(&own_helper->lock);
    print_wait(&own_helper->wait, node, out);
    uv_mutex_unlock(&own_helper->lock);
}

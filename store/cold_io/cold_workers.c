/* The thread pool of cold storage, and its settings. */
#include "store/cold_io/cold_workers.h"

#include <errno.h>
#include <pthread.h>
#include <sodium.h>
#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/msg/owner.h"
#include "mesh/os/file.h"
#include "mesh/os/io_wait.h"
#include "mesh/os/log.h"
#include "mesh/os/permission.h"
#include "mesh/os/thread.h"
#include "store/cold_io/cold_dir.h"
#include "store/cold_io/cold_s3.h"

#define STOP_S 2

struct store_cold_workers {
    /* The settings are copies, because a hanging thread can outlive the config. */
    char dir[MESH_SETTING_MAX + 1]; /* empty for a bucket */
    store_cold_s3 bucket;
    mesh_loop *loop;
    pthread_t threads[STORE_COLD_WORKERS_MAX];
    size_t n_threads;
    pthread_mutex_t lock; /* protects the rest */
    pthread_cond_t wake;
    atomic_bool stopping;
    store_cold_job *waiting, *finished;
    size_t n_busy; /* jobs that are waiting or running; at most n_threads */
    mesh_io_wait dir_wait;
};

/* ---- jobs ---- */

static void push(store_cold_job **list, store_cold_job *job)
{
    job->next = *list;
    *list = job;
}

static store_cold_job *pop(store_cold_job **list)
{
    store_cold_job *job = *list;
    if (job != NULL) {
        *list = job->next;
        job->next = NULL;
    }
    return job;
}

/* Waits for a job. Returns NULL when the thread must end. */
static store_cold_job *await_job(store_cold_workers *w)
{
    pthread_mutex_lock(&w->lock);
    while (w->waiting == NULL && !atomic_load(&w->stopping)) {
        pthread_cond_wait(&w->wake, &w->lock);
    }
    store_cold_job *job = pop(&w->waiting);
    pthread_mutex_unlock(&w->lock);
    return job;
}

static void finish_job(store_cold_workers *w, store_cold_job *job)
{
    pthread_mutex_lock(&w->lock);
    push(&w->finished, job);
    w->n_busy--;
    if (!atomic_load(&w->stopping)) {
        mesh_loop_wake(w->loop);
    }
    pthread_mutex_unlock(&w->lock);
}

static void run_in_dir(store_cold_workers *w, store_cold_job *job)
{
    mesh_io_wait_op op;
    pthread_mutex_lock(&w->lock);
    mesh_io_wait_begin(&w->dir_wait, &op, mesh_clock_now().mono);
    pthread_mutex_unlock(&w->lock);
    store_cold_dir_run("cold.dir", w->dir, job);
    pthread_mutex_lock(&w->lock);
    mesh_io_wait_end(&w->dir_wait, &op, mesh_clock_now().mono);
    pthread_mutex_unlock(&w->lock);
}

static void *work(void *arg)
{
    mesh_thread_name("store-cold");
    store_cold_workers *w = arg;
    mesh_s3_client *client = w->dir[0] == '\0' ? mesh_s3_client_new(&w->bucket.s3, &w->stopping) : NULL;
    for (store_cold_job *job; (job = await_job(w)) != NULL; finish_job(w, job)) {
        if (client != NULL) {
            store_cold_s3_run(&w->bucket, client, job);
        } else {
            run_in_dir(w, job);
        }
    }
    mesh_s3_client_destroy(&client);
    return NULL;
}

static bool add_thread(store_cold_workers *w)
{
    bool added = w->n_threads < STORE_COLD_WORKERS_MAX && pthread_create(&w->threads[w->n_threads], NULL, work, w) == 0;
    w->n_threads += added;
    return added;
}

void store_cold_workers_put(store_cold_workers *w, store_cold_job **job_p)
{
    store_cold_job *job = *job_p;
    *job_p = NULL;
    pthread_mutex_lock(&w->lock);
    if (w->n_busy < w->n_threads || add_thread(w)) {
        w->n_busy++;
        push(&w->waiting, job);
        pthread_cond_signal(&w->wake);
    } else {
        job->err = MESH_IO;
        snprintf(job->why, sizeof job->why, "%zu earlier requests have not finished", w->n_busy);
        push(&w->finished, job);
        mesh_loop_wake(w->loop);
    }
    pthread_mutex_unlock(&w->lock);
}

store_cold_job *store_cold_workers_take(store_cold_workers *w)
{
    pthread_mutex_lock(&w->lock);
    store_cold_job *job = pop(&w->finished);
    pthread_mutex_unlock(&w->lock);
    return job;
}

void store_cold_workers_print_stats(store_cold_workers *w, const char *node, mesh_buf *out)
{
    pthread_mutex_lock(&w->lock);
    mesh_io_wait_print(&w->dir_wait, "parley_store_cold_wait_seconds",
                       "Duration of the longest current or recent operation in cold.dir.", node, out);
    pthread_mutex_unlock(&w->lock);
}

/* ---- creation and destruction ---- */

store_cold_conf store_cold_workers_conf(const mesh_conf *conf)
{
    const char *dir = mesh_conf_str(conf, "cold.dir");
    return (store_cold_conf){
        .enabled = mesh_conf_has_cold(conf),
        .bucket = dir[0] == '\0',
        .trial = mesh_conf_int(conf, "cluster.trial") != 0,
        .location = mesh_owner_location(dir[0] != '\0' ? dir : mesh_conf_str(conf, "cold.s3_url"),
                                        mesh_conf_str(conf, "cold.s3_prefix")),
        .verify_days = (uint32_t)mesh_conf_int(conf, "cold.verify_days"),
        .after_days = (uint32_t)mesh_conf_int(conf, "cold.after_days"),
        .trash_days = (uint32_t)mesh_conf_int(conf, "cold.trash_days"),
        .rewrite_days = (uint32_t)mesh_conf_int(conf, "cold.rewrite_days"),
        .recall_all = mesh_conf_int(conf, "cold.recall_all") != 0,
        .segment_min_bytes = (size_t)mesh_conf_int(conf, "cold.segment_min_kib") * 1024,
        .cache_bytes = (size_t)mesh_conf_int(conf, "cold.cache_mib") * 1024 * 1024,
        .random = randombytes_buf,
    };
}

static void refuse(void *arg, const char *what)
{
    (void)arg;
    mesh_log(MESH_ERROR, "cold_refused", "error=%s", what);
}

mesh_err store_cold_workers_new(const mesh_conf *conf, mesh_loop *loop, store_cold_workers **workers_p)
{
    if (mesh_conf_check_cold(conf, refuse, NULL) > 0) {
        return MESH_MALFORMED;
    }
    store_cold_workers *w = mesh_alloc(sizeof *w);
    snprintf(w->dir, sizeof w->dir, "%s", mesh_conf_str(conf, "cold.dir"));
    store_cold_s3_init(&w->bucket, conf, "cold");
    w->loop = loop;
    pthread_mutex_init(&w->lock, NULL);
    pthread_cond_init(&w->wake, NULL);
    if (w->dir[0] != '\0' && (mesh_file_make_dirs(w->dir) != MESH_OK || mesh_file_sync_parent(w->dir) != MESH_OK)) {
        mesh_log(MESH_WARN, "cold_dir_unusable", "path=%s error=%s", w->dir, mesh_permission_strerror(w->dir));
    }
    *workers_p = w;
    return MESH_OK;
}

/* Unlike pthread_timedjoin_np, this does not depend on the wall clock. */
static bool join_before(pthread_t thread, mesh_ms deadline)
{
    while (pthread_tryjoin_np(thread, NULL) != 0) {
        if (mesh_clock_now().mono >= deadline) {
            return false;
        }
        (void)nanosleep(&(struct timespec){ .tv_nsec = 1000000 }, NULL);
    }
    return true;
}

/* Returns false if a thread is still running. */
static bool stop_threads(store_cold_workers *w)
{
    pthread_mutex_lock(&w->lock);
    atomic_store(&w->stopping, true);
    pthread_cond_broadcast(&w->wake);
    pthread_mutex_unlock(&w->lock);
    const mesh_ms deadline = mesh_clock_now().mono + STOP_S * 1000;
    bool stopped = true;
    for (size_t i = 0; i < w->n_threads; i++) {
        if (!join_before(w->threads[i], deadline)) {
            pthread_detach(w->threads[i]);
            stopped = false;
        }
    }
    return stopped;
}

void store_cold_workers_destroy(store_cold_workers **workers_p)
{
    store_cold_workers *w = *workers_p;
    *workers_p = NULL;
    if (w == NULL || !stop_threads(w)) {
        return; /* a hanging thread needs the memory until the process exits */
    }
    for (store_cold_job *job; (job = pop(&w->finished)) != NULL;) {
        store_cold_job_destroy(&job);
    }
    pthread_cond_destroy(&w->wake);
    pthread_mutex_destroy(&w->lock);
    free(w);
}

/* The warming threads. They use only LevelDB's handle, whose reads are thread-safe, and never the write buffers. */
#include "store/kv/leveldb/kv_warm.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/os/thread.h"
#include "store/kv/leveldb/kv_leveldb.h"

#define SCAN_BYTES (1024u * 1024) /* ends a scan, like the limit of a response does */
#define JOBS_AVERAGED 64

typedef struct reader {
    pthread_t thread;
    _Atomic uint64_t began_us; /* when the thread began its current read; 0 if it is idle */
} reader;

struct kv_warm {
    atomic_size_t n_started; /* gives each thread its element of `readers` */
    /* Used only by the event loop thread. */
    store_kv_jobs collected; /* finished jobs that store_kv_warm_finished has yet to return */
    size_t unfinished;
    uint64_t job_ns;
    /* Protected by `lock`. */
    pthread_mutex_t lock;
    pthread_cond_t wake;
    store_kv_job_queue waiting;
    store_kv_jobs finished;
    bool closing;
    /* Constant once the threads have started. */
    size_t n_threads;
    reader readers[];
};

/* ---- the threads ---- */

static void begin_read(reader *r)
{
    atomic_store_explicit(&r->began_us, mesh_clock_us(), memory_order_relaxed);
}

static bool is_in_range(const leveldb_iterator_t *it, const store_kv_probe *probe)
{
    if (!leveldb_iter_valid(it)) {
        return false;
    }
    const mesh_slice key = store_kv_iter_key_leveldb(it);
    return key.size >= probe->prefix && memcmp(key.data, probe->key.data, probe->prefix) == 0;
}

static void scan(reader *r, leveldb_iterator_t *it, const store_kv_probe *probe)
{
    const bool backward = probe->kind == STORE_KV_BACKWARD;
    size_t bytes = 0;
    store_kv_iter_seek_leveldb(it, probe->key, backward);
    for (size_t rows = 1; rows < probe->rows && bytes < SCAN_BYTES && is_in_range(it, probe); rows++) {
        size_t size;
        (void)leveldb_iter_value(it, &size);
        bytes += size;
        begin_read(r);
        (backward ? leveldb_iter_prev : leveldb_iter_next)(it);
    }
}

static void get(const kv_database *base, mesh_slice key)
{
    char *error = NULL;
    size_t size;
    leveldb_free(leveldb_get(base->db, base->read, (const char *)key.data, key.size, &size, &error));
    leveldb_free(error);
}

static void run_probes(reader *r, const kv_database *base, const store_kv_job *job)
{
    leveldb_iterator_t *it = NULL;
    store_kv_probe probe;
    for (size_t at = 0; store_kv_job_next(job, &at, &probe);) {
        begin_read(r);
        if (probe.kind == STORE_KV_GET) {
            get(base, probe.key);
            continue;
        }
        if (it == NULL) {
            it = leveldb_create_iterator(base->db, base->read);
        }
        scan(r, it, &probe);
    }
    if (it != NULL) {
        leveldb_iter_destroy(it);
    }
    atomic_store_explicit(&r->began_us, 0, memory_order_relaxed);
}

static void run(reader *r, const kv_database *base, store_kv_job *job, kv_disk_meter *meter)
{
    const uint64_t began = mesh_clock_us();
    job->ran = (mesh_ms)(began / 1000) < job->until;
    if (job->ran) {
        run_probes(r, base, job);
        const kv_disk_use use = store_kv_disk_measure(meter);
        job->us = mesh_clock_us() - began;
        job->disk_reads = use.reads;
        job->tables_opened = use.tables_opened;
    }
}

/* Returns NULL once the database is closing. */
static store_kv_job *await_job(kv_warm *w)
{
    store_kv_job *job = NULL;
    pthread_mutex_lock(&w->lock);
    while (!w->closing && (job = store_kv_job_queue_take(&w->waiting, (mesh_ms)(mesh_clock_us() / 1000))) == NULL) {
        pthread_cond_wait(&w->wake, &w->lock);
    }
    pthread_mutex_unlock(&w->lock);
    return job;
}

static void *warm_main(void *arg)
{
    mesh_thread_name("store-warm");
    store_kv *kv = arg;
    kv_warm *w = kv->warm;
    reader *r = &w->readers[atomic_fetch_add(&w->n_started, 1)];
    kv_disk_meter meter = { 0 };
    for (store_kv_job *job; (job = await_job(w)) != NULL;) {
        run(r, &kv->base, job, &meter);
        pthread_mutex_lock(&w->lock);
        const bool is_first = STAILQ_EMPTY(&w->finished);
        STAILQ_INSERT_TAIL(&w->finished, job, link);
        pthread_mutex_unlock(&w->lock);
        if (is_first) {
            (void)eventfd_write(kv->fd, 1);
        }
    }
    return NULL;
}

/* ---- start and stop ---- */

void store_kv_warm_start(store_kv *kv)
{
    if (kv->warm != NULL) {
        return;
    }
    kv_warm *w = kv->warm = mesh_alloc(sizeof *w + kv->read_threads * sizeof *w->readers);
    pthread_mutex_init(&w->lock, NULL);
    pthread_cond_init(&w->wake, NULL);
    store_kv_job_queue_init(&w->waiting);
    STAILQ_INIT(&w->finished);
    STAILQ_INIT(&w->collected);
    while (w->n_threads < kv->read_threads && store_kv_start_thread(kv, warm_main, &w->readers[w->n_threads].thread)) {
        w->n_threads++;
    }
}

void store_kv_warm_stop(store_kv *kv)
{
    kv_warm *w = kv->warm;
    if (w == NULL) {
        return;
    }
    pthread_mutex_lock(&w->lock);
    w->closing = true;
    pthread_cond_broadcast(&w->wake);
    pthread_mutex_unlock(&w->lock);
    for (size_t i = 0; i < w->n_threads; i++) {
        pthread_join(w->readers[i].thread, NULL);
    }
    store_kv_job_queue_fini(&w->waiting);
    store_kv_job_destroy_all(&w->finished);
    store_kv_job_destroy_all(&w->collected);
    pthread_cond_destroy(&w->wake);
    pthread_mutex_destroy(&w->lock);
    free(w);
    kv->warm = NULL;
}

/* ---- the event loop's side ---- */

bool store_kv_is_disk_bound(const store_kv *kv)
{
    return kv->disk.is_bound;
}

bool store_kv_warm_is_on(const store_kv *kv)
{
    return kv->disk.is_bound && kv->warm->n_threads > 0;
}

bool store_kv_warm_is_buffered(const store_kv *kv, mesh_slice key)
{
    return store_kv_cache_has(kv->cache, key) || store_kv_buffered_row(kv, key) != NULL;
}

void store_kv_warm_submit(store_kv *kv, store_kv_jobs *jobs)
{
    kv_warm *w = kv->warm;
    const mesh_ms now = (mesh_ms)(mesh_clock_us() / 1000);
    size_t n = 0;
    pthread_mutex_lock(&w->lock);
    for (store_kv_job *job; (job = store_kv_job_take(jobs)) != NULL; n++) {
        store_kv_job_queue_put(&w->waiting, &job, now);
    }
    pthread_mutex_unlock(&w->lock);
    w->unfinished += n;
    for (size_t i = 0; i < mesh_min(n, w->n_threads); i++) {
        pthread_cond_signal(&w->wake);
    }
}

store_kv_job *store_kv_warm_finished(store_kv *kv)
{
    kv_warm *w = kv->warm;
    if (w == NULL || w->unfinished == 0) {
        return NULL;
    }
    if (STAILQ_EMPTY(&w->collected)) {
        pthread_mutex_lock(&w->lock);
        STAILQ_CONCAT(&w->collected, &w->finished);
        pthread_mutex_unlock(&w->lock);
    }
    store_kv_job *job = store_kv_job_take(&w->collected);
    if (job == NULL) {
        return NULL;
    }
    w->unfinished--;
    if (job->ran) {
        w->job_ns = mesh_average(w->job_ns, job->us * 1000 / w->n_threads, JOBS_AVERAGED);
        store_kv_disk_count_job(kv, job);
    }
    return job;
}

uint64_t store_kv_warm_job_ns(const store_kv *kv)
{
    return kv->warm != NULL ? kv->warm->job_ns : 0;
}

uint64_t store_kv_warm_step(const store_kv *kv)
{
    uint64_t oldest = 0;
    for (size_t i = 0; kv->warm != NULL && i < kv->warm->n_threads; i++) {
        const uint64_t began = atomic_load_explicit(&kv->warm->readers[i].began_us, memory_order_relaxed);
        if (began != 0 && (oldest == 0 || began < oldest)) {
            oldest = began;
        }
    }
    return oldest;
}

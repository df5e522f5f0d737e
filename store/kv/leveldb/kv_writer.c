/* The writer thread, which makes Raft log entries durable using group commit.
 *
 * It takes all queued batches, up to KV_GROUP_BYTES, writes their entries as one frame with one fdatasync, and wakes
 * the loop thread. The next group accumulates during the sync, so batching needs no timer and adds no delay.
 *
 * After a failed write the thread stops, and no later batch becomes durable. */
#include <assert.h>
#include <errno.h>
#include <signal.h>
#include <unistd.h>

#include "mesh/base/clock.h"
#include "mesh/base/num.h"
#include "mesh/os/thread.h"
#include "store/kv/leveldb/kv_leveldb.h"

#define SYNCS_AVERAGED 32u
#define KV_GROUP_BYTES (1024u * 1024) /* limit for one write; larger groups would only add latency */

void store_kv_wake_loop(store_kv *kv)
{
    uint64_t one = 1;
    /* EAGAIN is harmless: it means that the eventfd's counter is full, so the fd is already readable. */
    ssize_t n = write(kv->fd, &one, sizeof one);
    assert(n == (ssize_t)sizeof one || errno == EAGAIN);
    pthread_cond_broadcast(&kv->progress);
}

static mesh_err write_entries(kv_log *log, const kv_pending *p)
{
    size_t at = 0, n = 0;
    store_kv_row row;
    mesh_err err = p->new_file ? kv_log_next_file(log) : MESH_OK;
    err = err == MESH_OK && p->entries == 0 ? kv_log_cut_tail(log, p->from) : err;
    while (err == MESH_OK && store_kv_batch_next(&p->rows, &at, &row)) {
        if (!row.deleted) {
            err = kv_log_put(log, p->from + n, row.value, &p->places[n]);
            n++;
        }
    }
    return err;
}

/* Writes the batches from `first` through ticket `last`. No lock is needed, because queued batches are immutable. The
 * only exception is the `next` pointer of the queue's tail, which the loop thread sets and this function does not
 * read. */
static mesh_err write_group(kv_log *log, const kv_pending *first, uint64_t last)
{
    const kv_pending *p = first;
    mesh_err err = write_entries(log, p);
    while (err == MESH_OK && p->ticket != last) {
        p = p->next;
        err = write_entries(log, p);
    }
    return err == MESH_OK ? kv_log_sync(log) : err;
}

/* Dequeues the next group of batches and returns its last ticket. The caller holds the lock. */
static uint64_t take_group(store_kv *kv)
{
    size_t bytes = 0;
    uint64_t last = 0;
    while (kv->todo != NULL && (last == 0 || bytes + kv->todo->rows.size <= KV_GROUP_BYTES)) {
        bytes += kv->todo->rows.size;
        last = kv->todo->ticket;
        kv->todo = kv->todo->next;
    }
    return last;
}

/* Adds the duration of one log write to the moving average. The caller holds the lock. */
static void record_sync(store_kv *kv, uint64_t us)
{
    kv->log_syncs++;
    kv->log_sync_us = mesh_average(kv->log_sync_us, us, mesh_min(kv->log_syncs, SYNCS_AVERAGED));
}

static void *writer_main(void *arg)
{
    mesh_thread_name("store-writer");
    store_kv *kv = arg;
    pthread_mutex_lock(&kv->lock);
    while (kv->error == MESH_OK && (kv->todo != NULL || !kv->closing)) {
        if (kv->todo == NULL) {
            pthread_cond_wait(&kv->wake, &kv->lock);
            continue;
        }
        const kv_pending *first = kv->todo;
        uint64_t last = take_group(kv);
        pthread_mutex_unlock(&kv->lock);
        uint64_t began = mesh_clock_us();
        mesh_err err = write_group(kv->log, first, last);
        uint64_t us = mesh_clock_us() - began;
        pthread_mutex_lock(&kv->lock);
        if (err == MESH_OK) {
            kv->synced = last;
            kv->syncs++;
            record_sync(kv, us);
        } else if (kv->error == MESH_OK) {
            kv->error = err;
        }
        if (kv->to_flush != NULL) {
            /* Wake the flush thread, which may be waiting for these entries to become durable. */
            pthread_cond_signal(&kv->flush);
        }
        store_kv_wake_loop(kv);
    }
    pthread_mutex_unlock(&kv->lock);
    return NULL;
}

/* ---- all threads ---- */

static void end_threads(store_kv *kv, pthread_t *const *threads, size_t n)
{
    pthread_mutex_lock(&kv->lock);
    kv->closing = true;
    pthread_cond_signal(&kv->wake);
    pthread_cond_signal(&kv->flush);
    pthread_cond_signal(&kv->compact_wake);
    pthread_mutex_unlock(&kv->lock);
    for (size_t i = 0; i < n; i++) {
        pthread_join(*threads[i], NULL);
    }
}

bool store_kv_start_thread(void *arg, void *(*run)(void *), pthread_t *thread)
{
    sigset_t all, before;
    sigfillset(&all); /* Block all signals in the new thread, so that the main thread handles them. */
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int rc = pthread_create(thread, NULL, run, arg);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    errno = rc;
    return rc == 0;
}

mesh_err store_kv_start_threads(store_kv *kv)
{
    void *(*const mains[])(void *) = { writer_main, store_kv_flush_main, store_kv_compact_main };
    pthread_t *const threads[] = { &kv->writer, &kv->flusher, &kv->compactor };
    size_t n = 0;
    while (n < sizeof mains / sizeof *mains && store_kv_start_thread(kv, mains[n], threads[n])) {
        n++;
    }
    int rc = errno;
    if (n == sizeof mains / sizeof *mains) {
        return MESH_OK;
    }
    end_threads(kv, threads, n);
    errno = rc;
    return MESH_IO;
}

void store_kv_stop_threads(store_kv *kv)
{
    pthread_t *const threads[] = { &kv->writer, &kv->flusher, &kv->compactor };
    store_kv_warm_stop(kv);
    end_threads(kv, threads, sizeof threads / sizeof *threads);
}

/* A job stores each probe as the struct, followed by its key. */
#include "store/kv/leveldb/kv_job.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"

store_kv_job *store_kv_job_new(void)
{
    return mesh_alloc(sizeof(store_kv_job));
}

void store_kv_job_destroy(store_kv_job **job_p)
{
    if (*job_p != NULL) {
        mesh_buf_fini(&(*job_p)->probes);
        free(*job_p);
        *job_p = NULL;
    }
}

void store_kv_job_add(store_kv_job *job, store_kv_probe probe)
{
    mesh_buf_put(&job->probes, &probe, sizeof probe);
    mesh_buf_put(&job->probes, probe.key.data, probe.key.size);
}

bool store_kv_job_next(const store_kv_job *job, size_t *at, store_kv_probe *probe)
{
    if (*at == job->probes.size) {
        return false;
    }
    memcpy(probe, job->probes.data + *at, sizeof *probe);
    probe->key.data = job->probes.data + *at + sizeof *probe;
    *at += sizeof *probe + probe->key.size;
    return true;
}

uint64_t store_kv_job_queued_read_us(const store_kv_job *job)
{
    return (uint64_t)job->waited_ms * 1000 + job->us / job->disk_reads;
}

store_kv_job *store_kv_job_take(store_kv_jobs *jobs)
{
    store_kv_job *job = STAILQ_FIRST(jobs);
    if (job != NULL) {
        STAILQ_REMOVE_HEAD(jobs, link);
    }
    return job;
}

void store_kv_job_destroy_all(store_kv_jobs *jobs)
{
    for (store_kv_job *job; (job = store_kv_job_take(jobs)) != NULL;) {
        store_kv_job_destroy(&job);
    }
}

void store_kv_job_queue_init(store_kv_job_queue *queue)
{
    queue->taken = 0;
    for (size_t i = 0; i < STORE_KV_JOB_PRIORITIES; i++) {
        STAILQ_INIT(&queue->by_priority[i]);
    }
}

void store_kv_job_queue_fini(store_kv_job_queue *queue)
{
    for (size_t i = 0; i < STORE_KV_JOB_PRIORITIES; i++) {
        store_kv_job_destroy_all(&queue->by_priority[i]);
    }
}

void store_kv_job_queue_put(store_kv_job_queue *queue, store_kv_job **job_p, mesh_ms now)
{
    store_kv_job *job = *job_p;
    assert(job->priority < STORE_KV_JOB_PRIORITIES);
    job->queued_at = now;
    STAILQ_INSERT_TAIL(&queue->by_priority[job->priority], job, link);
    *job_p = NULL;
}

store_kv_job *store_kv_job_queue_take(store_kv_job_queue *queue, mesh_ms now)
{
    const bool by_deadline = (queue->taken + 1) % STORE_KV_JOB_OLDEST_EVERY == 0;
    store_kv_jobs *next = NULL;
    for (size_t i = 0; i < STORE_KV_JOB_PRIORITIES; i++) {
        const store_kv_job *first = STAILQ_FIRST(&queue->by_priority[i]);
        if (first == NULL) {
            continue;
        }
        if (next == NULL || first->until <= now || (by_deadline && first->until < STAILQ_FIRST(next)->until)) {
            next = &queue->by_priority[i];
        }
    }
    if (next == NULL) {
        return NULL;
    }
    queue->taken++;
    store_kv_job *job = store_kv_job_take(next);
    job->waited_ms = mesh_later(now - job->queued_at, 0);
    return job;
}

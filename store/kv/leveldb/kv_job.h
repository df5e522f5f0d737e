/* The jobs that warm rows (store/kv/leveldb/kv_warm.h), and the queue in which they wait for a thread. */
#ifndef STORE_KV_JOB_H
#define STORE_KV_JOB_H

#include <stdbool.h>
#include <sys/queue.h>

#include "mesh/base/buf.h"
#include "mesh/base/clock.h"

#define STORE_KV_JOB_PRIORITIES 10
/* Every Nth job is chosen by its deadline, so that a low priority cannot starve. */
#define STORE_KV_JOB_OLDEST_EVERY 4

typedef enum store_kv_probe_kind {
    STORE_KV_GET,     /* the row with the key */
    STORE_KV_FORWARD, /* rows from the first key >= the key, in ascending order */
    STORE_KV_BACKWARD /* rows from the last key <= the key, in descending order */
} store_kv_probe_kind;

typedef struct store_kv_probe { /* a read whose result is discarded */
    store_kv_probe_kind kind;
    mesh_slice key;
    uint32_t rows;   /* a scan reads at most this many rows */
    uint32_t prefix; /* a scan ends at a key that differs in this many leading bytes */
} store_kv_probe;

typedef struct store_kv_job { /* probes that one thread runs in order */
    STAILQ_ENTRY(store_kv_job) link;
    uint64_t tag;      /* chosen by the submitter */
    unsigned priority; /* 0 runs first */
    mesh_ms until;     /* the job is skipped if it has not started before this time */
    mesh_buf probes;
    mesh_ms queued_at;
    /* The result. */
    bool ran;
    mesh_ms waited_ms; /* for a thread */
    uint64_t us, disk_reads, tables_opened;
} store_kv_job;

typedef STAILQ_HEAD(store_kv_jobs, store_kv_job) store_kv_jobs;

typedef struct store_kv_job_queue {
    store_kv_jobs by_priority[STORE_KV_JOB_PRIORITIES];
    uint64_t taken;
} store_kv_job_queue;

store_kv_job *store_kv_job_new(void);
void store_kv_job_destroy(store_kv_job **job_p);
void store_kv_job_add(store_kv_job *job, store_kv_probe probe); /* copies the key */
/* Iterates over the probes. *at starts as 0. The key borrows from the job. Returns false after the last probe. */
bool store_kv_job_next(const store_kv_job *job, size_t *at, store_kv_probe *probe);
/* For a job that has read the disk: its wait for a thread, plus the time of one read. */
uint64_t store_kv_job_queued_read_us(const store_kv_job *job);

store_kv_job *store_kv_job_take(store_kv_jobs *jobs); /* removes the first job; NULL if there is none */
void store_kv_job_destroy_all(store_kv_jobs *jobs);

void store_kv_job_queue_init(store_kv_job_queue *queue);
void store_kv_job_queue_fini(store_kv_job_queue *queue); /* destroys the jobs */
void store_kv_job_queue_put(store_kv_job_queue *queue, store_kv_job **job_p, mesh_ms now);
/* Removes the next job, or returns NULL. An expired job comes first, so that a low priority cannot keep it waiting. */
store_kv_job *store_kv_job_queue_take(store_kv_job_queue *queue, mesh_ms now);

#endif

/* The background jobs that have a documented period. A node exports how long each job's rounds take, and
 * `parley doctor` warns of a round that is longer than the period.
 *
 * To add a job, add its row to mesh/os/job.c and to docs/operations/background-jobs.md, and fill in its timing where
 * its role calls mesh_job_print. */
#ifndef MESH_JOB_H
#define MESH_JOB_H

#include "mesh/base/buf.h"
#include "mesh/base/clock.h"

#define MESH_JOB_ROUND_METRIC "parley_job_round_seconds"
#define MESH_JOB_PERIOD_METRIC "parley_job_period_seconds"
#define MESH_JOB_LABEL "task" /* Prometheus sets the label `job` itself */
#define MESH_JOB_DAY_MS ((mesh_ms)24 * 3600 * 1000)

typedef enum mesh_job {
    MESH_JOB_RETENTION_SCAN,
    MESH_JOB_PURGE,
    MESH_JOB_ROW_CHECK,
    MESH_JOB_ARCHIVE_BASE,
    MESH_JOB_ARCHIVE_REVIEW,
    MESH_JOB_COLD_PASS,
    MESH_JOB_COLD_VERIFICATION,
    MESH_JOB_FILE_SCAN,
    MESH_JOB_FULL_BUCKET_SCAN,
    MESH_JOB_FILE_VERIFICATION,
    MESH_JOBS
} mesh_job;

typedef struct mesh_job_info {
    const char *name;   /* the value of MESH_JOB_LABEL */
    const char *title;  /* begins a sentence */
    const char *advice; /* names the setting to change */
} mesh_job_info;

const mesh_job_info *mesh_job_info_of(mesh_job job);

typedef struct mesh_job_timing {
    mesh_ms round_ms;
    mesh_ms period_ms; /* 0 if this node does not run the job */
} mesh_job_timing;

void mesh_job_print(const mesh_job_timing timings[MESH_JOBS], const char *node, mesh_buf *out);

/* Remembers a job's previous round, so that a slow job stays visible while its next round is still young.
 * Zero-initialize it. */
typedef struct mesh_job_rounds {
    mesh_ms current_ms, previous_ms;
} mesh_job_rounds;

/* Call this at each step of the job with the age of its round, or with 0 between rounds. A lower age ends a round. */
void mesh_job_note_age(mesh_job_rounds *rounds, mesh_ms age_ms);
mesh_ms mesh_job_round_ms(const mesh_job_rounds *rounds); /* the longer of the two rounds */

#endif

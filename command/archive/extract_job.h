/* The state of an extraction, and its steps. Private to command/archive/extract*.c. A function that fails has printed
 * an error. */
#ifndef CMD_EXTRACT_JOB_H
#define CMD_EXTRACT_JOB_H

#include <stdio.h>

#include "command/archive/extract_shard.h"
#include "command/archive/extract_state.h"

typedef struct cmd_extract_job {
    cmd_extract *e;
    cmd_catalog catalog;
    bool is_elsewhere[MESH_NODES_MAX];        /* another backup has the shard */
    bool is_complete[MESH_NODES_MAX];         /* that backup has all that the archive has of it */
    store_shipper_state ends[MESH_NODES_MAX]; /* by shard; all zeros if the cluster may not adopt the archive */
    mesh_ms printed_at;
    /* The plan. */
    uint64_t cut_ms;
    mesh_conf *conf; /* the archived config */
    size_t n_shards;
    cmd_extract_shard *shards;
    cmd_extract_result *results; /* shared with the workers */
} cmd_extract_job;

/* ---- extract_plan.c ---- */

/* Replaces the plan with one for job->cut_ms, and sets the time that it reaches. */
bool cmd_extract_plan_make(cmd_extract_job *job);
void cmd_extract_plan_forget(cmd_extract_job *job);
void cmd_extract_plan_skip_base(cmd_catalog_run *run, const char *why); /* in later plans */
/* Prints an error that offers good_ms as the time to restore instead. Returns false. */
bool cmd_extract_plan_offer(const cmd_extract_job *job, const char *problem, uint64_t good_ms);

/* ---- extract_slots.c ---- */

/* Returns true if no slot was moving between the rebuilt shards. Otherwise sets an earlier cut. */
bool cmd_extract_slots_are_settled(cmd_extract_job *job);

/* ---- extract_config.c ---- */

/* Writes the config and secrets that go with the cut, and starts the backup's `contents`. Returns the config, or NULL.
 */
mesh_conf *cmd_extract_config_write(const cmd_extract_job *job);

/* ---- extract_files.c ---- */

/* Writes the uploaded files and the segments that existed at the time reached. A damaged one only causes a warning. */
bool cmd_extract_files_mirrors(const cmd_extract_job *job);
/* Merges the shards' lists of undone removals by time into DIR/undone.jsonl, and counts them. */
bool cmd_extract_files_undone(const cmd_extract_job *job);
FILE *cmd_extract_files_open_contents(const char *dir, const char *mode);
bool cmd_extract_files_close_contents(FILE *contents);
bool cmd_extract_files_fail(const char *path); /* prints errno, and returns false */

#endif

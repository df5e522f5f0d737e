/* The state of a pass (store/cold/pass.h) while it visits one slot.
 *
 * A visit is a sequence of stages. A stage does a bounded amount of work per call, and returns true when it is
 * complete. The pass calls it only when its last job has finished and its log messages are applied. */
#ifndef STORE_COLD_VISIT_H
#define STORE_COLD_VISIT_H

#include "mesh/table.h"
#include "store/cold/context.h"

#define STORE_COLD_DAMAGED_MAX 100 /* segment names in a report */

typedef struct store_cold_task { /* what a pass is to do, and what it has done */
    bool daily;                  /* otherwise an operator has asked for it */
    Mesh__ColdOp op;
    uint64_t idle_before_ms;               /* COLD_OFFLOAD: entries that were used after this time stay local */
    char segment[STORE_COLD_NAME_MAX + 1]; /* COLD_DROP */
    uint64_t blocks, entries, bytes;
    uint32_t slots_adopted;
    char error[256]; /* the first one */
    size_t n_damaged;
    char damaged[STORE_COLD_DAMAGED_MAX][STORE_COLD_NAME_MAX + 1];
} store_cold_task;

typedef struct store_cold_segment { /* a name that occurs in the listing, the index or the trash */
    char name[STORE_COLD_NAME_MAX + 1];
    bool listed, damaged;
    uint64_t size;
    uint64_t live_bytes, entries, end; /* of the blocks in the index; `end` is where the last one ends */
    uint32_t trash_days, trash_last_day;
} store_cold_segment;

typedef struct store_cold_visit {
    store_cold_context *cx;
    store_cold_task *task;
    mesh_slot slot;
    long rows; /* what remains of this step's budget; a stage that must wait sets it to 0 */
    bool failed;
    bool changed; /* `segments` is outdated */
    store_cold_request request;
    store_cold_job *result; /* the job that has just succeeded, or NULL; freed when the stage returns */
    store_key cursor;       /* where the stage's scan continues; initially empty */
    mesh_table *segments;   /* store_cold_segment by name */
    store_cold_segment *current;
    struct store_cold_offload *offload;
} store_cold_visit;

typedef bool store_cold_stage(store_cold_visit *v);

/* Opens a scan of the slot's rows in a table, from v->cursor on. */
store_scan store_cold_visit_scan(store_cold_visit *v, char table);
/* Moves to the next row, and returns false if there is none or the budget is used up. */
bool store_cold_visit_next(store_cold_visit *v, store_scan *scan);
/* Closes the scan and sets v->cursor to its current row. Returns true if no rows remain. */
bool store_cold_visit_close(store_cold_visit *v, store_scan *scan);
/* Decodes the scan's row of the index into cx->arena. If it is malformed, returns NULL and sets fsm->error. */
Store__ColdBlockRow *store_cold_visit_block(store_cold_visit *v, const store_scan *scan);
void store_cold_visit_start(store_cold_visit *v, store_cold_job **job_p);
void store_cold_visit_fail(store_cold_visit *v, const char *why); /* ends the visit */
void store_cold_visit_damaged(store_cold_visit *v, store_cold_segment *segment);
void store_cold_visit_count(store_cold_visit *v, uint64_t entries, uint64_t bytes); /* adds a block to the report */

#endif

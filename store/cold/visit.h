/* The state of a pass (store/cold/pass.h) while it visits one slot.
 *
 * A visit is a sequence of stages. A stage does a bounded amount of work per call, and returns true when it is
 * complete. The pass calls it only when its last job has finished and its log messages are applied. */
#ifndef STORE_COLD_VISIT_H
#define STORE_COLD_VISIT_H

#include "mesh/base/table.h"
#include "store/cold/damage.h"

#define STORE_COLD_LOST_MAX 4096 /* bytes of ColdReport.lost after which no line is added */
/* The daily pass reads back at most one block or segment in this time, and at most this many bytes per second. */
#define STORE_COLD_READ_MS 20
#define STORE_COLD_READ_BYTES_PER_S (16u << 20)

typedef struct store_cold_task { /* what a pass is to do, and what it has done */
    bool daily;                  /* otherwise an operator has asked for it */
    Mesh__ColdOp op;
    uint64_t idle_before_ms;               /* COLD_OFFLOAD: entries that were used after this time stay local */
    char segment[STORE_COLD_NAME_MAX + 1]; /* COLD_DROP, or a COLD_CHECK of what it would destroy */
    uint64_t blocks, entries, bytes;
    uint32_t slots_adopted;
    uint64_t lost_entries;
    mesh_buf lost;
    uint64_t reads, read_bytes;        /* by the verification and the review */
    mesh_ms read_at;                   /* earliest time of the next one */
    char error[STORE_COLD_ERROR_SIZE]; /* the first one */
    store_cold_damage_list damaged;
} store_cold_task;

typedef struct store_cold_segment { /* a name that occurs in the listing, the index or the trash */
    char name[STORE_COLD_NAME_MAX + 1];
    bool listed;
    bool recorded; /* as damaged, before this visit */
    bool damaged;  /* as this visit has found */
    uint64_t size;
    uint64_t blocks, live_bytes, entries, end; /* of the blocks in the index; `end` is where the last one ends */
    uint32_t trash_days, trash_last_day;
    enum { STORE_COLD_UNREAD, STORE_COLD_CHOSEN, STORE_COLD_INTACT, STORE_COLD_SUSPECT } verification;
    mesh_buf keys; /* while it is chosen; see store/cold/verify.c */
} store_cold_segment;

typedef enum store_cold_awaited { /* which results of a job reach the stage; the others end the visit */
                                  STORE_COLD_MUST_REACH, /* see store_cold_context_reached */
                                  STORE_COLD_MAY_FAIL,   /* all */
                                  STORE_COLD_PROBE       /* see store_cold_context_probe_passed */
} store_cold_awaited;

typedef struct store_cold_visit {
    store_cold_context *cx;
    store_cold_task *task;
    mesh_slot slot;
    long rows;        /* what remains of this step's budget; a stage that must wait sets it to 0 */
    unsigned scanned; /* rows of the open scan */
    bool failed;
    bool changed;                /* `segments` is outdated */
    bool verifies;               /* every block is read */
    unsigned failed_reads;       /* of the block at the cursor */
    store_cold_job *failed_read; /* the last of them */
    store_cold_request request;
    store_cold_awaited awaited;
    store_cold_job *result; /* the job that has just finished, or NULL; freed when the stage returns */
    store_key cursor;       /* where the stage's scan continues; initially empty */
    mesh_table *segments;   /* store_cold_segment by name */
    store_cold_segment *current;
    struct store_cold_verify *verify;
    struct store_cold_offload *offload;
} store_cold_visit;

typedef bool store_cold_stage(store_cold_visit *v);

/* Opens a scan of the slot's rows in a table, from v->cursor on. */
store_scan store_cold_visit_scan(store_cold_visit *v, char table);
/* Moves to the next row, and returns false if there is none or the stage must return. */
bool store_cold_visit_next(store_cold_visit *v, store_scan *scan);
/* Closes the scan and sets v->cursor to its current row. Returns true if no rows remain. */
bool store_cold_visit_close(store_cold_visit *v, store_scan *scan);
/* Decodes the scan's row of the index into cx->arena. If it is malformed, returns NULL and sets fsm->error. */
Store__ColdBlockRow *store_cold_visit_block(store_cold_visit *v, const store_scan *scan);
void store_cold_visit_start(store_cold_visit *v, store_cold_job **job_p, store_cold_awaited awaited);
void store_cold_visit_probe(store_cold_visit *v);
/* Returns true if the pace of the pass allows the next read. Otherwise ends the step. */
bool store_cold_visit_may_read(store_cold_visit *v);
void store_cold_visit_read(store_cold_visit *v, store_cold_job **job_p); /* starts such a GET, which may fail */
void store_cold_visit_note(store_cold_visit *v, const char *why);        /* reports an error without ending the visit */
void store_cold_visit_fail(store_cold_visit *v, const char *why);        /* ends the visit */
void store_cold_visit_damaged(store_cold_visit *v, store_cold_segment *segment, const char *why);
void store_cold_visit_count(store_cold_visit *v, uint64_t entries, uint64_t bytes); /* adds a block to the report */
/* The same for an intact block, which only `parley cold check` reports. */
void store_cold_visit_checked(store_cold_visit *v, uint64_t entries, uint64_t bytes);

#endif

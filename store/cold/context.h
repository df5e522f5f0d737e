/* What the parts of a leader's cold storage share: the rows, the Raft log and the jobs for the cold store. */
#ifndef STORE_COLD_CONTEXT_H
#define STORE_COLD_CONTEXT_H

#include "mesh/base/rand.h"
#include "mesh/msg/owner.h"
#include "store/apply/chat/messages/cold_select.h"
#include "store/cold/job.h"

#define STORE_COLD_RECALL_MS 20 /* minimum interval between two recalls */
/* Maximum jobs that have not come back, including those that timed out. Further jobs fail at once. */
#define STORE_COLD_JOBS_MAX (2 * STORE_COLD_FETCHES_MAX)
#define STORE_COLD_ERROR_SIZE 320
#define STORE_COLD_TEST_OBJECT MESH_OWNER_OBJECTS /* extends mesh_owner_object */

typedef void store_cold_logger(void *arg, const Mesh__Msg *msg); /* queues msg for the Raft log */

typedef struct store_cold_context {
    store_fsm *fsm;
    const store_cold_conf *conf;
    mesh_rand rand;
    mesh_arena *arena; /* scratch memory for one step */
    mesh_buf plain;    /* scratch memory for one block */
    mesh_time now;
    bool has_space;             /* the disk has room for recalled entries */
    bool busy;                  /* clients have written since the last step of a pass */
    Mesh__OwnerState ownership; /* the result of the last check (store/cold/owner.h) */
    bool has_claim;             /* a check has found a claim, of whichever cluster */
    bool doubted;               /* a probe has failed, so a check is due */
    store_cold_logger *log;
    void *log_arg;
    unsigned logging;     /* messages that are logged but not applied yet */
    mesh_ms recall_at;    /* earliest time of the next recall */
    uint64_t outbox_from; /* the outbox has no row below this log index */
    store_cold_job *queued, *finished;
    uint64_t first_id, last_id; /* the range of this leadership's job IDs */
    unsigned jobs;              /* jobs that have not come back */
} store_cold_context;

typedef struct store_cold_request { /* a running job, as its caller sees it */
    uint64_t id;                    /* 0 if no job is running */
    store_cold_job_op op;
    mesh_ms deadline;
} store_cold_request;

store_cold_request store_cold_context_start(store_cold_context *cx, store_cold_job **job_p);
/* Returns the request's job once it has finished or timed out, and otherwise NULL. Call it in every turn, because the
 * end of a turn discards the unclaimed jobs. */
store_cold_job *store_cold_context_poll(store_cold_context *cx, store_cold_request *request);
store_cold_job *store_cold_context_read_job(const Store__ColdBlockRow *block); /* returns a GET of the block */
/* Returns true if the job shows that the cold store works, even if it lacks the object. */
bool store_cold_context_reached(const store_cold_job *job);
/* Returns a job for one of this shard's owner objects, or for its test object. */
store_cold_job *store_cold_context_owner_job(const store_cold_context *cx, store_cold_job_op op, unsigned object);
/* A probe is a GET of the claim. Returns true if it has reached the real cold store, as opposed to an empty mount point
 * or a gateway's error page. */
bool store_cold_context_probe_passed(store_cold_context *cx, const store_cold_job *probe);

/* Returns the block that starts at first_seq, allocated from cx->arena, or NULL. An unreadable row sets fsm->error. */
Store__ColdBlockRow *store_cold_context_block(store_cold_context *cx, const char *chat, uint64_t first_seq);
void store_cold_context_log(store_cold_context *cx, const Mesh__Msg *msg);
/* Logs the recall of a block. A NULL `sealed` drops the block as lost. */
void store_cold_context_recall(store_cold_context *cx, char *chat, const Store__ColdBlockRow *block,
                               const mesh_buf *sealed);

#endif

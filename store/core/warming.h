/* Runs the rounds of a prediction (store/apply/predict/prediction.h) on the warming threads
 * (store/kv/leveldb/kv_warm.h).
 *
 * A task is the warming of one request or one log entry. Its owner starts each round, and is called back when that
 * round's jobs have finished:
 *
 *     store_prediction p = store_warming_round(warming, task);
 *     store_message_type_predict(&p, msg);
 *     store_warming_submit(warming, task, &p);
 */
#ifndef STORE_WARMING_H
#define STORE_WARMING_H

#include "store/apply/message_types.h"

#define STORE_WARMING_ROUNDS 8 /* a task that needs more leaves the rest to the loop */

typedef struct store_warming store_warming;

typedef struct store_warming_task {
    /* Set by the owner. */
    store_priority priority;
    mesh_ms until;                                                /* its jobs are skipped from this time on */
    void (*on_round)(struct store_warming_task *task, void *arg); /* the last job of a round has finished */
    void *arg;
    /* Initially zero. */
    size_t jobs;      /* unfinished */
    bool is_complete; /* no further round is needed */
    unsigned rounds;
    uint32_t mark;
    uint64_t tag;
} store_warming_task;

/* Borrows fsm. block_cache is the size of LevelDB's block cache, in bytes. */
store_warming *store_warming_new(store_fsm *fsm, uint64_t block_cache);
void store_warming_destroy(store_warming **warming_p); /* all tasks must have ended or been cancelled */

/* Begins a round of a task that has no jobs and is not complete. store_kv_warm_is_on must be true. The round's arena
 * lasts until the next round of any task. */
store_prediction store_warming_round(store_warming *warming, store_warming_task *task);
/* Ends the round. If the task then has no jobs, it is complete. */
void store_warming_submit(store_warming *warming, store_warming_task *task, store_prediction *p);
void store_warming_cancel(store_warming *warming, store_warming_task *task); /* call before freeing a task */

void store_warming_collect(store_warming *warming);      /* takes the finished jobs, and calls on_round */
size_t store_warming_jobs(const store_warming *warming); /* the unfinished jobs, including those of cancelled tasks */

#endif

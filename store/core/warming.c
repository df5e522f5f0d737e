/* A job names its task by a tag, because the task may be cancelled while the job runs. */
#include "store/core/warming.h"

#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/table.h"
#include "store/kv/leveldb/kv_warm.h"

_Static_assert(2 * (STORE_PRIORITIES - STORE_PRIORITY_ESSENTIAL) <= STORE_KV_JOB_PRIORITIES,
               "each priority has first rounds and later ones");

struct store_warming {
    store_fsm *fsm;
    store_warm_set *warm;
    mesh_arena *arena;
    store_kv_jobs round; /* the jobs of the round that is being predicted */
    mesh_table *tasks;   /* those with unfinished jobs, by tag */
    uint64_t last_tag;
    size_t jobs;
};

store_warming *store_warming_new(store_fsm *fsm, uint64_t block_cache)
{
    store_warming *w = mesh_alloc(sizeof *w);
    w->fsm = fsm;
    w->warm = store_warm_set_new(fsm->hash_key, block_cache);
    w->arena = mesh_arena_new();
    w->tasks = mesh_table_new(fsm->hash_key);
    STAILQ_INIT(&w->round);
    return w;
}

void store_warming_destroy(store_warming **warming_p)
{
    store_warming *w = *warming_p;
    if (w == NULL) {
        return;
    }
    store_warm_set_destroy(&w->warm);
    mesh_arena_destroy(&w->arena);
    mesh_table_destroy(&w->tasks);
    free(w);
    *warming_p = NULL;
}

store_prediction store_warming_round(store_warming *w, store_warming_task *task)
{
    if (task->rounds == 0) {
        task->mark = store_warm_set_mark(w->warm);
    }
    mesh_arena_reset(w->arena);
    return (
        store_prediction){ .fsm = w->fsm, .arena = w->arena, .warm = w->warm, .mark = task->mark, .jobs = &w->round };
}

void store_warming_submit(store_warming *w, store_warming_task *task, store_prediction *p)
{
    store_fsm_evict(w->fsm);
    task->rounds++;
    task->jobs = p->n_jobs;
    task->is_complete = p->n_jobs == 0 || !p->is_incomplete || task->rounds == STORE_WARMING_ROUNDS;
    if (p->n_jobs == 0) {
        return;
    }
    task->tag = ++w->last_tag;
    mesh_table_put(w->tasks, mesh_table_u64(&task->tag), task);
    for (store_kv_job *job = STAILQ_FIRST(p->jobs); job != NULL; job = STAILQ_NEXT(job, link)) {
        job->tag = task->tag;
        job->until = task->until;
        /* Later rounds go first, or the blocks of the earlier ones could be evicted before they are used. */
        job->priority = 2 * (unsigned)(task->priority - STORE_PRIORITY_ESSENTIAL) + (task->rounds == 1 ? 1 : 0);
    }
    w->jobs += p->n_jobs;
    store_kv_warm_submit(w->fsm->kv, p->jobs);
}

void store_warming_cancel(store_warming *w, store_warming_task *task)
{
    if (task->jobs > 0) {
        mesh_table_remove(w->tasks, mesh_table_u64(&task->tag));
        task->jobs = 0;
    }
}

void store_warming_collect(store_warming *w)
{
    for (store_kv_job *job; (job = store_kv_warm_finished(w->fsm->kv)) != NULL; store_kv_job_destroy(&job)) {
        store_warming_task *task = mesh_table_get(w->tasks, mesh_table_u64(&job->tag));
        w->jobs--;
        if (job->ran) {
            store_warm_set_add(w->warm, job);
        }
        if (task != NULL && --task->jobs == 0) {
            mesh_table_remove(w->tasks, mesh_table_u64(&task->tag));
            task->on_round(task, task->arg);
        }
    }
}

size_t store_warming_jobs(const store_warming *w)
{
    return w->jobs;
}

/* Keeps one task for each of the next entries. An entry may be uncommitted and be replaced later, and an earlier entry
 * may still change the rows that it depends on. Either only makes its prediction wrong. */
#include "store/core/follower_warming.h"

#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "store/core/core_state.h"
#include "store/kv/leveldb/kv_warm.h"

typedef struct entry {
    store_warming_task task; /* first, so that a pointer to it is a pointer to the entry */
    uint64_t index;
} entry;

struct store_follower_warming {
    store_core *core;
    uint64_t last_begun;
    mesh_buf row;
    entry entries[STORE_FOLLOWER_WARMING_ENTRIES]; /* by index */
};

store_follower_warming *store_follower_warming_new(store_core *core)
{
    store_follower_warming *w = mesh_alloc(sizeof *w);
    w->core = core;
    return w;
}

void store_follower_warming_destroy(store_follower_warming **warming_p)
{
    store_follower_warming *w = *warming_p;
    if (w == NULL) {
        return;
    }
    for (size_t i = 0; i < STORE_FOLLOWER_WARMING_ENTRIES; i++) {
        store_warming_cancel(w->core->warming, &w->entries[i].task);
    }
    mesh_buf_fini(&w->row);
    free(w);
    *warming_p = NULL;
}

static void predict_entry(store_prediction *p, mesh_slice payload)
{
    mesh_frame_reader reader;
    if (payload.size <= STORE_STAMP_SIZE) {
        return;
    }
    const mesh_slice frame = { payload.data + STORE_STAMP_SIZE, payload.size - STORE_STAMP_SIZE };
    if (mesh_frame_open(&reader, frame) != MESH_OK) {
        return;
    }
    for (Mesh__Msg *msg; mesh_frame_next(&reader, p->arena, &msg, NULL) == MESH_OK;) {
        if (store_message_type_check_fields(msg)) {
            store_message_type_predict(p, msg);
        }
    }
}

static void run_round(store_warming_task *task, void *arg)
{
    store_follower_warming *w = arg;
    store_core *core = w->core;
    const uint64_t index = ((entry *)task)->index;
    if (task->is_complete || index <= core->fsm->applied || !store_kv_warm_is_on(core->kv)) {
        return;
    }
    store_prediction p = store_warming_round(core->warming, task);
    predict_entry(&p, store_consensus_peek(core->cons, index, &w->row));
    store_warming_submit(core->warming, task, &p);
}

static void begin(store_follower_warming *w, uint64_t index)
{
    entry *e = &w->entries[index % STORE_FOLLOWER_WARMING_ENTRIES];
    store_warming_cancel(w->core->warming, &e->task);
    *e =
        (entry){ .task = { .priority = STORE_PRIORITY_ESSENTIAL, .until = MESH_NEVER, .on_round = run_round, .arg = w },
                 .index = index };
    w->last_begun = index;
    run_round(&e->task, w);
}

bool store_follower_warming_is_ready(store_follower_warming *w, uint64_t index)
{
    const store_core *core = w->core;
    if (!store_kv_warm_is_on(core->kv)) {
        return true;
    }
    const entry *e = &w->entries[index % STORE_FOLLOWER_WARMING_ENTRIES];
    if (e->index != index) {
        begin(w, index);
    }
    /* Look ahead only while waiting. An entry that needs no disk then costs no more than its own prediction. */
    const uint64_t last = mesh_min(store_consensus_last_index(core->cons), index + STORE_FOLLOWER_WARMING_ENTRIES - 1);
    const uint64_t began_us = store_clock_us(core->overload.clock);
    while (e->task.jobs > 0 && w->last_begun < last &&
           store_warming_jobs(core->warming) < STORE_FOLLOWER_WARMING_JOBS &&
           store_clock_us(core->overload.clock) - began_us < STORE_OVERLOAD_PHASE_US) {
        begin(w, mesh_max(w->last_begun, index) + 1);
    }
    return e->task.jobs == 0;
}

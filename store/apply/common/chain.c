/* Records the queued steps and the starts of chains, so that a repeated notice has no effect. */
#include "store/apply/common/chain.h"

#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/metrics.h"
#include "store/apply/notice/notice.h"

static bool is_enabled(const store_fsm *fsm)
{
    return fsm->level >= STORE_GROUP_LEVEL_V1_3;
}

/* ---- steps ---- */

static store_key step_key(const store_fsm *fsm, const Mesh__Marks *step)
{
    store_key key;
    store_key_chain_step(&key, mesh_id_slot(fsm->hash_key, step->to), step->to, step->step_id);
    return key;
}

uint64_t store_chain_reserve(store_fsm *fsm, const Mesh__Marks *step)
{
    Mesh__Marks stored = *step;
    stored.step_id = store_entry_next_id(fsm);
    const store_key key = step_key(fsm, &stored);
    /* The row holds the whole step, so that a restore can queue it again (store/recovery/restore_repair.c). */
    store_rows_pack(fsm->rows, &key, &stored, STORE_ROW_ENTRY);
    return stored.step_id;
}

void store_chain_queue(store_fsm *fsm, const Mesh__Marks *step)
{
    Mesh__Marks queued = *step;
    if (is_enabled(fsm)) {
        queued.step_id = store_chain_reserve(fsm, step);
    }
    store_notice_enqueue(fsm, &queued);
}

bool store_chain_admit(store_fsm *fsm, const Mesh__Marks *marks)
{
    if (marks->step_id == 0 || !is_enabled(fsm)) {
        return true;
    }
    const store_key key = step_key(fsm, marks);
    if (store_row_load(fsm, &key, &mesh__marks__descriptor, fsm->arena) == NULL) {
        mesh_stats_add(fsm->stats, STORE_M_REPEATED_STEPS, 1);
        return false;
    }
    store_rows_remove(fsm->rows, &key);
    return true;
}

/* ---- starts ---- */

static store_key start_key(const store_fsm *fsm, store_chain_start start)
{
    store_key key;
    store_key_chain_start(&key, mesh_id_slot(fsm->hash_key, start.owner), start.owner, start.origin);
    return key;
}

static store_chain_state load_state(store_fsm *fsm, store_chain_start start)
{
    const store_key key = start_key(fsm, start);
    const Store__ChainStartRow *row = store_row_load(fsm, &key, &store__chain_start_row__descriptor, fsm->arena);
    /* A lower number is new too, because the origin's numbers can fall after a restore. */
    if (row == NULL || row->number != start.number) {
        return STORE_CHAIN_NEW;
    }
    return row->finished ? STORE_CHAIN_FINISHED : STORE_CHAIN_RUNNING;
}

static void save_state(store_fsm *fsm, store_chain_start start, store_chain_state state)
{
    Store__ChainStartRow row = STORE__CHAIN_START_ROW__INIT;
    const store_key key = start_key(fsm, start);
    row.number = start.number;
    row.finished = state == STORE_CHAIN_FINISHED;
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
}

store_chain_state store_chain_begin(store_fsm *fsm, store_chain_start start)
{
    if (!is_enabled(fsm)) {
        return STORE_CHAIN_NEW;
    }
    store_chain_state state = load_state(fsm, start);
    if (state == STORE_CHAIN_NEW) {
        save_state(fsm, start, STORE_CHAIN_RUNNING);
    } else {
        mesh_stats_add(fsm->stats, STORE_M_REPEATED_STEPS, 1);
    }
    return state;
}

bool store_chain_has_begun(store_fsm *fsm, mesh_arena *arena, const char *owner, const char *origin)
{
    const store_key key = start_key(fsm, (store_chain_start){ .owner = owner, .origin = origin });
    return store_row_load(fsm, &key, &store__chain_start_row__descriptor, arena) != NULL;
}

void store_chain_finish(store_fsm *fsm, store_chain_start start)
{
    if (is_enabled(fsm) && load_state(fsm, start) == STORE_CHAIN_RUNNING) {
        save_state(fsm, start, STORE_CHAIN_FINISHED);
    }
}

void store_chain_forget(store_fsm *fsm, store_chain_start start)
{
    if (is_enabled(fsm) && load_state(fsm, start) == STORE_CHAIN_FINISHED) {
        const store_key key = start_key(fsm, start);
        store_rows_remove(fsm->rows, &key);
    }
}

/* Keeps the rows that record a pause, and the progress of each reconciliation. */
#include "store/apply/reconcile/reconciliation.h"

#include <string.h>

#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/notice/notice.h"
#include "store/kv/omap.h"

static void remember(store_fsm *fsm, uint32_t shard, const Store__ReconciliationRow *row)
{
    store_reconciled *known = &fsm->reconciled[shard];
    fsm->n_reconciling -= known->generation != 0 && known->phase != STORE_PHASE(FINISHED);
    *known = (store_reconciled){ row->generation, row->renewal_index, (Mesh__ReconcilePhase)row->phase };
    fsm->n_reconciling += known->phase != STORE_PHASE(FINISHED);
}

mesh_err store_reconciliation_load(store_fsm *fsm)
{
    store_key prefix;
    store_key_reconciliations(&prefix);
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    mesh_err err = MESH_OK;
    while (store_scan_next(&scan) && err == MESH_OK) {
        const Store__ReconciliationRow *row =
            store_scan_unpack(&scan, &store__reconciliation_row__descriptor, fsm->arena);
        if (row == NULL || scan.key.size != prefix.size + sizeof(uint64_t) ||
            store_key_number(scan.key) >= MESH_NODES_MAX || row->generation == 0 ||
            row->phase > STORE_PHASE(FINISHED) || row->after.len > STORE_KEY_MAX) {
            err = MESH_CORRUPT;
        } else {
            remember(fsm, (uint32_t)store_key_number(scan.key), row);
        }
    }
    return store_scan_close(&scan, err);
}

bool store_reconciliation_is_paused(const store_fsm *fsm)
{
    return fsm->recovery == STORE_RECOVERY(PAUSED) && fsm->level >= STORE_GROUP_LEVEL_V2;
}

uint32_t store_reconciliation_unfinished(const store_fsm *fsm)
{
    uint32_t found = MESH_NODES_MAX;
    for (uint32_t shard = 0; fsm->n_reconciling > 0 && shard < MESH_NODES_MAX; shard++) {
        const Mesh__ReconcilePhase phase = fsm->reconciled[shard].phase;
        if (phase > STORE_PHASE(WAITING) && phase < STORE_PHASE(FINISHED) &&
            (found == MESH_NODES_MAX || phase < fsm->reconciled[found].phase)) {
            found = shard;
        }
    }
    return found;
}

bool store_reconciliation_blocks_moves(const store_fsm *fsm)
{
    return fsm->n_reconciling > 0 || store_reconciliation_is_paused(fsm);
}

static Store__ReconciliationRow load_row(store_fsm *fsm, mesh_arena *arena, uint32_t shard)
{
    Store__ReconciliationRow row = STORE__RECONCILIATION_ROW__INIT;
    store_key key;
    store_key_reconciliation(&key, shard);
    if (store_rows_fill(fsm->rows, &key, false, arena, &row.base) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    }
    return row;
}

static Mesh__ReconcileStep position_of(store_fsm *fsm, mesh_arena *arena, uint32_t shard)
{
    Mesh__ReconcileStep step = MESH__RECONCILE_STEP__INIT;
    step.shard = shard;
    step.generation = fsm->reconciled[shard].generation;
    step.phase = fsm->reconciled[shard].phase;
    step.after = load_row(fsm, arena, shard).after;
    return step;
}

/* After a salvage of this shard, its generation differs from that of the restore. */
static bool is_restored_together(const store_fsm *fsm, uint64_t generation)
{
    return generation == fsm->restored_generation && generation == fsm->generation.number;
}

static mesh_slice after_of(const Mesh__ReconcileStep *step)
{
    return (mesh_slice){ step->after.data, step->after.len };
}

store_round store_reconciliation_next_round(store_fsm *fsm, mesh_arena *arena)
{
    const uint32_t first = store_reconciliation_unfinished(fsm);
    store_round round = {
        .steps = mesh_arena_alloc(arena, fsm->n_reconciling * sizeof *round.steps),
        .n_steps = 1,
        .is_restore = is_restored_together(fsm, fsm->reconciled[first].generation),
    };
    round.steps[0] = position_of(fsm, arena, first);
    for (uint32_t shard = first + 1; shard < MESH_NODES_MAX; shard++) {
        const store_reconciled *known = &fsm->reconciled[shard];
        if (known->phase != round.steps[0].phase || is_restored_together(fsm, known->generation) != round.is_restore) {
            continue;
        }
        const Mesh__ReconcileStep step = position_of(fsm, arena, shard);
        const int order = store_omap_compare(after_of(&step), after_of(&round.steps[0]));
        if (order < 0) {
            round.limit = after_of(&round.steps[0]);
            round.n_steps = 0;
        }
        if (order <= 0) {
            round.steps[round.n_steps++] = step;
        } else if (round.limit.size == 0 || store_omap_compare(after_of(&step), round.limit) < 0) {
            round.limit = after_of(&step);
        }
    }
    return round;
}

static bool is_next(const Store__ReconciliationRow *row, const Mesh__ReconcileStep *step)
{
    return step->generation == row->generation && step->phase == (Mesh__ReconcilePhase)row->phase &&
           step->after.len == row->after.len &&
           (row->after.len == 0 || memcmp(step->after.data, row->after.data, row->after.len) == 0);
}

bool store_reconciliation_is_next(store_fsm *fsm, mesh_arena *arena, const Mesh__ReconcileStep *step)
{
    const Store__ReconciliationRow row = load_row(fsm, arena, step->shard);
    return is_next(&row, step);
}

static void advance(const store_fsm *fsm, Store__ReconciliationRow *row, const Mesh__ReconcileStep *step)
{
    if (step->phase == STORE_PHASE(RENEWAL)) {
        row->renewal_index = fsm->applied + 1;
    }
    row->after = step->last;
    row->phase += step->last.len == 0;
}

void store_reconciliation_apply_step(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)answer;
    const Mesh__ReconcileStep *step = msg->reconcile_step;
    Store__ReconciliationRow row = load_row(fsm, fsm->arena, step->shard);
    if (step->generation > row.generation) {
        store__reconciliation_row__init(&row);
        row.generation = step->generation;
        row.phase = STORE_PHASE(WAITING);
    } else if (is_next(&row, step) && (step->n_items == 0 || !store_notice_budget_spent(fsm))) {
        store_phases_apply(fsm, step);
        advance(fsm, &row, step);
    } else {
        return;
    }
    store_key key;
    store_key_reconciliation(&key, step->shard);
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ENTRY);
    remember(fsm, step->shard, &row);
}

void store_reconciliation_end_pause(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)msg;
    (void)answer;
    if (store_reconciliation_is_paused(fsm)) {
        fsm->recovery = STORE_RECOVERY(DONE);
        store_fsm_save_generation(fsm);
    }
}

void store_reconciliation_answer(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__ReconcileStep *query = msg->reconcile_query;
    if (query->shard != fsm->shard || query->generation != fsm->generation.number) {
        store_entry_respond_fault(arena, answer, FAULT_NOT_FOUND);
    } else if (msg->epoch > mesh_ring_epoch(fsm->ring)) { /* this shard may not know all of its slots yet */
        store_entry_respond_elsewhere(arena, answer);
    } else {
        answer->body_case = MESH__MSG__BODY_RECONCILE_STEP;
        answer->reconcile_step = store_phases_answer(fsm, arena, query);
    }
}

bool store_reconciliation_validate_step(const Mesh__Msg *msg)
{
    return msg->reconcile_step->generation != 0 && store_phases_validate(msg->reconcile_step);
}

bool store_reconciliation_validate_status(const Mesh__Msg *msg)
{
    const Mesh__RecoveryStatus *status = msg->recovery_status;
    size_t i = 0;
    while (i < status->n_unmapped && status->unmapped[i]->slot < MESH_SLOTS) {
        i++;
    }
    return i == status->n_unmapped && status->from < MESH_NODES_MAX && status->generation < MESH_GENERATION_MAX;
}

/* Chooses the slots of a pass, runs the stages of each visit, and paces them. */
#include "store/cold/pass.h"

#include <stdio.h>
#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/os/log.h"
#include "store/apply/reconcile/reconciliation.h"
#include "store/apply/slot_rows.h"
#include "store/cold/offload.h"
#include "store/cold/review.h"
#include "store/cold/segment.h"
#include "store/cold/verify.h"

/* ---- the stages ---- */

static bool adopts(store_cold_visit *v)
{
    return v->task->op == MESH__COLD_OP__COLD_ADOPT;
}

/* A missing segment may mean that the settings name the wrong directory or bucket, so nothing is written there. */
static bool sweeps(store_cold_visit *v)
{
    return v->task->op == MESH__COLD_OP__COLD_OFFLOAD && store_cold_sweep_is_intact(v);
}

static bool offloads(store_cold_visit *v)
{
    return v->task->idle_before_ms > 0 && sweeps(v);
}

static bool has_changed(store_cold_visit *v)
{
    return v->changed;
}

static bool lacks_segments(store_cold_visit *v)
{
    return !store_cold_sweep_is_intact(v);
}

static bool probe(store_cold_visit *v)
{
    if (v->result == NULL) {
        store_cold_visit_probe(v);
    }
    return v->result != NULL;
}

static const struct {
    store_cold_stage *run;
    bool (*is_needed)(store_cold_visit *v); /* NULL means always */
} stages[] = {
    { store_cold_sweep_list, NULL },
    { store_cold_sweep_read_index, NULL },
    { store_cold_sweep_read_damage, NULL },
    { store_cold_sweep_adopt, adopts },
    { store_cold_sweep_read_trash, sweeps },
    { store_cold_sweep_collect, sweeps },
    { store_cold_verify_step, store_cold_verify_is_needed },
    { store_cold_review_step, store_cold_review_is_needed },
    { store_cold_offload_step, offloads },
    { store_cold_sweep_list, has_changed },
    { store_cold_sweep_read_index, has_changed },
    { probe, lacks_segments },
    { store_cold_sweep_record, NULL },
};
#define STAGES (sizeof stages / sizeof *stages)

static void run_stage(store_cold_pass *pass)
{
    store_cold_visit *v = &pass->visit;
    if (stages[pass->stage].run(v)) {
        v->cursor.size = 0;
        v->current = NULL;
        do {
            pass->stage++;
        } while (pass->stage < STAGES && stages[pass->stage].is_needed != NULL && !stages[pass->stage].is_needed(v));
    }
    store_cold_job_destroy(&v->result);
}

/* ---- the census ---- */

static void record(store_cold_census *census, mesh_slot slot, store_cold_usage now)
{
    store_cold_usage *total = &census->total, was = census->slots[slot];
    total->entries = total->entries - was.entries + now.entries;
    total->segments = total->segments - was.segments + now.segments;
    total->live_bytes = total->live_bytes - was.live_bytes + now.live_bytes;
    total->dead_bytes = total->dead_bytes - was.dead_bytes + now.dead_bytes;
    total->trash_bytes = total->trash_bytes - was.trash_bytes + now.trash_bytes;
    total->foreign_bytes = total->foreign_bytes - was.foreign_bytes + now.foreign_bytes;
    total->slots_to_adopt = total->slots_to_adopt - was.slots_to_adopt + now.slots_to_adopt;
    census->slots[slot] = now;
}

void store_cold_pass_prune(store_cold_census *census, const store_fsm *fsm)
{
    for (mesh_slot slot = 0; slot < MESH_SLOTS; slot++) {
        if (fsm->slots[slot].state != STORE_SLOT_BY_MAP && !store_fsm_owns(fsm, slot)) {
            record(census, slot, (store_cold_usage){ 0 });
        }
    }
}

uint64_t store_cold_pass_verified_ms(const store_cold_census *census)
{
    uint64_t oldest = UINT64_MAX;
    for (const store_cold_usage *usage = census->slots; usage < census->slots + MESH_SLOTS; usage++) {
        oldest = usage->verified_ms != 0 ? mesh_min(oldest, usage->verified_ms) : oldest;
    }
    return oldest;
}

/* ---- the slots ---- */

/* Returns the first slot from `slot` on that has a chat, or MESH_SLOTS. A deleted chat keeps its row, so the other
 * slots have never offloaded. */
static unsigned next_with_chats(store_fsm *fsm, mesh_slot slot)
{
    store_key key;
    store_key_slot_rows(&key, STORE_TABLE_CHAT, slot);
    store_scan scan = store_scan_table(fsm->kv, STORE_TABLE_CHAT);
    bool found = store_scan_seek(&scan, store_key_slice(&key));
    unsigned next = found ? (unsigned)scan.key.data[1] << 8 | scan.key.data[2] : MESH_SLOTS;
    store_fsm_close_scan(fsm, &scan);
    return next;
}

/* A recovered shard may still hold a slot that has departed, and whose segments are another shard's. */
static bool is_own(const store_fsm *fsm, mesh_slot slot)
{
    return store_fsm_owns(fsm, slot) && (!fsm->sharded || mesh_ring_shard(fsm->ring, slot) == fsm->shard);
}

static bool needs_visit(const store_cold_pass *pass, mesh_slot slot)
{
    store_cold_segment_id id;
    return !pass->complete[slot] && is_own(pass->visit.cx->fsm, slot) &&
           (!store_cold_segment_parse(pass->task.segment, &id) || id.slot == slot);
}

static void find_slot(store_cold_pass *pass)
{
    mesh_slot slot = (mesh_slot)((pass->first_slot + pass->passed) % MESH_SLOTS);
    unsigned empty = next_with_chats(pass->visit.cx->fsm, slot) - slot;
    pass->done = pass->passed == MESH_SLOTS;
    pass->visiting = !pass->done && empty == 0 && needs_visit(pass, slot);
    pass->visit.slot = slot;
    pass->passed = (unsigned)mesh_min(pass->passed + mesh_max(empty, 1), MESH_SLOTS);
}

static void leave_slot(store_cold_pass *pass)
{
    store_cold_visit *v = &pass->visit;
    store_cold_sweep_clear(v);
    store_cold_verify_clear(v);
    store_cold_offload_clear(v);
    store_cold_job_destroy(&v->failed_read);
    store_cold_job_destroy(&v->result);
    *v = (store_cold_visit){ .cx = v->cx, .task = v->task, .rows = v->rows };
    pass->visiting = false;
    pass->stage = 0;
}

static void advance(store_cold_pass *pass)
{
    store_cold_visit *v = &pass->visit;
    if (!pass->visiting) {
        find_slot(pass);
    } else if (v->failed) {
        pass->done = ++pass->failures == STORE_COLD_PASS_FAILURES;
        leave_slot(pass);
    } else if (pass->stage < STAGES) {
        run_stage(pass);
    } else {
        record(pass->census, v->slot, store_cold_sweep_usage(v));
        pass->complete[v->slot] = true;
        pass->failures = 0;
        leave_slot(pass);
    }
}

static bool is_awaited(const store_cold_visit *v)
{
    return v->awaited == STORE_COLD_PROBE ? store_cold_context_probe_passed(v->cx, v->result)
                                          : v->awaited == STORE_COLD_MAY_FAIL || store_cold_context_reached(v->result);
}

/* Fails the visit if its job has failed or its slot has started to move. A move takes several turns, so the slot cannot
 * leave and return unnoticed. */
static void check_visit(store_cold_visit *v)
{
    const store_fsm *fsm = v->cx->fsm;
    if (v->result == NULL) {
        v->result = store_cold_context_poll(v->cx, &v->request);
    }
    if (v->result != NULL && !is_awaited(v)) {
        store_cold_visit_fail(v, store_cold_job_why(v->result));
    } else if (!store_fsm_owns(fsm, v->slot) || store_slot_is_copying(&fsm->slots[v->slot])) {
        store_cold_visit_fail(v, "the slot is moving to another shard; try again afterwards");
    }
}

/* Returns true once the ownership check has finished. An outage or a refused adoption ends the pass. */
static bool await_check(store_cold_pass *pass)
{
    const store_cold_context *cx = pass->visit.cx;
    if (pass->check == STORE_COLD_UNCHECKED) {
        store_cold_owner_request(pass->owner, pass->wish);
        pass->check = STORE_COLD_CHECKING;
    } else if (pass->check == STORE_COLD_CHECKING && !store_cold_owner_is_busy(pass->owner)) {
        const char *error = store_cold_owner_error(pass->owner);
        snprintf(pass->task.error, sizeof pass->task.error, "%s", error);
        if (error[0] != '\0') {
            mesh_log(MESH_WARN, "cold_pass_failed", "shard=%u reason=%s", cx->fsm->shard, error);
        }
        pass->done =
            !cx->conf->enabled || mesh_owner_status_of(cx->ownership)->outage || (pass->wish.adopt && error[0] != '\0');
        pass->check = STORE_COLD_CHECKED;
    }
    return pass->check == STORE_COLD_CHECKED;
}

static mesh_ms run_step(store_cold_pass *pass, store_pace *pace)
{
    store_cold_visit *v = &pass->visit;
    store_cold_context *cx = v->cx;
    for (; v->request.id == 0 && v->rows > 0 && store_pace_allows(pace); v->rows--) {
        if (pass->done || cx->logging > 0 || store_kv_full(cx->fsm->kv) || cx->fsm->error != MESH_OK) {
            return MESH_NEVER; /* the log and the kv cause a turn when they have caught up */
        }
        mesh_arena_reset(cx->arena);
        advance(pass);
        if (store_fsm_recover(cx->fsm) && pass->visiting) {
            store_cold_visit_fail(v, "a row cannot be decoded; run `parley doctor`");
        }
        store_fsm_evict(cx->fsm);
    }
    return v->request.id != 0 ? v->request.deadline : pass->step_at;
}

mesh_ms store_cold_pass_turn(store_cold_pass *pass)
{
    store_cold_visit *v = &pass->visit;
    store_cold_context *cx = v->cx;
    if (!await_check(pass)) {
        return MESH_NEVER; /* the check has its own deadline */
    }
    if (store_reconciliation_is_paused(cx->fsm)) {
        return MESH_NEVER; /* the slot map may be old; the end of the pause causes a turn */
    }
    if (pass->visiting) {
        check_visit(v);
    }
    if (v->rows <= 0 && cx->now.mono >= pass->step_at) {
        v->rows += (long)mesh_conf_int(cx->fsm->conf, "cold.pass_rate") * STORE_COLD_PASS_BUSY_MS / 1000;
        pass->step_at = cx->now.mono + (cx->busy ? STORE_COLD_PASS_BUSY_MS : STORE_COLD_PASS_STEP_MS);
        cx->busy = false;
    }
    if (cx->now.mono < pass->resume_at) {
        return pass->resume_at;
    }
    store_pace pace = store_pace_begin(&cx->fsm->pacing);
    mesh_ms next = run_step(pass, &pace);
    pass->resume_at = cx->now.mono + store_pace_pause_ms(&pace, 0);
    return pace.was_cut ? pass->resume_at : next;
}

void store_cold_pass_offloaded(store_cold_pass *pass, const Mesh__ColdOffload *offload)
{
    store_cold_offload_applied(&pass->visit, offload);
}

/* ---- lifecycle ---- */

store_cold_pass *store_cold_pass_new(store_cold_context *cx, store_cold_owner *owner, store_cold_census *census)
{
    store_cold_pass *pass = mesh_alloc(sizeof *pass);
    pass->census = census;
    pass->owner = owner;
    pass->visit.cx = cx;
    pass->visit.task = &pass->task;
    store_cold_pass_rewind(pass);
    return pass;
}

void store_cold_pass_rewind(store_cold_pass *pass)
{
    leave_slot(pass);
    pass->first_slot = (unsigned)mesh_rand_below(&pass->visit.cx->rand, MESH_SLOTS);
    pass->passed = pass->failures = 0;
    pass->done = false;
    pass->check = STORE_COLD_UNCHECKED;
    pass->task.error[0] = '\0';
}

void store_cold_pass_destroy(store_cold_pass **pass_p)
{
    if (*pass_p != NULL) {
        leave_slot(*pass_p);
        mesh_buf_fini(&(*pass_p)->task.lost);
        free(*pass_p);
        *pass_p = NULL;
    }
}

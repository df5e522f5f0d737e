/* Asks other shards about the suspect slots, and logs the departures and the steps that delete their rows. */
#include "store/core/slot_audit.h"

#include <inttypes.h>
#include <string.h>

#include "mesh/base/num.h"
#include "mesh/os/log.h"
#include "mesh/version.h"
#include "store/apply/slot_departure.h"
#include "store/core/core_state.h"

static bool is_enabled(const store_fsm *fsm)
{
    return fsm->sharded && fsm->level >= STORE_GROUP_LEVEL_V2_1;
}

bool store_slot_audit_refuses(store_core *core, const Mesh__Msg *write)
{
    return write->body_case == MESH__MSG__BODY_SLOT_ROWS && core->fsm->level < STORE_GROUP_LEVEL_V2_1 &&
           store_slot_departure_blocks_arrival(core->fsm, write->slot_rows);
}

/* ---- suspect slots ---- */

static bool has_any(const bool *flags, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (flags[i]) {
            return true;
        }
    }
    return false;
}

static bool is_mapped_elsewhere(const store_fsm *fsm, mesh_slot slot)
{
    return mesh_ring_shard(fsm->ring, slot) != fsm->shard;
}

static bool is_suspect(const store_core *core, mesh_slot slot)
{
    const store_slot_state state = core->fsm->slots[slot].state;
    const bool has_rows = state == STORE_SLOT_HELD || state == STORE_SLOT_ARRIVING ||
                          (state == STORE_SLOT_BY_MAP && !core->slot_audit.is_empty[slot]);
    return has_rows && is_mapped_elsewhere(core->fsm, slot);
}

/* An empty slot stays empty while it is mapped elsewhere, so it is read only once. */
static void find_empty_slots(store_core *core)
{
    bool *is_empty = core->slot_audit.is_empty;
    bool found[MESH_SLOTS];
    for (mesh_slot slot = 0; slot < MESH_SLOTS; slot++) {
        const bool is_foreign =
            core->fsm->slots[slot].state == STORE_SLOT_BY_MAP && is_mapped_elsewhere(core->fsm, slot);
        is_empty[slot] = is_empty[slot] && is_foreign;
        found[slot] = is_foreign && !is_empty[slot];
    }
    if (!has_any(found, MESH_SLOTS)) {
        return;
    }
    store_slot_departure_find_rows(core->fsm, found);
    for (mesh_slot slot = 0; slot < MESH_SLOTS; slot++) {
        is_empty[slot] = is_empty[slot] || found[slot];
    }
}

static void start_round(store_core *core)
{
    store_slot_audit *audit = &core->slot_audit;
    audit->epoch = mesh_ring_epoch(core->fsm->ring);
    audit->ask_at = core->now.mono;
    memset(audit->awaits, 0, sizeof audit->awaits);
    find_empty_slots(core);
    const size_t n_shards = mesh_conf_shards(core->conf);
    for (mesh_slot slot = 0; slot < MESH_SLOTS; slot++) {
        const uint32_t shard = mesh_ring_shard(core->fsm->ring, slot);
        if (shard < n_shards && is_suspect(core, slot)) {
            audit->awaits[shard] = true;
        }
    }
}

static bool awaits_response(const store_slot_audit *audit)
{
    return has_any(audit->awaits, MESH_NODES_MAX);
}

bool store_slot_audit_is_done(const store_core *core)
{
    const store_slot_audit *audit = &core->slot_audit;
    return !is_enabled(core->fsm) ||
           (audit->epoch == mesh_ring_epoch(core->fsm->ring) && !awaits_response(audit) && audit->logging == 0);
}

/* ---- other shards ---- */

static void ask(store_core *core, uint32_t shard)
{
    if (!store_slot_move_next_router(core->conf, core->up, &core->slot_audit.via)) {
        return;
    }
    Mesh__HeldSlots query = MESH__HELD_SLOTS__INIT;
    query.from = core->fsm->shard;
    query.to = shard;
    query.epoch = core->slot_audit.epoch;
    MESH_MSG(msg, SLOTS_QUERY, slots_query, &query);
    msg.corr = mesh_rand_next(&core->rand) | 1; /* the response identifies itself */
    msg.ttl_ms = STORE_SLOT_MOVE_TRY_MS;
    msg.epoch = query.epoch;
    mesh_out_put(core->out, core->slot_audit.via, &msg);
}

static mesh_ms ask_shards(store_core *core)
{
    store_slot_audit *audit = &core->slot_audit;
    if (!is_enabled(core->fsm)) {
        return MESH_NEVER;
    }
    if (audit->epoch != mesh_ring_epoch(core->fsm->ring)) {
        start_round(core);
    }
    if (!awaits_response(audit)) {
        return MESH_NEVER;
    }
    if (core->now.mono >= audit->ask_at) {
        audit->ask_at = core->now.mono + STORE_SLOT_AUDIT_RETRY_MS;
        for (uint32_t shard = 0; shard < MESH_NODES_MAX; shard++) {
            if (audit->awaits[shard]) {
                ask(core, shard);
            }
        }
    }
    return audit->ask_at;
}

static void report(store_core *core, mesh_peer router, const Mesh__Msg *query)
{
    Mesh__HeldSlots held = MESH__HELD_SLOTS__INIT;
    held.from = core->fsm->shard;
    held.to = query->slots_query->from;
    held.epoch = query->slots_query->epoch;
    held.moves = mesh_arena_alloc(core->arena, MESH_SLOTS * sizeof *held.moves);
    for (mesh_slot slot = 0; slot < MESH_SLOTS; slot++) {
        if (core->fsm->slots[slot].state == STORE_SLOT_HELD) {
            held.moves[slot] = core->fsm->slots[slot].move;
            held.n_moves = (size_t)slot + 1;
        }
    }
    MESH_MSG(answer, SLOTS_REPORT, slots_report, &held);
    store_core_response(core, router, query, query->corr, &answer);
}

static void take_report(store_core *core, const Mesh__HeldSlots *held)
{
    store_slot_audit *audit = &core->slot_audit;
    if (held->epoch != audit->epoch || !audit->awaits[held->from]) {
        return;
    }
    audit->awaits[held->from] = false;
    Mesh__HeldSlots departed = MESH__HELD_SLOTS__INIT;
    departed.from = held->from;
    departed.moves = mesh_arena_alloc(core->arena, MESH_SLOTS * sizeof *departed.moves);
    unsigned n = 0;
    for (mesh_slot slot = 0; slot < held->n_moves; slot++) {
        if (held->moves[slot] > core->fsm->slots[slot].move && is_suspect(core, slot)) {
            departed.moves[slot] = held->moves[slot];
            departed.n_moves = (size_t)slot + 1;
            n++;
        }
    }
    if (n > 0) {
        mesh_log(MESH_INFO, "slots_departed", "shard=%" PRIu32 " holder=%" PRIu32 " slots=%u", core->fsm->shard,
                 held->from, n);
        MESH_MSG(msg, SLOTS_DEPARTED, slots_departed, &departed);
        audit->logging++;
        store_leader_log(core, &msg);
    }
}

void store_slot_audit_message(store_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    if (msg->body_case == MESH__MSG__BODY_SLOTS_QUERY) {
        report(core, from, msg);
    } else {
        take_report(core, msg->slots_report);
    }
}

/* ---- deleting ---- */

static void delete_some(store_core *core)
{
    store_slot_audit *audit = &core->slot_audit;
    if (audit->has_deleted_all || audit->is_deleting || store_kv_full(core->kv)) {
        return;
    }
    const mesh_slot slot = store_slot_departure_first(core->fsm);
    if (slot == MESH_SLOTS) {
        audit->has_deleted_all = true;
        return;
    }
    Mesh__SlotGone step = MESH__SLOT_GONE__INIT;
    step.slot = slot;
    step.move = core->fsm->slots[slot].move;
    MESH_MSG(msg, SLOT_GONE, slot_gone, &step);
    audit->is_deleting = true;
    store_leader_log(core, &msg);
}

/* ---- the job ---- */

mesh_ms store_slot_audit_turn(store_core *core)
{
    delete_some(core);
    return ask_shards(core);
}

void store_slot_audit_applied(store_core *core, const Mesh__Msg *msg)
{
    store_slot_audit *audit = &core->slot_audit;
    if (msg->body_case == MESH__MSG__BODY_SLOTS_DEPARTED && audit->logging > 0) {
        audit->logging--;
    } else if (msg->body_case == MESH__MSG__BODY_SLOT_GONE) {
        audit->is_deleting = false;
    }
}

void store_slot_audit_after_entry(store_core *core)
{
    if (core->fsm->entry.slots_changed) {
        core->slot_audit.has_deleted_all = false;
    }
}

/* Chooses the next step of a slot migration. Steps for this shard are appended to its log, and requests for other
 * shards are sent through a router. */
#include "store/leader/slot_move.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "store/apply/model/metrics.h"
#include "store/apply/model/slot_move_state.h"
#include "store/apply/retention/trusted_time.h"
#include "store/apply/slot_journal.h"
#include "store/apply/slot_rows.h"
#include "store/integrity/row_format.h"
#include "store/kv/kv_rows.h"
#include "store/kv/omap.h"

/* How long to wait for the updated ring after shard 0 has accepted a slot's new assignment (MapSet). If the ring does
 * not arrive in time, the MapSet is sent again. */
#define MAP_WAIT_MS 1000
#define REFUSED_MAX_MS 1000 /* upper limit on the retry delay that an error response can request */

struct store_slot_move {
    store_fsm *fsm;
    mesh_arena *arena;
    mesh_buf rows, changes;
    /* The next fields describe the slot that is moving to another shard. */
    mesh_slot slot; /* MESH_SLOTS if none */
    uint64_t move;  /* The slot's move number: how many times it has moved (store/apply/model/slot_move_state.h). */
    mesh_buf after; /* the target shard has all rows up to this key */
    bool whole;     /* the target shard has all rows */
    uint64_t corr;  /* correlation ID of the pending request; 0 if none */
    uint64_t next_corr;
    mesh_peer via; /* the router that the last request went to */
    mesh_ms due;   /* when to send the next request */
    bool logging;  /* a message was added to this shard's log and is not applied yet */
    /* The next two fields apply while a slot is copied and this shard still serves it. */
    /* `sent` is the part of the slot's change journal (store/apply/slot_journal.h) that the last request carried to the
     * target shard. */
    store_slot_journal_part sent;
    bool caught_up; /* the target shard has caught up, so the slot can be frozen */
    /* True if work may remain for a slot that has moved to this shard. There are two kinds: moving the slot's pending
     * deliveries (table 'w') into the outbox, and deleting the copies of chat entries that this shard made before the
     * move. */
    bool owed;
    /* The remaining fields drive a periodic check of the slot map: every slot that has moved to this shard must also be
     * assigned to this shard in the map. */
    mesh_ms map_due;    /* time of the next check; MESH_NEVER before the first turn */
    uint64_t map_epoch; /* the ring's version at the last check */
    mesh_slot map_at;   /* the slot at which the next check of the slot map starts */
    mesh_peer map_via;  /* the router through which the last correction (MapSet) was sent */
};

store_slot_move *store_slot_move_new(store_fsm *fsm, uint64_t seed)
{
    store_slot_move *slot_move = mesh_alloc(sizeof *slot_move);
    slot_move->fsm = fsm;
    slot_move->arena = mesh_arena_new();
    slot_move->slot = MESH_SLOTS;
    slot_move->next_corr = seed;
    slot_move->via = slot_move->map_via = MESH_NO_PEER;
    slot_move->map_due = MESH_NEVER;
    store_slot_move_applied(slot_move);
    slot_move->owed = true;
    return slot_move;
}

void store_slot_move_destroy(store_slot_move **slot_move_p)
{
    store_slot_move *slot_move = *slot_move_p;
    if (slot_move != NULL) {
        mesh_arena_destroy(&slot_move->arena);
        mesh_buf_fini(&slot_move->rows);
        mesh_buf_fini(&slot_move->changes);
        mesh_buf_fini(&slot_move->after);
        free(slot_move);
        *slot_move_p = NULL;
    }
}

static void begin(store_slot_move *slot_move, mesh_slot slot)
{
    slot_move->slot = slot;
    slot_move->move = slot < MESH_SLOTS ? store_slot_outgoing_move(&slot_move->fsm->slots[slot]) : 0;
    mesh_buf_clear(&slot_move->after);
    slot_move->whole = slot_move->caught_up = false;
    slot_move->corr = 0;
    slot_move->due = 0;
}

void store_slot_move_applied(store_slot_move *slot_move)
{
    const store_fsm *fsm = slot_move->fsm;
    slot_move->logging = false;
    slot_move->owed = true;
    mesh_slot slot = store_slot_leaving(fsm);
    if (slot != slot_move->slot ||
        (slot < MESH_SLOTS && store_slot_outgoing_move(&fsm->slots[slot]) != slot_move->move)) {
        begin(slot_move, slot);
    } else if (slot_move->caught_up && !store_slot_is_copying(&fsm->slots[slot])) {
        slot_move->caught_up = false;
        /* The slot is now frozen: reads and writes fail until the move completes. Send its last rows without
         * delay. */
        slot_move->due = slot_move->corr == 0 ? 0 : slot_move->due;
    }
}

/* ---- steps that are written to this shard's Raft log ---- */

/* A slot that arrives from another shard brings its pending deliveries in table 'w', from which they are moved into
 * the outbox. Returns the first slot that still has such deliveries, or MESH_SLOTS if there is none. */
static mesh_slot find_pending_deliveries(store_slot_move *slot_move)
{
    mesh_slot found = MESH_SLOTS;
    store_scan scan = store_scan_table(slot_move->fsm->kv, STORE_TABLE_MOVED_DELIVERY);
    while (found == MESH_SLOTS && store_scan_next(&scan)) {
        mesh_slice key = scan.key;
        unsigned slot = key.size > STORE_KEY_SLOT ? (unsigned)key.data[1] << 8 | key.data[2] : MESH_SLOTS;
        if (slot < MESH_SLOTS && store_fsm_owns(slot_move->fsm, (mesh_slot)slot)) {
            found = (mesh_slot)slot;
        } else if (slot + 1 < MESH_SLOTS) { /* This slot is still leaving or arriving, so seek past its rows. */
            store_key next;
            store_key_slot_rows(&next, STORE_TABLE_MOVED_DELIVERY, (mesh_slot)(slot + 1));
            store_scan_from(&scan, store_key_slice(&next));
        } else {
            break;
        }
    }
    store_fsm_close_scan(slot_move->fsm, &scan);
    return found;
}

/* Returns true if the slot map assigns the outgoing slot to another shard. That alone is not enough to delete the
 * slot's rows: the map may be wrong if shard 0 was salvaged from an old copy. The rows are deleted only after the
 * target shard has also confirmed that it has all of them (`whole`). */
static bool is_mapped(const store_slot_move *slot_move)
{
    return mesh_ring_shard(slot_move->fsm->ring, slot_move->slot) != slot_move->fsm->shard;
}

/* Returns the first slot that has moved to this shard and still has stale copies here, or MESH_SLOTS if there is none.
 * This shard copied those chat entries while the slot was on another shard, and now has the originals. */
static mesh_slot find_stale_copies(const store_fsm *fsm)
{
    mesh_slot slot = 0;
    while (slot < MESH_SLOTS && !(fsm->slots[slot].stale_copies && store_fsm_owns(fsm, slot))) {
        slot++;
    }
    return slot;
}

bool store_slot_move_next(store_slot_move *slot_move, bool may_freeze, mesh_arena *arena, Mesh__Msg *msg)
{
    if (slot_move->logging) {
        return false;
    }
    mesh__msg__init(msg);
    if (slot_move->caught_up && may_freeze) {
        msg->body_case = MESH__MSG__BODY_SLOT_MOVE;
        msg->slot_move = mesh_arena_alloc(arena, sizeof *msg->slot_move);
        mesh__slot_move__init(msg->slot_move);
        msg->slot_move->slot = slot_move->slot;
        msg->slot_move->shard = slot_move->fsm->slots[slot_move->slot].shard;
        msg->slot_move->freeze_move = slot_move->move;
        return slot_move->logging = true;
    }
    if (slot_move->slot < MESH_SLOTS && slot_move->whole && is_mapped(slot_move)) {
        msg->body_case = MESH__MSG__BODY_SLOT_GONE;
        msg->slot_gone = mesh_arena_alloc(arena, sizeof *msg->slot_gone);
        mesh__slot_gone__init(msg->slot_gone);
        msg->slot_gone->slot = slot_move->slot;
        msg->slot_gone->move = slot_move->move;
        return slot_move->logging = true;
    }
    mesh_slot owed = MESH_SLOTS;
    bool copies = false;
    if (slot_move->owed) {
        owed = find_pending_deliveries(slot_move);
        copies = owed == MESH_SLOTS;
        owed = copies ? find_stale_copies(slot_move->fsm) : owed;
    }
    slot_move->owed = false;
    if (owed == MESH_SLOTS) {
        return false;
    }
    msg->body_case = MESH__MSG__BODY_SLOT_OWED;
    msg->slot_owed = mesh_arena_alloc(arena, sizeof *msg->slot_owed);
    mesh__slot_owed__init(msg->slot_owed);
    msg->slot_owed->slot = owed;
    msg->slot_owed->copies = copies;
    return slot_move->logging = true;
}

/* ---- other shards ---- */

bool store_slot_move_next_router(const mesh_conf *conf, const uint64_t *up, mesh_peer *via)
{
    size_t n = mesh_conf_nodes(conf);
    size_t from = *via == MESH_NO_PEER ? 0 : (size_t)*via + 1;
    for (size_t i = 0; i < n; i++) {
        mesh_peer peer = (mesh_peer)((from + i) % n);
        if (up[peer] != 0 && mesh_conf_node(conf, peer)->role == MESH_ROUTER) {
            *via = peer;
            return true;
        }
    }
    return false;
}

static void send(store_slot_move *slot_move, Mesh__Msg *msg, mesh_time now, mesh_out *out)
{
    slot_move->corr = ++slot_move->next_corr;
    slot_move->corr += slot_move->corr == 0;
    msg->corr = slot_move->corr;
    msg->ttl_ms = STORE_SLOT_MOVE_TRY_MS;
    msg->epoch = mesh_ring_epoch(slot_move->fsm->ring);
    mesh_out_put(out, slot_move->via, msg);
    slot_move->due = now.mono + STORE_SLOT_MOVE_TRY_MS;
}

/* Reports a row that cannot be decoded. The move then waits for its repair (store/core/bad_rows.h). */
static void note_bad_row(store_fsm *fsm, mesh_slice rows)
{
    mesh_slice key, value;
    while (store_kv_rows_next(&rows, &key, &value) == MESH_OK) {
        if (!store_row_format_is_valid(key, value, fsm->row_arena)) {
            store_row_note_read(store_kv_work(fsm->kv), key);
            store_row_note_undecodable(store_kv_work(fsm->kv));
        }
    }
}

static void send_rows(store_slot_move *slot_move, mesh_time now, mesh_out *out)
{
    store_fsm *fsm = slot_move->fsm;
    Mesh__SlotRows part = MESH__SLOT_ROWS__INIT;
    const store_slot *s = &fsm->slots[slot_move->slot];
    mesh_slice after = mesh_buf_slice(&slot_move->after);
    store_slot_journal_part *sent = &slot_move->sent;
    *sent = (store_slot_journal_part){ 0 };
    mesh_arena_reset(slot_move->arena);
    mesh_buf_clear(&slot_move->changes);
    mesh_err err = store_slot_part(fsm, slot_move->arena, slot_move->slot, after, &slot_move->rows, &sent->last);
    if (err == MESH_OK && sent->last && s->online) {
        err = store_slot_journal_read(fsm, slot_move->arena, slot_move->slot, after, slot_move->rows.size,
                                      &slot_move->changes, sent);
    }
    if (err != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        slot_move->due = now.mono + STORE_SLOT_MOVE_TRY_MS;
        return;
    }
    note_bad_row(fsm, mesh_buf_slice(&slot_move->rows));
    part.slot = slot_move->slot;
    part.from = fsm->shard;
    part.shard = s->shard;
    part.move = slot_move->move;
    part.after = (ProtobufCBinaryData){ slot_move->after.size, slot_move->after.data };
    part.rows = (ProtobufCBinaryData){ slot_move->rows.size, slot_move->rows.data };
    part.online = s->online;
    part.changes = (ProtobufCBinaryData){ slot_move->changes.size, slot_move->changes.data };
    part.upto = (ProtobufCBinaryData){ sent->upto.size, sent->upto.data };
    part.last = sent->last && !store_slot_is_copying(s);
    part.era = store_fsm_era(fsm, slot_move->slot);
    part.fence = fsm->fences[slot_move->slot];
    part.last_id = fsm->last_id;
    part.level = fsm->level;
    store_trusted_time_send(fsm, &part);
    MESH_MSG(msg, SLOT_ROWS, slot_rows, &part);
    send(slot_move, &msg, now, out);
}

static void send_map(store_slot_move *slot_move, mesh_time now, mesh_out *out)
{
    Mesh__MapSet set = MESH__MAP_SET__INIT;
    set.slot = slot_move->slot;
    set.shard = slot_move->fsm->slots[slot_move->slot].shard;
    set.move = slot_move->move;
    MESH_MSG(msg, MAP_SET, map_set, &set);
    send(slot_move, &msg, now, out);
}

/* Corrects the ring's map from slots to shards, which shard 0 maintains. Sends shard 0 a MapSet for each slot that has
 * moved here but is still mapped to another shard. The responses are ignored, because the next ring update shows
 * whether the correction worked. It is harmless if the source shard has sent the same MapSet. */
static void repeat_maps(store_slot_move *slot_move, const uint64_t *up, mesh_out *out)
{
    const store_fsm *fsm = slot_move->fsm;
    unsigned sent = 0;
    for (unsigned i = 0; i < MESH_SLOTS && sent < STORE_SLOT_MOVE_MAPS; i++) {
        mesh_slot slot = slot_move->map_at;
        slot_move->map_at = (mesh_slot)((slot + 1) % MESH_SLOTS);
        if (fsm->slots[slot].state != STORE_SLOT_HELD || mesh_ring_shard(fsm->ring, slot) == fsm->shard) {
            continue;
        }
        if (sent == 0 && !store_slot_move_next_router(slot_move->fsm->conf, up, &slot_move->map_via)) {
            break;
        }
        Mesh__MapSet set = MESH__MAP_SET__INIT;
        set.slot = slot;
        set.shard = fsm->shard;
        set.move = fsm->slots[slot].move;
        MESH_MSG(msg, MAP_SET, map_set, &set);
        msg.corr = ++slot_move->next_corr;
        msg.corr += msg.corr == 0;
        msg.ttl_ms = STORE_SLOT_MOVE_TRY_MS;
        msg.epoch = mesh_ring_epoch(fsm->ring);
        mesh_out_put(out, slot_move->map_via, &msg);
        sent++;
    }
}

static mesh_ms turn_maps(store_slot_move *slot_move, const uint64_t *up, mesh_time now, mesh_out *out)
{
    /* Do not correct the slot map on the first call, but only start the timer. This store's map may be outdated, and
     * the current one may be about to arrive. */
    bool first = slot_move->map_due == MESH_NEVER;
    uint64_t epoch = mesh_ring_epoch(slot_move->fsm->ring);
    if (first || now.mono >= slot_move->map_due || epoch != slot_move->map_epoch) {
        slot_move->map_epoch = epoch;
        slot_move->map_due = now.mono + STORE_SLOT_MOVE_MAP_MS;
        if (!first && epoch > 0) {
            repeat_maps(slot_move, up, out);
        }
    }
    return slot_move->map_due;
}

static mesh_ms turn_leaving(store_slot_move *slot_move, const uint64_t *up, mesh_time now, mesh_out *out)
{
    if (slot_move->slot == MESH_SLOTS || (slot_move->whole && is_mapped(slot_move))) {
        return MESH_NEVER;
    }
    if (now.mono < slot_move->due) {
        return slot_move->due;
    }
    if (!store_slot_move_next_router(slot_move->fsm->conf, up, &slot_move->via)) {
        return MESH_NEVER; /* no timer is needed: this function runs again when a router connects */
    }
    if (slot_move->whole) {
        send_map(slot_move, now, out);
    } else {
        send_rows(slot_move, now, out);
    }
    return slot_move->due;
}

mesh_ms store_slot_move_turn(store_slot_move *slot_move, const uint64_t *up, mesh_time now, mesh_out *out)
{
    if (!slot_move->fsm->sharded) {
        return MESH_NEVER;
    }
    mesh_ms maps = turn_maps(slot_move, up, now, out);
    mesh_ms leaving = turn_leaving(slot_move, up, now, out);
    return mesh_earlier(leaving, maps);
}

static void on_taken(store_slot_move *slot_move, const Mesh__SlotTaken *t, mesh_time now)
{
    bool copying = store_slot_is_copying(&slot_move->fsm->slots[slot_move->slot]);
    mesh_stats_add(slot_move->fsm->stats, STORE_M_SLOT_STEPS, 1);
    /* t->after is the last key that the target shard has. If it is before the key recorded here, the target has lost or
     * discarded rows. */
    bool kept = store_omap_compare((mesh_slice){ t->after.data, t->after.len }, mesh_buf_slice(&slot_move->after)) >= 0;
    slot_move->whole = t->whole && !copying;
    mesh_buf_clear(&slot_move->after);
    if (t->after.len > 0) {
        mesh_buf_put(&slot_move->after, t->after.data, t->after.len);
    }
    slot_move->caught_up = copying && (t->whole || (kept && slot_move->sent.last));
    /* Keep sending the slot's changed rows even after the target shard has caught up. A large outbox backlog can delay
     * the final step of the move, which freezes the slot. The target must stay up to date during that delay. */
    slot_move->due = now.mono + (slot_move->caught_up ? STORE_SLOT_RETRY_MS : 0);
}

void store_slot_move_answered(store_slot_move *slot_move, const Mesh__Msg *msg, mesh_time now)
{
    if (slot_move->corr == 0 || msg->corr != slot_move->corr) {
        return;
    }
    slot_move->corr = 0;
    if (msg->body_case == MESH__MSG__BODY_FAULT) {
        mesh_ms after = mesh_earlier((mesh_ms)msg->fault->after_ms, REFUSED_MAX_MS);
        slot_move->due = now.mono + mesh_later(after, STORE_SLOT_RETRY_MS);
    } else if (msg->body_case == MESH__MSG__BODY_DONE) {
        slot_move->due = now.mono + MAP_WAIT_MS;
    } else {
        on_taken(slot_move, msg->slot_taken, now);
    }
}

void store_slot_move_down(store_slot_move *slot_move, mesh_peer router)
{
    if (slot_move->via == router && slot_move->corr != 0) {
        slot_move->corr = 0;
        slot_move->due = 0;
    }
}

/* Handlers for the steps that move a slot to another shard (store/apply/model/slot_move_state.h). Responses go through
 * a router to store/leader/slot_move.c on the source shard. */
#include "store/apply/apply_slot_move.h"

#include <string.h>

#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/fsm_state.h"
#include "store/apply/model/metrics.h"
#include "store/apply/model/placeholder_user.h"
#include "store/apply/reconcile/reconciliation.h"
#include "store/apply/retention/trusted_time.h"
#include "store/apply/slot_cleanup.h"
#include "store/apply/slot_departure.h"
#include "store/apply/slot_journal.h"
#include "store/apply/slot_rows.h"
#include "store/apply/tenant/tenant_index.h"
#include "store/apply/user/inbox/copy.h"
#include "store/apply/user/inbox/erase_names.h"
#include "store/apply/user/inbox/inbox_legacy.h"
#include "store/apply/user/inbox/inbox_row.h"
#include "store/kv/kv_rows.h"

/* ---- source shard ---- */

static void start_copy(store_fsm *fsm, mesh_slot slot, uint32_t shard)
{
    store_slot_departure_skip_lost_moves(fsm, slot);
    fsm->slots[slot].online = true;
    fsm->slots[slot].shard = shard;
    fsm->any_slot_left = true;
    fsm->entry.slots_changed = true;
    store_slot_save(fsm, slot);
    store_slot_journal_start(fsm, slot);
}

static void freeze(store_fsm *fsm, mesh_slot slot, uint32_t shard)
{
    store_slot *s = &fsm->slots[slot];
    s->state = STORE_SLOT_LEAVING;
    fsm->any_slot_left = true;
    s->shard = shard;
    s->move++;
    store_slot_save(fsm, slot);
    store_slot_touch(fsm, slot);
}

void store_apply_slot_move(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__SlotMove *m = msg->slot_move;
    mesh_slot slot = (mesh_slot)m->slot;
    store_slot *s = &fsm->slots[slot];
    bool online = fsm->level >= STORE_GROUP_LEVEL_OPERATIONS;
    if (store_reconciliation_blocks_moves(fsm)) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_BUSY);
    } else if (online && m->freeze_move != 0) {
        if (store_slot_is_copying(s) && m->freeze_move == store_slot_outgoing_move(s)) {
            freeze(fsm, slot, s->shard);
        }
        store_entry_respond_done(fsm->arena, answer);
    } else if ((s->state == STORE_SLOT_LEAVING || s->online) && s->shard == m->shard) {
        store_entry_respond_done(fsm->arena, answer); /* retry of the same request */
    } else if (m->shard == fsm->shard) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_INVALID);
    } else if (store_slot_leaving(fsm) < MESH_SLOTS) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_BUSY); /* only one slot may leave at a time */
    } else if (!store_fsm_owns(fsm, slot)) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_NOT_FOUND);
    } else if (mesh_ring_shard(fsm->ring, slot) != fsm->shard || s->stale_copies) {
        /* The slot has just arrived on this shard. It cannot move again until two things have happened: the slot map
         * shows this shard as its owner, and this shard has removed its now redundant copies of the slot's chat
         * entries. */
        store_entry_respond_fault(fsm->arena, answer, FAULT_UNAVAILABLE);
    } else if (online) {
        start_copy(fsm, slot, m->shard);
        store_entry_respond_done(fsm->arena, answer);
    } else if (store_placeholder_user_wake_slot(fsm->users, fsm->kv, slot, fsm->rows) != MESH_OK) {
        store_entry_respond_corrupt(fsm, fsm->arena, answer);
    } else {
        freeze(fsm, slot, m->shard);
        store_entry_respond_done(fsm->arena, answer);
    }
}

/* ---- destination shard ---- */

static void respond_taken(store_fsm *fsm, const Mesh__SlotRows *part, bool whole, Mesh__Msg *answer)
{
    const store_slot *s = &fsm->slots[part->slot];
    Mesh__SlotTaken *t = mesh_arena_alloc(fsm->arena, sizeof *t);
    mesh__slot_taken__init(t);
    t->slot = part->slot;
    t->move = part->move;
    t->whole = whole;
    t->after.len = s->after.size;
    t->after.data = mesh_arena_alloc(fsm->arena, s->after.size + 1);
    if (s->after.size > 0) {
        memcpy(t->after.data, s->after.data, s->after.size);
    }
    answer->body_case = MESH__MSG__BODY_SLOT_TAKEN;
    answer->slot_taken = t;
}

/* Call for each chat row that this shard receives during a slot move. If the chat is deleted, some of its entries may
 * still exist, so this schedules the background job that hides them from this shard's inboxes. */
static void hide_deleted_chat(store_fsm *fsm, const store_key *key, mesh_slice value)
{
    const Store__ChatRow *row = store_row_unpack(value, &store__chat_row__descriptor, fsm->row_arena);
    if (row == NULL) {
        return;
    }
    char chat[STORE_KEY_MAX] = "";
    memcpy(chat, key->data + STORE_KEY_SLOT, key->size - STORE_KEY_SLOT);
    if (row->deleted && mesh_qid_chat_valid(chat)) {
        store_erase_names_schedule_chat(fsm, chat, row->expired_seq + 1);
    }
}

/* Stores one row of a slot that is moving to this shard. Two kinds of row need extra work:
 * - An inbox row ('i') arrives with the whole chat entry in it, but is stored as a reference to that entry.
 * - A chat entry's row ('m') replaces any copy of the entry that this shard kept for its inboxes. The exception is a
 *   slot that the old shard keeps serving during the move (s->stale_copies), where the copy may be newer than the
 *   row. */
static void put_row(store_fsm *fsm, const store_slot *s, const store_key *key, mesh_slice value)
{
    bool references = fsm->level >= STORE_GROUP_LEVEL_REFERENCES;
    const char *chat =
        references && !s->stale_copies && key->data[0] == STORE_TABLE_ENTRY ? store_key_numbered_id(key) : NULL;
    mesh_arena_reset(fsm->row_arena);
    bool inbox = references && key->data[0] == STORE_TABLE_INBOX;
    const Mesh__Entry *entry = inbox ? store_fsm_unpack_logged(fsm, value, fsm->row_arena) : NULL;
    if (entry != NULL) {
        store_inbox_row_put(fsm, key, entry);
        return;
    }
    if (fsm->level >= STORE_GROUP_LEVEL_OPERATIONS && key->data[0] == STORE_TABLE_CHAT) {
        hide_deleted_chat(fsm, key, value);
    }
    store_tenant_index_add(fsm, key);
    store_rows_put(fsm->rows, key, value, chat != NULL ? STORE_ROW_ENTRY : STORE_ROW_ONLY);
    if (chat != NULL) {
        store_copy_strip(fsm, chat, store_key_number(store_key_slice(key)));
    }
}

static void put_rows(store_fsm *fsm, store_slot *s, mesh_slice rows)
{
    mesh_slice key, value;
    store_key copy;
    while (store_kv_rows_next(&rows, &key, &value) == MESH_OK) {
        store_key_from(&copy, key);
        put_row(fsm, s, &copy, value);
        store_slot_set_after(s, key);
    }
}

static void update_copies(store_fsm *fsm, store_slot_change change, mesh_slice value)
{
    mesh_arena_reset(fsm->row_arena);
    const Mesh__Entry *entry = store_fsm_unpack_logged(fsm, value, fsm->row_arena);
    if (entry == NULL) {
        return;
    }
    if (!mesh_qid_chat_valid(entry->chat)) {
        return;
    }
    if (change == STORE_SLOT_CHANGE_COPY) {
        store_copy_add(fsm, entry->chat, entry->seq, entry, 0);
    } else {
        store_erase_names_schedule(fsm, entry);
    }
}

static void apply_changes(store_fsm *fsm, const store_slot *s, mesh_slice changes)
{
    store_slot_change change;
    mesh_slice bytes, value;
    store_key key;
    while (store_slot_journal_next_change(&changes, &change, &bytes, &value) == MESH_OK) {
        /* The source shard may have deleted message text after sending it here. This change would then overwrite that
         * text, so purge the old value from disk. */
        fsm->entry.needs_purge = true;
        if (change == STORE_SLOT_CHANGE_COPY || change == STORE_SLOT_CHANGE_JOBS) {
            update_copies(fsm, change, value);
            continue;
        }
        store_key_from(&key, bytes);
        if (key.data[0] == STORE_TABLE_INBOX) {
            store_inbox_row_release(fsm, &key);
        }
        if (change == STORE_SLOT_CHANGE_PUT) {
            put_row(fsm, s, &key, value);
        } else {
            store_rows_remove(fsm->rows, &key);
        }
    }
}

static void raise_fence(store_fsm *fsm, mesh_slot slot, uint64_t fence)
{
    uint8_t value[8];
    store_key key;
    if (fence > fsm->fences[slot]) {
        fsm->fences[slot] = fence;
        fsm->fence_max = fence > fsm->fence_max ? fence : fsm->fence_max;
        mesh_put_u64be(value, fence);
        store_key_fence(&key, slot);
        store_rows_put(fsm->rows, &key, (mesh_slice){ value, sizeof value }, STORE_ROW_ONLY);
    }
}

/* Finishes the transfer once all rows of the slot are here. The shard starts serving the slot only with the next log
 * entry (store_slot_settle), because the rows written by the current log entry are not readable yet. */
static void arrive(store_fsm *fsm, const Mesh__SlotRows *part)
{
    mesh_slot slot = (mesh_slot)part->slot;
    raise_fence(fsm, slot, part->fence);
    fsm->eras[slot] = part->era != fsm->era ? part->era : 0;
    store_trusted_time_receive(fsm, part);
    fsm->last_id = part->last_id > fsm->last_id ? part->last_id : fsm->last_id;
    store_slot_touch(fsm, slot);
    mesh_stats_add(fsm->stats, STORE_M_SLOTS_CAME, 1);
}

static bool is_touched(const store_fsm *fsm, mesh_slot slot)
{
    size_t i = 0;
    while (i < fsm->entry.n_moved && fsm->moved[i] != slot) {
        i++;
    }
    return i < fsm->entry.n_moved;
}

/* Returns true if this batch of rows starts at the key where the previously received batch ended. */
static bool is_next_part(const Mesh__SlotRows *part, const store_slot *s)
{
    return part->after.len == s->after.size &&
           (s->after.size == 0 || memcmp(part->after.data, s->after.data, s->after.size) == 0);
}

void store_apply_slot_rows(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__SlotRows *part = msg->slot_rows;
    mesh_slot slot = (mesh_slot)part->slot;
    store_slot *s = &fsm->slots[slot];
    bool arriving = s->state == STORE_SLOT_ARRIVING;
    if (part->shard != fsm->shard) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_INVALID);
        return;
    }
    if (part->move < s->move || (part->move == s->move && (!arriving || is_touched(fsm, slot)))) {
        respond_taken(fsm, part, true, answer);
        return;
    }
    if (fsm->level >= STORE_GROUP_LEVEL_V2_1 && store_slot_departure_blocks_arrival(fsm, part)) {
        /* The source repeats this part until the stale rows are deleted. */
        store_slot_departure_record(fsm, slot, part->move - 1);
        store_entry_respond_elsewhere(fsm->arena, answer);
        return;
    }
    if (part->move > s->move) {
        if (s->state == STORE_SLOT_LEAVING) {
            /* The slot is moving back to this shard, which is still deleting the rows from when it last held the slot.
             * Reject the new rows until that is done. */
            store_entry_respond_elsewhere(fsm->arena, answer);
            return;
        }
        if (s->state == STORE_SLOT_HELD || arriving) {
            store_entry_respond_fault(fsm->arena, answer, FAULT_INVALID);
            return;
        }
        s->state = STORE_SLOT_ARRIVING;
        s->move = part->move;
        s->shard = part->from;
        s->source_era = part->online && fsm->level >= STORE_GROUP_LEVEL_OPERATIONS ? part->era : 0;
        s->stale_copies = part->online && fsm->level >= STORE_GROUP_LEVEL_OPERATIONS;
        mesh_buf_clear(&s->after);
    }
    if (s->stale_copies && part->era != s->source_era) {
        store_slot_cleanup_discard(fsm, slot, part->era);
        store_entry_respond_elsewhere(fsm->arena, answer);
        return;
    }
    if (!is_next_part(part, s)) {
        store_slot_save(fsm, slot);
        respond_taken(fsm, part, false, answer);
        return;
    }
    put_rows(fsm, s, (mesh_slice){ part->rows.data, part->rows.len });
    if (s->stale_copies && part->upto.len > 0) {
        apply_changes(fsm, s, (mesh_slice){ part->changes.data, part->changes.len });
        store_slot_set_after(s, (mesh_slice){ part->upto.data, part->upto.len });
    }
    if (part->last) {
        arrive(fsm, part);
    }
    store_slot_save(fsm, slot);
    respond_taken(fsm, part, part->last, answer);
}

/* Takes over the pending deliveries of a slot that has moved to this shard. `value` is one of the old shard's outbox
 * rows. Its deliveries are added to this shard's outbox as part of the Raft log entry being applied. */
static mesh_err adopt_outbox_items(store_fsm *fsm, mesh_slice value)
{
    const Store__OutboxRow *row = store_row_unpack(value, &store__outbox_row__descriptor, fsm->arena);
    if (row == NULL) {
        return MESH_CORRUPT;
    }
    for (size_t i = 0; i < row->n_items && i < STORE_SLOT_OUTBOX_ITEMS; i++) {
        const Store__OutboxItem *item = row->items[i];
        Mesh__Entry *entry;
        mesh_err err = store_entry_read(fsm, fsm->arena, mesh_id_slot(fsm->hash_key, item->chat), item->chat, item->seq,
                                        STORE_ON_COLD_SKIP, &entry);
        if (err == MESH_NOT_FOUND) {
            store_entry_log_missing(fsm, item->chat, item->seq);
            continue;
        }
        if (err != MESH_OK ||
            (fsm->level < STORE_GROUP_LEVEL_REFERENCES && store_inbox_legacy_adopted(fsm, entry) != MESH_OK)) {
            return MESH_CORRUPT;
        }
        fsm->pending[fsm->entry.n_pending++] = (store_pending_entry){ .entry = entry };
    }
    return MESH_OK;
}

void store_apply_slot_owed(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)answer;
    mesh_slot slot = (mesh_slot)msg->slot_owed->slot;
    store_key key;
    if (msg->slot_owed->copies) {
        if (fsm->slots[slot].stale_copies && store_fsm_owns(fsm, slot)) {
            store_slot_cleanup_copies(fsm, slot);
        }
        return;
    }
    if (fsm->entry.adopted_outbox_row || !store_fsm_owns(fsm, slot)) {
        return;
    }
    store_key_slot_rows(&key, STORE_TABLE_MOVED_DELIVERY, slot);
    store_scan scan = store_scan_prefix(fsm->kv, &key);
    mesh_err err = MESH_OK;
    if (store_scan_next(&scan)) {
        store_key_moved_delivery(&key, slot, store_key_number(scan.key));
        err = adopt_outbox_items(fsm, scan.value);
        store_rows_delete(fsm->rows, &key);
        fsm->entry.adopted_outbox_row = true;
    }
    if (store_scan_close(&scan, err) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    }
}

/* ---- shard 0 ---- */

/* Reads the ring from the database. Unlike fsm->ring, the result includes routers that are missing from this replica's
 * config. Returns NULL and sets fsm->error on failure. */
static Mesh__Ring *stored_ring(store_fsm *fsm)
{
    store_key key;
    store_key_ring(&key);
    Mesh__Ring *ring = store_row_load(fsm, &key, &mesh__ring__descriptor, fsm->arena);
    fsm->error = ring != NULL ? fsm->error : MESH_CORRUPT;
    return ring;
}

void store_apply_map_set(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__MapSet *set = msg->map_set;
    mesh_slot slot = (mesh_slot)set->slot;
    if (fsm->shard != 0 || mesh_ring_epoch(fsm->ring) == 0) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_INVALID);
        return;
    }
    store_entry_respond_done(fsm->arena, answer);
    if (set->move <= fsm->slots[slot].mapped || store_slot_departure_is_stale_claim(fsm, set)) {
        return;
    }
    Mesh__Ring *ring = stored_ring(fsm);
    if (ring == NULL) {
        return;
    }
    const Mesh__Ring *moved = mesh_ring_moved(fsm->ring, slot, set->shard, fsm->arena);
    ring->epoch = moved->epoch;
    ring->n_map = moved->n_map;
    ring->map = moved->map;
    if (mesh_ring_set(fsm->ring, ring) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
        return;
    }
    store_key key;
    store_key_ring(&key);
    store_rows_pack(fsm->rows, &key, ring, STORE_ROW_ENTRY);
    fsm->slots[slot].mapped = set->move;
    store_slot_save(fsm, slot);
    fsm->entry.ring_changed = true;
}

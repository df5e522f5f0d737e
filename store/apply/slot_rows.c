/* Tracks the slots that move between shards, and saves the state of each move. Some steps of a move must wait until the
 * whole Raft log entry is applied; store_slot_settle runs those steps. This file also splits a slot's rows into parts,
 * which store/leader/slot_move.c sends to the new shard. */
#include "store/apply/slot_rows.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/base/array.h"
#include "mesh/msg/content_check.h"
#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/entry_resolve.h"
#include "store/apply/model/fsm_state.h"
#include "store/apply/retention/retention_rules.h"
#include "store/apply/user/inbox/erase_names.h"
#include "store/apply/user/inbox/inbox_row.h"
#include "store/kv/kv_rows.h"

/* ---- the slot row ---- */

static mesh_err load_row(store_fsm *fsm, mesh_slot slot, mesh_slice value)
{
    const Store__SlotRow *row = store_row_unpack(value, &store__slot_row__descriptor, fsm->arena);
    if (row == NULL) {
        return MESH_CORRUPT;
    }
    store_slot *s = &fsm->slots[slot];
    if (row->state > STORE_SLOT_DEPARTED || row->after.len > STORE_KEY_MAX) {
        return MESH_CORRUPT;
    }
    s->state = (store_slot_state)row->state;
    s->online = row->online;
    s->source_era = row->source_era;
    s->stale_copies = row->stale_copies;
    fsm->any_slot_left =
        fsm->any_slot_left || s->state == STORE_SLOT_LEAVING || s->state == STORE_SLOT_DEPARTED || s->online;
    s->shard = row->shard;
    s->move = row->move;
    s->mapped = row->mapped;
    if (row->after.len > 0) {
        mesh_buf_put(&s->after, row->after.data, row->after.len);
    }
    fsm->eras[slot] = row->era;
    return MESH_OK;
}

mesh_err store_slot_load(store_fsm *fsm)
{
    mesh_err err = MESH_OK;
    store_scan scan = store_scan_table(fsm->kv, STORE_TABLE_SLOT);
    while (store_scan_next(&scan) && err == MESH_OK) {
        mesh_slice key = scan.key;
        unsigned slot = key.size == STORE_KEY_SLOT ? (unsigned)key.data[1] << 8 | key.data[2] : MESH_SLOTS;
        err = slot < MESH_SLOTS ? load_row(fsm, (mesh_slot)slot, scan.value) : MESH_CORRUPT;
    }
    return store_scan_close(&scan, err);
}

void store_slot_save(store_fsm *fsm, mesh_slot slot)
{
    const store_slot *s = &fsm->slots[slot];
    Store__SlotRow row = STORE__SLOT_ROW__INIT;
    store_key key;
    row.state = (uint32_t)s->state;
    row.shard = s->shard;
    row.move = s->move;
    row.mapped = s->mapped;
    row.online = s->online;
    row.source_era = s->source_era;
    row.stale_copies = s->stale_copies;
    row.era = fsm->eras[slot];
    row.after.data = s->after.data;
    row.after.len = s->after.size;
    store_key_slot(&key, slot);
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ONLY);
}

void store_slot_set_after(store_slot *s, mesh_slice key)
{
    mesh_buf_clear(&s->after);
    mesh_buf_put(&s->after, key.data, key.size);
}

bool store_slot_is_copying(const store_slot *s)
{
    return s->online && s->state != STORE_SLOT_LEAVING;
}

uint64_t store_slot_outgoing_move(const store_slot *s)
{
    return s->move + (store_slot_is_copying(s) ? 1 : 0);
}

mesh_slot store_slot_leaving(const store_fsm *fsm)
{
    mesh_slot slot = fsm->any_slot_left ? 0 : MESH_SLOTS;
    while (slot < MESH_SLOTS && fsm->slots[slot].state != STORE_SLOT_LEAVING && !fsm->slots[slot].online) {
        slot++;
    }
    return slot;
}

bool store_slot_has(mesh_slot slot, mesh_slice key)
{
    return key.size > STORE_KEY_SLOT && store_tables_contain(STORE_TABLES_MOVED, key.data[0]) &&
           key.data[1] == slot >> 8 && key.data[2] == (slot & 0xff);
}

/* ---- end of a log entry ---- */

void store_slot_touch(store_fsm *fsm, mesh_slot slot)
{
    MESH_ARRAY_GROW(fsm->moved, fsm->entry.n_moved, fsm->cap_moved, 4);
    fsm->moved[fsm->entry.n_moved++] = slot;
    fsm->entry.slots_changed = true;
}

/* Collects the pending deliveries of a slot that is moving to another shard. They are saved in table 'w', whose rows
 * move with the slot. */
typedef struct collector {
    store_fsm *fsm;
    mesh_slot slot;
    uint64_t number; /* number in the key of the next row to write */
    Store__OutboxItem items[STORE_SLOT_OUTBOX_ITEMS];
    Store__OutboxItem *list[STORE_SLOT_OUTBOX_ITEMS];
    size_t n;
} collector;

static void write_pending(collector *c)
{
    Store__OutboxRow row = STORE__OUTBOX_ROW__INIT;
    store_key key;
    if (c->n > 0) {
        row.n_items = c->n;
        row.items = c->list;
        store_key_moved_delivery(&key, c->slot, c->number++);
        store_rows_pack(c->fsm->rows, &key, &row, STORE_ROW_ONLY);
    }
    c->n = 0;
}

static void collect(collector *c, const char *chat, uint64_t seq)
{
    if (mesh_id_slot(c->fsm->hash_key, chat) != c->slot) {
        return;
    }
    Store__OutboxItem *item = &c->items[c->n];
    store__outbox_item__init(item);
    item->chat = mesh_arena_strdup(c->fsm->arena, chat);
    item->seq = seq;
    c->list[c->n++] = item;
    if (c->n == STORE_SLOT_OUTBOX_ITEMS) {
        write_pending(c);
    }
}

/* Finds the next free number for the slot's 'w' rows (pending deliveries). Such rows may remain from an earlier move of
 * the slot, and new ones must sort after them. */
static mesh_err first_number(store_fsm *fsm, mesh_slot slot, uint64_t *number_p)
{
    store_key prefix;
    store_key_slot_rows(&prefix, STORE_TABLE_MOVED_DELIVERY, slot);
    mesh_err err = store_scan_last_number(fsm->kv, &prefix, number_p);
    (*number_p)++;
    return err;
}

/* Copies the pending deliveries of the slot's chats from the outbox into table 'w'. The rows of that table move with
 * the slot, and the outbox does not. The new shard sends these deliveries, including any that were already sent but not
 * confirmed. Deliveries created by the current Raft log entry have no outbox row yet, so they come from
 * fsm->pending. */
static mesh_err collect_pending(store_fsm *fsm, mesh_slot slot)
{
    collector *c = mesh_arena_alloc(fsm->arena, sizeof *c);
    c->fsm = fsm;
    c->slot = slot;
    mesh_err err = first_number(fsm, slot, &c->number);
    store_scan scan = store_scan_table(fsm->kv, STORE_TABLE_OUTBOX);
    while (store_scan_next(&scan) && err == MESH_OK) {
        const Store__OutboxRow *row = store_scan_unpack(&scan, &store__outbox_row__descriptor, fsm->arena);
        for (size_t i = 0; row != NULL && i < row->n_items; i++) {
            /* Only chat entries move with the slot. An item with `marks` set holds notices, such as read receipts.
             * Any shard can send those, so the item stays in this shard's outbox. */
            if (row->items[i]->marks.len == 0) {
                collect(c, row->items[i]->chat, row->items[i]->seq);
            }
        }
    }
    err = store_scan_close(&scan, err);
    for (size_t i = 0; i < fsm->entry.n_pending; i++) {
        if (fsm->pending[i].entry->n_marks > 0) {
            continue;
        }
        collect(c, fsm->pending[i].entry->chat, fsm->pending[i].entry->seq);
    }
    write_pending(c);
    return err;
}

void store_slot_settle(store_fsm *fsm)
{
    for (size_t i = 0; i < fsm->entry.n_moved && fsm->error == MESH_OK; i++) {
        mesh_slot slot = fsm->moved[i];
        store_slot *s = &fsm->slots[slot];
        if (s->state == STORE_SLOT_LEAVING && s->after.size == 0) {
            if (collect_pending(fsm, slot) != MESH_OK) {
                fsm->error = MESH_CORRUPT;
            }
        } else if (s->state == STORE_SLOT_ARRIVING) {
            s->state = STORE_SLOT_HELD;
            mesh_buf_clear(&s->after);
            store_slot_save(fsm, slot);
        }
    }
}

void store_slot_evict(store_fsm *fsm)
{
    for (size_t i = 0; i < fsm->entry.n_moved; i++) {
        store_chats_evict_slot(fsm->chats, fsm->moved[i]);
        store_users_evict_slot(fsm->users, fsm->moved[i]);
        store_rows_evict_slot(fsm->rows, fsm->moved[i]);
    }
}

/* ---- batches of rows for the new shard ---- */

/* Replaces an inbox row, which only references a chat entry, with the whole entry, because the new shard may not have
 * that entry. If the feature level is below STORE_GROUP_LEVEL_REFERENCES, this function also removes any text that the
 * user may not see, because the new shard then passes the row to the user unfiltered. */
static mesh_err expand_inbox_row(store_fsm *fsm, mesh_arena *arena, const char *user, Mesh__Entry **entry_p)
{
    bool legacy = fsm->level < STORE_GROUP_LEVEL_REFERENCES && (*entry_p)->body_elsewhere;
    mesh_err err = store_inbox_row_expand(fsm, arena, STORE_ON_COLD_SKIP, entry_p);
    if (err != MESH_CORRUPT && (*entry_p)->offloaded) {
        store_retention_rules_tombstone(*entry_p); /* the new shard stores such a row unchanged, with the flag */
        return MESH_OK;
    }
    if (err == MESH_NOT_FOUND) { /* the referenced entry is missing, so send the inbox row without a body */
        (*entry_p)->body_elsewhere = (*entry_p)->body_elsewhere && !legacy;
        if (store_retention_rules_reference_expired(fsm, *entry_p)) {
            store_retention_rules_tombstone(*entry_p);
        } else {
            store_entry_log_missing(fsm, (*entry_p)->chat, (*entry_p)->seq);
        }
        return MESH_OK;
    }
    err = err == MESH_OK ? store_erase_names_apply(fsm, arena, *entry_p) : err;
    return err == MESH_OK && legacy ? store_entry_resolve_inbox(fsm, arena, user, *entry_p) : err;
}

/* Writes a self-contained copy of a row that holds a chat entry to `whole`, for transfer to the new shard. If the
 * entry's content was not validated before it was stored, the entry may be too large to send. mesh_content_repair
 * therefore cuts it down to the limits. `id` is the user or chat that owns the row. */
static mesh_err expand_row(store_fsm *fsm, mesh_arena *arena, const char *id, mesh_slice value, mesh_buf *whole)
{
    Mesh__Entry *entry = store_row_unpack(value, &mesh__entry__descriptor, arena);
    if (entry == NULL) {
        return MESH_CORRUPT;
    }
    /* Fill in the referenced entry if this is an inbox row. Only inbox rows have `chat` set; a chat's own entry rows
     * have the chat ID in their key. */
    const Mesh__EntryKind kind = entry->kind;
    if (entry->chat[0] != '\0' && (expand_inbox_row(fsm, arena, id, &entry) != MESH_OK ||
                                   store_inbox_row_restore_departure(fsm, arena, id, kind, entry) != MESH_OK)) {
        return MESH_CORRUPT;
    }
    mesh_content_repair(entry, arena);
    mesh_buf_clear(whole);
    mesh_wire_pack(entry, whole);
    return MESH_OK;
}

mesh_err store_slot_export_row(store_fsm *fsm, mesh_arena *arena, mesh_slice key, mesh_slice *value, mesh_buf *whole)
{
    if (key.data[0] != STORE_TABLE_INBOX && (key.data[0] != STORE_TABLE_ENTRY || value->size <= STORE_SLOT_PART)) {
        return MESH_OK;
    }
    const char *id = (const char *)key.data + STORE_KEY_SLOT; /* NUL-terminated within the key */
    mesh_err err = expand_row(fsm, arena, id, *value, whole);
    *value = mesh_buf_slice(whole);
    return err;
}

typedef struct part {
    store_fsm *fsm;
    mesh_arena *arena;
    mesh_buf *rows;
    mesh_buf whole; /* scratch buffer for store_slot_export_row */
    bool full;
} part;

static mesh_err put_row(part *p, mesh_slice key, mesh_slice value)
{
    mesh_err err = store_slot_export_row(p->fsm, p->arena, key, &value, &p->whole);
    if (err != MESH_OK) {
        return err;
    }
    size_t size = STORE_KV_ROW_HEAD + key.size + value.size;
    p->full = p->rows->size > 0 && p->rows->size + size > STORE_SLOT_PART;
    if (!p->full) {
        store_kv_rows_put(p->rows, key, value);
    }
    return MESH_OK;
}

static mesh_err put_table(part *p, mesh_slot slot, char table, mesh_slice after)
{
    store_key prefix;
    mesh_err err = MESH_OK;
    store_key_slot_rows(&prefix, table, slot);
    store_scan scan = store_scan_prefix(p->fsm->kv, &prefix);
    if (after.size > 0 && after.data[0] == (uint8_t)table) {
        store_scan_after(&scan, after);
    }
    while (err == MESH_OK && !p->full && store_scan_next(&scan)) {
        err = put_row(p, scan.key, scan.value);
    }
    return store_scan_close(&scan, err);
}

mesh_err store_slot_part(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, mesh_slice after, mesh_buf *rows,
                         bool *last)
{
    part p = { .fsm = fsm, .arena = arena, .rows = rows };
    mesh_err err = MESH_OK;
    mesh_buf_clear(rows);
    const store_tables tables = store_tables_list(STORE_TABLES_MOVED);
    for (const char *table = tables.letters; *table != '\0' && err == MESH_OK && !p.full; table++) {
        if (after.size == 0 || after.data[0] <= (uint8_t)*table) {
            err = put_table(&p, slot, *table, after);
        }
    }
    mesh_buf_fini(&p.whole);
    *last = !p.full;
    return err;
}

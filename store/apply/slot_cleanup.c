/* Cleans up after a slot move. The old shard deletes the slot's rows, and the new shard drops its redundant copies of
 * the slot's chat entries. */
#include "store/apply/slot_cleanup.h"

#include "mesh/version.h"
#include "store/apply/cold/cold_block.h"
#include "store/apply/cold/cold_index.h"
#include "store/apply/common/names.h"
#include "store/apply/model/metrics.h"
#include "store/apply/slot_rows.h"
#include "store/apply/tenant/tenant_index.h"
#include "store/apply/user/inbox/copy.h"
#include "store/apply/user/inbox/inbox_legacy.h"
#include "store/apply/user/inbox/inbox_row.h"

/* When the old shard deletes a moved slot's chat entries, it keeps copies of those that its inboxes still reference.
 * This is the limit on bytes copied per cleanup step (SlotGone). Danger: this value affects how log entries are
 * applied. To change it, follow rule 6 in proto/README.md. */
#define GONE_BYTES (256u * 1024)

typedef struct gone { /* The work that one SlotGone message has done so far. */
    size_t rows;      /* rows deleted */
    size_t copied;    /* bytes of entries copied */
    store_key last;   /* key of the last row deleted */
} gone;

/* Call before deleting a chat entry of a slot that has moved away. Saves a copy of the entry if inboxes on this
 * shard still reference it. Returns true if a copy may have been written. */
static bool keep_entry(store_fsm *fsm, const store_key *key, mesh_slice value)
{
    const char *chat = store_key_numbered_id(key);
    bool kept = store_fsm_has_legacy_inboxes(fsm) && store_inbox_legacy_keep_entry(fsm, store_key_slice(key), value);
    if (fsm->level < STORE_GROUP_LEVEL_REFERENCES || chat == NULL) {
        return kept;
    }
    mesh_arena_reset(fsm->row_arena);
    Mesh__Entry *entry = store_row_unpack(value, &mesh__entry__descriptor, fsm->row_arena);
    if (entry == NULL) {
        store_row_note_undecodable(store_kv_work(fsm->kv));
        fsm->error = MESH_CORRUPT;
        return false;
    }
    /* Store the user names in the copy of the entry. They can still be read here, because a chat's member rows (table
     * 'p') are deleted after its entries (table 'm'). */
    store_names_fill_leaving(fsm, fsm->row_arena, chat, entry);
    store_copy_add(fsm, chat, store_key_number(store_key_slice(key)), entry, 0);
    return true;
}

/* Like keep_entry, for a cold block, whose entries cannot be copied. Returns the number of entries. */
static size_t keep_block(store_fsm *fsm, const store_key *key, mesh_slice value)
{
    const char *chat = store_key_numbered_id(key);
    mesh_arena_reset(fsm->row_arena);
    const Store__ColdBlockRow *block = store_cold_index_unpack(value, fsm->row_arena);
    if (block == NULL || chat == NULL) {
        store_row_note_undecodable(store_kv_work(fsm->kv));
        fsm->error = MESH_CORRUPT;
        return 0;
    }
    const size_t n = store_cold_block_entries(block->first_seq, block->last_seq);
    for (size_t i = 0; i < n; i++) {
        store_copy_mark_cold(fsm, chat, block->first_seq + i);
    }
    return n;
}

/* The entries of a departed slot may have been edited or deleted since, so the inboxes get no copies of them. The mark
 * keeps the absent content from being reported as a loss. */
static void forget_entry(store_fsm *fsm, const store_key *key)
{
    const char *chat = store_key_numbered_id(key);
    if (chat != NULL) {
        store_copy_mark_cold(fsm, chat, store_key_number(store_key_slice(key)));
    }
}

/* Positions the iterator at its first key above `after`. */
static void seek_after(store_scan *scan, const store_key *prefix, const mesh_buf *after)
{
    if (after->size > 0 && after->data[0] == prefix->data[0]) {
        store_scan_after(scan, mesh_buf_slice(after));
    }
}

static bool may_delete_more(const gone *g)
{
    return g->rows < STORE_SLOT_GONE_ROWS && g->copied < GONE_BYTES;
}

/* Deletes a batch of the slot's rows in one table. It starts after the last deleted key, because starting at the slot's
 * first key would make LevelDB step over the tombstones of all rows deleted so far. */
static mesh_err delete_some(store_fsm *fsm, mesh_slot slot, char table, gone *g)
{
    const store_slot_state state = fsm->slots[slot].state;
    store_key key;
    store_key_slot_rows(&key, table, slot);
    store_scan scan = store_scan_prefix(fsm->kv, &key);
    seek_after(&scan, &key, &fsm->slots[slot].after);
    while (store_scan_next(&scan) && may_delete_more(g)) {
        mesh_slice value = scan.value;
        store_key_from(&key, scan.key);
        if (table == STORE_TABLE_ENTRY && state == STORE_SLOT_LEAVING && keep_entry(fsm, &key, value)) {
            g->copied += value.size;
        } else if (table == STORE_TABLE_ENTRY && state == STORE_SLOT_DEPARTED) {
            forget_entry(fsm, &key);
        } else if (table == STORE_TABLE_COLD_BLOCK && state != STORE_SLOT_ARRIVING) {
            g->rows += keep_block(fsm, &key, value);
        } else if (table == STORE_TABLE_INBOX) {
            store_inbox_row_release(fsm, &key);
        }
        (void)store_fsm_sweep_skip(fsm);
        /* Deleting an inbox row decrements the reference count of this shard's copy of the chat entry, which must
         * happen only once. One Raft log entry can contain two cleanup steps. store_rows_remove hides the row
         * immediately, so the second step cannot decrement the count again. */
        bool counted = table == STORE_TABLE_INBOX && fsm->has_copies;
        (counted ? store_rows_remove : store_rows_delete)(fsm->rows, &key);
        store_tenant_index_remove(fsm, &key);
        g->rows++;
        g->last = key;
    }
    return store_scan_close(&scan, MESH_OK);
}

/* Returns false on failure. */
static bool delete_batch(store_fsm *fsm, mesh_slot slot, gone *g)
{
    const mesh_buf *after = &fsm->slots[slot].after;
    const store_tables tables = store_tables_list(STORE_TABLES_SLOT_DELETED);
    for (const char *table = tables.letters; *table != '\0' && may_delete_more(g); table++) {
        bool finished = after->size > 0 && (uint8_t)*table < after->data[0];
        if (!finished && delete_some(fsm, slot, *table, g) != MESH_OK) {
            fsm->error = MESH_CORRUPT;
            return false;
        }
    }
    return true;
}

void store_apply_slot_gone(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)answer;
    mesh_slot slot = (mesh_slot)msg->slot_gone->slot;
    store_slot *s = &fsm->slots[slot];
    gone g = { 0 };
    const bool has_moved = s->state == STORE_SLOT_LEAVING && mesh_ring_shard(fsm->ring, slot) != fsm->shard;
    if ((!has_moved && s->state != STORE_SLOT_DEPARTED) || s->move != msg->slot_gone->move) {
        return;
    }
    if (!delete_batch(fsm, slot, &g)) {
        return;
    }
    mesh_stats_add(fsm->stats, STORE_M_SLOT_STEPS, 1);
    fsm->entry.slots_changed = true;
    /* Request a purge, which removes the deleted rows from the database files. If a user later deletes one of these
     * messages, only the slot's new shard learns of it, so the text must not stay on this shard's disk. */
    fsm->entry.needs_purge = fsm->entry.needs_purge || g.rows > 0;
    if (g.rows == 0) {
        s->state = STORE_SLOT_GONE;
        s->online = false;
        mesh_buf_clear(&s->after);
        fsm->eras[slot] = 0;
        store_slot_save(fsm, slot);
        mesh_stats_add(fsm->stats, STORE_M_SLOTS_LEFT, 1);
    } else if (fsm->level >= STORE_GROUP_LEVEL_OPERATIONS) {
        store_slot_set_after(s, store_key_slice(&g.last));
        store_slot_save(fsm, slot);
    }
}

void store_slot_cleanup_discard(store_fsm *fsm, mesh_slot slot, uint64_t era)
{
    store_slot *s = &fsm->slots[slot];
    gone g = { 0 };
    if (s->source_era != 0) {
        /* Only record that the received rows must be discarded. A later log entry starts to delete them, because
         * iterators do not see the rows that the current log entry has written. */
        s->source_era = 0;
        s->discard_from = fsm->applied + 1;
        mesh_buf_clear(&s->after);
    } else if (s->discard_from <= fsm->applied && delete_batch(fsm, slot, &g)) {
        fsm->entry.needs_purge = true;
        mesh_buf_clear(&s->after);
        if (g.rows > 0) {
            store_slot_set_after(s, store_key_slice(&g.last));
        } else {
            s->source_era = era;
        }
    }
    store_slot_save(fsm, slot);
}

void store_slot_cleanup_copies(store_fsm *fsm, mesh_slot slot)
{
    store_slot *s = &fsm->slots[slot];
    store_key key;
    store_key_slot_rows(&key, STORE_TABLE_COPY, slot);
    store_scan scan = store_scan_prefix(fsm->kv, &key);
    seek_after(&scan, &key, &s->after);
    for (size_t n = 0; store_scan_next(&scan) && n < STORE_SLOT_GONE_ROWS; n++) {
        store_key_from(&key, scan.key);
        const char *chat = store_key_numbered_id(&key);
        if (chat != NULL) {
            store_copy_strip(fsm, chat, store_key_number(store_key_slice(&key)));
        }
        store_slot_set_after(s, store_key_slice(&key));
    }
    if (store_fsm_close_scan(fsm, &scan)) {
        s->stale_copies = false;
        mesh_buf_clear(&s->after);
    }
    store_slot_save(fsm, slot);
}

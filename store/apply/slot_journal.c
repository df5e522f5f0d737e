/* Records the changes to a slot that is being copied, and reads them for the new shard.
 *
 * The value of a journal row is a record: a store_slot_change byte, followed by a key or by an Entry without
 * content. */
#include "store/apply/slot_journal.h"

#include <string.h>

#include "mesh/msg/content_check.h"
#include "store/apply/slot_rows.h"
#include "store/apply/user/inbox/copy.h"
#include "store/apply/user/inbox/copy_merge.h"
#include "store/apply/user/inbox/erase_names.h"
#include "store/kv/kv_rows.h"
#include "store/kv/omap.h"

#define JOURNAL_KEY_SIZE (STORE_KEY_SLOT + 16)
/* Maximum journal rows read for one SlotRows message. Each changed key is sent only once per message, so the size limit
 * alone would not bound the reads if the same keys change repeatedly. */
#define PART_RECORDS 8192

static mesh_slice tagged(mesh_arena *arena, store_slot_change change, mesh_slice bytes)
{
    uint8_t *data = mesh_arena_alloc_uninit(arena, bytes.size + 1);
    data[0] = (uint8_t)change;
    if (bytes.size > 0) {
        memcpy(data + 1, bytes.data, bytes.size);
    }
    return (mesh_slice){ data, bytes.size + 1 };
}

/* Returns the log index in a journal key, or 0 for any other key. */
static uint64_t key_index(mesh_slice key)
{
    if (key.size != JOURNAL_KEY_SIZE || key.data[0] != STORE_TABLE_JOURNAL) {
        return 0;
    }
    return store_key_number((mesh_slice){ key.data, key.size - sizeof(uint64_t) });
}

/* ---- recording ---- */

static void note(store_fsm *fsm, store_slot_change change, mesh_slice bytes)
{
    store_kv_rows_put(&fsm->journal, tagged(fsm->arena, change, bytes), (mesh_slice){ NULL, 0 });
}

static void note_key(void *arg, const store_key *key)
{
    store_fsm *fsm = arg;
    if (store_slot_has(fsm->journal_slot, store_key_slice(key))) {
        note(fsm, STORE_SLOT_CHANGE_PUT, store_key_slice(key));
    }
}

void store_slot_journal_start(store_fsm *fsm, mesh_slot slot)
{
    fsm->journaling = true;
    fsm->journal_slot = slot;
    store_rows_track(fsm->rows, note_key, fsm);
}

void store_slot_journal_resume(store_fsm *fsm)
{
    mesh_slot slot = store_slot_leaving(fsm);
    if (slot < MESH_SLOTS && store_slot_is_copying(&fsm->slots[slot])) {
        store_slot_journal_start(fsm, slot);
    }
}

static void note_packed(store_fsm *fsm, store_slot_change change, const Mesh__Entry *entry)
{
    size_t size = mesh_wire_size(entry);
    uint8_t *packed = mesh_arena_alloc_uninit(fsm->arena, size);
    mesh_wire_pack_to(entry, packed, size);
    note(fsm, change, (mesh_slice){ packed, size });
}

void store_slot_journal_note_entry(store_fsm *fsm, const Mesh__Entry *entry)
{
    if (!fsm->journaling || entry->n_marks > 0) {
        return;
    }
    Mesh__Entry bare = MESH__ENTRY__INIT;
    bare.chat = entry->chat;
    if (store_copy_merge_is_change(entry)) {
        bare.seq = entry->ref_seq;
        note_packed(fsm, STORE_SLOT_CHANGE_COPY, &bare);
    }
    if (entry->deleted) {
        /* This entry arrived already deleted, so the shard that receives the slot must update its copy too. For
         * example, when a chat's last entry expires, it is marked as deleted but stays above expired_seq. The expiry
         * record below therefore does not cover it. */
        bare.seq = entry->seq;
        note_packed(fsm, STORE_SLOT_CHANGE_COPY, &bare);
    }
    if (entry->chat_deleted || entry->expired_seq > 0 || entry->erased || entry->n_erased_users > 0) {
        bare.seq = entry->seq;
        bare.sender = entry->sender;
        bare.chat_deleted = entry->chat_deleted;
        bare.expired_seq = entry->expired_seq;
        bare.erased = entry->erased;
        bare.erased_users = entry->erased_users;
        bare.n_erased_users = entry->n_erased_users;
        note_packed(fsm, STORE_SLOT_CHANGE_JOBS, &bare);
    }
}

/* Writes each distinct record once, in ascending order. */
static void write_records(store_fsm *fsm)
{
    store_omap *records = store_omap_new(fsm->applied);
    mesh_slice rest = mesh_buf_slice(&fsm->journal), record, none;
    bool added;
    while (store_kv_rows_next(&rest, &record, &none) == MESH_OK) {
        (void)store_omap_put(records, record, &added);
    }
    uint64_t number = 0;
    for (const store_omap_node *node = store_omap_first(records); node != NULL; node = store_omap_next(node)) {
        store_key key;
        store_key_journal(&key, fsm->journal_slot, fsm->applied, number++);
        store_rows_put(fsm->rows, &key, node->key, STORE_ROW_ONLY);
    }
    store_omap_destroy(&records);
    mesh_buf_clear(&fsm->journal);
}

void store_slot_journal_settle(store_fsm *fsm)
{
    if (!fsm->journaling) {
        return;
    }
    for (size_t i = 0; i < fsm->entry.n_pending; i++) {
        store_slot_journal_note_entry(fsm, fsm->pending[i].entry);
    }
    if (fsm->journal.size > 0) {
        write_records(fsm);
    }
    if (!store_slot_is_copying(&fsm->slots[fsm->journal_slot])) {
        fsm->journaling = false;
        store_rows_track(fsm->rows, NULL, NULL);
        mesh_buf_fini(&fsm->journal);
    }
}

/* ---- reading ---- */

typedef struct reader {
    store_fsm *fsm;
    mesh_arena *arena;
    mesh_buf row, whole;   /* buffers for `value` */
    mesh_slice key, value; /* the change that was read last */
} reader;

static mesh_err read_row(reader *r, mesh_slice key)
{
    mesh_err err = store_kv_get(r->fsm->kv, key, &r->row);
    r->key = tagged(r->arena, err == MESH_OK ? STORE_SLOT_CHANGE_PUT : STORE_SLOT_CHANGE_DELETE, key);
    r->value = err == MESH_OK ? mesh_buf_slice(&r->row) : (mesh_slice){ NULL, 0 };
    if (err != MESH_OK) {
        return err == MESH_NOT_FOUND ? MESH_OK : err;
    }
    return store_slot_export_row(r->fsm, r->arena, key, &r->value, &r->whole);
}

/* Reads the current state of the chat entry that a journal record identifies, in order to send it to the new shard.
 * Errors: MESH_NOT_FOUND if this shard does not have the entry; MESH_CORRUPT. */
static mesh_err read_copy(reader *r, mesh_slice packed)
{
    Mesh__Entry *entry;
    const Mesh__Entry *bare = store_row_unpack(packed, &mesh__entry__descriptor, r->arena);
    if (bare == NULL) {
        return MESH_CORRUPT;
    }
    mesh_err err = store_copy_read(r->fsm, r->arena, bare->chat, bare->seq, &entry);
    err = err == MESH_OK ? store_erase_names_apply(r->fsm, r->arena, entry) : err;
    if (err != MESH_OK) {
        return err;
    }
    store_erase_names_hide_deleted(r->fsm, r->arena, entry);
    mesh_content_repair(entry, r->arena);
    mesh_buf_clear(&r->whole);
    mesh_wire_pack(entry, &r->whole);
    r->value = mesh_buf_slice(&r->whole);
    return MESH_OK;
}

/* Errors: MESH_NOT_FOUND if there is nothing to send; MESH_CORRUPT. */
static mesh_err read_change(reader *r, mesh_slice record)
{
    if (record.size < 2) {
        return MESH_CORRUPT;
    }
    r->key = (mesh_slice){ record.data, 1 };
    r->value = (mesh_slice){ record.data + 1, record.size - 1 };
    switch (record.data[0]) {
    case STORE_SLOT_CHANGE_PUT:
        return read_row(r, r->value);
    case STORE_SLOT_CHANGE_COPY:
        return read_copy(r, r->value);
    default:
        return record.data[0] == STORE_SLOT_CHANGE_JOBS ? MESH_OK : MESH_CORRUPT;
    }
}

static void seek_after(store_scan *scan, mesh_slot slot, mesh_slice after)
{
    store_key next;
    uint64_t index = key_index(after);
    store_key_journal(&next, slot, index, index > 0 ? store_key_number(after) + 1 : 0);
    store_scan_from(scan, store_key_slice(&next));
}

mesh_err store_slot_journal_read(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, mesh_slice after, size_t used,
                                 mesh_buf *changes, store_slot_journal_part *part)
{
    reader r = { .fsm = fsm, .arena = arena };
    store_omap *seen = store_omap_new(fsm->applied);
    store_key prefix;
    mesh_err err = MESH_OK;
    store_key_slot_rows(&prefix, STORE_TABLE_JOURNAL, slot);
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    seek_after(&scan, slot, after);
    for (; store_scan_next(&scan) && part->rows < PART_RECORDS; part->rows++) {
        mesh_slice record = scan.value;
        bool is_new;
        record.data = memcpy(mesh_arena_alloc_uninit(arena, record.size + 1), record.data, record.size);
        (void)store_omap_put(seen, record, &is_new);
        err = is_new ? read_change(&r, record) : MESH_NOT_FOUND;
        if (err == MESH_OK) {
            size_t size = used + changes->size;
            if (size > 0 && size + STORE_KV_ROW_HEAD + r.key.size + r.value.size > STORE_SLOT_PART) {
                break;
            }
            store_kv_rows_put(changes, r.key, r.value);
        } else if (err != MESH_NOT_FOUND) {
            break;
        }
        store_key_from(&part->upto, scan.key);
    }
    part->last = !scan.valid;
    err = store_scan_close(&scan, err == MESH_NOT_FOUND ? MESH_OK : err);
    store_omap_destroy(&seen);
    mesh_buf_fini(&r.row);
    mesh_buf_fini(&r.whole);
    return err;
}

/* ---- receiving ---- */

mesh_err store_slot_journal_next_change(mesh_slice *rest, store_slot_change *change, mesh_slice *key, mesh_slice *value)
{
    mesh_err err = store_kv_rows_next(rest, key, value);
    if (err != MESH_OK) {
        return err;
    }
    if (key->data[0] < STORE_SLOT_CHANGE_PUT || key->data[0] > STORE_SLOT_CHANGE_JOBS ||
        key->size > STORE_KEY_MAX + 1) {
        return MESH_MALFORMED;
    }
    *change = (store_slot_change)key->data[0];
    *key = (mesh_slice){ key->data + 1, key->size - 1 };
    return MESH_OK;
}

bool store_slot_journal_is_valid(const Mesh__SlotRows *part)
{
    mesh_slice rest = { part->changes.data, part->changes.len }, key, value;
    store_slot_change change;
    mesh_err err;
    if (part->upto.len == 0) {
        return rest.size == 0;
    }
    while ((err = store_slot_journal_next_change(&rest, &change, &key, &value)) == MESH_OK) {
        bool is_row = change == STORE_SLOT_CHANGE_PUT || change == STORE_SLOT_CHANGE_DELETE;
        if (is_row && !store_slot_has((mesh_slot)part->slot, key)) {
            return false;
        }
    }
    return err == MESH_AGAIN && key_index((mesh_slice){ part->upto.data, part->upto.len }) > 0;
}

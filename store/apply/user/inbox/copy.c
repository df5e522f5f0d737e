/* Reads and writes this shard's copies of chat entries, and maintains their reference counts. */
#include "store/apply/user/inbox/copy.h"

#include "mesh/base/num.h"
#include "store/apply/cold/cold_index.h"
#include "store/apply/common/entry_resolve.h"
#include "store/apply/retention/retention_rules.h"
#include "store/apply/user/inbox/copy_merge.h"

/* A copy's row holds the chat entry and a count of the inbox rows that reference it. An entry longer than this gets its
 * own row, so that updating the count does not rewrite the text. Danger: this value affects how log entries are
 * applied. To change it, follow rule 6 in proto/README.md. */
#define INLINE_BYTES 1024

typedef struct copy {
    store_fsm *fsm;
    mesh_arena *arena;
    const char *chat;
    mesh_slot slot;
    uint64_t seq;
    bool exists;
    Store__CopyRow row;
} copy;

/* ---- rows ---- */

static mesh_err get(const copy *c, const store_key *key, const ProtobufCMessageDescriptor *desc, void *row_p)
{
    mesh_err err = store_rows_read(c->fsm->rows, key, desc, c->arena, row_p);
    return err == MESH_OK || err == MESH_NOT_FOUND ? err : MESH_CORRUPT;
}

static copy locate(store_fsm *fsm, mesh_arena *arena, const char *chat, uint64_t seq)
{
    return (copy){ fsm, arena, chat, mesh_id_slot(fsm->hash_key, chat), seq, false, STORE__COPY_ROW__INIT };
}

/* Loads the row that holds the copy's reference count. A missing row is not an error. */
static mesh_err load(copy *c)
{
    const Store__CopyRow *row;
    store_key key;
    store_key_copy(&key, c->slot, c->chat, c->seq);
    mesh_err err = c->fsm->has_copies ? get(c, &key, &store__copy_row__descriptor, &row) : MESH_NOT_FOUND;
    c->exists = err == MESH_OK;
    if (c->exists) {
        c->row = *row;
    }
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

/* Loads this shard's copy of a chat entry, so that the caller can change it. Returns false on failure. */
static bool load_for_write(copy *c)
{
    mesh_arena_reset(c->arena);
    c->fsm->error = load(c) == MESH_OK ? c->fsm->error : MESH_CORRUPT;
    return c->fsm->error == MESH_OK;
}

static bool has_entry(const copy *c)
{
    return c->row.is_long || c->row.entry.len > 0;
}

/* Loads the chat entry that the copy holds. Errors: MESH_NOT_FOUND if the copy has a reference count but no entry;
 * MESH_CORRUPT. */
static mesh_err load_entry(const copy *c, Mesh__Entry **entry_p)
{
    store_key key;
    if (!has_entry(c)) {
        return MESH_NOT_FOUND;
    }
    if (c->row.is_long) {
        store_key_copy_long(&key, c->slot, c->chat, c->seq);
        return get(c, &key, &mesh__entry__descriptor, entry_p) == MESH_OK ? MESH_OK : MESH_CORRUPT;
    }
    *entry_p =
        store_row_unpack((mesh_slice){ c->row.entry.data, c->row.entry.len }, &mesh__entry__descriptor, c->arena);
    return *entry_p != NULL ? MESH_OK : MESH_CORRUPT;
}

static void clear_entry(copy *c)
{
    store_key key;
    if (c->row.is_long) {
        store_key_copy_long(&key, c->slot, c->chat, c->seq);
        store_rows_remove(c->fsm->rows, &key);
    }
    c->row.is_long = false;
    c->row.entry = (ProtobufCBinaryData){ 0 };
}

static void set_entry(copy *c, const Mesh__Entry *entry)
{
    static char none[] = "";
    Mesh__Entry stored = *entry;
    stored.chat = none; /* the key contains the chat ID */
    stored.shared = stored.noted = false;
    stored.plain = stored.before = stored.used_ms = 0;
    size_t size = mesh_wire_size(&stored);
    if (size > INLINE_BYTES) {
        store_key key;
        store_key_copy_long(&key, c->slot, c->chat, c->seq);
        store_rows_pack(c->fsm->rows, &key, &stored, STORE_ROW_ENTRY);
        c->row.is_long = true;
        c->row.entry = (ProtobufCBinaryData){ 0 };
    } else {
        clear_entry(c);
        c->row.entry = (ProtobufCBinaryData){ size, mesh_arena_alloc_uninit(c->arena, size + 1) };
        mesh_wire_pack_to(&stored, c->row.entry.data, size);
    }
}

/* Writes the copy, or deletes it if nothing references it. Inbox rows in the older (legacy) format also use copies, but
 * the reference count does not include them. A copy with a count of 0 is therefore kept until all legacy rows are
 * converted (store/apply/user/inbox/inbox_sweep.h). */
static void save(copy *c)
{
    store_key key;
    store_key_copy(&key, c->slot, c->chat, c->seq);
    if (c->row.refs > 0 || (has_entry(c) && store_fsm_has_legacy_inboxes(c->fsm))) {
        size_t size = mesh_wire_size(&c->row);
        uint8_t *packed = mesh_arena_alloc_uninit(c->arena, size);
        mesh_wire_pack_to(&c->row, packed, size);
        store_rows_defer(c->fsm->rows, &key, (mesh_slice){ packed, size }, !c->exists);
        c->fsm->has_copies = true;
    } else {
        clear_entry(c);
        store_rows_remove(c->fsm->rows, &key);
    }
}

/* ---- originals ---- */

/* Returns true if the chat's own entry rows on this shard are up to date. The rows may be outdated while the chat's
 * slot is moving away, because the new shard may have changed the entries. They may also be outdated while the slot is
 * arriving from a shard that still serves it. */
static bool originals_are_current(const copy *c)
{
    const store_slot *s = &c->fsm->slots[c->slot];
    return store_fsm_owns(c->fsm, c->slot) || (s->state == STORE_SLOT_ARRIVING && !s->stale_copies);
}

static bool original_is_cold(const copy *c)
{
    return store_fsm_owns(c->fsm, c->slot) && store_cold_index_find(c->fsm, c->chat, c->seq) != NULL;
}

static bool has_original(const copy *c)
{
    store_key key;
    mesh_slice value;
    store_key_entry(&key, c->slot, c->chat, c->seq);
    mesh_err err = originals_are_current(c) ? store_rows_get(c->fsm->rows, &key, false, &value) : MESH_NOT_FOUND;
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        c->fsm->error = MESH_CORRUPT; /* treating an unreadable row as missing would make replicas diverge */
    }
    return err == MESH_OK || original_is_cold(c);
}

bool store_copy_is_needed(store_fsm *fsm, const char *chat, uint64_t seq)
{
    if (fsm->sweep.counting) {
        return true;
    }
    const copy c = locate(fsm, fsm->copy_arena, chat, seq);
    return !has_original(&c);
}

/* ---- changes ---- */

/* Returns true if the copy changed. */
static bool merge(copy *c, const Mesh__Entry *from)
{
    Mesh__Entry *entry;
    mesh_err err = load_entry(c, &entry);
    if (err == MESH_NOT_FOUND) {
        set_entry(c, from);
        return true;
    }
    if (err != MESH_OK) {
        c->fsm->error = MESH_CORRUPT;
        return false;
    }
    if (!store_copy_merge(c->arena, entry, from, c->fsm->level)) {
        return false;
    }
    c->fsm->entry.needs_purge = c->fsm->entry.needs_purge || from->deleted || from->edited_seq > 0;
    set_entry(c, entry);
    return true;
}

void store_copy_add(store_fsm *fsm, const char *chat, uint64_t seq, const Mesh__Entry *from, uint64_t refs)
{
    copy c = locate(fsm, fsm->copy_arena, chat, seq);
    bool local = has_original(&c);
    if ((local && refs == 0) || !load_for_write(&c)) {
        return;
    }
    bool was_changed = from != NULL && (from->deleted || from->edited_seq > 0);
    if (!c.exists && refs == 0 && !store_fsm_has_legacy_inboxes(fsm)) {
        if (was_changed) {
            /* This shard has no copy of the edited or deleted message. But the text of an earlier copy may still be in
             * a LevelDB file. With no references, save() writes a deletion for the copy's key, which makes the next
             * purge remove that text from disk. */
            save(&c);
        }
        return;
    }
    bool merged = !local && from != NULL && merge(&c, from);
    c.row.refs += refs;
    if (merged || refs > 0) {
        save(&c);
    }
}

void store_copy_release(store_fsm *fsm, const char *chat, uint64_t seq, uint64_t refs)
{
    copy c = locate(fsm, fsm->copy_arena, chat, seq);
    if (load_for_write(&c) && c.exists && (refs > 0 || c.row.refs == 0)) {
        c.row.refs -= mesh_min(refs, c.row.refs);
        save(&c);
    }
}

void store_copy_strip(store_fsm *fsm, const char *chat, uint64_t seq)
{
    copy c = locate(fsm, fsm->copy_arena, chat, seq);
    if (load_for_write(&c) && has_entry(&c)) {
        fsm->entry.needs_purge = true;
        clear_entry(&c);
        save(&c);
    }
}

void store_copy_mark_cold(store_fsm *fsm, const char *chat, uint64_t seq)
{
    copy c = locate(fsm, fsm->copy_arena, chat, seq);
    if (load_for_write(&c) && c.exists) {
        c.row.cold = true;
        save(&c);
    }
}

/* Returns false if the copy has no entry. If the copy cannot be read, it also sets fsm->error. */
static bool load_entry_for_write(store_fsm *fsm, copy *c, Mesh__Entry **entry_p)
{
    mesh_err err = load_for_write(c) ? load_entry(c, entry_p) : MESH_CORRUPT;
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT;
    }
    return err == MESH_OK;
}

size_t store_copy_erase_name(store_fsm *fsm, const char *chat, uint64_t seq, const char *user)
{
    Mesh__Entry *entry;
    copy c = locate(fsm, fsm->copy_arena, chat, seq);
    if (!load_entry_for_write(fsm, &c, &entry)) {
        return 0;
    }
    size_t size = mesh_wire_size(entry);
    if (user[0] == '\0') {
        /* Mark the copy as deleted. A deletion wins every merge, so a late delivery cannot restore the content. */
        store_retention_rules_tombstone(entry);
    }
    if (user[0] == '\0' || store_entry_resolve_erase_user(entry, user, fsm->level)) {
        fsm->entry.needs_purge = true;
        set_entry(&c, entry);
        save(&c);
    }
    return user[0] == '\0' ? size : mesh_wire_size(entry);
}

bool store_copy_expire_entry(Mesh__Entry *entry)
{
    Mesh__EntryKind kind = entry->kind;
    if (entry->expired || (kind != MESH__ENTRY_KIND__ENTRY_TEXT && kind != MESH__ENTRY_KIND__ENTRY_NONE)) {
        return false;
    }
    /* Mark the entry as deleted. A deleted version overrides any version that arrives later, so a late delivery cannot
     * restore the text. */
    store_retention_rules_tombstone(entry);
    entry->kind = kind;
    entry->expired = true;
    return true;
}

size_t store_copy_expire(store_fsm *fsm, const char *chat, uint64_t seq)
{
    Mesh__Entry *entry;
    copy c = locate(fsm, fsm->copy_arena, chat, seq);
    if (!load_entry_for_write(fsm, &c, &entry)) {
        return 0;
    }
    size_t size = mesh_wire_size(entry);
    if (store_copy_expire_entry(entry)) {
        fsm->entry.needs_purge = true;
        set_entry(&c, entry);
        save(&c);
    }
    return size;
}

/* ---- reading ---- */

bool store_copy_is_cold(store_fsm *fsm, mesh_arena *arena, const char *chat, uint64_t seq)
{
    copy c = locate(fsm, arena, chat, seq);
    /* The deletion of a departed slot marks its copies only gradually. */
    if (fsm->slots[c.slot].state == STORE_SLOT_DEPARTED || store_cold_index_find(fsm, chat, seq) != NULL) {
        return true;
    }
    fsm->error = load(&c) == MESH_OK ? fsm->error : MESH_CORRUPT;
    return c.row.cold;
}

mesh_err store_copy_read(store_fsm *fsm, mesh_arena *arena, const char *chat, uint64_t seq, Mesh__Entry **entry_p)
{
    Mesh__Entry *original = NULL;
    Mesh__Entry *copied = NULL;
    store_key key;
    copy c = locate(fsm, arena, chat, seq);
    bool current = originals_are_current(&c);
    mesh_err err = MESH_NOT_FOUND;
    if (current || fsm->slots[c.slot].state == STORE_SLOT_LEAVING) {
        store_key_entry(&key, c.slot, chat, seq);
        err = get(&c, &key, &mesh__entry__descriptor, &original);
    }
    bool stale = current && fsm->slots[c.slot].stale_copies;
    if ((err == MESH_NOT_FOUND && !stale && !original_is_cold(&c)) || (err == MESH_OK && !current)) {
        err = load(&c);
        err = err == MESH_OK ? load_entry(&c, &copied) : err;
    }
    if (err == MESH_CORRUPT || (original == NULL && copied == NULL)) {
        return err;
    }
    if (copied != NULL && original != NULL) {
        (void)store_copy_merge(arena, copied, original, fsm->level);
    }
    *entry_p = copied != NULL ? copied : original;
    (*entry_p)->chat = mesh_arena_strdup(arena, chat);
    return MESH_OK;
}

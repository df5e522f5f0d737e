/* Writes inbox rows that reference chat entries, maintains the entries' reference counts, and looks up the entry that a
 * row references. */
#include "store/apply/user/inbox/inbox_row.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/entry_resolve.h"
#include "store/apply/retention/retention_rules.h"
#include "store/apply/retention/trusted_time.h"
#include "store/apply/user/inbox/copy.h"
#include "store/apply/user/inbox/copy_merge.h"
#include "store/apply/user/inbox/erase_names.h"

/* ---- writing ---- */

static Mesh__Entry reference_to(store_fsm *fsm, const Mesh__Entry *entry)
{
    Mesh__Entry row = MESH__ENTRY__INIT;
    row.chat = entry->chat;
    row.seq = entry->seq;
    row.id = entry->id;
    row.ts_ms = entry->ts_ms;
    if (entry->stored_ms != 0) {
        /* This shard may already trust a later time than the chat's. */
        const uint64_t now = store_trusted_time_now(fsm);
        row.stored_ms = mesh_max(entry->stored_ms, now != 0 ? now : fsm->stamp);
    }
    row.kind = entry->kind;
    row.sender = entry->sender;
    row.count = entry->count;
    row.ref_seq = store_copy_merge_target_seq(entry);
    row.stream = entry->stream; /* these five decide about push notifications */
    row.silent = entry->silent;
    row.thread_only = entry->thread_only;
    row.ends_stream = entry->ends_stream;
    row.ref_count = entry->ends_stream ? entry->ref_count : 0;
    row.reference = true;
    row.counted = store_copy_is_needed(fsm, entry->chat, entry->seq);
    row.before = entry->before;
    return row;
}

bool store_inbox_row_pack(store_fsm *fsm, const Mesh__Entry *entry, mesh_buf *out)
{
    Mesh__Entry row = reference_to(fsm, entry);
    /* Use a nonzero placeholder. Protobuf omits a field that is 0, and store_inbox_row_link must overwrite this one in
     * the serialized row. */
    row.before = 1;
    mesh_buf_clear(out);
    mesh_wire_pack(&row, out);
    return row.counted;
}

void store_inbox_row_link(mesh_buf *row, uint64_t before)
{
    uint8_t *at = row->data + row->size - 8; /* `before` is the last field, a little-endian fixed64 */
    mesh_put_u32le(at, (uint32_t)before);
    mesh_put_u32le(at + 4, (uint32_t)(before >> 32));
}

/* If the chat entry could not be found (`missing` below), `entry` only identifies it and has no content. The new inbox
 * rows are still counted, but the content of this shard's copies is not updated. */
void store_inbox_row_hold(store_fsm *fsm, const Mesh__Entry *entry, uint64_t rows)
{
    Mesh__Quote quote;
    Mesh__Entry own = store_entry_resolve_row(entry, &quote);
    Mesh__Entry target = store_copy_merge_target(entry);
    target.id = fsm->level >= STORE_GROUP_LEVEL_CHANNELS ? entry->id : 0;
    bool missing = entry->reference || entry->body_elsewhere;
    /* This shard's copy of the entry must keep the display names of the users that the entry lists. Only the chat's
     * shard can look them up. */
    own.n_user_names = entry->n_user_names;
    store_copy_add(fsm, entry->chat, entry->seq, missing ? NULL : &own, rows);
    if (target.seq != 0) {
        store_copy_add(fsm, entry->chat, target.seq, missing ? NULL : &target, rows);
    }
    store_erase_names_schedule(fsm, entry);
}

/* Returns true if the row itself holds an event with no user content: no message, edit, deletion, names or attachments.
 * Before the feature level STORE_GROUP_LEVEL_REFERENCES, erasing a user reduces the last row of their inbox to this
 * form. */
static bool is_bare_event(const Mesh__Entry *row)
{
    return row->kind != MESH__ENTRY_KIND__ENTRY_TEXT && !store_copy_merge_is_change(row) && !row->body_elsewhere &&
           !row->erased && row->n_erased_users == 0 && row->name[0] == '\0' && row->n_user_names == 0 &&
           row->n_attachments == 0;
}

bool store_inbox_row_is_blank(const Mesh__Entry *row)
{
    return !mesh_qid_valid(row->chat) ||
           (!row->reference && row->sender_name[0] == '\0' && (row->deleted || is_bare_event(row)));
}

/* A row without content (store_inbox_row_is_blank) is stored unchanged. Unlike other rows, it must not update this
 * shard's copy of the chat entry. It can look like a deleted message, and would then delete the message for every inbox
 * on this shard. */
void store_inbox_row_put(store_fsm *fsm, const store_key *key, const Mesh__Entry *entry)
{
    Mesh__Entry row = *entry;
    fsm->inbox_rewrites++;
    row.reference = row.counted = row.body_elsewhere = false;
    if (!store_inbox_row_is_blank(entry)) {
        row = reference_to(fsm, entry);
    }
    if (row.counted) {
        store_inbox_row_hold(fsm, entry, 1);
    }
    store_rows_pack(fsm->rows, key, &row, STORE_ROW_ENTRY);
}

void store_inbox_row_release(store_fsm *fsm, const store_key *key)
{
    if (!fsm->has_copies) {
        return;
    }
    mesh_arena_reset(fsm->row_arena);
    const Mesh__Entry *row = store_row_load(fsm, key, &mesh__entry__descriptor, fsm->row_arena);
    if (row == NULL || !row->reference || !row->counted) {
        return;
    }
    store_copy_release(fsm, row->chat, row->seq, 1);
    if (row->ref_seq != 0) {
        store_copy_release(fsm, row->chat, row->ref_seq, 1);
    }
}

/* ---- reading ---- */

/* Reads the entry that a row references. If the entry with that seq has a different ID than the row, returns
 * MESH_NOT_FOUND. It is then a different message, which reuses the seq after a restore or salvage. */
static mesh_err read_entry(store_fsm *fsm, mesh_arena *arena, const Mesh__Entry *row, Mesh__Entry **entry_p)
{
    mesh_err err = store_copy_read(fsm, arena, row->chat, row->seq, entry_p);
    if (err == MESH_OK && ((*entry_p)->kind == MESH__ENTRY_KIND__ENTRY_NONE || (*entry_p)->id != row->id)) {
        return MESH_NOT_FOUND;
    }
    return err == MESH_NOT_FOUND ? store_entry_confirm_absent(fsm, row->chat, row->seq) : err;
}

static mesh_err resolve(store_fsm *fsm, mesh_arena *arena, Mesh__Entry *entry)
{
    Mesh__Entry *target = NULL;
    uint64_t seq = store_copy_merge_target_seq(entry);
    if (seq == 0 || entry->kind == MESH__ENTRY_KIND__ENTRY_DELETED) {
        return store_entry_resolve_names(fsm, arena, entry);
    }
    mesh_err err = store_copy_read(fsm, arena, entry->chat, seq, &target);
    if (err == MESH_OK) {
        store_erase_names_hide_expired(fsm, arena, target);
    }
    entry->offloaded = err == MESH_NOT_FOUND && store_copy_is_cold(fsm, arena, entry->chat, seq);
    /* If the quoted or edited message has expired, treat it as missing. The chat's own shard does the same. */
    store_entry_resolve_target(entry, err == MESH_OK && !target->expired ? target : NULL, fsm->level);
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

/* `entry` was read from an old-format inbox row, and may be outdated. Applies the edits and deletions made since that
 * row was last written. */
static mesh_err refresh(store_fsm *fsm, mesh_arena *arena, Mesh__Entry *entry)
{
    Mesh__Entry *current;
    mesh_err err = store_copy_read(fsm, arena, entry->chat, entry->seq, &current);
    if (err == MESH_OK && (current->id == entry->id || current->kind == MESH__ENTRY_KIND__ENTRY_NONE)) {
        (void)store_copy_merge(arena, entry, current, fsm->level);
    }
    Mesh__Entry target = store_copy_merge_target(entry);
    if (err != MESH_CORRUPT && target.seq != 0 && entry->kind != MESH__ENTRY_KIND__ENTRY_DELETED) {
        err = store_copy_read(fsm, arena, entry->chat, target.seq, &current);
        if (err == MESH_OK) {
            (void)store_copy_merge(arena, &target, current, fsm->level);
            store_entry_resolve_target(entry, &target, fsm->level);
        }
    }
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

mesh_err store_inbox_row_expand(store_fsm *fsm, mesh_arena *arena, store_on_cold on_cold, Mesh__Entry **entry_p)
{
    Mesh__Entry *row = *entry_p, *entry = row;
    mesh_err err = MESH_OK;
    bool references = fsm->level >= STORE_GROUP_LEVEL_REFERENCES;
    if (references && store_inbox_row_is_blank(row)) {
        row->body_elsewhere = false;
        return MESH_OK;
    }
    if (row->reference) {
        err = read_entry(fsm, arena, row, &entry);
        row->offloaded = err == MESH_NOT_FOUND && store_copy_is_cold(fsm, arena, row->chat, row->seq);
        err = err == MESH_OK ? resolve(fsm, arena, entry) : err;
    } else {
        err = row->body_elsewhere ? store_entry_read_referenced(fsm, arena, row->chat, row->seq, on_cold, &entry)
                                  : MESH_OK;
        err = err == MESH_OK && references ? refresh(fsm, arena, entry) : err;
    }
    if (err == MESH_OK) {
        store_erase_names_hide_deleted(fsm, arena, entry);
        entry->shared = entry->noted = false;
        entry->before = row->before;
        *entry_p = entry;
    }
    return err;
}

bool store_inbox_row_is_offloaded(store_fsm *fsm, const store_user *user, uint64_t inbox_seq)
{
    store_key key;
    if (fsm->level < STORE_GROUP_LEVEL_V1 || inbox_seq > user->head) {
        return false;
    }
    store_key_inbox(&key, user->slot, user->id, inbox_seq);
    mesh_arena_reset(fsm->row_arena);
    Mesh__Entry *row = store_row_load(fsm, &key, &mesh__entry__descriptor, fsm->row_arena);
    if (row != NULL && row->reference &&
        store_inbox_row_expand(fsm, fsm->row_arena, STORE_ON_COLD_SKIP, &row) == MESH_CORRUPT) {
        fsm->error = MESH_CORRUPT;
    }
    return row != NULL && row->offloaded;
}

static mesh_err read_for_user(store_fsm *fsm, mesh_arena *arena, const char *user, store_on_cold on_cold,
                              Mesh__Entry **entry_p)
{
    mesh_err err = store_inbox_row_expand(fsm, arena, on_cold, entry_p);
    Mesh__Entry *entry = *entry_p;
    entry->before = 0;
    if (err != MESH_NOT_FOUND) {
        return err == MESH_OK ? store_entry_resolve_inbox(fsm, arena, user, entry) : err;
    }
    bool expired = store_retention_rules_reference_expired(fsm, entry);
    if (!expired && !entry->offloaded) {
        store_entry_log_missing(fsm, entry->chat, entry->seq);
    }
    entry->ref_seq = entry->reference && !store_copy_merge_is_change(entry) ? 0 : entry->ref_seq;
    entry->reference = entry->counted = entry->body_elsewhere = false;
    /* The chat entry was not found, so `entry` holds only the fields of the inbox row. An unexpired message is returned
     * like that. Anything else becomes a tombstone, because the client would misread it without its content. For
     * example, a deletion for one member would look like a deletion for all. */
    if (entry->kind != MESH__ENTRY_KIND__ENTRY_TEXT || expired) {
        store_retention_rules_tombstone(entry);
    }
    return MESH_OK;
}

mesh_err store_inbox_row_restore_departure(store_fsm *fsm, mesh_arena *arena, const char *user, Mesh__EntryKind kind,
                                           Mesh__Entry *entry)
{
    const bool may_be_departure = kind == MESH__ENTRY_KIND__ENTRY_REMOVED ||
                                  (kind == MESH__ENTRY_KIND__ENTRY_LEFT && strcmp(entry->sender, user) == 0);
    if (!may_be_departure || entry->kind == kind || entry->offloaded) {
        return MESH_OK;
    }
    Store__UserChatRow position;
    store_key key;
    store_key_user_chat(&key, mesh_id_slot(fsm->hash_key, user), user, entry->chat);
    mesh_err err = store_entry_user_chat(fsm, arena, &key, false, &position);
    if (err == MESH_OK && position.standing == STORE_STANDING_LEFT && position.last_seq == entry->seq) {
        entry->kind = kind;
        entry->deleted = false;
        entry->users = mesh_arena_alloc(arena, sizeof *entry->users);
        entry->users[0] = mesh_arena_strdup(arena, user);
        entry->n_users = 1;
        entry->n_apps = entry->n_erased_users = 0;
    }
    return err;
}

mesh_err store_inbox_row_read(store_fsm *fsm, mesh_arena *arena, const char *user, store_on_cold on_cold,
                              Mesh__Entry **entry_p)
{
    const Mesh__EntryKind kind = (*entry_p)->kind;
    mesh_err err = read_for_user(fsm, arena, user, on_cold, entry_p);
    return err == MESH_OK ? store_inbox_row_restore_departure(fsm, arena, user, kind, *entry_p) : err;
}

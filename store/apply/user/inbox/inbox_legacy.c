/* Writes inbox rows in the legacy format, in which a row can contain the message's text. Finds and rewrites those rows
 * when a message changes. */
#include "store/apply/user/inbox/inbox_legacy.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/entry_resolve.h"
#include "store/apply/user/inbox/inbox_row.h"

/* Danger: these values affect how log entries are applied, so they must never change. */
#define ROWS_PER_INBOX 4096   /* maximum rows of one inbox that one edit or deletion searches */
#define ROWS_PER_CHANGE 65536 /* maximum rows that one edit or deletion searches in all inboxes */

/* ---- writing rows ---- */

/* Returns true if the entry is stored on this shard. */
static bool is_here(store_fsm *fsm, const Mesh__Entry *entry)
{
    store_key key;
    mesh_slice value;
    mesh_slot slot = mesh_id_slot(fsm->hash_key, entry->chat);
    store_key_entry(&key, slot, entry->chat, entry->seq);
    mesh_err err = store_fsm_owns(fsm, slot) ? store_rows_get(fsm->rows, &key, false, &value) : MESH_NOT_FOUND;
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT; /* treating an unreadable row as missing would make replicas diverge */
    }
    return err == MESH_OK;
}

/* Stores one shared copy of an entry from another shard, if it goes to enough inboxes. Returns false if each inbox must
 * store the full entry instead. */
static bool keep_copy(store_fsm *fsm, const Mesh__Entry *entry, size_t inboxes)
{
    static char none[] = "";
    if (inboxes < STORE_COPY_USERS || fsm->level < STORE_GROUP_LEVEL_SPARSE) {
        return false;
    }
    Mesh__Entry copy = *entry;
    store_key key;
    mesh_slice old;
    mesh_buf packed = { 0 };
    copy.chat = none; /* the key contains the chat ID */
    copy.before = 0;
    mesh_wire_pack(&copy, &packed);
    store_key_legacy_copy(&key, mesh_id_slot(fsm->hash_key, entry->chat), entry->chat, entry->seq);
    /* An edit calls this function once per inbox, so skip the write if the copy is unchanged. */
    bool same = store_rows_get(fsm->rows, &key, false, &old) == MESH_OK && old.size == packed.size &&
                memcmp(old.data, packed.data, old.size) == 0;
    if (!same) {
        store_rows_put(fsm->rows, &key, mesh_buf_slice(&packed), STORE_ROW_ENTRY);
    }
    mesh_buf_fini(&packed);
    return true;
}

/* An inbox row normally contains the full entry. To save space, the row omits the body (body_elsewhere) if the entry is
 * long or its chat has many members (Entry.shared). That requires the body to be readable on this shard, from the
 * chat's own row or from a copy. */
void store_inbox_legacy_pack(store_fsm *fsm, const Mesh__Entry *entry, size_t inboxes, mesh_buf *out)
{
    Mesh__Entry row = *entry;
    row.shared = row.noted = false;
    row.plain = 0;
    row.quote = NULL; /* exclude quote and names when deciding whether the entry is long */
    row.n_user_names = 0;
    bool is_long = mesh_wire_size(&row) > 2 * STORE_INBOX_INLINE || row.body.len > STORE_INBOX_INLINE;
    row.quote = entry->quote;
    row.n_user_names = entry->n_user_names;
    if ((is_long || entry->shared) && (is_here(fsm, entry) || (is_long && keep_copy(fsm, entry, inboxes)))) {
        row.body = (ProtobufCBinaryData){ 0 };
        row.n_attachments = 0;
        row.n_users = 0;
        row.n_user_names = 0;
        row.n_mentions = 0;
        row.quote = NULL;
        row.body_elsewhere = true;
    }
    /* Use a nonzero placeholder. Protobuf omits a field that is 0, and store_inbox_row_link must overwrite this one in
     * the serialized row. */
    row.before = fsm->level >= STORE_GROUP_LEVEL_CONVERSATION ? 1 : 0;
    mesh_buf_clear(out);
    mesh_wire_pack(&row, out);
}

/* Returns true if some inbox row on this shard might have been written without this entry's body, and so depends on the
 * entry's row. */
static bool may_be_referenced(store_fsm *fsm, mesh_slice value)
{
    if (value.size > STORE_INBOX_INLINE || fsm->level < STORE_GROUP_LEVEL_CONVERSATION) {
        return value.size > STORE_INBOX_INLINE;
    }
    const Mesh__Entry *entry = store_row_unpack(value, &mesh__entry__descriptor, fsm->arena);
    if (entry == NULL) {
        return false;
    }
    /* Inbox rows omit the body of a long message. A message that was deleted or edited may have been long when its
     * inbox rows were written, even if it is short now. */
    bool was_long = entry->deleted || entry->edited_seq > 0;
    /* An ENTRY_EDITED is delivered with the message's full text, so it may be long too. */
    return entry->shared || was_long || entry->kind == MESH__ENTRY_KIND__ENTRY_EDITED;
}

bool store_inbox_legacy_keep_entry(store_fsm *fsm, mesh_slice key, mesh_slice value)
{
    store_key copy;
    if (!may_be_referenced(fsm, value)) {
        return false;
    }
    store_key_from(&copy, key);
    copy.data[0] = STORE_TABLE_LEGACY_COPY;
    store_rows_put(fsm->rows, &copy, value, STORE_ROW_ONLY);
    return true;
}

/* ---- rewriting rows ---- */

typedef struct rewrite {
    store_fsm *fsm;
    Mesh__Entry now; /* the message in its current state */
    size_t inboxes;  /* number of inboxes that received the message */
    size_t rows;     /* remaining budget of rows to read */
} rewrite;

/* Prepares to rewrite the inbox rows of the message that `by` edits or deletes. Borrows `by`. */
static rewrite rewrite_begin(store_fsm *fsm, const Mesh__Entry *by, size_t inboxes)
{
    fsm->entry.needs_purge = true;
    return (rewrite){ fsm, store_entry_resolve_changed(by), inboxes, ROWS_PER_CHANGE };
}

/* Rewrites this shard's copy of the chat entry with sequence number `seq`, if there is one. Inbox rows reference such a
 * copy when the chat is on another shard. */
static mesh_err rewrite_copy(rewrite *w, uint64_t seq)
{
    static char none[] = "";
    store_fsm *fsm = w->fsm;
    mesh_slot slot = mesh_id_slot(fsm->hash_key, w->now.chat);
    Mesh__Entry *copy;
    store_key key;
    store_key_legacy_copy(&key, slot, w->now.chat, seq);
    mesh_err err = store_rows_read(fsm->rows, &key, &mesh__entry__descriptor, fsm->arena, &copy);
    if (err != MESH_OK) {
        return err == MESH_NOT_FOUND ? MESH_OK : err;
    }
    copy->seq = seq;
    if (store_entry_resolve_concerns(copy, &w->now)) {
        store_entry_resolve_update_copy(fsm->arena, copy, &w->now);
        copy->chat = none; /* the key contains the chat ID */
        store_rows_pack(fsm->rows, &key, copy, STORE_ROW_ENTRY);
    }
    return MESH_OK;
}

static mesh_err rewrite_copies(rewrite *w)
{
    store_fsm *fsm = w->fsm;
    store_key from;
    mesh_err err = MESH_OK;
    store_key_legacy_copy(&from, mesh_id_slot(fsm->hash_key, w->now.chat), w->now.chat, w->now.seq);
    store_scan scan = store_scan_numbered(fsm->kv, &from);
    for (size_t left = mesh_min(w->rows, ROWS_PER_INBOX); store_scan_next(&scan) && err == MESH_OK && left > 0;
         left--) {
        err = rewrite_copy(w, store_key_number(scan.key));
        w->rows--;
    }
    return store_scan_close(&scan, err);
}

static mesh_err rewrite_row(rewrite *w, const store_key *key, Mesh__Entry *row)
{
    store_fsm *fsm = w->fsm;
    if (row->body_elsewhere) {
        /* This row holds no body, so normally only the copy needs rewriting. The row does hold the sender's name, which
         * must be removed if the sender is being erased. */
        if (w->now.erased) {
            store_entry_resolve_update_copy(fsm->arena, row, &w->now);
            store_rows_pack(fsm->rows, key, row, STORE_ROW_ENTRY);
        }
        return rewrite_copy(w, row->seq);
    }
    uint64_t before = row->before;
    store_entry_resolve_update_copy(fsm->arena, row, &w->now);
    store_inbox_legacy_pack(fsm, row, w->inboxes, &fsm->scratch);
    if (fsm->level >= STORE_GROUP_LEVEL_CONVERSATION) {
        store_inbox_row_link(&fsm->scratch, before);
    }
    store_rows_put(fsm->rows, key, mesh_buf_slice(&fsm->scratch), STORE_ROW_ENTRY);
    return fsm->error;
}

/* Reads an inbox row. *row_p is NULL if the row was deleted or belongs to another chat. */
static mesh_err read_row(rewrite *w, const store_key *key, Mesh__Entry **row_p)
{
    Mesh__Entry *row;
    mesh_err err = store_rows_read(w->fsm->rows, key, &mesh__entry__descriptor, w->fsm->arena, &row);
    *row_p = err == MESH_OK && strcmp(row->chat, w->now.chat) == 0 ? row : NULL;
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

static mesh_err rewrite_inbox(rewrite *w, const char *id)
{
    store_fsm *fsm = w->fsm;
    store_user *user;
    uint64_t last, at;
    if (!store_fsm_owns_id(fsm, id)) {
        return MESH_OK;
    }
    mesh_err err = store_users_get(fsm->users, id, &user);
    if (err == MESH_OK) {
        err = store_entry_position(fsm, fsm->arena, user->slot, id, w->now.chat, &last, &at);
    }
    for (size_t left = mesh_min(w->rows, ROWS_PER_INBOX); err == MESH_OK && left > 0 && at > user->trimmed; left--) {
        store_key key;
        Mesh__Entry *row;
        store_key_inbox(&key, user->slot, id, at);
        err = read_row(w, &key, &row);
        /* Rows older than the edited or deleted message cannot contain its text, so stop there. Continue if the author
         * of that message is being erased, because any row may contain the author's name. */
        if (row == NULL || (row->seq < w->now.seq && !w->now.erased)) {
            break;
        }
        w->rows--;
        at = row->before;
        if (store_entry_resolve_concerns(row, &w->now)) {
            err = rewrite_row(w, &key, row);
        }
    }
    return err;
}

size_t store_inbox_legacy_changed(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *by, bool shared)
{
    rewrite w = rewrite_begin(fsm, by, chat->n_members);
    for (size_t i = 0; i < chat->n_members && !shared && fsm->error == MESH_OK; i++) {
        const store_member *member = chat->members[i];
        bool follows = w.now.deleted || store_member_present(member);
        if (follows && rewrite_inbox(&w, member->user) != MESH_OK) {
            fsm->error = MESH_CORRUPT;
        }
    }
    /* If the chat was once on another shard, this shard may still hold its own copy of the message. */
    if (fsm->error == MESH_OK && rewrite_copies(&w) != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    }
    return ROWS_PER_CHANGE - w.rows;
}

mesh_err store_inbox_legacy_appended(store_fsm *fsm, const Mesh__Append *append)
{
    mesh_err err = MESH_OK;
    if (append->entry->kind != MESH__ENTRY_KIND__ENTRY_EDITED &&
        (append->entry->kind != MESH__ENTRY_KIND__ENTRY_DELETED || append->entry->n_users > 0)) {
        return MESH_OK;
    }
    rewrite w = rewrite_begin(fsm, append->entry, append->n_users);
    for (size_t i = 0; i < append->n_users && err == MESH_OK; i++) {
        err = rewrite_inbox(&w, append->users[i]->user);
    }
    return err == MESH_OK ? rewrite_copies(&w) : err;
}

mesh_err store_inbox_legacy_adopted(store_fsm *fsm, const Mesh__Entry *entry)
{
    bool edited = entry->kind == MESH__ENTRY_KIND__ENTRY_EDITED;
    store_chat *chat;
    if ((!edited && (entry->kind != MESH__ENTRY_KIND__ENTRY_DELETED || entry->n_users > 0)) ||
        fsm->level < STORE_GROUP_LEVEL_APPS) {
        return MESH_OK;
    }
    mesh_err err = store_chats_get(fsm->chats, entry->chat, &chat);
    if (err != MESH_OK) {
        return err == MESH_NOT_FOUND ? MESH_OK : err;
    }
    rewrite w = rewrite_begin(fsm, entry, chat->n_members);
    for (size_t i = 0; i < chat->n_members && err == MESH_OK; i++) {
        err = edited && !store_member_present(chat->members[i]) ? MESH_OK : rewrite_inbox(&w, chat->members[i]->user);
    }
    return err == MESH_OK ? rewrite_copies(&w) : err;
}

/* Rewrites the copies of an edited or deleted message. This runs on the chat's shard when the change is made, and on
 * other shards when it reaches their inboxes. */
#include "store/apply/user/inbox_rewrite.h"

#include <string.h>

#include "mesh/num.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/entry_resolve.h"
#include "store/apply/user/apply_inbox.h"

store_inbox_rewrite store_inbox_rewrite_begin(store_fsm *fsm, const Mesh__Entry *by, size_t inboxes)
{
    fsm->needs_purge = true;
    return (store_inbox_rewrite){ fsm, store_entry_resolve_changed(by), inboxes, STORE_INBOX_REWRITE_ALL };
}

/* Rewrites this shard's copy of the chat's entry seq, if there is one. Inbox rows reference such a copy when the chat
 * is on another shard. */
static mesh_err rewrite_copy(store_inbox_rewrite *w, uint64_t seq)
{
    static char none[] = "";
    store_fsm *fsm = w->fsm;
    mesh_slot slot = mesh_id_slot(fsm->hash_key, w->now.chat);
    ProtobufCMessage *message;
    mesh_slice value;
    store_key key;
    store_key_copied(&key, slot, w->now.chat, seq);
    mesh_err err = store_rows_get(fsm->rows, &key, false, &value);
    if (err != MESH_OK) {
        return err == MESH_NOT_FOUND ? MESH_OK : err;
    }
    if (mesh_wire_unpack(&mesh__entry__descriptor, value, fsm->arena, &message) != MESH_OK) {
        return MESH_CORRUPT;
    }
    Mesh__Entry *copy = (Mesh__Entry *)message;
    copy->seq = seq;
    if (store_entry_resolve_concerns(copy, &w->now)) {
        store_entry_resolve_update_copy(fsm->arena, copy, &w->now);
        copy->chat = none; /* the key contains the chat ID */
        store_rows_pack(fsm->rows, &key, copy, STORE_ROW_ENTRY);
    }
    return MESH_OK;
}

mesh_err store_inbox_rewrite_copies(store_inbox_rewrite *w)
{
    store_fsm *fsm = w->fsm;
    store_key from;
    mesh_err err = MESH_OK;
    store_key_copied(&from, mesh_id_slot(fsm->hash_key, w->now.chat), w->now.chat, w->now.seq);
    mesh_slice chat = { from.data, from.size - sizeof w->now.seq };
    store_kv_iter *it = store_kv_iter_new(fsm->kv, chat);
    store_kv_iter_seek(it, store_key_slice(&from));
    for (size_t left = mesh_min(w->rows, STORE_INBOX_REWRITE_INBOX);
         err == MESH_OK && left > 0 && store_kv_iter_valid(it); left--) {
        err = rewrite_copy(w, store_key_number(store_kv_iter_key(it)));
        store_kv_iter_next(it);
        w->rows--;
    }
    err = err == MESH_OK ? store_kv_iter_status(it) : err;
    store_kv_iter_destroy(&it);
    return err;
}

static mesh_err rewrite_row(store_inbox_rewrite *w, const store_key *key, Mesh__Entry *row)
{
    store_fsm *fsm = w->fsm;
    if (row->body_elsewhere) {
        if (w->now.erased) { /* even a row without a body contains the erased sender's name */
            store_entry_resolve_update_copy(fsm->arena, row, &w->now);
            store_rows_pack(fsm->rows, key, row, STORE_ROW_ENTRY);
        }
        return rewrite_copy(w, row->seq);
    }
    uint64_t before = row->before;
    store_entry_resolve_update_copy(fsm->arena, row, &w->now);
    store_inbox_pack(fsm, row, w->inboxes, &fsm->scratch);
    store_inbox_link(fsm, &fsm->scratch, before);
    store_rows_put(fsm->rows, key, mesh_buf_slice(&fsm->scratch), STORE_ROW_ENTRY);
    return fsm->error;
}

/* Reads an inbox row. *row_p is NULL if the row was deleted or belongs to another chat. */
static mesh_err read_row(store_inbox_rewrite *w, const store_key *key, Mesh__Entry **row_p)
{
    ProtobufCMessage *message;
    mesh_slice value;
    *row_p = NULL;
    mesh_err err = store_rows_get(w->fsm->rows, key, false, &value);
    if (err != MESH_OK) {
        return err == MESH_NOT_FOUND ? MESH_OK : err;
    }
    if (mesh_wire_unpack(&mesh__entry__descriptor, value, w->fsm->arena, &message) != MESH_OK) {
        return MESH_CORRUPT;
    }
    Mesh__Entry *row = (Mesh__Entry *)message;
    *row_p = strcmp(row->chat, w->now.chat) == 0 ? row : NULL;
    return MESH_OK;
}

mesh_err store_inbox_rewrite_inbox(store_inbox_rewrite *w, const char *id)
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
    for (size_t left = mesh_min(w->rows, STORE_INBOX_REWRITE_INBOX); err == MESH_OK && left > 0 && at > user->trimmed;
         left--) {
        store_key key;
        Mesh__Entry *row;
        store_key_inbox(&key, user->slot, id, at);
        err = read_row(w, &key, &row);
        /* An erased user's name may appear in any row, so an erasure also searches rows before the message. */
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

void store_inbox_rewrite_pending(store_inbox_rewrite *w, const store_chat *chat)
{
    for (size_t i = 0; i < w->fsm->n_pending; i++) {
        Mesh__Entry *entry = w->fsm->pending[i].entry;
        if (strcmp(entry->chat, w->now.chat) == 0 && store_entry_resolve_concerns(entry, &w->now)) {
            store_entry_resolve_update_copy(w->fsm->arena, entry, &w->now);
            store_entry_resolve_send(w->fsm->arena, chat, entry);
        }
    }
}

/* Maintains the epoch of an encrypted chat, and checks messages against it. */
#include "store/apply/chat/settings/epoch.h"

#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/admin.h"

void store_epoch_start(store_fsm *fsm, store_chat *chat)
{
    if (chat->epoch == 0) {
        chat->epoch = store_entry_next_id(fsm);
    }
}

void store_epoch_advance(store_fsm *fsm, store_chat *chat)
{
    if (chat->epoch != 0) {
        chat->epoch = store_entry_next_id(fsm);
    }
}

static bool reject(store_fsm *fsm, mesh_fault fault, const char *detail, Mesh__Msg *answer)
{
    store_entry_respond_fault(fsm->arena, answer, fault);
    answer->fault->detail = mesh_arena_strdup(fsm->arena, detail);
    return false;
}

static bool reject_plaintext(store_fsm *fsm, const char *detail, Mesh__Msg *answer)
{
    return reject(fsm, FAULT_ENCRYPTION_REQUIRED, detail, answer);
}

static bool allow_epoch(store_fsm *fsm, const store_chat *chat, uint64_t epoch, Mesh__Msg *answer)
{
    if (epoch == chat->epoch) {
        return true;
    }
    return chat->epoch == 0 ? reject(fsm, FAULT_INVALID, FAULT_DETAIL_UNENCRYPTED, answer)
                            : reject(fsm, FAULT_STALE_KEYS, "", answer);
}

bool store_epoch_allow_send(store_fsm *fsm, const store_chat *chat, const Mesh__Send *send, Mesh__Msg *answer)
{
    if (chat->epoch == 0 || send->epoch != 0) {
        return allow_epoch(fsm, chat, send->epoch, answer);
    }
    if (send->forwarded != NULL) {
        return reject_plaintext(fsm, FAULT_DETAIL_ENCRYPTED_FORWARD, answer);
    }
    if (send->past_ms != 0) {
        return reject_plaintext(fsm, FAULT_DETAIL_ENCRYPTED_IMPORT, answer);
    }
    return (send->system && !send->stream) || reject_plaintext(fsm, "", answer);
}

bool store_epoch_allow_edit(store_fsm *fsm, const store_chat *chat, const Mesh__Change *edit,
                            const Mesh__Entry *message, Mesh__Msg *answer)
{
    bool is_plaintext = !mesh_content_is_ciphertext(message);
    if (chat->epoch != 0 && edit->epoch == 0) {
        bool is_system = is_plaintext && message->system && store_admin_allows(fsm, chat->id, edit->user);
        return is_system || reject_plaintext(fsm, "", answer);
    }
    if (chat->epoch != 0 && is_plaintext && !message->deleted) { /* an edit cannot change the content type */
        return reject(fsm, FAULT_DENIED, FAULT_DETAIL_ENCRYPTED_EDIT, answer);
    }
    return allow_epoch(fsm, chat, edit->epoch, answer);
}

void store_epoch_purge_rejected(store_fsm *fsm, const char *chat_id, uint64_t epoch, const Mesh__Msg *answer)
{
    if (answer->body_case != MESH__MSG__BODY_FAULT || epoch != 0 || fsm->level < STORE_GROUP_LEVEL_V1) {
        return;
    }
    store_chat *chat;
    mesh_err err = store_chats_get(fsm->chats, chat_id, &chat);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT;
    } else if (err == MESH_OK && chat->epoch != 0) {
        fsm->entry.needs_purge = true;
    }
}

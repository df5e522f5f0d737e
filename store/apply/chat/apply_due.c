/* Finds the message that a row of the due index names, and does what is due. */
#include "store/apply/chat/apply_due.h"

#include "mesh/msg/stream_entry.h"
#include "store/apply/chat/apply_change.h"
#include "store/apply/chat/messages/disappear.h"
#include "store/apply/chat/stream.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/metrics.h"
#include "store/apply/notice/notice.h"
#include "store/apply/retention/due_index.h"

/* Errors: MESH_NOT_FOUND if the message no longer exists; MESH_CORRUPT. */
static mesh_err find_message(store_fsm *fsm, const Mesh__Due *due, store_chat **chat_p, Mesh__Entry **message_p)
{
    mesh_err err = store_chats_get(fsm->chats, due->chat, chat_p);
    if (err != MESH_OK) {
        return err;
    }
    if ((*chat_p)->deleted || due->seq <= (*chat_p)->expired_seq) {
        return MESH_NOT_FOUND;
    }
    /* A message with a running timer or an open stream is never cold. */
    err = store_entry_read_unresolved(fsm, fsm->arena, fsm->slot, due->chat, due->seq, STORE_ON_COLD_SKIP, message_p);
    if (err != MESH_OK || mesh_stream_entry_is_open(*message_p)) {
        return err;
    }
    /* After a salvage, the seq may belong to another message. */
    return (*message_p)->deleted || (*message_p)->expires_ms != due->due_ms ? MESH_NOT_FOUND : MESH_OK;
}

void store_apply_due(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    store_chat *chat;
    Mesh__Entry *message;
    if (fsm->entry.due_bytes >= STORE_DISAPPEAR_BYTES || store_notice_budget_spent(fsm)) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_BUSY); /* the row stays, so the leader retries */
        return;
    }
    mesh_err err = find_message(fsm, msg->due, &chat, &message);
    fsm->entry.due_bytes += err == MESH_OK ? mesh_wire_size(message) : 0;
    if (err == MESH_OK && mesh_stream_entry_is_open(message)) {
        if (!store_stream_can_end(fsm, message)) {
            store_entry_respond_fault(fsm->arena, answer, FAULT_BUSY);
            return;
        }
        store_due_index_remove(fsm, msg->due->chat, msg->due->seq, msg->due->due_ms);
        store_stream_check_timeout(fsm, chat, message);
    } else if (err == MESH_OK) {
        store_apply_change_disappear(fsm, chat, message);
        mesh_stats_add(fsm->stats, STORE_M_DISAPPEARED, 1);
    } else if (err == MESH_NOT_FOUND) {
        store_due_index_remove(fsm, msg->due->chat, msg->due->seq, msg->due->due_ms);
    } else {
        fsm->error = MESH_CORRUPT;
    }
    store_entry_respond_done(fsm->arena, answer);
}

/* Checks that a user may moderate a chat. */
#include "store/apply/admission/moderator.h"

#include "store/apply/channel/subscriber.h"
#include "store/apply/common/entry.h"
#include "store/apply/model/permissions.h"

store_chat *store_moderator_chat(store_fsm *fsm, mesh_arena *arena, const char *id, const char *user, Mesh__Msg *answer)
{
    store_chat *chat;
    mesh_err err = store_chats_get(fsm->chats, id, &chat);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return NULL;
    }
    const store_member *member = err == MESH_OK ? store_subscriber_lookup_requester(fsm, arena, chat, user) : NULL;
    if (member != NULL && store_permissions_manages(member) && chat->kind != MESH__CHAT_KIND__CHAT_DIRECT) {
        return chat;
    }
    store_entry_respond_fault(arena, answer, member != NULL ? FAULT_DENIED : FAULT_NOT_FOUND);
    return NULL;
}

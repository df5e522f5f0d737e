/* Serves keys_members: lists the users whose keys a member of an encrypted chat may access. Both users of a direct chat
 * always count as members, because the list must not reveal that one has left or has blocked the other. */
#include <string.h>

#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/direct_chat.h"
#include "store/apply/common/entry.h"
#include "store/apply/read/read.h"

/* A former member may name the users who joined before the removal, to verify the senders of old messages. */
static bool may_name(const store_chat *chat, const store_member *by, const store_member *member)
{
    return store_direct_chat_is_listed(chat, by) ||
           (member->n_spans > 0 && member->spans[0].from <= store_member_end(by, chat->head_seq));
}

static void list_members(mesh_arena *arena, const store_chat *chat, const store_member *by,
                         const Mesh__KeysMembers *ask, Mesh__KeysMembers *list)
{
    bool *named = mesh_arena_alloc(arena, chat->n_members + 1);
    for (size_t i = 0; i < ask->n_users; i++) {
        size_t after = store_chat_index_after(chat, ask->users[i]);
        if (after > 0 && strcmp(chat->members[after - 1]->user, ask->users[i]) == 0) {
            named[after - 1] = may_name(chat, by, chat->members[after - 1]);
        }
    }
    list->users = mesh_arena_alloc(arena, (chat->n_members + 1) * sizeof *list->users);
    for (size_t i = 0; i < chat->n_members; i++) {
        if (ask->n_users > 0 ? named[i] : store_direct_chat_is_listed(chat, chat->members[i])) {
            list->users[list->n_users++] = mesh_arena_strdup(arena, chat->members[i]->user);
        }
    }
    list->epoch = store_direct_chat_is_listed(chat, by) ? chat->epoch : 0;
}

void store_read_key_members(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__KeysMembers *ask = msg->keys_members;
    store_chat *chat;
    mesh_err err = store_chats_get(fsm->chats, ask->chat, &chat);
    const store_member *by = err == MESH_OK ? store_subscriber_lookup_requester(fsm, arena, chat, ask->user) : NULL;
    if ((err != MESH_OK && err != MESH_NOT_FOUND) || fsm->error != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    if (by == NULL || chat->deleted || (ask->n_users == 0 && !store_direct_chat_is_listed(chat, by))) {
        store_entry_respond_fault(arena, answer, by == NULL || chat->deleted ? FAULT_NOT_FOUND : FAULT_DENIED);
        return;
    }
    answer->body_case = MESH__MSG__BODY_KEYS_MEMBERS;
    answer->keys_members = mesh_arena_alloc(arena, sizeof *answer->keys_members);
    mesh__keys_members__init(answer->keys_members);
    /* A client checks the other user's keys before it converts a direct chat. Only `keys.query` names users. */
    if (chat->epoch != 0 || (ask->n_users > 0 && mesh_id_is_direct(ask->chat))) {
        list_members(arena, chat, by, ask, answer->keys_members);
    }
}

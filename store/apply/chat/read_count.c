/* Counts the readers of a chat's last message, for the responses to `read` and `members` requests.
 * router/presence/focus.c forwards the count to clients. */
#include "store/apply/chat/read_count.h"

#include "mesh/link/hint_socket.h"
#include "store/apply/chat/direct_chat.h"

Mesh__ReadBy *store_read_count(const store_chat *chat, mesh_arena *arena)
{
    if (chat->last_seq == 0 || chat->member_count > MESH_HINT_SOCKET_MEMBERS_MAX) {
        return NULL;
    }
    Mesh__ReadBy *read_by = mesh_arena_alloc(arena, sizeof *read_by);
    mesh__read_by__init(read_by);
    read_by->chat = mesh_arena_strdup(arena, chat->id);
    read_by->seq = chat->last_seq;
    for (size_t i = 0; i < chat->n_members; i++) {
        const store_member *member = chat->members[i];
        bool shown = member != chat->last_by && store_direct_chat_is_listed(chat, member) &&
                     store_chat_counts_member(chat, member);
        read_by->count += shown && store_member_visible_read_seq(member, "") >= chat->last_seq;
    }
    return read_by;
}

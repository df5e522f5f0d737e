/* Counts the readers of a chat's last message, for the responses to `read` and `members` requests.
 * router/presence/focus.c forwards the count to clients. */
#include "store/apply/chat/messages/read_count.h"

Mesh__ReadBy *store_read_count(store_chat *chat, mesh_arena *arena)
{
    if (chat->last_seq == 0) {
        return NULL;
    }
    Mesh__ReadBy *read_by = mesh_arena_alloc(arena, sizeof *read_by);
    mesh__read_by__init(read_by);
    read_by->chat = mesh_arena_strdup(arena, chat->id);
    read_by->seq = chat->last_seq;
    read_by->count = store_chat_readers(chat);
    return read_by;
}

/* Serves chat_event: decides whether a user may send a custom event or a typing indicator to a chat. The user needs
 * the same permissions as for a message, but slow mode does not apply. Nothing is stored. The router publishes the
 * event that the response contains. */
#include "store/apply/access/bans.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/common/entry.h"
#include "store/apply/read/read.h"

void store_read_chat_event(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__ChatEvent *event = msg->chat_event;
    store_chat *chat;
    mesh_err err = store_chats_get(fsm->chats, event->chat, &chat);
    const store_member *by = err == MESH_OK ? store_subscriber_lookup_requester(fsm, arena, chat, event->user) : NULL;
    bool allowed = by != NULL && store_bans_may_post(fsm, chat, by, fsm->read_ms);
    Mesh__Restriction *restriction =
        !allowed && err == MESH_OK ? store_bans_restriction(fsm, arena, chat, event->user, by != NULL, fsm->read_ms)
                                   : NULL;
    if ((err != MESH_OK && err != MESH_NOT_FOUND) || fsm->error != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    if (!allowed) {
        store_entry_respond_fault(arena, answer, by == NULL ? FAULT_NOT_FOUND : FAULT_DENIED);
        answer->fault->restriction = restriction;
        return;
    }
    answer->body_case = MESH__MSG__BODY_DONE;
    answer->done = mesh_arena_alloc(arena, sizeof *answer->done);
    mesh__done__init(answer->done);
    /* In two cases, respond with success but without an event to publish:
     * - The chat is a message request that this user has not accepted. The other members must not see any activity.
     * - The event is a typing indicator (it has no name) in a channel. */
    if (by->request % 2 == 1 || (chat->channel && event->name[0] == '\0')) {
        return;
    }
    Mesh__ChatEvent *approved = answer->done->chat_event = mesh_arena_alloc(arena, sizeof *approved);
    *approved = *event;
    approved->channel = chat->channel;
    approved->removals = chat->removals;
}

/* Adds avatars to the chat list that a session gets when it resyncs (reloads its state). A direct chat's summary lacks
 * the other user's avatar if that user is stored on another shard, so the router requests the avatar from that shard.
 * The summary's flag profile_elsewhere stays set until that request completes. */
#ifndef ROUTER_CHAT_AVATARS_H
#define ROUTER_CHAT_AVATARS_H

#include "router/state/state.h"

/* Requests the missing avatars of `list`, with one ROUTER_CHATS_AVATARS request per shard. The requests refer to
 * `parent` and share its deadline. Returns true if any request was sent. */
bool router_chat_avatars_request(const mesh_turn *turn, router_core *core, const router_request *parent,
                                 Mesh__ChatList *list);
/* Applies the response to the request `asked`. The list borrows the avatars from `response`. After an error, the
 * requested avatars stay empty. Returns true if other avatars are still pending. */
bool router_chat_avatars_fill(Mesh__ChatList *list, const Mesh__Cards *asked, const Mesh__Msg *response);

#endif

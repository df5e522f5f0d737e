/* Builds a user's chat list, for a client request or for a session that starts with a resync. */
#ifndef ROUTER_CHATS_H
#define ROUTER_CHATS_H

#include "router/state/state.h"

void router_chats_handle(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg);
/* Builds the chat list for a session that must resync, that is, reload its state because it cannot resume from its
 * inbox cursor. The list, or an error, is sent to the edge that requested the attach. */
void router_chats_for_session(const mesh_turn *turn, router_core *core, router_session *s,
                              const router_request *attach);

/* The next three functions handle the events of building a chat list: the response with the user's chats, the response
 * with one shard's chat summaries, and the timeout of the whole list. */
void router_chats_rows(const mesh_turn *turn, router_core *core, router_request *req, const Mesh__Msg *response);
void router_chats_heads(const mesh_turn *turn, router_core *core, const router_request *req, const Mesh__Msg *response);
void router_chats_timeout(const mesh_turn *turn, router_core *core, router_request *list);
/* Handles one shard's response with avatars that were missing from a session's chat list. */
void router_chats_avatars(const mesh_turn *turn, router_core *core, const router_request *req,
                          const Mesh__Msg *response);
/* Handles an edge's request for the summaries of specific chats, which the client has listed by ID. */
void router_chats_selected(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg);

#endif

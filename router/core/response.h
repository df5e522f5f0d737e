/* Handles responses from stores. */
#ifndef ROUTER_RESPONSE_H
#define ROUTER_RESPONSE_H

#include "router/state/state.h"

void router_response_handle(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg);
void router_response_leading(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Leading *leading);
/* Completes the request with this error instead of a response. */
void router_response_fail(const mesh_turn *turn, router_core *core, router_request *req, mesh_fault code);
/* Resumes the typing, read count and presence updates for `key`, which is a chat ID or a user ID. The router suspends
 * these updates while a pending request may remove members from the chat, or change who may see the user's presence.
 * Call this function when that request completes. */
void router_response_edited(router_core *core, const char *key);

#endif

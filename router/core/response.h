/* Handles responses from stores. */
#ifndef ROUTER_RESPONSE_H
#define ROUTER_RESPONSE_H

#include "router/state/state.h"

void router_response_handle(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg);
void router_response_leading(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Leading *leading);
/* Completes the request with this error instead of a response. */
void router_response_fail(const mesh_turn *turn, router_core *core, router_request *req, mesh_fault code);
/* Some requests may remove members from chat `key`, or change who may see the presence of user `key`. Typing, read
 * count or presence updates for `key` are suspended while such a request is pending. Call this function when the
 * request completes, to resume them. */
void router_response_edited(router_core *core, const char *key);

#endif

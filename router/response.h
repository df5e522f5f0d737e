/* router/response.h: what stores answer. */
#ifndef ROUTER_RESPONSE_H
#define ROUTER_RESPONSE_H

#include "router/state.h"

void router_response_take(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg);
void router_response_leading(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Leading *leading);
/* The request ends with this fault in place of an answer. */
void router_response_fail(const mesh_turn *turn, router_core *core, router_request *req, mesh_fault code);
/* A request is answered that has changed who may be told something of this chat or user. */
void router_response_edited(router_core *core, const char *key);

#endif

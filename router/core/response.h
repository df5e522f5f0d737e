/* Handles responses from stores. */
#ifndef ROUTER_RESPONSE_H
#define ROUTER_RESPONSE_H

#include "router/state/state.h"

void router_response_handle(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg);
void router_response_leading(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Leading *leading);
/* Completes the request with this error instead of a response. */
void router_response_fail(const mesh_turn *turn, router_core *core, router_request *req, mesh_fault code);
/* Call after a request completes that may have removed members from chat `key`, or changed who may see the presence
 * of user `key`. Resumes the typing, read count or presence updates that were suspended during the request. */
void router_response_edited(router_core *core, const char *key);

#endif

/* Message forwarding: a client references an existing chat message, and the router copies it into another chat. */
#ifndef ROUTER_FORWARD_H
#define ROUTER_FORWARD_H

#include "router/state/state.h"

/* Reads the original message from its store, with the permissions of the user who forwards it. `msg` is a send request
 * (send_more) whose `forwarded` field references the original. */
void router_forward_start(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg);
/* Handles the store's response to the read that router_forward_start sent. Copies the original message into the
 * client's request, and sends that request to the store of the destination chat. */
void router_forward_read(const mesh_turn *turn, router_core *core, const router_request *req,
                         const Mesh__Msg *response);

#endif

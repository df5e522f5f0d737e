/* Forwards the inbox acknowledgements (acks) of devices to the store. */
#ifndef ROUTER_ACK_H
#define ROUTER_ACK_H

#include "router/state/state.h"

/* Handles an InboxAck from an edge. */
void router_ack_handle(const mesh_turn *turn, router_core *core, const Mesh__Msg *msg);
void router_ack_done(const mesh_turn *turn, router_core *core, const router_request *req, const Mesh__Msg *response);
/* Sends the session's latest ack to the store if it has changed and no earlier ack is in flight. */
void router_ack_next(const mesh_turn *turn, router_core *core, router_session *s);
/* Sends the final ack of a closing session. It is sent once, and no response is expected. */
void router_ack_last(const mesh_turn *turn, router_core *core, const router_session *s);

#endif

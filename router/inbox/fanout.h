/* Fan-out: passes a Deliver from a store's outbox to the recipients' inboxes and sessions. */
#ifndef ROUTER_FANOUT_H
#define ROUTER_FANOUT_H

#include "router/state/state.h"

/* Handles a Deliver, which carries a chat entry from a store's outbox. `packed` is the same message in wire format. */
void router_fanout_deliver(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg,
                           mesh_slice packed);
void router_fanout_appended(const mesh_turn *turn, router_core *core, router_request *req, const Mesh__Msg *response);

#endif

/* Control messages are those that the cluster needs to stay available: hellos, pings, leases, rings, and Raft and
 * replica status messages. They take priority over all other messages on a link, so that a busy node is not mistaken
 * for a dead one.
 *
 * The sender (mesh/msg/out.c) packs them into separate frames, which are sent first. The receiver
 * (mesh/link/link_receive.c) handles such frames immediately and queues all others. Order is preserved among control
 * messages, and among the other messages.
 *
 * A message must not overtake one that it depends on. A message type may therefore count as control traffic only if the
 * receiver can safely handle it before ordinary messages that were sent earlier. That is true of all Raft messages,
 * with or without entries. Replica status is a control message because Raft messages must not overtake it. Responses
 * (including the rejection of a lease) and the `leading` message must stay in order with each other, so they are all
 * ordinary messages. */
#ifndef MESH_CONTROL_H
#define MESH_CONTROL_H

#include <stdbool.h>

#include "mesh/wire.h"

typedef enum mesh_control {
    MESH_CONTROL_NONE,
    MESH_CONTROL_SOME, /* control and other messages, sent only by earlier releases; never overtaken */
    MESH_CONTROL_ONLY
} mesh_control;

bool mesh_control_is(unsigned kind); /* kind is the field number of a Msg.body member */
mesh_control mesh_control_frame(mesh_slice frame);

#endif

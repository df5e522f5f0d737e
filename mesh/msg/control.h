/* Control messages are those that the cluster needs to stay available: hellos, pings, leases, hash ring updates,
 * Raft messages and replica status. They take priority over all other messages on a link, so that a busy node is not
 * mistaken for a dead one. The sender (mesh/msg/out.c) packs them into separate frames, which are sent first. The
 * receiver (mesh/link/link_receive.c) handles such frames immediately and queues all others.
 *
 * Control messages keep their order among themselves, and so do ordinary messages. A control message can overtake
 * ordinary messages that were sent earlier, so it must not depend on any of them. This has three consequences:
 * - Raft messages, with or without log entries, depend on no ordinary message, so all of them are control messages.
 * - Replica status and generations must stay in order with Raft messages and rings, so they are control messages too.
 * - The `leading` message, with which a store announces that it leads its shard, must stay in order with the store's
 *   responses. So `leading` is an ordinary message, and so is every response, even the rejection of a lease. */
#ifndef MESH_CONTROL_H
#define MESH_CONTROL_H

#include <stdbool.h>

#include "mesh/wire/wire.h"

bool mesh_control_is(unsigned kind); /* kind is the field number of a Msg.body member */
/* Returns true for a frame of control messages. A sender never mixes them with others, so the first one decides. */
bool mesh_control_frame(mesh_slice frame);

#endif

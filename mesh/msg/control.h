/* mesh/msg/control.h: control messages keep the mesh together: hellos, pings, leases, rings, and what the stores of a
 * shard tell each other about their log. They go before all other messages of a link, or a busy node would be taken for
 * dead:
 *
 *   sender    mesh/msg/out.c puts them into frames of their own, which leave first
 *   receiver  mesh/link/link_receive.c handles such a frame at once; all others wait for their turn
 *
 * Among themselves control messages keep their order, and so do all others.
 *
 * The danger: a message that overtakes one on which it rests. So a kind belongs here only if it makes sense before
 * whatever was sent earlier. Raft's messages all do, with entries or without, and a replica's status must not be
 * overtaken by them. Answers, also to a lease that is refused, and `leading` stay in order with each other. */
#ifndef MESH_CONTROL_H
#define MESH_CONTROL_H

#include <stdbool.h>

#include "mesh/wire.h"

typedef enum mesh_control {
    MESH_CONTROL_NONE,
    MESH_CONTROL_SOME, /* with other messages: an earlier release sends such frames, and nothing may overtake them */
    MESH_CONTROL_ONLY
} mesh_control;

bool mesh_control_is(unsigned kind); /* a member of Msg's body */
mesh_control mesh_control_frame(mesh_slice frame);

#endif

/* Context for handling one event: the current time, the outgoing messages, and an arena that is valid until the
 * event has been handled. The public functions of a role's core create a mesh_turn, and its internal functions take
 * it as their first argument. */
#ifndef MESH_TURN_H
#define MESH_TURN_H

#include "mesh/base/arena.h"
#include "mesh/base/clock.h"
#include "mesh/msg/out.h"

typedef struct mesh_turn { /* all borrowed */
    mesh_time now;
    mesh_out *out;
    mesh_arena *arena;
} mesh_turn;

#endif

/* mesh/msg/turn.h: what a step of a core works with: the time, the messages to send, and memory that lasts until the
 * step ends. A core's public functions make a turn; all functions inside take it as their first argument. */
#ifndef MESH_TURN_H
#define MESH_TURN_H

#include "mesh/arena.h"
#include "mesh/clock.h"
#include "mesh/msg/out.h"

typedef struct mesh_turn { /* all borrowed */
    mesh_time now;
    mesh_out *out;
    mesh_arena *arena;
} mesh_turn;

#endif

/* router/hints.h: what the sessions that show a chat are told: who types there, and how many have read its last
 * message. All of it may be lost, and none of it is stored.
 *
 * Each tick, each edge with news gets one numbered frame (Hints), and one without news every ROUTER_HINTS_BEAT_MS while
 * it shows anything: so it notices a lost one. A frame has the state of each chat, never the steps to it. What does not
 * fit waits for the next tick, and is then told as it is then. When the loop comes late, the router has much to do, and
 * the ticks get longer.
 *
 * Somebody types for ROUTER_TYPING_MS after the client has last said so, until the client says that it is over, or
 * until a message of theirs passes by. */
#ifndef ROUTER_HINTS_H
#define ROUTER_HINTS_H

#include "router/state.h"

#define ROUTER_HINTS_MS 250       /* the shortest tick ... */
#define ROUTER_HINTS_SLOW_MS 4000 /* ... and the longest */
#define ROUTER_HINTS_LATE_MS 25   /* so late is a loop that has much to do */
#define ROUTER_HINTS_BEAT_MS 1000
#define ROUTER_HINTS_IDLE_MS 5000  /* the same for an edge that looks at people, but has no chat open */
#define ROUTER_HINTS_FRAMES 8      /* for one edge in one tick, if one does not hold all; they leave together */
#define ROUTER_HINTS_CHATS 4000    /* that are looked at in one tick */
#define ROUTER_HINTS_ELEMENTS 7000 /* submessages and array elements in one frame; mesh/wire.h takes 8,192 */
#define ROUTER_TYPING_MS 5000
#define ROUTER_TYPING_SHOWN 20 /* who types in one chat, at most; the others are left out */

typedef struct router_hints router_hints;

router_hints *router_hints_new(const mesh_conf *conf, mesh_time now);
void router_hints_free(router_hints **hints_p);
void router_hints_edge_up(router_core *core, mesh_peer edge);

/* The frame of this tick for the edge, with room for so many more of what router/presence_publish.c tells. NULL: full.
 */
Mesh__Hints *router_hints_frame(const mesh_turn *turn, router_core *core, mesh_peer edge, size_t elements);

void router_hints_skip(router_core *core, mesh_peer edge); /* have the edge ask again: it will miss a number */

void router_hints_typing(const mesh_turn *turn, router_core *core, const Mesh__Msg *msg);
void router_hints_sent(router_core *core, const Mesh__Send *send); /* a message passes by: its author types no more */
/* What is due, as frames for edges in turn->out. Returns when to come again. */
mesh_ms router_hints_turn(const mesh_turn *turn, router_core *core);

#endif

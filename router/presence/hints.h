/* Hints: typing indicators and read counts for the sessions that have a chat open. Hints are never stored and may be
 * lost.
 *
 * The router publishes hints at intervals, called ticks. On each tick, every edge with updates gets a numbered
 * batch, called a frame (the Hints message). An edge with open chats but no updates gets an empty frame every
 * ROUTER_HINTS_BEAT_MS, so that it can detect a lost frame. A frame carries the current state of each chat, not
 * deltas. Chats that do not fit are deferred to the next tick, with their state at that time. When the event loop
 * runs late, the router is overloaded and lengthens the ticks.
 *
 * A typing indicator ends ROUTER_TYPING_MS after the client last renewed it, when the client clears it, or when the
 * user sends a message to the chat. */
#ifndef ROUTER_HINTS_H
#define ROUTER_HINTS_H

#include "router/presence/focus.h"
#include "router/state/state.h"

#define ROUTER_HINTS_MS 250       /* normal interval between batches of updates to the edges (one tick) */
#define ROUTER_HINTS_SLOW_MS 4000 /* longest interval between those batches, under overload */
#define ROUTER_HINTS_LATE_MS 25   /* if the event loop runs this late, the router counts as overloaded */
#define ROUTER_HINTS_BEAT_MS 1000
#define ROUTER_HINTS_IDLE_MS 5000  /* heartbeat interval for an edge that watches presence but has no open chats */
#define ROUTER_HINTS_FRAMES 8      /* maximum frames per edge and tick; they are sent together */
#define ROUTER_HINTS_CHATS 4000    /* maximum chats processed per tick */
#define ROUTER_HINTS_ELEMENTS 7000 /* maximum submessages and array elements per frame; the codec allows 8,192 */
/* A string counts toward ROUTER_HINTS_ELEMENTS as one extra element for every ROUTER_HINTS_ELEMENT_BYTES of its length.
 * The element limit therefore also keeps a frame's size below MESH_MSG_MAX. */
#define ROUTER_HINTS_ELEMENT_BYTES 100
#define ROUTER_TYPING_MS 5000
#define ROUTER_TYPING_SHOWN 20 /* maximum typing users listed per chat */

typedef struct router_hints router_hints;

router_hints *router_hints_new(const mesh_conf *conf, mesh_time now);
void router_hints_free(router_hints **hints_p);
void router_hints_edge_up(router_core *core, mesh_peer edge);

/* Returns the frame being built for this edge, and reserves room in it for `elements` more elements. If the frame would
 * exceed ROUTER_HINTS_ELEMENTS, sends it and starts another. Returns NULL if the edge would get more than
 * ROUTER_HINTS_FRAMES frames in this tick. */
Mesh__Hints *router_hints_frame(const mesh_turn *turn, router_core *core, mesh_peer edge, size_t elements);

/* sends the pending batches of updates immediately */
void router_hints_flush(const mesh_turn *turn, router_core *core);

/* Skips one number in the sequence of hint frames for this edge. The edge then assumes that a frame was lost, and
 * sends its subscriptions again. */
void router_hints_skip(router_core *core, mesh_peer edge);
/* Call after a ring change. Records the slots that this router has gained, and lists them in the next batch of updates
 * to each edge. An edge needs the list because its subscriptions in those slots may have been dropped while this router
 * was not the owner. */
void router_hints_ring(router_core *core);

void router_hints_typing(const mesh_turn *turn, router_core *core, const Mesh__Msg *msg);
/* Marks the user of `f` as typing in the chat, or extends the typing indicator if it is already set. */
void router_hints_start_typing(const mesh_turn *turn, router_core *core, router_focus *f);
/* Lists in *list_p the sessions that have the chat open and receive its custom events, sorted by edge. Returns their
 * number. */
size_t router_hints_viewers(const mesh_turn *turn, const router_open_chat *open_chat, router_focus ***list_p);
/* Call when a user sends a message. Clears that user's typing indicator in the chat. */
void router_hints_sent(router_core *core, const Mesh__Send *send);
/* Appends the update batches that are due to turn->out. Returns when to call it again. */
mesh_ms router_hints_turn(const mesh_turn *turn, router_core *core);

#endif

/* Live delivery of channel posts. The edge reads each watched channel once for all of its viewers.
 *
 * A read (ChannelRead) returns new entries, removals and permission checks from one state of the store. The edge
 * applies the removals before it sends the entries, so a removed user never receives a later post. This does not depend
 * on the router, whose head announcements only make the next read start sooner. Without them, a channel is read every
 * EDGE_CHANNEL_POLL_MS.
 *
 * channel.c keeps the viewers and schedules the reads. posts.c applies a response to the viewers. */
#ifndef EDGE_CHANNEL_H
#define EDGE_CHANNEL_H

#include "edge/channel/channel_state.h"

#define EDGE_CHANNEL_POLL_MS 2000  /* longest interval between reads; also the interval of counts and of Follow */
#define EDGE_CHANNEL_READ_MS 2000  /* timeout of a read */
#define EDGE_CHANNEL_RETRY_MS 250  /* delay after a read fails */
#define EDGE_CHANNEL_READS_MAX 256 /* reads in flight per edge; other channels wait */
#define EDGE_CHANNEL_CHECK_MAX 500 /* users whose permission one read checks */

void edge_channel_init(edge_core *core, edge_viewer_changed *on_change);
void edge_channel_fini(edge_core *core); /* all viewers must have left */

/* Starts to send the chat's posts to s, if the chat is a channel that the user may read. The caller owns the viewer,
 * which must be zeroed or used before. Has no effect if the client does not support channels. */
void edge_channel_watch(edge_core *core, edge_viewer *viewer, edge_session *s, const char *chat);
void edge_channel_leave(edge_core *core, edge_viewer *viewer); /* has no effect if the viewer is not watching */
/* Returns the last seq that the viewer's client is known to have been told about, or 0. */
uint64_t edge_channel_position(const edge_viewer *viewer);

void edge_channel_heads(edge_core *core, const Mesh__Hints *hints); /* handles a router's head announcements */
/* Returns the watched channel, or NULL. Also returns NULL, and reads the channel soon, if the edge has applied fewer
 * than `removals` removals. A removed user may then still be among the viewers. */
edge_channel *edge_channel_find_current(edge_core *core, const char *chat, uint64_t removals);
/* Handles msg and returns true if it is the response to a channel read. */
bool edge_channel_response(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Msg *msg);
/* Follows channels at the routers that now own them. Call this after a ring or link change. */
void edge_channel_update_routers(edge_core *core);
mesh_ms edge_channel_turn(const mesh_turn *turn, edge_core *core); /* sends due reads; returns the next deadline */

#endif

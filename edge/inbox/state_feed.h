/* edge/inbox/state_feed.h: the user's state (marks, mutes, drafts, settings ...), of which only the last value counts.
 *
 * The store numbers the changes of each user, and keeps of each chat only the last one (docs/protocol.md, "State").
 * A session with the feature "state" has got everything up to state_seq. What routers push (StateNews) is forwarded if
 * nothing is missing before it. Otherwise the session reads on from state_seq, page by page, as one of the reads of
 * edge/upstream/backpressure.h: it waits while the client's queue is full.
 *
 * What goes wrong:
 * - news are lost between router and edge: the next heads name a later state_seq;
 * - news are lost before the router: it says so in the heads (state_unsure);
 * - a read fails: the next heads try again;
 * - the cursor is not valid: after `resync` the client has nothing, and gets everything. */
#ifndef EDGE_STATE_FEED_H
#define EDGE_STATE_FEED_H

#include "edge/session/session.h"

void edge_state_feed_attached(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__Attached *attached,
                              bool first);
void edge_state_feed_news(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__StateNews *news);
void edge_state_feed_head(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__Target *head);
/* The answer to a read; edge_session_unanswered if there is none. */
void edge_state_feed_page(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__StatePage *page);

#endif

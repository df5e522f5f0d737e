/* Syncs per-user state (read positions, mutes, drafts, settings) to sessions. The last write to each value wins.
 *
 * The store numbers each user's changes and keeps only the latest per chat (docs/guides/sync-and-receipts.md). A
 * session with the feature "state" has received everything up to state_seq. An update that a router pushes (StateNews)
 * is forwarded if there is no gap before it. Otherwise the session reads pages from state_seq on. These reads are
 * subject to backpressure (edge/upstream/backpressure.h).
 *
 * Recovery:
 * - If an update is lost between router and edge, the next SessionHeads reports a later state_seq.
 * - If it is lost before the router, the router sets state_unsure in SessionHeads.
 * - If a read fails, the next SessionHeads triggers a retry.
 * - If the cursor is invalid, the client discards its state at `resync` and gets all of it again. */
#ifndef EDGE_STATE_FEED_H
#define EDGE_STATE_FEED_H

#include "edge/session/session.h"

void edge_state_feed_attached(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__Attached *attached,
                              bool first);
void edge_state_feed_update(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__StateNews *news);
void edge_state_feed_head(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__Target *head);
/* Handles the response to a state read. edge_session_unanswered handles a failed read. */
void edge_state_feed_page(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__StatePage *page);

#endif

/* Syncs per-user state (read positions, mutes, drafts, settings) to sessions. The last write to each value wins.
 *
 * The store numbers each user's changes and keeps only the latest per chat (docs/guides/sync-and-receipts.md).
 * s->state_seq is the last change that a session with the feature "state" has received. Routers push new changes
 * (StateNews), and the edge forwards them if they directly follow state_seq. After a gap, the edge instead reads
 * pages of changes from the store, starting at state_seq. These reads are subject to backpressure
 * (edge/upstream/backpressure.h).
 *
 * A returning device needs the current block list before it shows new messages. If its user has ever blocked another
 * user, the edge therefore drops inbox entries until it has sent the missed changes, and then attaches again.
 * A patient long poll waits for the first entry. Its next poll may reach another edge, so it would otherwise receive
 * only state for as long as the state keeps changing.
 *
 * Recovery relies on SessionHeads, the router's periodic report of each session's latest positions:
 * - If a change is lost between router and edge, the next report has a later state_seq.
 * - If a change is lost between store and router, the router sets state_unsure in the report.
 * - If a read fails, the next report triggers a retry.
 * - If the client's cursor is invalid, the client discards its state at `resync` and gets all of it again. */
#ifndef EDGE_STATE_FEED_H
#define EDGE_STATE_FEED_H

#include "edge/session/session.h"

void edge_state_feed_attached(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__Attached *attached,
                              bool first);
void edge_state_feed_update(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__StateNews *news);
void edge_state_feed_head(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__Target *head);
/* Handles a page of state changes from the store. If the read fails, edge_session_unanswered is called instead. */
void edge_state_feed_page(const mesh_turn *turn, edge_core *core, edge_session *s, const Mesh__StatePage *page);

#endif

/* Forwards the inbox acknowledgements (acks) of devices to the store.
 *
 * Every replica logs and applies each forwarded ack, yet most acks only move the device's stored cursor: the user wrote
 * the messages, has read them, or has acked them on another device, or the entries are reactions, votes, edits, pins
 * or deletions. Such an ack waits for the periodic scan of sessions
 * (ROUTER_HEADS_MS), so that later acks replace it. Losing it is harmless, because the next attach carries the cursor.
 * An ack that can cause a delivery receipt or prevent a push notification never waits.
 *
 * The router learns what the user has read from the store's state updates. For an active device, another device's ack
 * counts only if that device was active too. */
#ifndef ROUTER_ACK_H
#define ROUTER_ACK_H

#include "router/state/state.h"

#define ROUTER_ACK_WAIT_ENTRIES 16 /* an ack of this many entries does not wait, so that the store trims the inbox */

/* Handles an InboxAck from an edge. */
void router_ack_handle(const mesh_turn *turn, router_core *core, const Mesh__Msg *msg);
void router_ack_done(const mesh_turn *turn, router_core *core, const router_request *req, const Mesh__Msg *response);
/* Sends the session's latest ack to the store if it has changed and no earlier ack is in flight. */
void router_ack_next(const mesh_turn *turn, router_core *core, router_session *s);
/* Sends the final ack of a closing session. It is sent once, and no response is expected. */
void router_ack_last(const mesh_turn *turn, router_core *core, const router_session *s);

#endif

/* Forwards the clients' acks to the routers. Each forwarded ack costs a write on the user's shard, and usually a
 * delivery receipt. To save writes, acks wait briefly: one ack can then cover more inbox entries, and share a Raft log
 * entry with the acks of other sessions. A session that is still catching up does not wait, because a delay could stall
 * its delivery. If the edge fails before forwarding an ack, the only effect is that the inbox entries are sent
 * again.
 *
 * There is no delay if the ack has an `id` and so needs a response, or if 128 entries are unacknowledged. The delay
 * also ends when the user's activity changes, the session ends, or the edge drains. An ack waits for up to 400 ms more
 * in two cases:
 * - A slow store is applying a `read` of the only received message, which causes the delivery receipt too.
 * - An active session acks frequently while the edge is busy and the user's shard needs over 50 ms per request. */
#ifndef EDGE_ACKS_H
#define EDGE_ACKS_H

#include "edge/session/session.h"
#include "mesh/msg/turn.h"

#define EDGE_ACK_DELAY_MS 100 /* time for which an ack waits */
/* The delay is repeated while a `read` of the acked message has been pending for less than this. */
#define EDGE_ACK_READ_MS 400
#define EDGE_ACK_LOADED_REPEATS 4 /* repetitions of the delay while the edge and the user's shard are under load */

void edge_acks_expect(edge_session *s, const Mesh__Entry *entry); /* call for each entry sent to the client */

/* Records that the client has stored its inbox up to inbox_seq. Set `awaited` if the client expects a response to
 * its ack; the ack is then forwarded without delay. */
void edge_acks_put(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t inbox_seq, bool awaited);
/* Sends the session's queued ack now, if it has one. Call before the session detaches. */
void edge_acks_flush(const mesh_turn *turn, edge_core *core, edge_session *s);
/* Sends the acks that are due. Returns the time of the next one, or MESH_NEVER. */
mesh_ms edge_acks_turn(const mesh_turn *turn, edge_core *core);

#endif

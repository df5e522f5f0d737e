/* Backpressure for read requests with large responses, such as `history`, `chats`, `members`, `who` and pages of user
 * state.
 *
 * While more than EDGE_SENDQ_MAX bytes are queued for a client, its reads are postponed. A new read is not sent to the
 * mesh. If a read was already sent, its response is dropped and the read is repeated later. Once half of the queue is
 * written, the postponed reads are sent one at a time, in order.
 *
 * The queue therefore exceeds EDGE_SENDQ_MAX by at most one response. A client that keeps reading its socket is never
 * closed, however much it requests. edge/core/session_timeout.c closes a client that stops reading its socket. */
#ifndef EDGE_BACKPRESSURE_H
#define EDGE_BACKPRESSURE_H

#include "edge/session/session.h"

/* Called after part of the queue was written. Sends the next postponed read if the queue has space for its response. */
void edge_backpressure_resume(const mesh_turn *turn, edge_core *core, edge_session *s);

#endif

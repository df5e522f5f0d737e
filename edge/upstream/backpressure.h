/* Backpressure for reads with large responses, such as `history`, `chats`, `members`, `who` and pages of user state.
 *
 * While more than EDGE_SENDQ_MAX bytes are queued for a client, its reads are postponed: new ones are not sent to the
 * mesh, and responses to earlier ones are dropped. Once half of the queue is written, the postponed reads are sent one
 * at a time, in order. A client that keeps reading is therefore never closed, however much it requests, and its queue
 * exceeds EDGE_SENDQ_MAX by at most one response. edge/core/session_timeout.c closes a client that stops reading. */
#ifndef EDGE_BACKPRESSURE_H
#define EDGE_BACKPRESSURE_H

#include "edge/session/session.h"

/* Called after part of the queue was written. Sends the next postponed read if the queue has space for its response. */
void edge_backpressure_resume(const mesh_turn *turn, edge_core *core, edge_session *s);

#endif

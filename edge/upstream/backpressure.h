/* edge/upstream/backpressure.h: reads that wait until their client has taken what is queued for it.
 *
 * history, chats, members and who have long answers, and the pages of a user's state are read in the same way. While
 * more than EDGE_SENDQ_MAX waits for a client's socket, its new reads are not sent to the mesh, and an answer that
 * comes is dropped: the read is postponed. As soon as half of the queue is written, the postponed reads are sent one by
 * one, in their order. So a client that reads is never closed, however much it asks for, and its queue has at most one
 * answer above EDGE_SENDQ_MAX. A client that stops reading is closed by edge/core/session_timeout.c. */
#ifndef EDGE_BACKPRESSURE_H
#define EDGE_BACKPRESSURE_H

#include "edge/session/session.h"

/* The client has taken some of its queue: send the next postponed read if there is room for its answer. */
void edge_backpressure_go_on(const mesh_turn *turn, edge_core *core, edge_session *s);

#endif

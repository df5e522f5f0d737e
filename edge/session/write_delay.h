/* Saves socket writes, which are most of a busy edge's work. A `state`, `typing` or `read.by` event stays in the send
 * queue for a moment, so that it can share a write with the session's next event. Any other event ends the delay, so
 * the order of events never changes. An edge that is not busy has CPU to spare, and delays nothing. */
#ifndef EDGE_WRITE_DELAY_H
#define EDGE_WRITE_DELAY_H

#include "edge/session/session.h"

#define EDGE_WRITE_DELAY_MS 180     /* the protocol allows 200 ms; the rest is a margin for a late event loop */
#define EDGE_WRITE_DELAY_BYTES 1400 /* a longer queue already fills a TCP segment */
/* The edge is busy for one period after each EDGE_WRITE_DELAY_BUSY_WRITES writes that took at most one period. */
#define EDGE_WRITE_DELAY_PERIOD_MS 250
#define EDGE_WRITE_DELAY_BUSY_WRITES 500

typedef struct edge_write_delay {
    struct edge_session_list sessions; /* those in EDGE_DELAYED, ordered by write_at */
    unsigned writes;                   /* since counted_from */
    mesh_ms counted_from, busy_until;
} edge_write_delay;

void edge_write_delay_count(edge_write_delay *delay, mesh_ms now); /* call for each socket write */
/* Call after queueing an event that may wait. Returns false if the session's output must be written now. */
bool edge_write_delay_try(edge_write_delay *delay, edge_session *s, mesh_ms now);

#endif

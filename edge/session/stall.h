/* Rejects the write requests that waited while the edge was stalled, for example by SIGSTOP or swapping.
 *
 * A client that gets no response gives up and continues on another edge. If the stalled edge later executed the old
 * write, it could undo a newer one that was already acknowledged.
 *
 * The edge cannot see how long a request waited in the listen queue, a socket buffer or the TLS relay. It therefore
 * watches its own event loop, and treats a pause of router.ttl_ms as a stall. For the next EDGE_STALL_DRAIN_MS, the
 * edge reads the input that piled up and rejects every write with FAULT_UNAVAILABLE. Clients that are still waiting
 * retry.
 *
 * Each write is checked twice:
 * - When it is read, because a token check may then hold it until the rejection period is over.
 * - When it is sent to a router, because it may have been read before the stall and held since.
 *
 * A pause shorter than router.ttl_ms is normal on a busy host, and no request has reached its timeout yet. */
#ifndef EDGE_STALL_H
#define EDGE_STALL_H

#include "client.pb-c.h"
#include "edge/session/session.h"

#define EDGE_STALL_MIN_MS 1000  /* a shorter pause is never a stall, even if router.ttl_ms is lower */
#define EDGE_STALL_DRAIN_MS 500 /* writes are rejected for this long after a stall */
/* Longest time that an idle event loop sleeps, so that idleness is not mistaken for a stall. */
#define EDGE_STALL_TICK_MS 250

/* Call this at the start of every event loop iteration. Returns the deadline for the next call. Stalls are detected
 * only after the first call. */
mesh_ms edge_stall_tick(edge_core *core, mesh_ms now);
/* Returns true if the event loop has just resumed after a long pause. A request that is handled now may then be so old
 * that its client has given up on it. */
bool edge_stall_is_recent(const edge_core *core, mesh_ms now);
/* If the request is a write that may have waited during a stall, responds with an error and returns true. */
bool edge_stall_reject(const mesh_turn *turn, edge_core *core, edge_session *s, const Client__Request *request);

#endif

/* Retries requests until their shard responds or their deadline passes. */
#ifndef ROUTER_RETRY_H
#define ROUTER_RETRY_H

#include "router/state/state.h"

/* How long a request waits for a cold block. A longer wait would look like overload to the edge, which would then shed
 * the shard's other requests. The fetch continues, so the client's retry finds the block. */
#define ROUTER_COLD_WAIT_MS 200
#define ROUTER_COLD_RETRY_MIN_MS 3
#define ROUTER_COLD_RETRY_MAX_MS 25

/* Sends the request now, or as soon as its shard is ready. */
void router_retry_send(const mesh_turn *turn, router_core *core, router_request *req);
/* Handles NOT_LEADER or UNAVAILABLE from a store. req is the rejected request, or NULL if it is unknown or already
 * complete. */
void router_retry_refused(const mesh_turn *turn, router_core *core, mesh_peer store, router_request *req,
                          const Mesh__Fault *fault);
/* Schedules another try after FAULT_COLD. Returns false if the request must fail instead. */
bool router_retry_cold(const mesh_turn *turn, router_core *core, router_request *req, const Mesh__Fault *fault);
void router_retry_ring(const mesh_turn *turn, router_core *core); /* call after a ring change */
void router_retry_up(const mesh_turn *turn, router_core *core, mesh_peer store);
void router_retry_down(const mesh_turn *turn, router_core *core, mesh_peer store);
/* Handles a store's announcement that it is the leader. Returns the same errors as router_leaders_leading. */
mesh_err router_retry_leading(const mesh_turn *turn, router_core *core, mesh_peer store, uint64_t term);
/* Runs the retry timers. Returns the time of the next call. */
mesh_ms router_retry_turn(const mesh_turn *turn, router_core *core);

#endif

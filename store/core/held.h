/* Holds the leader's requests until their rows are warm (store/core/warming.h) and the turn has time for them
 * (store/core/overload.h).
 *
 * A request is held before it is checked or logged, so the wait is like a delay in the link. The later requests of the
 * same user wait behind it, which keeps their order. Those of other users do not. */
#ifndef STORE_HELD_H
#define STORE_HELD_H

#include "store/core/core.h"

#define STORE_HELD_MAX (16u * 1024 * 1024) /* bytes of held requests; one user may fill a quarter */
#define STORE_HELD_JOBS_MAX 65536          /* beyond this many warming jobs, no further request is held */
#define STORE_HELD_OLDEST_EVERY 4          /* every Nth step ignores the priorities, so that a low one cannot starve */

typedef struct store_held store_held;

typedef struct store_request { /* a validated request */
    mesh_peer from;            /* MESH_NO_PEER if the sender is down, or is the leader itself */
    const Mesh__Msg *msg;
    mesh_slice packed;
    mesh_ms until; /* when the sender stops waiting; MESH_NEVER if it does not */
} store_request;

/* Continues a request that was held. The leader's state may have changed meanwhile. */
typedef void store_held_resume(store_core *core, const store_request *request);

store_held *store_held_new(store_core *core); /* borrows core */
void store_held_destroy(store_held **held_p);

/* Returns MESH_OK if the request may run now, and MESH_AGAIN if a copy of it is held. That copy is passed to `resume`
 * later, or is dropped when it expires. Errors: MESH_FULL. */
mesh_err store_held_admit(store_held *held, const store_request *request, store_held_resume *resume);
/* Continues requests for one phase of the turn. Call it again without delay while any are ready. */
void store_held_turn(store_held *held);
void store_held_refuse(store_held *held);                      /* rejects all requests with FAULT_NOT_LEADER */
void store_held_cancel_peer(store_held *held, mesh_peer peer); /* cancels all responses to peer */

size_t store_held_count(const store_held *held);
size_t store_held_ready(const store_held *held); /* the requests that wait only for the loop */

#endif

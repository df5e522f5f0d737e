/* Client requests that need several consecutive requests to routers. Each step saves a copy of the client's request,
 * and names the callback that handles the step's response. The callback gets that copy, so no other state is needed
 * between steps. Consecutive steps may go to different routers. */
#ifndef EDGE_MULTI_STEP_H
#define EDGE_MULTI_STEP_H

#include "edge/upstream/pending.h"

/* Sends msg like edge_upstream, and calls next with the response. */
void edge_multi_step_start(const edge_ctx *ctx, const Client__Request *request, Mesh__Msg *msg, const char *key,
                           Mesh__Msg__BodyCase answer, edge_on_response *next);
/* Like edge_multi_step_start, for a later step, which is not charged to the rate limit. Returns false, without
 * responding to the client, if the router is down or the shard is overloaded. */
bool edge_multi_step_continue(const edge_ctx *ctx, const Client__Request *request, Mesh__Msg *msg, const char *key,
                              Mesh__Msg__BodyCase answer, edge_on_response *next);
/* Decodes the client's original request from `saved`, the argument of a step's callback. The result is allocated in
 * turn->arena. */
const Client__Request *edge_multi_step_request(const edge_ctx *ctx, mesh_slice saved);

#endif

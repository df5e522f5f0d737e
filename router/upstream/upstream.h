/* Sends requests to stores and returns their responses to the requester. */
#ifndef ROUTER_UPSTREAM_H
#define ROUTER_UPSTREAM_H

#include "router/state/state.h"

/* Adds a request for the shard that owns msg->key to the request table, and sends it under a new correlation ID as soon
 * as the shard has a leader. The table owns the returned request. `from` is the requester, or MESH_NO_PEER for the
 * router's own requests.
 *
 * Returns NULL if the request could not be accepted. The requester, if any, has then been sent an error. */
router_request *router_upstream_store(const mesh_turn *turn, router_core *core, router_request_kind kind,
                                      const Mesh__Msg *msg, mesh_peer from);
/* Like router_upstream_store, but always sends to `shard`, regardless of msg->key. */
router_request *router_upstream_shard(const mesh_turn *turn, router_core *core, router_request_kind kind,
                                      uint32_t shard, const Mesh__Msg *msg, mesh_peer from);

/* Sends the response to the requester. */
void router_upstream_respond(const mesh_turn *turn, router_core *core, const router_request *req,
                             const Mesh__Msg *response);
void router_upstream_fault(const mesh_turn *turn, router_core *core, mesh_peer to, uint64_t corr, uint64_t trace,
                           mesh_fault code);

/* Returns the store that currently receives requests for this key, or MESH_NO_PEER if none is up. */
mesh_peer router_upstream_store_of(const router_core *core, const char *key);
/* Records that a store responded as the leader of its shard. */
void router_upstream_replied(router_core *core, mesh_peer store, mesh_time now);

#endif

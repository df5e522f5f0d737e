/* router/upstream.h: requests to stores on behalf of others, and the answers to whoever asked. */
#ifndef ROUTER_UPSTREAM_H
#define ROUTER_UPSTREAM_H

#include "router/state.h"

/* Remember a request to the shard of msg->key, and send msg to the shard's leader, now or as soon as there is one,
 * under the request's own corr. Borrowed. NULL: `from` was answered with a fault; a request of the router's own
 * (from: MESH_NO_PEER) was not sent. */
router_request *router_upstream_store(const mesh_turn *turn, router_core *core, router_request_kind kind,
                                      const Mesh__Msg *msg, mesh_peer from);
/* The same, to this shard, wherever the slot of msg->key is. */
router_request *router_upstream_shard(const mesh_turn *turn, router_core *core, router_request_kind kind,
                                      uint32_t shard, const Mesh__Msg *msg, mesh_peer from);

/* Give the answer to whoever asked. */
void router_upstream_answer(const mesh_turn *turn, router_core *core, const router_request *req,
                            const Mesh__Msg *answer);
void router_upstream_fault(const mesh_turn *turn, router_core *core, mesh_peer to, uint64_t corr, uint64_t trace,
                           mesh_fault code);

/* The store that requests for this key go to now. MESH_NO_PEER: none is up. */
mesh_peer router_upstream_store_of(const router_core *core, const char *key);
/* A store answered as the leader of its shard. */
void router_upstream_replied(router_core *core, mesh_peer store, mesh_time now);

#endif

/* The single path from the router core to the stores, for requests of edges, sessions and other stores.
 * router/upstream/retry.c does the sending. */
#include "router/upstream/upstream.h"

#include <inttypes.h>

#include "mesh/os/log.h"
#include "router/state/message_types.h"
#include "router/upstream/retry.h"

void router_upstream_fault(const mesh_turn *turn, router_core *core, mesh_peer to, uint64_t corr, uint64_t trace,
                           mesh_fault code)
{
    mesh_stats_add(core->stats, ROUTER_STAT_FAULTS, 1);
    mesh_log(MESH_DEBUG, "fault", "trace=%016" PRIx64 " fault=%s", trace, mesh_fault_get((uint32_t)code)->name);
    if (corr == 0 || to == MESH_NO_PEER) {
        return;
    }
    Mesh__Fault fault = MESH__FAULT__INIT;
    fault.code = (uint32_t)code;
    fault.after_ms = mesh_fault_get((uint32_t)code)->after_ms;
    fault.expected = mesh_ring_epoch(core->ring);
    MESH_MSG(msg, FAULT, fault, &fault);
    msg.corr = corr;
    msg.trace = trace;
    msg.epoch = mesh_ring_epoch(core->ring);
    mesh_out_put(turn->out, to, &msg);
}

/* Returns how long the router keeps retrying a request: the sender's ttl_ms, capped at core->ttl_ms. An attach always
 * gets the full core->ttl_ms, so that it can stay pending after the edge times out. The edge then sends the attach
 * again, and the router answers that retry with the store's response to the original. */
static mesh_ms time_to_live(const router_core *core, const Mesh__Msg *msg)
{
    bool theirs = msg->ttl_ms != 0 && msg->ttl_ms < core->ttl_ms && !router_message_types_get(msg)->full_ttl;
    return theirs ? (mesh_ms)msg->ttl_ms : core->ttl_ms;
}

/* Returns true if the shard has a single store and that store is down; its requests then fail at once. A replicated
 * shard never counts as down, because it fails over soon and its requests can wait for that. */
static bool is_shard_down(const router_core *core, uint32_t shard)
{
    return router_leaders_stores(core->leaders, shard) < 2 &&
           router_leaders_target(core->leaders, shard) == MESH_NO_PEER;
}

/* Destination of a request. If `bound` is set, it is always `shard`. Otherwise it is the shard that owns `slot` at
 * the time of each try. */
typedef struct route {
    uint32_t shard;
    bool bound;
    mesh_slot slot;
} route;

static router_request *start_request(const mesh_turn *turn, router_core *core, router_request_kind kind, route to,
                                     const Mesh__Msg *msg, mesh_peer from)
{
    uint32_t shard = to.shard;
    if (is_shard_down(core, shard)) {
        router_upstream_fault(turn, core, from, msg->corr, msg->trace, FAULT_UNAVAILABLE);
        return NULL;
    }
    Mesh__Msg forward = *msg;
    forward.corr = 0; /* router_retry_send sets corr, ttl_ms and term for each try */
    forward.ttl_ms = 0;
    forward.term = 0;
    forward.epoch = mesh_ring_epoch(core->ring);
    size_t size = mesh_wire_size(&forward);
    router_request *req =
        router_requests_add(core->requests, kind, shard, turn->now.mono + time_to_live(core, msg), size);
    if (!req) {
        mesh_stats_add(core->stats, ROUTER_STAT_BUSY, 1);
        router_upstream_fault(turn, core, from, msg->corr, msg->trace, FAULT_BUSY);
        return NULL;
    }
    mesh_wire_pack_to(&forward, req->packed, size);
    req->bound = to.bound;
    req->slot = to.slot;
    req->from = from;
    req->from_corr = msg->corr;
    req->trace = msg->trace;
    router_retry_send(turn, core, req);
    if (req->trace != 0) {
        mesh_log(MESH_DEBUG, "forwarded", "trace=%016" PRIx64 " type=%s key=%s to=%s", req->trace,
                 mesh_msg_kind_name(msg), msg->key,
                 req->to == MESH_NO_PEER ? "none" : mesh_conf_node(core->conf, req->to)->name);
    }
    return req;
}

router_request *router_upstream_store(const mesh_turn *turn, router_core *core, router_request_kind kind,
                                      const Mesh__Msg *msg, mesh_peer from)
{
    mesh_slot slot = mesh_ring_slot(core->ring, msg->key);
    return start_request(turn, core, kind, (route){ mesh_ring_shard(core->ring, slot), false, slot }, msg, from);
}

router_request *router_upstream_shard(const mesh_turn *turn, router_core *core, router_request_kind kind,
                                      uint32_t shard, const Mesh__Msg *msg, mesh_peer from)
{
    return start_request(turn, core, kind, (route){ shard, true, 0 }, msg, from);
}

mesh_peer router_upstream_store_of(const router_core *core, const char *key)
{
    return router_leaders_target(core->leaders, mesh_ring_shard_of(core->ring, key));
}

void router_upstream_replied(router_core *core, mesh_peer store, mesh_time now)
{
    core->last_reply_at[store] = now.mono;
    router_leaders_responded(core->leaders, store);
}

void router_upstream_respond(const mesh_turn *turn, router_core *core, const router_request *req,
                             const Mesh__Msg *response)
{
    if (req->from == MESH_NO_PEER || req->from_corr == 0) {
        return;
    }
    mesh_log(MESH_DEBUG, "answered", "trace=%016" PRIx64 " type=%s fault=%s", req->trace, mesh_msg_kind_name(response),
             response->body_case == MESH__MSG__BODY_FAULT ? mesh_fault_get(response->fault->code)->name : "none");
    Mesh__Msg back = *response;
    back.corr = req->from_corr;
    back.trace = req->trace;
    back.distance_ms = req->shard < mesh_conf_shards(core->conf) ? core->shard_distance_ms[req->shard] : 0;
    back.epoch = mesh_ring_epoch(core->ring);
    mesh_out_put(turn->out, req->from, &back);
}

/* Renews the lease that keeps this router in the cluster. The router sends each renewal to the leader of shard 0.
 * The response is the current ring, which assigns slots to routers and shards. The router passes the ring on to
 * edges and to the stores of other shards.
 *
 * If a lease request is rejected or gets no response for ROUTER_TRY_MS, it is retried at the next store
 * (router/state/leaders.h). */
#include "router/core/lease.h"

#include "mesh/base/num.h"
#include "router/core/links.h"
#include "router/core/tenants.h"
#include "router/inbox/session.h"
#include "router/inbox/state_feed.h"
#include "router/presence/focus.h"
#include "router/presence/hints.h"
#include "router/presence/presence.h"
#include "router/upstream/retry.h"
#include "router/upstream/upstream.h"

/* All lease requests use this correlation ID, so that the router also accepts a late response to an earlier lease
 * request. */
#define LEASE_CORR 1
#define LEASE_SHARD 0

/* Returns true if this router must pass the ring on to `peer`. Shard 0 maintains the ring and sends it only to
 * routers, so edges and the stores of other shards depend on the routers for it. */
static bool needs_ring(const router_core *core, mesh_peer peer)
{
    const mesh_node_conf *node = mesh_conf_node(core->conf, peer);
    return node->role == MESH_EDGE || (node->role == MESH_STORE && node->shard != LEASE_SHARD);
}

void router_lease_push(const mesh_turn *turn, router_core *core, mesh_peer peer)
{
    if (!needs_ring(core, peer) || mesh_ring_epoch(core->ring) == 0) {
        return;
    }
    MESH_MSG(msg, RING, ring, router_tenants_ring(core, turn->arena));
    msg.epoch = mesh_ring_epoch(core->ring);
    mesh_out_put(turn->out, peer, &msg);
}

void router_lease_announce(const mesh_turn *turn, router_core *core)
{
    for (mesh_peer peer = 0; peer < mesh_conf_nodes(core->conf); peer++) {
        const mesh_node_conf *node = mesh_conf_node(core->conf, peer);
        if (core->up[peer] && (node->role != MESH_STORE || router_leaders_target(core->leaders, node->shard) == peer)) {
            router_lease_push(turn, core, peer);
        }
    }
}

void router_lease_behind(const mesh_turn *turn, router_core *core, mesh_peer store, uint64_t epoch)
{
    if (epoch >= mesh_ring_epoch(core->ring) || turn->now.mono < core->ring_sent_at[store] + ROUTER_RING_RESEND_MS) {
        return;
    }
    core->ring_sent_at[store] = turn->now.mono;
    router_lease_push(turn, core, store);
    router_state_feed_mark_loss(core, mesh_conf_node(core->conf, store)->shard, turn->now);
}

static bool owns(const router_core *core, mesh_slot slot)
{
    return mesh_ring_router(core->ring, slot) == core->self;
}

/* Closes the sessions whose slot has moved to another router, and notifies their edges.
 *
 * The notification is usually redundant, because an edge sees the move in the new ring and reattaches its sessions
 * by itself. It is needed if a second ring moves the slot back at once: the edge may then receive both rings
 * together, see no change, and keep sessions that this router has closed. */
static void close_moved(const mesh_turn *turn, router_core *core)
{
    bool member = mesh_ring_boot(core->ring, core->self) == core->boot;
    for (size_t i = router_registry_count(core->registry); i-- > 0;) {
        router_session *s = router_registry_at(core->registry, i);
        if (!member || !owns(core, s->user->slot)) {
            router_session_close(turn, core, s, FAULT_NOT_OWNER);
        }
    }
}

void router_lease_follow_ring(const mesh_turn *turn, router_core *core)
{
    close_moved(turn, core);
    router_focus_ring(core);
    router_presence_ring(core);
    router_hints_ring(core);
    router_retry_ring(turn, core);
    router_state_feed_mark_loss_all(core, turn->now);
}

void router_lease_ring(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    bool newer = msg->ring->epoch > mesh_ring_epoch(core->ring);
    bool from_maker = mesh_conf_node(core->conf, from)->shard == LEASE_SHARD;
    if (newer && (!from_maker || mesh_ring_is_epoch_jump(core->ring, msg->ring->epoch))) {
        mesh_stats_add(core->stats, ROUTER_STAT_MALFORMED, 1);
        return;
    }
    if (msg->corr == LEASE_CORR) {
        router_upstream_replied(core, from, turn->now);
        core->leased_at = turn->now.mono;
        core->lease_since = core->lease_to == from ? MESH_NEVER : core->lease_since;
    }
    if (from_maker &&
        msg->ring->standby) { /* this lasts, because a new leader needs a moment to come to the same result */
        core->standby_until = turn->now.mono + mesh_conf_int(core->conf, "store.lease_ms");
    }
    if (from_maker && !router_tenants_on_ring(turn, core, from, msg->ring)) {
        return;
    }
    /* mesh_ring_set fails if the received ring is not newer than this router's ring, which is the usual case. */
    if (mesh_ring_set(core->ring, msg->ring) != MESH_OK) {
        if (msg->ring->epoch < mesh_ring_epoch(core->ring)) {
            router_lease_push(turn, core, from); /* the store's ring is older than ours, so send it ours */
        }
        return;
    }
    mesh_stats_set(core->stats, ROUTER_STAT_EPOCH, mesh_ring_epoch(core->ring));
    mesh_stats_set(core->stats, ROUTER_STAT_CLUSTER_LEVEL, mesh_ring_level(core->ring));
    core->ring_at = turn->now.mono;
    for (size_t i = 0; i < mesh_conf_nodes(core->conf); i++) {
        if (core->up[i]) {
            router_lease_push(turn, core, (mesh_peer)i);
        }
    }
    router_lease_follow_ring(turn, core);
}

/* Returns true if a lease request has been pending for ROUTER_TRY_MS and the store has sent no response of any kind in
 * that time. */
static bool is_silent(const router_core *core, mesh_peer store, mesh_time now)
{
    return core->lease_to == store && core->lease_since < MESH_NEVER && now.mono - core->lease_since >= ROUTER_TRY_MS &&
           core->last_reply_at[store] <= core->lease_since;
}

void router_lease_renew(const mesh_turn *turn, router_core *core)
{
    core->next_lease = turn->now.mono + ROUTER_LEASE_RENEW_MS;
    mesh_peer store = router_leaders_target(core->leaders, LEASE_SHARD);
    if (store == MESH_NO_PEER) {
        return;
    }
    if (is_silent(core, store, turn->now)) {
        core->lease_since = MESH_NEVER;
        router_leaders_unresponsive(core->leaders, store, turn->now);
        store = router_leaders_target(core->leaders, LEASE_SHARD);
    }
    mesh_ms ready_at = router_leaders_ready_at(core->leaders, LEASE_SHARD);
    if (ready_at > turn->now.mono) {
        core->next_lease = ready_at;
        return;
    }
    if (core->lease_to != store || core->lease_since == MESH_NEVER) {
        core->lease_to = store;
        core->lease_since = turn->now.mono;
    }
    Mesh__Lease lease = MESH__LEASE__INIT;
    lease.router = (char *)mesh_conf_node(core->conf, core->self)->name;
    lease.boot = core->boot;
    lease.leaving = core->leaving;
    lease.links = router_links_report(turn, core);
    lease.cluster_level = (uint32_t)mesh_max(mesh_ring_level(core->ring), core->stored_level);
    lease.stored_epoch = mesh_max(mesh_ring_epoch(core->ring), core->stored_epoch);
    lease.level = mesh_peer_levels_lowest(&core->levels);
    /* lease.level is the lowest feature level among the peers that have reported one. A peer that has not reported may
     * run an older release, so flag the level as incomplete. Edges do not count before the first ring exists (epoch 0):
     * the cluster is new, so no edge can be running an older release. */
    lease.level_incomplete =
        mesh_peer_levels_missing(&core->levels, MESH_STORE, turn->now) ||
        (mesh_ring_epoch(core->ring) > 0 && mesh_peer_levels_missing(&core->levels, MESH_EDGE, turn->now));
    MESH_MSG(msg, LEASE, lease, &lease);
    msg.corr = LEASE_CORR;
    msg.epoch = mesh_ring_epoch(core->ring);
    mesh_out_put(turn->out, store, &msg);
}

bool router_lease_refused(router_core *core, mesh_peer store, uint64_t corr, mesh_time now)
{
    if (corr != LEASE_CORR) {
        return false;
    }
    if (core->lease_to == store) {
        core->lease_since = MESH_NEVER;
    }
    mesh_ms ready_at = router_leaders_ready_at(core->leaders, LEASE_SHARD);
    core->next_lease = mesh_earlier(core->next_lease, mesh_later(ready_at, now.mono + ROUTER_BACKOFF_MIN_MS));
    return true;
}

void router_lease_up(const mesh_turn *turn, router_core *core, mesh_peer store)
{
    if (router_leaders_target(core->leaders, LEASE_SHARD) == store) {
        router_lease_renew(turn, core);
    }
}

void router_lease_moved(router_core *core, mesh_peer store, mesh_time now)
{
    if (mesh_conf_node(core->conf, store)->shard == LEASE_SHARD) {
        core->next_lease = now.mono;
    }
}

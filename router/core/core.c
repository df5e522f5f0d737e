/* Entry points of the router core. Dispatches each message according to router/state/message_types.c, and handles peers
 * going up and down.
 *
 * A chat request is recorded, forwarded to the leader of its shard (router/upstream/upstream.c,
 * router/upstream/retry.c), and its response is returned to the edge. It can fail in three ways:
 * - The shard's only store is down: the edge gets an error at once.
 * - The request table is full: the edge gets `busy`.
 * - The deadline passes: the edge gets an error. The outcome is unknown, but requests are idempotent, so the client
 *   may retry. */
#include "router/core/core.h"

#include <inttypes.h>

#include "mesh/base/alloc.h"
#include "mesh/conf/pool.h"
#include "mesh/version.h"
#include "router/core/generation.h"
#include "router/core/lease.h"
#include "router/core/links.h"
#include "router/core/response.h"
#include "router/core/tenants.h"
#include "router/handler/attach.h"
#include "router/handler/chat_quota.h"
#include "router/handler/chats.h"
#include "router/handler/edge_load.h"
#include "router/handler/forward.h"
#include "router/inbox/ack.h"
#include "router/inbox/confirm.h"
#include "router/inbox/fanout.h"
#include "router/inbox/inbox_heads.h"
#include "router/inbox/push_activity.h"
#include "router/inbox/session.h"
#include "router/inbox/state_feed.h"
#include "router/presence/channel_follow.h"
#include "router/presence/chat_event.h"
#include "router/presence/focus.h"
#include "router/presence/hints.h"
#include "router/presence/presence.h"
#include "router/presence/watch.h"
#include "router/state/message_types.h"
#include "router/upstream/retry.h"
#include "router/upstream/upstream.h"

#define MAP_SHARD 0 /* the shard that maintains the ring, which assigns slots to routers and shards */

static const mesh_stat_info stat_infos[ROUTER_STATS] = {
    [ROUTER_STAT_FORWARDED] = { "parley_router_forwarded_total", "requests forwarded to a store", MESH_COUNTER, NULL },
    [ROUTER_STAT_FAULTS] = { "parley_router_faults_total", "Requests that failed with an error", MESH_COUNTER, NULL },
    [ROUTER_STAT_MALFORMED] = { "parley_router_malformed_total", "messages dropped as malformed", MESH_COUNTER, NULL },
    [ROUTER_STAT_LATE] = { "parley_router_late_total", "Responses that arrived after their request had ended",
                           MESH_COUNTER, NULL },
    [ROUTER_STAT_EXPIRED] = { "parley_router_expired_total", "requests that timed out", MESH_COUNTER, NULL },
    [ROUTER_STAT_BUSY] = { "parley_router_busy_total", "requests rejected because a limit was reached", MESH_COUNTER,
                           NULL },
    [ROUTER_STAT_DELIVERS] = { "parley_router_delivers_total", "deliveries received from outboxes", MESH_COUNTER,
                               NULL },
    [ROUTER_STAT_DELIVER_RETRY] = { "parley_router_deliver_retry_total",
                                    "deliveries returned to the outbox for a retry", MESH_COUNTER, NULL },
    [ROUTER_STAT_GAPS] = { "parley_router_gaps_total",
                           "Inbox appends that arrived out of order, before an earlier entry of the same chat",
                           MESH_COUNTER, NULL },
    [ROUTER_STAT_LIVE] = { "parley_router_live_total", "entries sent to sessions", MESH_COUNTER, NULL },
    [ROUTER_STAT_PULLS] = { "parley_router_pulls_total", "inbox pages read for sessions that are catching up",
                            MESH_COUNTER, NULL },
    [ROUTER_STAT_PULLED] = { "parley_router_pulled_total", "entries sent to sessions from inbox pages", MESH_COUNTER,
                             NULL },
    [ROUTER_STAT_ATTACHES] = { "parley_router_attaches_total", "sessions attached", MESH_COUNTER, NULL },
    [ROUTER_STAT_REPLACED] = { "parley_router_replaced_total",
                               "Sessions replaced by a newer session of the same device", MESH_COUNTER, NULL },
    [ROUTER_STAT_NOT_OWNER] = { "parley_router_not_owner_total", "requests for slots that another router owns",
                                MESH_COUNTER, NULL },
    [ROUTER_STAT_SESSIONS] = { "parley_router_sessions", "sessions registered", MESH_GAUGE, NULL },
    [ROUTER_STAT_STANDBY] = { "parley_router_standby", "1 if the router is out of the ring only because of its region",
                              MESH_GAUGE, NULL },
    [ROUTER_STAT_INFLIGHT] = { "parley_router_inflight", "pending requests", MESH_GAUGE, NULL },
    [ROUTER_STAT_EPOCH] = { "parley_router_ring_epoch",
                            "Version number (epoch) of the current ring, which assigns slots to routers and shards",
                            MESH_GAUGE, NULL },
    [ROUTER_STAT_EDGES] = { "parley_router_edges", "connected edges", MESH_GAUGE, NULL },
    [ROUTER_STAT_CLUSTER_LEVEL] = { "parley_router_cluster_level", "feature level that the cluster uses", MESH_GAUGE,
                                    NULL },
    [ROUTER_STAT_RESENT] = { "parley_router_resent_total", "request retries sent to stores", MESH_COUNTER, NULL },
    [ROUTER_STAT_LEADER_CHANGES] = { "parley_router_leader_changes_total", "shard leader changes", MESH_COUNTER, NULL },
    [ROUTER_STAT_UNAVAILABLE] = { "parley_router_listed_unavailable_total",
                                  "chats listed without a summary because their shard was unavailable", MESH_COUNTER,
                                  NULL },
    [ROUTER_STAT_HINTS] = { "parley_router_hints_total", "hint frames produced for edges", MESH_COUNTER, NULL },
    [ROUTER_STAT_FOCUSES] = { "parley_router_focuses", "open chats, summed over all sessions", MESH_GAUGE, NULL },
    [ROUTER_STAT_FOLLOWS] = { "parley_router_follows", "watched channels, summed over all edges", MESH_GAUGE, NULL },
    [ROUTER_STAT_PRESENCE_USERS] = { "parley_router_presence_users", "users who are online or watched", MESH_GAUGE,
                                     NULL },
    [ROUTER_STAT_PRESENCE_UPDATES] = { "parley_router_presence_told_total", "presence updates sent to edges",
                                       MESH_COUNTER, NULL },
    [ROUTER_STAT_PRESENCE_TICK] = { "parley_router_presence_tick_ms",
                                    "interval between presence updates: normally 1,000, and up to 10,000 under load",
                                    MESH_GAUGE, NULL },
    [ROUTER_STAT_PERMITS] = { "parley_router_permits_total", "presence visibility queries sent to stores", MESH_COUNTER,
                              NULL },
    [ROUTER_STAT_LAST_SEEN] = { "parley_router_last_seen_total",
                                "Updates of the last seen time that were sent to stores for users who went offline",
                                MESH_COUNTER, NULL },
    [ROUTER_STAT_BACKLOG_AGE] = { "parley_router_inbox_backlog_age_ms",
                                  "Longest time that a session has waited to be sent entries that are already in its "
                                  "user's inbox, measured in steps of 5 s. Sessions whose delivery is paused until "
                                  "their client sends an ack do not count.",
                                  MESH_GAUGE, NULL },
};

struct shard_label {
    char text[sizeof "shard=\"4294967295\""];
};

/* Creates the metrics: the fixed ones, followed by one gauge per shard. */
static void create_stats(router_core *core)
{
    size_t n = router_leaders_count(core->leaders);
    core->stat_infos = mesh_alloc((ROUTER_STATS + n) * sizeof *core->stat_infos);
    core->shard_labels = mesh_alloc(n * sizeof *core->shard_labels);
    memcpy(core->stat_infos, stat_infos, sizeof stat_infos);
    for (size_t i = 0; i < n; i++) {
        char *label = core->shard_labels[i].text;
        (void)snprintf(label, sizeof core->shard_labels[i].text, "shard=\"%" PRIu32 "\"",
                       router_leaders_shard(core->leaders, i));
        core->stat_infos[ROUTER_STATS + i] =
            (mesh_stat_info){ "parley_router_leader_known", "1 if the shard's leader is known", MESH_GAUGE, label };
    }
    core->stats = mesh_stats_new(core->stat_infos, (unsigned)(ROUTER_STATS + n));
}

router_core *router_core_new(const router_core_conf *conf, mesh_time now)
{
    router_core *core = mesh_alloc(sizeof *core);
    core->conf = conf->conf;
    core->self = conf->self;
    core->boot = conf->boot;
    core->ttl_ms = mesh_conf_int(conf->conf, "router.ttl_ms");
    core->ring = mesh_ring_new(conf->conf);
    core->tenants = router_tenants_new(conf->conf);
    mesh_peer_levels_init(&core->levels, conf->conf, now);
    core->generations = router_generation_new(conf->conf);
    core->leaders = router_leaders_new(conf->conf);
    core->requests = router_requests_new(conf->conf, conf->boot);
    core->held_bytes = router_shard_budget_new(conf->conf, ROUTER_DELIVER_BYTES_MAX);
    core->confirmations = router_confirm_new(conf->conf);
    core->ages = mesh_alloc(ROUTER_AGES * sizeof *core->ages);
    core->registry =
        router_registry_new(mesh_conf_hash_key(conf->conf), (size_t)mesh_conf_int(conf->conf, "router.sessions_max"));
    create_stats(core);
    core->arena = mesh_arena_new();
    core->up = mesh_alloc(mesh_conf_peers(conf->conf) * sizeof *core->up);
    core->last_reply_at = mesh_alloc(mesh_conf_peers(conf->conf) * sizeof *core->last_reply_at);
    core->ring_sent_at = mesh_alloc(mesh_conf_peers(conf->conf) * sizeof *core->ring_sent_at);
    core->state_shards = mesh_conf_shard_capacity(conf->conf);
    core->state_lost_at = mesh_alloc(core->state_shards * sizeof *core->state_lost_at);
    core->next_lease = now.mono;
    core->leased_at = now.mono;
    core->distances = conf->distances;
    core->shard_eras = mesh_alloc(mesh_conf_shard_capacity(conf->conf) * sizeof *core->shard_eras);
    core->store_generations = mesh_alloc(mesh_conf_peers(conf->conf) * sizeof *core->store_generations);
    core->shard_distance_ms = mesh_alloc(mesh_conf_shard_capacity(conf->conf) * sizeof *core->shard_distance_ms);
    core->lease_to = MESH_NO_PEER;
    core->lease_since = MESH_NEVER;
    core->next_heads = now.mono;
    core->focuses = router_focus_new(conf->conf);
    core->follows = router_channel_follow_new(conf->conf);
    core->events = router_chat_event_new();
    core->hints = router_hints_new(conf->conf, now);
    core->edges = mesh_alloc(mesh_conf_capacity(conf->conf) * sizeof *core->edges);
    core->now = now;
    if (mesh_conf_int(conf->conf, "cluster.presence") != 0) {
        router_presence_new(core, now);
        router_watch_new(core);
    }
    return core;
}

void router_core_destroy(router_core **core_p)
{
    router_core *core = *core_p;
    if (core) {
        if (core->presence != NULL) {
            router_presence_unwatch(core);
            router_watch_free(core);
            router_presence_free(core);
        }
        router_focus_free(&core->focuses);
        router_channel_follow_free(&core->follows);
        router_chat_event_free(&core->events);
        router_hints_free(&core->hints);
        router_leaders_destroy(&core->leaders);
        router_requests_destroy(&core->requests);
        router_shard_budget_destroy(&core->held_bytes);
        router_registry_destroy(&core->registry);
        free(core->generations);
        free(core->confirmations);
        free(core->ages);
        free(core->edges);
        mesh_ring_destroy(&core->ring);
        router_tenants_destroy(&core->tenants);
        mesh_stats_destroy(&core->stats);
        mesh_arena_destroy(&core->arena);
        free(core->stat_infos);
        free(core->shard_labels);
        free(core->targets);
        free(core->last_reply_at);
        free(core->shard_eras);
        free(core->store_generations);
        free(core->shard_distance_ms);
        free(core->ring_sent_at);
        free(core->state_lost_at);
        free(core->up);
        free(core);
        *core_p = NULL;
    }
}

static mesh_turn begin_turn(router_core *core, mesh_time now, mesh_out *out)
{
    mesh_arena_reset(core->arena);
    core->now = now;
    return (mesh_turn){ now, out, core->arena };
}

/* ---- stores going up and down ---- */

static void set_up(router_core *core, mesh_peer peer, bool up)
{
    size_t edges = 0;
    core->up[peer] = up;
    for (size_t i = 0; i < mesh_conf_nodes(core->conf); i++) {
        edges += core->up[i] && mesh_conf_node(core->conf, (mesh_peer)i)->role == MESH_EDGE;
    }
    mesh_stats_set(core->stats, ROUTER_STAT_EDGES, edges);
}

static void store_up(const mesh_turn *turn, router_core *core, mesh_peer store)
{
    set_up(core, store, true);
    router_retry_up(turn, core, store);
    router_lease_up(turn, core, store);
    router_state_feed_mark_loss(core, mesh_conf_node(core->conf, store)->shard, turn->now);
    router_lease_push(turn, core, store);
}

static void store_down(const mesh_turn *turn, router_core *core, mesh_peer store)
{
    set_up(core, store, false);
    router_confirm_down(core, store);
    router_retry_down(turn, core, store);
    router_lease_moved(core, store, turn->now);
}

/* A store counts as down while its history is outdated. */
static void on_generations(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    router_generation_receive(turn, core, from, msg);
    for (mesh_peer peer = 0; peer < mesh_conf_nodes(core->conf); peer++) {
        if (core->up[peer] && router_generation_refuses(core, peer)) {
            store_down(turn, core, peer);
        }
    }
    if (!core->up[from] && router_generation_accepts(core, from)) {
        store_up(turn, core, from);
    }
}

/* ---- messages ---- */

static void forward(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    mesh_stats_add(core->stats, ROUTER_STAT_FORWARDED, 1);
    bool edits = router_focus_edit(core, msg) || router_watch_edit(core, msg);
    Mesh__Msg marked = router_chat_quota_mark(core, msg);
    router_request *req = router_upstream_store(turn, core, ROUTER_FORWARD, &marked, from);
    if (edits && req != NULL) {
        req->context = (uint8_t *)mesh_strdup(msg->key);
    } else if (edits) {
        router_response_edited(core, msg->key);
    }
    const router_message_type *type = router_message_types_get(msg);
    const Mesh__Send *send = router_message_types_send(msg);
    if (type->ends_typing && !(type->moderated && send->refused)) {
        router_hints_sent(core, send);
    }
}

/* Relays a request to a given shard. Stores of different shards have no direct links. */
static void relay(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg, uint32_t shard)
{
    if (msg->corr == 0) {
        mesh_stats_add(core->stats, ROUTER_STAT_MALFORMED, 1);
        return;
    }
    mesh_stats_add(core->stats, ROUTER_STAT_FORWARDED, 1);
    (void)router_upstream_shard(turn, core, ROUTER_RELAY, shard, msg, from);
}

static uint32_t named_shard(const Mesh__Msg *msg)
{
    switch (msg->body_case) {
    case MESH__MSG__BODY_RECOVERY_STATUS:
        return msg->recovery_status->to;
    case MESH__MSG__BODY_RECONCILE_QUERY:
        return msg->reconcile_query->shard;
    case MESH__MSG__BODY_SLOTS_QUERY:
        return msg->slots_query->to;
    default:
        return msg->slot_rows->shard;
    }
}

static void relay_tenant_row(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    Mesh__Msg keyless = *msg;
    keyless.key = (char *)(uintptr_t) "";
    relay(turn, core, from, &keyless, MAP_SHARD);
}

static void call_handler(const mesh_turn *turn, router_core *core, router_handler handler, mesh_peer from,
                         const Mesh__Msg *msg, mesh_slice packed)
{
    switch (handler) {
    case ROUTER_HANDLE_NONE:
        break;
    case ROUTER_HANDLE_FORWARD:
        forward(turn, core, from, msg);
        break;
    case ROUTER_HANDLE_SEND_MORE:
        msg->send_more->forwarded ? router_forward_start(turn, core, from, msg) : forward(turn, core, from, msg);
        break;
    case ROUTER_HANDLE_RELAY_TO_SHARD:
        relay(turn, core, from, msg, named_shard(msg));
        break;
    case ROUTER_HANDLE_RELAY_TO_KEY:
        relay(turn, core, from, msg, mesh_ring_shard_of(core->ring, msg->key));
        break;
    case ROUTER_HANDLE_RELAY_TO_MAP:
        relay(turn, core, from, msg, MAP_SHARD);
        break;
    case ROUTER_HANDLE_CHATS:
        router_chats_handle(turn, core, from, msg);
        break;
    case ROUTER_HANDLE_HEADS:
        router_chats_selected(turn, core, from, msg);
        break;
    case ROUTER_HANDLE_ATTACH:
        router_attach_handle(turn, core, from, msg);
        break;
    case ROUTER_HANDLE_DETACH:
        router_attach_detach(turn, core, msg->detach);
        break;
    case ROUTER_HANDLE_REVOKE:
        router_attach_revoke(turn, core, from, msg);
        break;
    case ROUTER_HANDLE_USER_ADD:
        (msg->user_add->guest != MESH__SWITCH__SWITCH_NONE ? router_attach_revoke : forward)(turn, core, from, msg);
        break;
    case ROUTER_HANDLE_INBOX_ACK:
        router_ack_handle(turn, core, msg);
        break;
    case ROUTER_HANDLE_FOCUS:
        router_focus_handle(core, from, msg);
        break;
    case ROUTER_HANDLE_FOLLOW:
        router_channel_follow_handle(core, from, msg);
        break;
    case ROUTER_HANDLE_TYPING:
        router_hints_typing(turn, core, msg);
        break;
    case ROUTER_HANDLE_ACTIVITY:
        router_presence_activity(core, from, msg->activity);
        break;
    case ROUTER_HANDLE_WATCH:
        router_watch_handle(turn, core, from, msg);
        break;
    case ROUTER_HANDLE_PRESENCE_QUERY:
        router_presence_query(turn, core, from, msg);
        break;
    case ROUTER_HANDLE_EDGE_STATE:
        router_edge_load_handle(turn, core, from, msg->edge_state);
        break;
    case ROUTER_HANDLE_DELIVER:
        router_fanout_deliver(turn, core, from, msg, packed);
        break;
    case ROUTER_HANDLE_STATE_NEWS:
        router_state_feed_forward(turn, core, msg->state_news);
        router_watch_on_state_update(core, msg->state_news);
        break;
    case ROUTER_HANDLE_PERMIT:
        router_watch_on_permit(core, msg->permit);
        break;
    case ROUTER_HANDLE_PUSH_AWAKE:
        router_push_activity_handle(turn, core, from, msg->push_awake);
        break;
    case ROUTER_HANDLE_RING:
        router_lease_ring(turn, core, from, msg);
        break;
    case ROUTER_HANDLE_TENANT_ROW:
        relay_tenant_row(turn, core, from, msg);
        break;
    case ROUTER_HANDLE_TENANT_PULL:
        router_tenants_on_pull(turn, core, from, msg->tenant_pull);
        break;
    case ROUTER_HANDLE_TENANT_DIFF:
        router_tenants_on_diff(turn, core, from, msg->tenant_diff);
        break;
    case ROUTER_HANDLE_LEADING:
        router_response_leading(turn, core, from, msg->leading);
        break;
    case ROUTER_HANDLE_GENERATIONS:
        on_generations(turn, core, from, msg);
        break;
    }
}

void router_core_message(router_core *core, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now,
                         mesh_out *out)
{
    mesh_turn turn = begin_turn(core, now, out);
    mesh_role role = mesh_conf_node(core->conf, from)->role;
    const router_message_type *type = router_message_types_get(msg);
    bool needs_key = role == MESH_EDGE && !type->keyless;
    if (role == MESH_STORE && type->handler != ROUTER_HANDLE_GENERATIONS && router_generation_refuses(core, from)) {
        return;
    }
    if (router_message_types_allows(type, role) && (!needs_key || mesh_qid_valid(msg->key))) {
        call_handler(&turn, core, type->handler, from, msg, packed);
    } else if (role == MESH_STORE) { /* any other message from a store is a response */
        router_response_handle(&turn, core, from, msg);
    } else {
        mesh_stats_add(core->stats, ROUTER_STAT_MALFORMED, 1);
        if (role == MESH_EDGE) {
            router_upstream_fault(&turn, core, from, msg->corr, msg->trace, FAULT_MALFORMED);
        }
    }
    if (role == MESH_STORE && type->handler != ROUTER_HANDLE_GENERATIONS) {
        router_lease_behind(&turn, core, from, msg->epoch);
    }
}

static void edge_down(const mesh_turn *turn, router_core *core, mesh_peer edge)
{
    router_edge_load_down(turn, core, edge);
    router_focus_edge_down(core, edge);
    for (size_t i = router_registry_count(core->registry); i-- > 0;) {
        router_session *s = router_registry_at(core->registry, i);
        if (s->edge == edge) {
            router_session_remove(core, s);
        }
    }
    if (core->presence != NULL) {
        router_watch_edge_down(core, edge);
        router_presence_edge_down(core, edge);
    }
}

void router_core_peer_level(router_core *core, mesh_peer peer, uint32_t level, uint32_t cluster_level)
{
    mesh_peer_levels_set(&core->levels, peer, level);
    if (mesh_conf_node(core->conf, peer)->role == MESH_STORE && cluster_level > core->stored_level) {
        core->stored_level = cluster_level;
    }
    if (mesh_ring_level(core->ring) < mesh_peer_levels_lowest(&core->levels)) {
        /* The cluster's feature level may now be able to rise. Shard 0 decides that from the levels that routers report
         * when they renew their ring membership (the lease), so renew at once. */
        core->next_lease = mesh_earlier(core->next_lease, core->now.mono);
    }
}

uint32_t router_core_cluster_level(const router_core *core)
{
    return mesh_ring_level(core->ring);
}

void router_core_up(router_core *core, mesh_peer peer, uint64_t boot, mesh_time now, mesh_out *out)
{
    (void)boot;
    mesh_turn turn = begin_turn(core, now, out);
    mesh_role role = mesh_conf_node(core->conf, peer)->role;
    /* The store is reported up again without having been reported down. It has therefore restarted and lost its pending
     * requests. */
    if (role == MESH_STORE && core->up[peer]) {
        store_down(&turn, core, peer);
    }
    if (role == MESH_STORE) {
        router_generation_up(&turn, core, peer);
        store_up(&turn, core, peer);
        return;
    }
    set_up(core, peer, true);
    if (role == MESH_EDGE) {
        router_hints_edge_up(core, peer);
        router_links_edge_up(&turn, core, peer);
    }
    router_lease_push(&turn, core, peer);
}

void router_core_down(router_core *core, mesh_peer peer, mesh_time now, mesh_out *out)
{
    mesh_turn turn = begin_turn(core, now, out);
    set_up(core, peer, false);
    if (mesh_pool_has(core->conf, mesh_conf_node(core->conf, peer))) {
        /* The edge may never return, so its release must not block `parley cluster finalize`. */
        mesh_peer_levels_set(&core->levels, peer, STORE_GROUP_LEVEL);
    }
    mesh_role role = mesh_conf_node(core->conf, peer)->role;
    if (role == MESH_EDGE) {
        edge_down(&turn, core, peer);
    } else if (role == MESH_STORE) {
        router_generation_down(core, peer);
        store_down(&turn, core, peer);
    }
}

/* Recreates the metrics with one gauge for each current shard, and keeps the other values. */
static void renew_stats(router_core *core)
{
    mesh_stats *old = core->stats;
    free(core->stat_infos);
    free(core->shard_labels);
    create_stats(core);
    for (unsigned i = 0; i < ROUTER_STATS; i++) {
        mesh_stats_set(core->stats, i, mesh_stats_get(old, i));
    }
    mesh_stats_destroy(&old);
}

void router_core_nodes_added(router_core *core, mesh_time now, mesh_out *out)
{
    mesh_turn turn = begin_turn(core, now, out);
    router_leaders_nodes_added(core->leaders);
    renew_stats(core);
    if (mesh_ring_nodes_added(core->ring)) {
        router_lease_follow_ring(&turn, core);
    }
}

static void set_gauges(router_core *core)
{
    mesh_stats_set(core->stats, ROUTER_STAT_SESSIONS, router_registry_count(core->registry));
    mesh_stats_set(core->stats, ROUTER_STAT_INFLIGHT, router_requests_count(core->requests));
    mesh_stats_set(core->stats, ROUTER_STAT_FOCUSES, mesh_table_size(core->focuses->focuses));
    if (core->presence != NULL) {
        mesh_stats_set(core->stats, ROUTER_STAT_PRESENCE_USERS, presence_core_count(core->presence->core));
    }
    mesh_stats_set(core->stats, ROUTER_STAT_LEADER_CHANGES, router_leaders_changes(core->leaders));
    for (size_t i = 0; i < router_leaders_count(core->leaders); i++) {
        bool known = router_leaders_known(core->leaders, router_leaders_shard(core->leaders, i));
        mesh_stats_set(core->stats, (unsigned)(ROUTER_STATS + i), known);
    }
}

mesh_ms router_core_turn(router_core *core, mesh_time now, mesh_out *out)
{
    mesh_turn turn = begin_turn(core, now, out);
    if (now.mono >= core->next_lease) {
        router_links_check(&turn, core);
        router_lease_renew(&turn, core);
    }
    if (router_tenants_take_announcement(core, now)) { /* needs no deadline, because leases are more frequent */
        router_lease_announce(&turn, core);
    }
    router_request *oldest;
    while ((oldest = router_requests_oldest(core->requests)) && oldest->deadline <= now.mono) {
        mesh_stats_add(core->stats, ROUTER_STAT_EXPIRED, 1);
        router_response_fail(&turn, core, oldest, FAULT_UNAVAILABLE);
    }
    router_inbox_heads_turn(&turn, core);
    mesh_ms next = router_retry_turn(&turn, core);
    set_gauges(core);
    next = mesh_earlier(next, mesh_earlier(core->next_lease, core->next_heads));
    next = mesh_earlier(next, router_focus_turn(&turn, core));
    next = mesh_earlier(next, router_watch_turn(&turn, core));
    next = mesh_earlier(next, router_presence_turn(&turn, core));
    next = mesh_earlier(next, router_confirm_turn(&turn, core));
    oldest = router_requests_oldest(core->requests);
    return oldest ? mesh_earlier(next, oldest->deadline) : next;
}

mesh_ms router_core_hints(router_core *core, mesh_time now, mesh_out *out)
{
    mesh_turn turn = begin_turn(core, now, out);
    mesh_ms next = router_hints_turn(&turn, core);
    return mesh_earlier(next, router_chat_event_turn(&turn, core));
}

void router_core_leave(router_core *core, mesh_time now, mesh_out *out)
{
    mesh_turn turn = begin_turn(core, now, out);
    core->leaving = true;
    router_lease_renew(&turn, core);
}

bool router_core_in_ring(const router_core *core)
{
    return mesh_ring_boot(core->ring, core->self) == core->boot;
}

bool router_core_is_standby(const router_core *core)
{
    return core->standby_until != 0 && !core->leaving && !router_core_in_ring(core);
}

bool router_core_is_drained(const router_core *core, mesh_time now)
{
    (void)now;
    return core->leaving && !mesh_ring_has(core->ring, core->self) && router_requests_count(core->requests) == 0;
}

mesh_stats *router_core_stats(router_core *core)
{
    mesh_stats_set(core->stats, ROUTER_STAT_STANDBY, router_core_is_standby(core));
    return core->stats;
}

void router_core_prefetch(const router_core *core, const Mesh__Msg *const *messages, size_t n)
{
    mesh_table_batch users = { 0 }, sessions = { 0 };
    for (size_t i = 0; i < n; i++) {
        const Mesh__Msg *msg = messages[i];
        if (msg->body_case == MESH__MSG__BODY_DELIVER) {
            for (size_t u = 0; u < msg->deliver->n_users && u < MESH_TABLE_MANY; u++) {
                mesh_table_batch_add(&users, mesh_table_str(msg->deliver->users[u]->user));
            }
        } else if (msg->body_case == MESH__MSG__BODY_STATE_NEWS) {
            mesh_table_batch_add(&users, mesh_table_str(msg->state_news->user));
        } else if (msg->body_case == MESH__MSG__BODY_INBOX_ACK) {
            mesh_table_batch_add(&sessions, mesh_table_u64(&msg->inbox_ack->session));
        }
        if (i + 1 == n || users.n + 2 > MESH_TABLE_MANY) {
            router_registry_prefetch(core->registry, &users, &sessions);
            users.n = sessions.n = 0;
        }
    }
}

/* Entry points of the edge core for messages from routers, link state changes and timers. The entry points for client
 * connections are in core.c. */
#include <inttypes.h>

#include "edge/channel/channel.h"
#include "edge/common/metrics.h"
#include "edge/core/health.h"
#include "edge/core/response.h"
#include "edge/core/session_timeout.h"
#include "edge/core/tenant_sync.h"
#include "edge/handler/discovery.h"
#include "edge/handler/handle_media.h"
#include "edge/handler/moderation.h"
#include "edge/inbox/acks.h"
#include "edge/inbox/attach.h"
#include "edge/inbox/delivery.h"
#include "edge/inbox/state_feed.h"
#include "edge/limit/load_shed.h"
#include "edge/presence/activity.h"
#include "edge/presence/focus.h"
#include "edge/presence/hints.h"
#include "edge/presence/presence.h"
#include "edge/session/core_state.h"
#include "edge/session/log_limit.h"
#include "edge/upstream/pending.h"
#include "mesh/base/num.h"
#include "mesh/os/log.h"
#include "mesh/version.h"

static void follow_ring(const mesh_turn *turn, edge_core *core)
{
    mesh_stats_set(core->stats, EDGE_METRIC_EPOCH, mesh_ring_epoch(core->ring));
    mesh_stats_set(core->stats, EDGE_METRIC_CLUSTER_LEVEL, mesh_ring_level(core->ring));
    for (size_t i = 0; i < mesh_conf_nodes(core->conf); i++) {
        if (core->up[i] && !mesh_ring_has(core->ring, (mesh_peer)i)) {
            edge_response_lost(turn, core, (mesh_peer)i);
        }
    }
    edge_health_changed(core);
    edge_attach_ring(turn, core);
    edge_focus_update_routers(core);
    edge_channel_update_routers(core);
    edge_watch_update_routers(core);
}

/* Below the minimum level, stores give requests another meaning: they treat a guest as any other user, for example. The
 * edge ignores such a ring, and so has no router to send to, until a leader of this release raises the level. */
static void log_old_ring(edge_core *core, const Mesh__Ring *ring)
{
    if (ring->epoch > core->old_ring_epoch && mesh_ring_epoch(core->ring) == 0) {
        core->old_ring_epoch = ring->epoch;
        mesh_log(MESH_WARN, "level_too_low", "cluster_level=%" PRIu32 " needed=%d next=%s", ring->level,
                 STORE_GROUP_LEVEL_MIN, "if stores of " MESH_PREVIOUS_VERSION " run, use parley cluster finalize");
    }
}

static void take_ring(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Ring *ring)
{
    if (mesh_ring_is_epoch_jump(core->ring, ring->epoch)) {
        mesh_stats_add(core->stats, EDGE_METRIC_MESH_MALFORMED, 1);
        return;
    }
    if (ring->level < STORE_GROUP_LEVEL_MIN) {
        log_old_ring(core, ring);
        return;
    }
    if (!edge_tenant_sync_on_ring(turn, core, from, ring)) {
        return;
    }
    if (mesh_ring_set(core->ring, ring) != MESH_OK) {
        /* The ring is not newer than the current one. This is normal, because every router announces each new ring. */
        return;
    }
    follow_ring(turn, core);
}

static void take_tenant_diff(const mesh_turn *turn, edge_core *core, const Mesh__TenantDiff *diff)
{
    const Mesh__Ring *first = edge_tenant_sync_on_diff(turn, core, diff);
    if (first != NULL && mesh_ring_set(core->ring, first) == MESH_OK) {
        follow_ring(turn, core);
    }
}

void edge_core_nodes_added(edge_core *core, mesh_time now, mesh_out *out)
{
    const mesh_turn turn = { now, out, core->arena };
    mesh_arena_reset(core->arena);
    edge_discovery_nodes_added(core);
    edge_health_changed(core);
    edge_load_shed_count_edges(core->load_shed, core->conf);
    if (mesh_ring_nodes_added(core->ring)) {
        follow_ring(&turn, core);
    }
}

void edge_core_message(edge_core *core, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now,
                       mesh_out *out)
{
    const mesh_turn turn = { now, out, core->arena };
    mesh_arena_reset(core->arena);
    switch (msg->body_case) {
    case MESH__MSG__BODY_RING:
        take_ring(&turn, core, from, msg->ring);
        break;
    case MESH__MSG__BODY_TENANT_DIFF:
        take_tenant_diff(&turn, core, msg->tenant_diff);
        break;
    case MESH__MSG__BODY_LIVE:
        if (msg->trace != 0) {
            mesh_log(MESH_DEBUG, "live", "trace=%016" PRIx64 " targets=%zu", msg->trace, msg->live->n_targets);
        }
        edge_delivery_live(&turn, core, from, msg->live);
        break;
    case MESH__MSG__BODY_SESSION_HEADS:
        edge_delivery_heads(&turn, core, from, msg->session_heads);
        break;
    case MESH__MSG__BODY_HINTS:
        edge_hints_take(&turn, core, from, msg->hints);
        edge_channel_heads(core, msg->hints);
        break;
    case MESH__MSG__BODY_REPLACED:
        edge_delivery_replaced(&turn, core, from, msg->replaced);
        break;
    case MESH__MSG__BODY_EDGE_STATES:
        edge_discovery_take(&turn, core, msg->edge_states);
        if (msg->edge_states->router != NULL) {
            edge_health_router(core, from, msg->edge_states->router);
        }
        break;
    case MESH__MSG__BODY_STATE_NEWS:
        edge_state_feed_update(&turn, core, from, msg->state_news);
        break;
    case MESH__MSG__BODY_FILE_NAMED:
        edge_handle_media_on_use_result(core, msg);
        break;
    case MESH__MSG__BODY_OWNER_VERDICT:
        edge_handle_media_on_verdict(core, msg);
        break;
    case MESH__MSG__BODY_CHANNEL_PAGE:
    case MESH__MSG__BODY_FAULT:
        if (!edge_handle_media_on_use_fault(core, msg) && !edge_channel_response(&turn, core, from, msg)) {
            edge_response_take(&turn, core, from, msg, packed.size);
        }
        break;
    case MESH__MSG__BODY_SENT:
    case MESH__MSG__BODY_PAGE:
    case MESH__MSG__BODY_MEMBER_LIST:
    case MESH__MSG__BODY_CHAT_LIST:
    case MESH__MSG__BODY_WHO_LIST:
    case MESH__MSG__BODY_BLOCK_LIST:
    case MESH__MSG__BODY_TENANT_PAGE:
    case MESH__MSG__BODY_TENANT_ROW:
    case MESH__MSG__BODY_CONTACT_LIST:
    case MESH__MSG__BODY_PUSH_TOLD:
    case MESH__MSG__BODY_DEVICE_LIST:
    case MESH__MSG__BODY_ACCOUNT:
    case MESH__MSG__BODY_CARD:
    case MESH__MSG__BODY_CARDS:
    case MESH__MSG__BODY_INVITE_LIST:
    case MESH__MSG__BODY_BAN_LIST:
    case MESH__MSG__BODY_SENT_MANY:
    case MESH__MSG__BODY_ERASE_TOLD:
    case MESH__MSG__BODY_USER_CHAT_PAGE:
    case MESH__MSG__BODY_UNREAD_TOTALS:
    case MESH__MSG__BODY_THREAD_LIST:
    case MESH__MSG__BODY_DIRECTORY_SCAN:
    case MESH__MSG__BODY_PRESENCE_QUERY:
    case MESH__MSG__BODY_KEYS_MEMBERS:
    case MESH__MSG__BODY_KEYS_PAGE:
    case MESH__MSG__BODY_KEYS_WRITTEN:
    case MESH__MSG__BODY_STATE_PAGE:
    case MESH__MSG__BODY_CHAT_RECORDS:
    case MESH__MSG__BODY_DONE:
    case MESH__MSG__BODY_ATTACHED:
        edge_response_take(&turn, core, from, msg, packed.size);
        break;
    default:
        mesh_stats_add(core->stats, EDGE_METRIC_MESH_MALFORMED, 1);
        break;
    }
}

void edge_core_down(edge_core *core, mesh_peer peer, mesh_time now, mesh_out *out)
{
    const mesh_turn turn = { now, out, core->arena };
    core->up[peer] = false;
    edge_health_changed(core);
    edge_response_lost(&turn, core, peer);
    edge_attach_down(&turn, core, peer);
    edge_hints_down(&turn, core, peer);
    edge_focus_update_routers(core);
    edge_channel_update_routers(core);
    edge_watch_update_routers(core);
}

void edge_core_up(edge_core *core, mesh_peer peer, uint64_t boot, mesh_time now, mesh_out *out)
{
    if (core->up[peer]) {
        /* A second "up" event for the same router means that the router has restarted and lost its sessions and
         * requests. Handle the restart as a disconnect first. */
        edge_core_down(core, peer, now, out);
    }
    core->up[peer] = true;
    edge_health_router(core, peer, NULL);
    edge_attach_up(core, peer);
    edge_hints_up(core, peer, boot, now);
    edge_discovery_soon(core, now);
    edge_focus_update_routers(core);
    edge_channel_update_routers(core);
    edge_watch_update_routers(core);
}

mesh_ms edge_core_turn(edge_core *core, mesh_time now, mesh_out *out)
{
    const mesh_turn turn = { now, out, core->arena };
    mesh_arena_reset(core->arena);
    edge_response_expire(&turn, core);
    mesh_ms next = edge_moderation_turn(&turn, core);
    next = mesh_earlier(next, edge_health_turn(&turn, core));
    edge_session_timeout_turn(&turn, core);
    edge_attach_turn(&turn, core);
    edge_log_limit_turn(core->log_limit, now.mono);
    next = mesh_earlier(next, edge_acks_turn(&turn, core));
    next = mesh_earlier(next, edge_hints_turn(&turn, core));
    next = mesh_earlier(next, edge_focus_turn(&turn, core));
    next = mesh_earlier(next, edge_channel_turn(&turn, core));
    next = mesh_earlier(next, edge_watch_turn(&turn, core));
    next = mesh_earlier(next, edge_presence_turn(&turn, core));
    next = mesh_earlier(next, edge_activity_turn(&turn, core));
    next = mesh_earlier(next, edge_discovery_turn(&turn, core));
    next = mesh_earlier(next, edge_session_release_delayed(core, now.mono));
    if (!TAILQ_EMPTY(&core->attach_queue)) {
        return now.mono;
    }
    mesh_ms due = TAILQ_EMPTY(&core->all) ? MESH_NEVER : edge_timer_wheel_next(&core->wheel);
    return mesh_earlier(mesh_earlier(due, next), edge_pending_next(core));
}

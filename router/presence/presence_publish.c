/* Adds presence changes to the batches of updates that router/presence/hints.c sends to the edges. An edge receives a
 * change only if one of its clients may see it. This module also writes last-seen times to the stores. */
#include "mesh/base/alloc.h"
#include "router/presence/hints.h"
#include "router/presence/presence.h"
#include "router/presence/watch.h"
#include "router/upstream/upstream.h"

#define WRITE_MS 100

bool router_presence_is_watched(const router_core *core, mesh_peer edge)
{
    return core->presence != NULL && core->presence->of_edge[edge] > 0;
}

/* ---- the state that watchers see ---- */

static uint64_t wall_of(const router_core *core, mesh_ms mono)
{
    return mono == PRESENCE_LONG_AGO ? 0 : (uint64_t)(core->now.wall - (core->now.mono - mono));
}

static Mesh__PresenceState state_of(const presence_user *user)
{
    const router_status *status = user->watched->status;
    Mesh__StatusShow show = status != NULL ? status->show : MESH__STATUS_SHOW__STATUS_AUTO;
    if (user->state == PRESENCE_OFFLINE || show == MESH__STATUS_SHOW__STATUS_INVISIBLE) {
        return MESH__PRESENCE_STATE__PRESENCE_OFFLINE;
    }
    if (show == MESH__STATUS_SHOW__STATUS_BUSY) {
        return MESH__PRESENCE_STATE__PRESENCE_BUSY;
    }
    return user->state == PRESENCE_AWAY || show == MESH__STATUS_SHOW__STATUS_AWAY
               ? MESH__PRESENCE_STATE__PRESENCE_AWAY
               : MESH__PRESENCE_STATE__PRESENCE_ONLINE;
}

static bool is_invisible(const router_watched *watched)
{
    return watched->status != NULL && watched->status->show == MESH__STATUS_SHOW__STATUS_INVISIBLE;
}

/* Builds the user's presence, limited to what the permissions `may` allow. `since_ms` is omitted for offline users,
 * because it would reveal the last-seen time, which needs a separate permission. */
static Mesh__PersonNow *person_now(const mesh_turn *turn, const router_core *core, const presence_user *user,
                                   unsigned may)
{
    const router_watched *watched = user->watched;
    Mesh__PersonNow *now = mesh_arena_alloc_uninit(turn->arena, sizeof *now);
    mesh__person_now__init(now);
    now->user = mesh_arena_strdup(turn->arena, user->id);
    if ((may & PRESENCE_MAY_ONLINE) != 0) {
        now->state = state_of(user);
        now->since_ms = now->state != MESH__PRESENCE_STATE__PRESENCE_OFFLINE ? wall_of(core, user->since) : 0;
        if (watched->status != NULL && !is_invisible(watched)) {
            now->text = mesh_arena_strdup(turn->arena, watched->status->text);
            now->until_ms = (uint64_t)watched->status->until;
        }
    }
    if ((may & PRESENCE_MAY_LAST_SEEN) != 0) {
        now->last_seen_ms = watched->last_seen_ms;
    }
    return now;
}

static void fill_connection_state(router_core *core, mesh_ms mono, Mesh__PersonNow *now)
{
    presence_user *user = presence_core_get(core->presence->core, now->user, mono);
    if (user->state == PRESENCE_OFFLINE) {
        now->state = MESH__PRESENCE_STATE__PRESENCE_OFFLINE;
    } else if (user->state != PRESENCE_UNKNOWN) {
        now->state =
            user->state == PRESENCE_AWAY ? MESH__PRESENCE_STATE__PRESENCE_AWAY : MESH__PRESENCE_STATE__PRESENCE_ONLINE;
        now->since_ms = wall_of(core, user->since);
    }
    presence_core_release(core->presence->core, user);
}

void router_presence_query(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    Mesh__Msg filled = *msg;
    Mesh__PresenceQuery query = *msg->presence_query;
    filled.presence_query = &query;
    query.users = mesh_arena_alloc(turn->arena, (query.n_users + 1) * sizeof *query.users);
    for (size_t i = 0; i < query.n_users; i++) {
        Mesh__PersonNow *now = query.users[i] = mesh_arena_alloc(turn->arena, sizeof *now);
        mesh__person_now__init(now);
        now->user = msg->presence_query->users[i]->user;
        if (core->presence != NULL && mesh_qid_valid(now->user)) {
            fill_connection_state(core, turn->now.mono, now);
        }
    }
    (void)router_upstream_store(turn, core, ROUTER_FORWARD, &filled, from);
}

/* ---- publishing ---- */

static bool publish_resubscribe(const mesh_turn *turn, router_core *core, const presence_user *user, mesh_peer edge)
{
    Mesh__Hints *frame = router_hints_frame(turn, core, edge, 1 + strlen(user->id) / ROUTER_HINTS_ELEMENT_BYTES);
    if (frame != NULL) {
        frame->again[frame->n_again++] = mesh_arena_strdup(turn->arena, user->id);
    }
    return frame != NULL;
}

static bool publish_state(const mesh_turn *turn, router_core *core, const presence_user *user,
                          const router_subscription *subscription)
{
    const router_status *status = user->watched->status;
    size_t bytes = strlen(user->id) + (status != NULL ? strlen(status->text) : 0);
    Mesh__Hints *frame = router_hints_frame(turn, core, subscription->edge, 1 + bytes / ROUTER_HINTS_ELEMENT_BYTES);
    if (frame != NULL) {
        frame->people[frame->n_people++] = person_now(turn, core, user, subscription->permissions);
        mesh_stats_add(core->stats, ROUTER_STAT_PRESENCE_UPDATES, 1);
    }
    return frame != NULL;
}

/* Adds the user's pending presence updates to the batch (frame) for each subscribed edge. Returns false if a batch was
 * full. */
static bool publish_user(const mesh_turn *turn, router_core *core, presence_user *user)
{
    router_watched *watched = user->watched;
    if (watched->recheck_when_online && user->state > PRESENCE_OFFLINE) {
        watched->recheck_when_online = false;
        router_watch_changed(core, user->id);
    }
    if (watched->published_state != user->state) {
        watched->published_state = user->state;
        if (user->state == PRESENCE_OFFLINE && user->disconnected_at != PRESENCE_LONG_AGO && watched->has_status &&
            !is_invisible(watched)) {
            uint64_t seen = wall_of(core, user->disconnected_at);
            watched->last_seen_ms = seen - seen % core->presence->last_seen_step_ms;
        }
        router_presence_notify_all(user);
    }
    if (watched->pending_changes > 0 || !presence_core_owns(core->presence->core, user)) {
        /* Publish nothing while a request that changes who may see the user is pending, or if the user has moved to
         * another router. */
        return true;
    }
    bool all = true;
    for (unsigned i = 0; i < watched->n_subscriptions; i++) {
        router_subscription *subscription = &watched->subscriptions[i];
        if (router_presence_is_stale(core, subscription)) {
            continue;
        }
        if ((subscription->due & ROUTER_DUE_AGAIN) != 0 && !publish_resubscribe(turn, core, user, subscription->edge)) {
            all = false;
            continue;
        }
        subscription->due = subscription->due & ROUTER_DUE_NOW;
        if (subscription->due != 0 && subscription->permissions != 0 && user->state != PRESENCE_UNKNOWN) {
            bool told = publish_state(turn, core, user, subscription);
            subscription->due = told ? 0 : subscription->due;
            all = all && told;
        }
    }
    return all;
}

static void publish_changes(const mesh_turn *turn, router_core *core, bool urgent)
{
    presence_core *people = core->presence->core;
    presence_user *user;
    /* A user whose update does not fit into an edge's frame goes back to the end of the queue. `full` is the first
     * such user. If that user's update fails to fit again, the loop has been through the whole queue and stops. */
    presence_user *full = NULL;
    for (unsigned n = 0; n < ROUTER_PRESENCE_PER_TICK && (user = presence_core_take(people, urgent)) != NULL; n++) {
        if (user->watched == NULL) {
            presence_core_release(people, user);
        } else if (!publish_user(turn, core, user)) {
            presence_core_requeue(people, user);
            if (full == user) {
                return;
            }
            full = full == NULL ? user : full;
        }
    }
}

void router_presence_fill(const mesh_turn *turn, router_core *core, mesh_ms hints_ms)
{
    struct router_presence *presence = core->presence;
    if (presence == NULL) {
        return;
    }
    router_watch_fill(turn, core);
    publish_changes(turn, core, true);
    if (turn->now.mono >= presence->next_tick) {
        publish_changes(turn, core, false);
        mesh_ms stretched = hints_ms / ROUTER_HINTS_MS * ROUTER_PRESENCE_MS;
        presence->tick_ms = mesh_earlier(mesh_later(stretched, ROUTER_PRESENCE_MS), ROUTER_PRESENCE_SLOW_MS);
        presence->next_tick = turn->now.mono + presence->tick_ms;
        mesh_stats_set(core->stats, ROUTER_STAT_PRESENCE_TICK, (uint64_t)presence->tick_ms);
    }
}

mesh_ms router_presence_next(const router_core *core)
{
    if (core->presence == NULL) {
        return MESH_NEVER;
    }
    if (router_watch_is_due(core)) {
        return core->now.mono;
    }
    switch (presence_core_waiting(core->presence->core)) {
    case PRESENCE_WAITING_NONE:
        return MESH_NEVER;
    case PRESENCE_WAITING_URGENT:
        return core->now.mono;
    default:
        return core->presence->next_tick;
    }
}

/* ---- timers ---- */

static size_t routers_of(const router_core *core)
{
    size_t n = 0;
    for (size_t i = 0; i < mesh_conf_nodes(core->conf); i++) {
        n += mesh_ring_has(core->ring, (mesh_peer)i);
    }
    return mesh_max(n, 1);
}

static void write_last_seen(const mesh_turn *turn, router_core *core, const presence_user *user)
{
    Mesh__LastSeen last_seen = MESH__LAST_SEEN__INIT;
    last_seen.user = (char *)(uintptr_t)user->id;
    last_seen.ms = wall_of(core, user->disconnected_at);
    MESH_MSG(msg, LAST_SEEN, last_seen, &last_seen);
    msg.key = last_seen.user;
    router_request *req = router_upstream_store(turn, core, ROUTER_LAST_SEEN, &msg, MESH_NO_PEER);
    /* A failed write is not repeated. The store then keeps the earlier last-seen time that it recorded with the
     * user's last inbox ack. */
    if (req != NULL) {
        req->context = (uint8_t *)mesh_strdup(user->id);
    }
    mesh_stats_add(core->stats, ROUTER_STAT_LAST_SEEN, 1);
}

/* Writes the last-seen times of users who went offline. Runs every WRITE_MS. Each shard should receive at most
 * ROUTER_LAST_SEEN_PER_S writes per second, and each router gets an equal share of that budget. Users are hashed to
 * shards, so the writes spread evenly. */
static void write_last_seen_batch(const mesh_turn *turn, router_core *core)
{
    presence_core *people = core->presence->core;
    size_t per_s = ROUTER_LAST_SEEN_PER_S * mesh_conf_shards(core->conf);
    size_t share = mesh_max(per_s * WRITE_MS / 1000 / routers_of(core), 1);
    presence_user *user;
    for (size_t n = 0; n < share && (user = presence_core_take_left(people)) != NULL; n++) {
        if (user->state == PRESENCE_OFFLINE && user->disconnected_at != PRESENCE_LONG_AGO &&
            presence_core_owns(people, user)) {
            write_last_seen(turn, core, user);
        }
        presence_core_release(people, user);
    }
    core->presence->next_write = turn->now.mono + WRITE_MS;
}

mesh_ms router_presence_turn(const mesh_turn *turn, router_core *core)
{
    if (core->presence == NULL) {
        return MESH_NEVER;
    }
    mesh_ms next = presence_core_turn(core->presence->core, ROUTER_PRESENCE_PER_TURN, turn->now.mono);
    if (router_presence_sweep(core)) {
        next = turn->now.mono;
    }
    router_presence_end_statuses(core);
    if (turn->now.mono >= core->presence->next_write) {
        write_last_seen_batch(turn, core);
    }
    return next;
}

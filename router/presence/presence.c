/* Feeds session activity to presence/core.c, and maintains the edges' subscriptions and the users' custom statuses. */
#include "router/presence/presence.h"

#include <assert.h>
#include <stddef.h>

#include "mesh/base/alloc.h"

/* The subscription array grows by this many elements at a time. One step adds 16 bytes, the granularity of malloc's
 * block sizes. */
#define SUBSCRIPTIONS_STEP 8
/* Initial capacity of the subscription array. At this capacity, a router_watched fills its malloc block exactly. */
#define SUBSCRIPTIONS_FIRST 1

static_assert(MESH_NODES_MAX <= 1024, "a router_subscription has 10 bits for the edge");
static_assert((offsetof(router_watched, subscriptions) + SUBSCRIPTIONS_FIRST * sizeof(router_subscription)) % 16 == 8,
              "see SUBSCRIPTIONS_FIRST");

void router_presence_new(router_core *core, mesh_time now)
{
    struct router_presence *presence = mesh_alloc(sizeof *presence);
    const mesh_hash_key *key = mesh_conf_hash_key(core->conf);
    presence->core = presence_core_new(key, mesh_conf_int(core->conf, "router.away_s") * 1000, now.mono);
    presence->permits = presence_permit_new(key, (size_t)mesh_conf_int(core->conf, "router.presence_cache_mib"));
    presence->last_version = core->boot;
    presence->of_edge = mesh_alloc(mesh_conf_capacity(core->conf) * sizeof *presence->of_edge);
    presence->templates = mesh_alloc(mesh_conf_capacity(core->conf) * sizeof *presence->templates);
    for (size_t i = 0; i < mesh_conf_capacity(core->conf); i++) {
        presence->templates[i].edge = i & 1023u;
    }
    presence->swept = mesh_alloc(mesh_conf_capacity(core->conf) * sizeof *presence->swept);
    presence->next_tick = presence->next_write = now.mono;
    presence->tick_ms = ROUTER_PRESENCE_MS;
    presence->last_seen_step_ms = (uint64_t)mesh_conf_int(core->conf, "store.last_seen_step_s") * 1000;
    TAILQ_INIT(&presence->expiring);
    core->presence = presence;
}

/* ---- subscriptions ---- */

static void drop_status(router_core *core, router_watched *watched)
{
    router_status *status = watched->status;
    if (status != NULL && status->until != 0) {
        TAILQ_REMOVE(&core->presence->expiring, status, ending);
    }
    free(status);
    watched->status = NULL;
}

bool router_presence_is_stale(const router_core *core, const router_subscription *subscription)
{
    return subscription->link_generation != core->presence->templates[subscription->edge].link_generation;
}

static void uncount(router_core *core, const router_subscription *subscription)
{
    core->presence->of_edge[subscription->edge] -= router_presence_is_stale(core, subscription) ? 0 : 1;
}

/* Drops all subscriptions to the user. */
static void unwatch(router_core *core, presence_user *user)
{
    router_watched *watched = user->watched;
    if (watched != NULL) {
        for (unsigned i = 0; i < watched->n_subscriptions; i++) {
            uncount(core, &watched->subscriptions[i]);
        }
        core->presence->forget(core, watched);
        drop_status(core, watched);
        free(watched);
        user->watched = NULL;
    }
    presence_core_release(core->presence->core, user);
}

void router_presence_unwatch(router_core *core)
{
    presence_core *people = core->presence->core;
    for (presence_user *next, *user = presence_core_next(people, NULL); user != NULL; user = next) {
        next = presence_core_next(people, user);
        unwatch(core, user);
    }
}

void router_presence_free(router_core *core)
{
    presence_core_destroy(&core->presence->core);
    presence_permit_destroy(&core->presence->permits);
    free(core->presence->of_edge);
    free(core->presence->templates);
    free(core->presence->swept);
    free(core->presence);
    core->presence = NULL;
}

static size_t watched_size(size_t looks)
{
    return offsetof(router_watched, subscriptions) + looks * sizeof(router_subscription);
}

router_watched *router_presence_watch(router_core *core, presence_user *user)
{
    if (user->watched == NULL) {
        user->watched = mesh_alloc(watched_size(SUBSCRIPTIONS_FIRST));
        user->watched->version = ++core->presence->last_version;
        user->watched->published_state = user->state;
    }
    return user->watched;
}

static router_subscription *find_subscription(const router_core *core, router_watched *watched, mesh_peer edge)
{
    for (unsigned i = 0; watched != NULL && i < watched->n_subscriptions; i++) {
        if (watched->subscriptions[i].edge == edge && !router_presence_is_stale(core, &watched->subscriptions[i])) {
            return &watched->subscriptions[i];
        }
    }
    return NULL;
}

static router_subscription *add_subscription(router_core *core, presence_user *user, mesh_peer edge)
{
    router_watched *watched = router_presence_watch(core, user);
    /* Grow the array if it may be full. Its capacity is not stored, but is always SUBSCRIPTIONS_FIRST plus a multiple
     * of SUBSCRIPTIONS_STEP. */
    if (watched->n_subscriptions % SUBSCRIPTIONS_STEP == SUBSCRIPTIONS_FIRST) {
        watched = mesh_realloc(watched, watched_size(watched->n_subscriptions + SUBSCRIPTIONS_STEP));
        user->watched = watched;
    }
    core->presence->of_edge[edge]++;
    watched->subscriptions[watched->n_subscriptions] = core->presence->templates[edge];
    return &watched->subscriptions[watched->n_subscriptions++];
}

void router_presence_subscribe(router_core *core, presence_user *user, mesh_peer edge, unsigned may, bool tell)
{
    router_subscription *subscription = find_subscription(core, user->watched, edge);
    if (subscription == NULL) {
        subscription = add_subscription(core, user, edge);
    }
    if (may != 0 && (tell || (subscription->permissions | may) != subscription->permissions)) {
        subscription->permissions = (subscription->permissions | may) & PRESENCE_MAY_ALL;
        subscription->due |= ROUTER_DUE_NOW;
        presence_core_queue_urgent(core->presence->core, user);
    }
}

void router_presence_release_unused(router_core *core, presence_user *user)
{
    if (user->watched == NULL || (user->watched->n_subscriptions == 0 && user->watched->query == NULL)) {
        unwatch(core, user);
    }
}

static void drop_subscription(router_core *core, presence_user *user, router_subscription *subscription)
{
    router_watched *watched = user->watched;
    uncount(core, subscription);
    *subscription = watched->subscriptions[--watched->n_subscriptions];
    router_presence_release_unused(core, user);
}

void router_presence_restrict(router_core *core, presence_user *user, mesh_peer edge, unsigned may, bool nobody)
{
    router_subscription *subscription = find_subscription(core, user->watched, edge);
    if (subscription != NULL && nobody) {
        drop_subscription(core, user, subscription);
    } else if (subscription != NULL) {
        subscription->permissions = subscription->permissions & may & PRESENCE_MAY_ALL;
    }
}

void router_presence_invalidate(router_core *core, presence_user *user)
{
    router_watched *watched = user->watched;
    watched->version = ++core->presence->last_version;
    watched->has_status = false;
    for (unsigned i = 0; i < watched->n_subscriptions; i++) {
        watched->subscriptions[i].permissions = 0;
        watched->subscriptions[i].due = ROUTER_DUE_AGAIN;
    }
    presence_core_queue_urgent(core->presence->core, user);
}

/* ---- custom status ---- */

void router_presence_notify_all(presence_user *user)
{
    for (unsigned i = 0; i < user->watched->n_subscriptions; i++) {
        user->watched->subscriptions[i].due |= user->watched->subscriptions[i].permissions != 0 ? ROUTER_DUE_NOW : 0;
    }
}

static void schedule_expiry(router_core *core, router_status *status)
{
    router_status *at = TAILQ_LAST(&core->presence->expiring, router_status_list);
    while (at != NULL && at->until > status->until) {
        at = TAILQ_PREV(at, router_status_list, ending);
    }
    if (at != NULL) {
        TAILQ_INSERT_AFTER(&core->presence->expiring, at, status, ending);
    } else {
        TAILQ_INSERT_HEAD(&core->presence->expiring, status, ending);
    }
}

void router_presence_set_status(router_core *core, presence_user *user, unsigned may, const Mesh__Permits *permits)
{
    router_watched *watched = user->watched;
    const Mesh__Status *from = permits->status;
    watched->last_seen_ms = permits->last_seen_ms != 0 ? permits->last_seen_ms : watched->last_seen_ms;
    if ((may & PRESENCE_MAY_ONLINE) == 0) {
        return;
    }
    watched->has_status = true;
    drop_status(core, watched);
    if (from != NULL && (from->until_ms == 0 || from->until_ms > (uint64_t)core->now.wall)) {
        size_t size = strlen(from->text) + 1;
        watched->status = mesh_alloc(sizeof *watched->status + size);
        memcpy(watched->status->text, from->text, size);
        watched->status->user = user;
        watched->status->show = from->show;
        watched->status->until = (mesh_ms)from->until_ms;
        if (watched->status->until != 0) {
            schedule_expiry(core, watched->status);
        }
    }
}

void router_presence_end_statuses(router_core *core)
{
    router_status *status;
    while ((status = TAILQ_FIRST(&core->presence->expiring)) != NULL && status->until <= core->now.wall) {
        presence_user *user = status->user;
        drop_status(core, user->watched);
        router_presence_notify_all(user);
        presence_core_queue_urgent(core->presence->core, user);
    }
}

/* ---- session and cluster events ---- */

/* Recomputes the user's presence from the user's verified sessions (those whose token a store has accepted). If no such
 * session is active or away, the user counts as disconnected since `gone_at`. */
static void recompute(router_core *core, const char *id, mesh_ms gone_at)
{
    const router_user *user = router_registry_user(core->registry, id);
    presence_fact fact = PRESENCE_GONE;
    mesh_ms at = PRESENCE_LONG_AGO;
    for (const router_session *s = user != NULL ? user->sessions : NULL; s != NULL; s = s->sibling) {
        if (!s->verified) {
            continue;
        }
        if (s->activity == MESH__ACTIVITY_STATE__ACTIVITY_ACTIVE) {
            fact = PRESENCE_ACTIVE;
        } else if (s->activity == MESH__ACTIVITY_STATE__ACTIVITY_AWAY && fact != PRESENCE_ACTIVE) {
            fact = PRESENCE_OPEN;
            at = mesh_later(at, s->active_at);
        }
    }
    presence_core_set(core->presence->core, id, fact, fact == PRESENCE_GONE ? gone_at : at, core->now.mono);
}

static void set_activity(const router_core *core, router_session *s, Mesh__ActivityState activity, uint64_t idle_ms)
{
    s->activity = activity;
    s->active_at = idle_ms > 0 ? core->now.mono - (mesh_ms)mesh_min(idle_ms, INT32_MAX) : PRESENCE_LONG_AGO;
}

void router_presence_attached(router_core *core, router_session *s, const Mesh__Attach *attach)
{
    set_activity(core, s, attach->activity, attach->idle_ms);
    if (core->presence != NULL && s->verified) {
        recompute(core, s->user->qid, core->now.mono);
    }
}

void router_presence_changed(router_core *core, const char *user)
{
    if (core->presence != NULL) {
        recompute(core, user, core->now.mono);
    }
}

void router_presence_activity(router_core *core, mesh_peer from, const Mesh__Activity *activity)
{
    router_session *s = router_registry_find(core->registry, activity->session);
    if (core->presence == NULL || s == NULL || s->edge != from || strcmp(s->user->qid, activity->user) != 0) {
        return;
    }
    set_activity(core, s, activity->state, activity->idle_ms);
    recompute(core, activity->user, s->active_at != PRESENCE_LONG_AGO ? s->active_at : core->now.mono);
}

void router_presence_written(router_core *core, const char *id)
{
    presence_user *user = presence_core_find(core->presence->core, id);
    if (user != NULL && user->watched != NULL && !user->watched->has_status) {
        /* The store now has the user's new last-seen time. The router cannot publish the time itself: it has not loaded
         * the user's status, so it does not know whether the user is invisible. Instead, make the edges resubscribe,
         * which fetches the time from the store. */
        router_presence_invalidate(core, user);
    }
}

void router_presence_ring(router_core *core)
{
    bool own[MESH_SLOTS];
    if (core->presence == NULL) {
        return;
    }
    presence_core *people = core->presence->core;
    bool member = mesh_ring_boot(core->ring, core->self) == core->boot;
    for (mesh_slot i = 0; i < MESH_SLOTS; i++) {
        own[i] = member && mesh_ring_router(core->ring, i) == core->self;
    }
    presence_core_ring(people, own, core->now.mono);
    core->presence->sweep = 0;
    core->presence->sweeping = true;
}

void router_presence_edge_down(router_core *core, mesh_peer edge)
{
    struct router_presence *presence = core->presence;
    router_subscription next = presence->templates[edge];
    next.link_generation++;
    /* Mark the edge's existing subscriptions as stale by incrementing its link_generation, a 2-bit count of link
     * failures. The cleanup scan removes stale subscriptions later. The count can wrap around to a value that old,
     * unremoved subscriptions still have, which would make them look current. In that case, finish the scan first. */
    if (next.link_generation == presence->swept[edge].link_generation) {
        while (router_presence_sweep(core)) {
        }
    }
    presence->templates[edge] = next;
    presence->of_edge[edge] = 0;
    presence->sweep = 0;
    presence->sweeping = true;
}

/* The cleanup scan calls this for each user. If the user has moved to another router, drops all subscriptions to the
 * user. Otherwise drops a subscription only if the link to its edge has failed since the edge subscribed.
 *
 * Also queues the user for publishing if a subscription still has an unsent update. An edge can subscribe before this
 * router learns that it owns the user, and the router cannot send the update until then. */
static void clean(void *arg, presence_user *user)
{
    router_core *core = arg;
    router_watched *watched = user->watched;
    unsigned due = 0;
    if (!presence_core_owns(core->presence->core, user)) {
        unwatch(core, user);
        return;
    }
    for (unsigned i = watched != NULL ? watched->n_subscriptions : 0; i-- > 0;) {
        if (router_presence_is_stale(core, &watched->subscriptions[i])) {
            watched->subscriptions[i] = watched->subscriptions[--watched->n_subscriptions];
        } else {
            due |= watched->subscriptions[i].due;
        }
    }
    if (due != 0 && !user->urgent) {
        presence_core_queue_urgent(core->presence->core, user);
    }
    router_presence_release_unused(core, user);
}

bool router_presence_sweep(router_core *core)
{
    struct router_presence *presence = core->presence;
    if (presence->sweeping) {
        presence->sweep =
            presence_core_sweep(presence->core, presence->sweep, ROUTER_PRESENCE_SWEEP, clean, core, core->now.mono);
        presence->sweeping = presence->sweep != 0;
        if (!presence->sweeping) {
            memcpy(presence->swept, presence->templates, mesh_conf_capacity(core->conf) * sizeof *presence->swept);
        }
    }
    return presence->sweeping;
}

/* Queries the stores for presence visibility: what each waiting watcher may see of a user. The number of concurrent
 * queries is limited, so that they do not delay messages.
 *
 * - On success, the permissions are cached and queued for the watchers' edges.
 * - On failure, the query is queued again after a delay.
 * - If visibility changed while the query was in flight, the response is discarded and the query is queued again. */
#include "router/presence/watch_permits.h"

#include "mesh/base/alloc.h"
#include "router/upstream/upstream.h"

static void queue(router_core *core, router_permit_query *query)
{
    if (!query->queued && query->n_asked == 0 && query->user->watched->pending_changes == 0) {
        query->queued = true;
        TAILQ_INSERT_TAIL(&core->presence->watches->queue, query, due);
    }
}

static void unqueue(router_core *core, router_permit_query *query)
{
    if (query->queued) {
        query->queued = false;
        TAILQ_REMOVE(&core->presence->watches->queue, query, due);
    }
}

void router_watch_permits(router_core *core, presence_user *user, router_pair *pair)
{
    router_permit_query *query = user->watched->query;
    if (query == NULL) {
        query = user->watched->query = mesh_alloc(sizeof *query);
        query->user = user;
        TAILQ_INIT(&query->pairs);
    }
    TAILQ_INSERT_TAIL(&query->pairs, pair, of_user);
    queue(core, query);
}

void router_watch_cancel(router_core *core, presence_user *user, mesh_peer edge)
{
    router_permit_query *query = user->watched != NULL ? user->watched->query : NULL;
    (void)core;
    for (router_pair *p = query != NULL ? TAILQ_FIRST(&query->pairs) : NULL; p != NULL; p = TAILQ_NEXT(p, of_user)) {
        p->off = p->off || p->viewer->edge == edge;
    }
}

/* Removes the first n waiting watchers from the query and passes each its result. may[i] is what watcher i may see
 * of the user. If `may` is NULL, the watchers are removed without a result. */
static void finish(router_core *core, router_permit_query *query, size_t n, const uint32_t *may)
{
    for (size_t i = 0; i < n; i++) {
        router_pair *pair = TAILQ_FIRST(&query->pairs);
        TAILQ_REMOVE(&query->pairs, pair, of_user);
        if (may != NULL && !pair->off) {
            router_watch_resolve(core, pair->viewer, query->user, pair->list_index, may[i]);
        }
        router_watch_pair_done(core, pair);
    }
}

void router_watch_forget(router_core *core, router_watched *watched)
{
    router_permit_query *query = watched->query;
    if (query == NULL) {
        return;
    }
    while (!TAILQ_EMPTY(&query->pairs)) {
        finish(core, query, 1, NULL);
    }
    unqueue(core, query);
    watched->query = NULL;
    query->user = NULL;
    if (query->n_asked == 0) {
        free(query);
    }
}

static bool send_query(const mesh_turn *turn, router_core *core, router_permit_query *query)
{
    struct router_watches *all = core->presence->watches;
    unsigned place = 0;
    while (all->queries[place] != NULL) {
        place++;
    }
    Mesh__Permit permit = MESH__PERMIT__INIT;
    permit.user = query->user->id;
    permit.watchers = mesh_arena_alloc_uninit(turn->arena, ROUTER_WATCH_MAX * sizeof *permit.watchers);
    for (router_pair *p = TAILQ_FIRST(&query->pairs); p != NULL && permit.n_watchers < ROUTER_WATCH_MAX;
         p = TAILQ_NEXT(p, of_user)) {
        permit.watchers[permit.n_watchers++] = p->viewer->name;
    }
    MESH_MSG(msg, PERMIT, permit, &permit);
    msg.key = permit.user;
    msg.corr = place + 1;
    if (router_upstream_store(turn, core, ROUTER_PERMIT, &msg, MESH_NO_PEER) == NULL) {
        return false;
    }
    mesh_stats_add(core->stats, ROUTER_STAT_PERMITS, 1);
    unqueue(core, query);
    query->n_asked = (unsigned)permit.n_watchers;
    query->version = query->user->watched->version;
    all->queries[place] = query;
    all->n_queries++;
    return true;
}

mesh_ms router_watch_turn(const mesh_turn *turn, router_core *core)
{
    if (core->presence == NULL) {
        return MESH_NEVER;
    }
    struct router_watches *all = core->presence->watches;
    while (all->n_queries < ROUTER_WATCH_QUERIES_MAX && turn->now.mono >= all->pause_until &&
           !TAILQ_EMPTY(&all->queue)) {
        if (!send_query(turn, core, TAILQ_FIRST(&all->queue))) {
            all->pause_until = turn->now.mono + ROUTER_WATCH_PAUSE_MS;
        }
    }
    bool paused = !TAILQ_EMPTY(&all->queue) && turn->now.mono < all->pause_until;
    return paused ? all->pause_until : MESH_NEVER;
}

/* Handles a store's response that says how much of a user's presence each watcher may see. Caches these permissions,
 * and completes the lookups that the response answers. */
static void accept(const mesh_turn *turn, router_core *core, router_permit_query *query, size_t n,
                   const Mesh__Permits *permits)
{
    uint32_t any = 0;
    size_t i = 0;
    for (const router_pair *p = TAILQ_FIRST(&query->pairs); i < n; p = TAILQ_NEXT(p, of_user), i++) {
        any |= permits->may[i];
        presence_permit_put(core->presence->permits, query->version, p->viewer->name, permits->may[i], turn->now.mono);
    }
    if (any != 0) {
        router_presence_set_status(core, query->user, any, permits);
    }
    finish(core, query, n, permits->may);
}

void router_watch_on_response(const mesh_turn *turn, router_core *core, uint64_t asked, const Mesh__Msg *response)
{
    struct router_watches *all = core->presence->watches;
    router_permit_query *query = all->queries[asked - 1];
    size_t n = query->n_asked;
    all->queries[asked - 1] = NULL;
    all->n_queries--;
    query->n_asked = 0;
    presence_user *user = query->user;
    if (user == NULL) {
        free(query);
        return;
    }
    bool good = response->body_case == MESH__MSG__BODY_PERMITS && response->permits->n_may == n;
    if (good && query->version == user->watched->version && user->watched->pending_changes == 0) {
        accept(turn, core, query, n, response->permits);
    } else if (!good) {
        all->pause_until = turn->now.mono + ROUTER_WATCH_PAUSE_MS;
    }
    if (!TAILQ_EMPTY(&query->pairs)) {
        queue(core, query);
        return;
    }
    user->watched->query = NULL;
    free(query);
    router_presence_release_unused(core, user);
}

/* ---- visibility changes ---- */

/* Checks whether a state operation may affect presence visibility. Operations on chats never do. */
static bool affects_visibility(Mesh__StateOp op)
{
    switch (op) {
    case MESH__STATE_OP__STATE_NONE:
    case MESH__STATE_OP__STATE_MUTE:
    case MESH__STATE_OP__STATE_PIN:
    case MESH__STATE_OP__STATE_ARCHIVE:
    case MESH__STATE_OP__STATE_UNREAD:
    case MESH__STATE_OP__STATE_DRAFT:
    case MESH__STATE_OP__STATE_SETTINGS:
    case MESH__STATE_OP__STATE_READ_ALL:
    case MESH__STATE_OP__STATE_ANSWER:
        return false;
    default:
        return true;
    }
}

bool router_watch_edit(router_core *core, const Mesh__Msg *msg)
{
    if (core->presence == NULL || msg->body_case != MESH__MSG__BODY_STATE_SET ||
        !affects_visibility(msg->state_set->op)) {
        return false;
    }
    presence_user *user = presence_core_find(core->presence->core, msg->key);
    if (user != NULL && user->watched != NULL) {
        user->watched->pending_changes++;
        if (user->watched->query != NULL) {
            unqueue(core, user->watched->query);
        }
    }
    return true;
}

void router_watch_changed(router_core *core, const char *id)
{
    presence_user *user = core->presence != NULL ? presence_core_find(core->presence->core, id) : NULL;
    if (user != NULL && user->watched != NULL) {
        router_presence_invalidate(core, user);
        if (user->watched->query != NULL) {
            queue(core, user->watched->query);
        }
    }
}

void router_watch_on_permit(router_core *core, const Mesh__Permit *permit)
{
    presence_user *user = core->presence != NULL ? presence_core_find(core->presence->core, permit->user) : NULL;
    /* Invalidate the user's cached permissions. A non-empty `permit->watchers` means that watchers only gained access,
     * so the outdated permissions leak nothing. In that case, if the user is offline, wait until the user comes online.
     * Waiting saves load for a bot that writes through the HTTP API: it is never online, but may have many watchers. */
    if (permit->n_watchers == 0 || (user != NULL && user->state > PRESENCE_OFFLINE)) {
        router_watch_changed(core, permit->user);
    } else if (user != NULL && user->watched != NULL) {
        user->watched->recheck_when_online = true;
    }
}

void router_watch_on_state_update(router_core *core, const Mesh__StateNews *news)
{
    for (size_t i = 0; i < news->n_items; i++) {
        if (news->items[i]->chat == NULL && news->items[i]->settings == NULL) {
            router_watch_changed(core, news->user);
            return;
        }
    }
}

void router_watch_edited(router_core *core, const char *id)
{
    presence_user *user = core->presence != NULL ? presence_core_find(core->presence->core, id) : NULL;
    if (user != NULL && user->watched != NULL) {
        user->watched->pending_changes =
            (uint16_t)(user->watched->pending_changes - (user->watched->pending_changes > 0));
        router_watch_changed(core, id);
    }
}

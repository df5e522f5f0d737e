/* Handles Watch requests, with which an edge subscribes to the presence of users on behalf of one client (the
 * watcher). For each listed user, the router must find out what the watcher may see. router/presence/watch_permits.c
 * asks the stores, and the results go to the edge in the frames of router/presence/hints.c.
 *
 * A Watch is kept as a `router_viewer` until the permissions for all of its users are known. For each permission
 * that is not cached, a `router_pair` is added to the watched user's list of pending lookups. */
#include "router/presence/watch.h"

#include "mesh/base/alloc.h"
#include "router/presence/hints.h"
#include "router/presence/watch_permits.h"

void router_watch_new(router_core *core)
{
    struct router_watches *all = mesh_alloc(sizeof *all);
    TAILQ_INIT(&all->viewers);
    TAILQ_INIT(&all->ready);
    TAILQ_INIT(&all->queue);
    core->presence->watches = all;
    core->presence->forget = router_watch_forget;
}

static void destroy(router_core *core, router_viewer *viewer)
{
    struct router_watches *all = core->presence->watches;
    if (viewer->ready) {
        TAILQ_REMOVE(&all->ready, viewer, due);
    }
    TAILQ_REMOVE(&all->viewers, viewer, all);
    free(viewer);
}

void router_watch_free(router_core *core)
{
    struct router_watches *all = core->presence->watches;
    while (!TAILQ_EMPTY(&all->viewers)) {
        destroy(core, TAILQ_FIRST(&all->viewers));
    }
    for (unsigned i = 0; i < ROUTER_WATCH_QUERIES_MAX; i++) {
        free(all->queries[i]);
    }
    free(all);
}

/* ---- results ---- */

static void free_if_done(router_core *core, router_viewer *viewer)
{
    if (viewer->waiting == 0 && !viewer->ready) {
        destroy(core, viewer);
    }
}

void router_watch_resolve(router_core *core, router_viewer *viewer, presence_user *user, unsigned place, unsigned may)
{
    if (viewer->edge == MESH_NO_PEER) {
        return; /* the edge is down */
    }
    router_presence_subscribe(core, user, viewer->edge, may, viewer->again);
    viewer->results[viewer->n_results] = (uint8_t)place;
    viewer->results[viewer->n + viewer->n_results++] = (uint8_t)may;
    if (!viewer->ready) {
        viewer->ready = true;
        TAILQ_INSERT_TAIL(&core->presence->watches->ready, viewer, due);
    }
}

void router_watch_pair_done(router_core *core, router_pair *pair)
{
    router_viewer *viewer = pair->viewer;
    viewer->waiting--;
    core->presence->watches->waiting--;
    free_if_done(core, viewer);
}

bool router_watch_is_due(const router_core *core)
{
    return !TAILQ_EMPTY(&core->presence->watches->ready);
}

void router_watch_fill(const mesh_turn *turn, router_core *core)
{
    struct router_watches *all = core->presence->watches;
    router_viewer *next;
    for (router_viewer *viewer = TAILQ_FIRST(&all->ready); viewer != NULL; viewer = next) {
        next = TAILQ_NEXT(viewer, due);
        Mesh__Hints *frame = router_hints_frame(turn, core, viewer->edge, 1);
        if (frame == NULL) {
            continue; /* this edge's frames are full, so retry at the next tick */
        }
        Mesh__MayKnow *item = mesh_arena_alloc_uninit(turn->arena, sizeof *item);
        mesh__may_know__init(item);
        item->session = viewer->session;
        item->number = viewer->number;
        item->places.len = item->may.len = viewer->n_results;
        item->places.data = mesh_arena_alloc_uninit(turn->arena, 2 * viewer->n_results + 1);
        item->may.data = item->places.data + viewer->n_results;
        memcpy(item->places.data, viewer->results, viewer->n_results);
        memcpy(item->may.data, viewer->results + viewer->n, viewer->n_results);
        frame->may_know[frame->n_may_know++] = item;
        viewer->n_results = 0;
        viewer->ready = false;
        TAILQ_REMOVE(&all->ready, viewer, due);
        free_if_done(core, viewer);
    }
}

/* ---- requests from edges ---- */

/* Returns true if this router owns the user's slot. Also returns true if the edge that sent `msg` has a newer ring than
 * this router, because the newer ring may assign the slot to this router. */
static bool may_own(const router_core *core, const Mesh__Msg *msg, const char *user)
{
    return msg->epoch > mesh_ring_epoch(core->ring) || mesh_ring_router_of(core->ring, user) == core->self;
}

static router_viewer *add_viewer(router_core *core, mesh_peer from, const Mesh__Watch *watch, size_t n)
{
    size_t name = strlen(watch->watchers[0]) + 1;
    router_viewer *viewer = mesh_alloc(sizeof *viewer + n * sizeof *viewer->pairs + 2 * n + name);
    viewer->edge = from;
    viewer->session = watch->session;
    viewer->number = watch->number;
    viewer->again = watch->again;
    viewer->n = (unsigned)n;
    viewer->results = (uint8_t *)(viewer->pairs + n);
    viewer->name = memcpy(viewer->results + 2 * n, watch->watchers[0], name);
    TAILQ_INSERT_TAIL(&core->presence->watches->viewers, viewer, all);
    return viewer;
}

static void watch_user(const mesh_turn *turn, router_core *core, router_viewer *viewer, const char *id, unsigned place)
{
    struct router_presence *presence = core->presence;
    presence_user *user = presence_core_get(presence->core, id, turn->now.mono);
    const router_watched *watched = router_presence_watch(core, user);
    unsigned may;
    if (watched->pending_changes == 0 &&
        presence_permit_get(presence->permits, watched->version, viewer->name, turn->now.mono, &may)) {
        router_watch_resolve(core, viewer, user, place, may);
        return;
    }
    router_pair *pair = &viewer->pairs[viewer->waiting++];
    pair->viewer = viewer;
    pair->list_index = (uint8_t)place;
    presence->watches->waiting++;
    router_watch_permits(core, user, pair);
}

static const char *user_at(const Mesh__Watch *watch, size_t i)
{
    return i == 0 ? watch->user : watch->users[i - 1];
}

static void handle_subscribe(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    const Mesh__Watch *watch = msg->watch;
    size_t n = watch->n_users + 1;
    if (core->presence->watches->waiting + n > ROUTER_WATCH_WAITING) {
        /* Too many permission lookups are pending, so drop this Watch request and make the edge resend it later. To do
         * so, skip a number in the sequence of update batches: an edge that detects a lost batch resends its
         * subscriptions. */
        router_hints_skip(core, from);
        return;
    }
    router_viewer *viewer = add_viewer(core, from, watch, n);
    for (size_t i = 0; i < n; i++) {
        if (may_own(core, msg, user_at(watch, i))) {
            watch_user(turn, core, viewer, user_at(watch, i), watch->places.data[i]);
        }
    }
    free_if_done(core, viewer);
}

/* Handles a Watch that reduces or removes the edge's subscriptions to these users. */
static void handle_unsubscribe(router_core *core, mesh_peer from, const Mesh__Watch *watch)
{
    for (size_t i = 0; i < watch->n_users + 1; i++) {
        presence_user *user = presence_core_find(core->presence->core, user_at(watch, i));
        bool nobody = watch->left.len == 0;
        if (user != NULL && nobody) {
            router_watch_cancel(core, user, from);
        }
        if (user != NULL) {
            router_presence_restrict(core, user, from, nobody ? 0 : watch->left.data[i], nobody);
        }
    }
}

static bool is_valid(const Mesh__Watch *watch)
{
    size_t n = watch->n_users + 1;
    bool fits = watch->n_watchers == 1   ? watch->places.len == n && mesh_qid_valid(watch->watchers[0])
                : watch->n_watchers == 0 ? watch->left.len == 0 || watch->left.len == n
                                         : false;
    for (size_t i = 0; i < n && fits && n <= ROUTER_WATCH_MAX; i++) {
        fits = mesh_qid_valid(user_at(watch, i));
    }
    return fits && n <= ROUTER_WATCH_MAX;
}

void router_watch_handle(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    if (core->presence == NULL) {
        return;
    }
    if (!is_valid(msg->watch)) {
        mesh_stats_add(core->stats, ROUTER_STAT_MALFORMED, 1);
    } else if (msg->watch->n_watchers > 0) {
        handle_subscribe(turn, core, from, msg);
    } else {
        handle_unsubscribe(core, from, msg->watch);
    }
}

void router_watch_edge_down(router_core *core, mesh_peer edge)
{
    struct router_watches *all = core->presence->watches;
    router_viewer *next;
    for (router_viewer *viewer = TAILQ_FIRST(&all->viewers); viewer != NULL; viewer = next) {
        next = TAILQ_NEXT(viewer, all);
        if (viewer->edge != edge) {
            continue;
        }
        /* The edge is down, so its request needs no more results. Pending permission lookups may still point to
         * `viewer`, so clear its edge, and free it only once they have completed. */
        viewer->edge = MESH_NO_PEER;
        if (viewer->ready) {
            TAILQ_REMOVE(&all->ready, viewer, due);
            viewer->ready = false;
        }
        free_if_done(core, viewer);
    }
}

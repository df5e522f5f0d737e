/* Sends presence requests to routers, in paced batches. A request subscribes to a user, unsubscribes, or asks for fewer
 * parts of the user's presence. */
#include <stdlib.h>
#include <string.h>

#include "edge/common/metrics.h"
#include "edge/presence/watch.h"
#include "edge/session/core_state.h"
#include "edge/upstream/pending.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "presence/permit.h"

static mesh_peer router_of(const edge_core *core, const edge_watched_user *person)
{
    return core->watches->slots[person->slot].router;
}

/* A batch of users for one Watch message to a router. One message does one of three things for all of its users:
 * subscribe, unsubscribe, or reduce the presence details that the router sends. */
typedef struct watch_batch {
    Mesh__Watch watch;
    char *users[EDGE_WATCH_MAX];
    /* One byte per user. In a request to subscribe, it is the user's position in the watch list. In a request for fewer
     * presence details, it holds the PRESENCE_MAY_* bits of the details that are still needed. */
    uint8_t bytes[EDGE_WATCH_MAX];
    size_t n;
} watch_batch;

static void add(watch_batch *to, const edge_watched_user *person, unsigned byte)
{
    to->bytes[to->n] = (uint8_t)byte;
    to->users[to->n++] = (char *)(uintptr_t)person->id;
}

static void put(const mesh_turn *turn, edge_core *core, mesh_peer router, watch_batch *batch)
{
    if (batch->n > 0) {
        batch->watch.user = batch->users[0];
        batch->watch.users = batch->users + 1;
        batch->watch.n_users = batch->n - 1;
        MESH_MSG(msg, WATCH, watch, &batch->watch);
        edge_pending_stamp(core, &msg, batch->watch.user);
        msg.trace = 0; /* Clear the trace ID, because this message is not part of a single client request. */
        mesh_out_put(turn->out, router, &msg);
        batch->n = 0;
    }
}

/* ---- downgrades ---- */

/* Returns the union of the PRESENCE_MAY_* permission bits of this user's subscribers. If the router has not reported
 * a subscriber's permissions yet, that subscriber counts as having all of them. */
static unsigned permissions_of(const edge_core *core, const edge_watched_user *person)
{
    unsigned may = 0;
    for (const edge_subscription *sub = edge_watch_newest(core, person); sub != NULL && may != PRESENCE_MAY_ALL;
         sub = edge_watch_older(core, sub)) {
        may |= edge_watch_has_permissions(core, sub) ? sub->permissions : (unsigned)PRESENCE_MAY_ALL;
    }
    return may;
}

void edge_watch_check(edge_core *core, edge_watched_user *person)
{
    edge_watches *all = core->watches;
    bool nobody = person->newest == 0;
    if (person->downgrade_due ||
        (!nobody && (permissions_of(core, person) & person->permissions) == person->permissions)) {
        return;
    }
    if (all->n_downgrades == all->cap_downgrades) {
        all->cap_downgrades = all->cap_downgrades * 2 + EDGE_WATCH_MAX;
        all->downgrades = mesh_realloc(all->downgrades, all->cap_downgrades * sizeof(edge_watched_user *));
    }
    person->downgrade_due = true;
    all->downgrades[all->n_downgrades++] = person;
}

/* Returns the batch that is being built for this router, creating it if necessary. Each router has two batches. One
 * unsubscribes from users who have no subscribers left (`nobody` is true). The other reduces the presence details that
 * the router sends. */
static watch_batch *batch_of(const mesh_turn *turn, watch_batch **open, mesh_peer router, bool nobody)
{
    watch_batch **at = &open[2u * router + nobody];
    if (*at == NULL) {
        *at = mesh_arena_alloc(turn->arena, sizeof **at);
        mesh__watch__init(&(*at)->watch);
    }
    return *at;
}

static void send_downgrades(const mesh_turn *turn, edge_core *core, mesh_peer router, bool nobody, watch_batch *batch)
{
    if (!nobody) {
        batch->watch.left = (ProtobufCBinaryData){ batch->n, batch->bytes };
    }
    put(turn, core, router, batch);
}

static void add_downgrade(const mesh_turn *turn, edge_core *core, watch_batch **open, edge_watched_user *person)
{
    mesh_peer router = router_of(core, person);
    bool nobody = person->newest == 0;
    unsigned may = permissions_of(core, person);
    if (router == MESH_NO_PEER || (!nobody && (may & person->permissions) == person->permissions)) {
        /* Send no downgrade. Either the router is down, or the current subscribers need everything that the router is
         * sending. A session may have subscribed since the downgrade was queued. */
        return;
    }
    person->permissions &= (uint8_t)may & PRESENCE_MAY_ALL;
    watch_batch *batch = batch_of(turn, open, router, nobody);
    add(batch, person, person->permissions);
    if (batch->n == EDGE_WATCH_MAX) {
        send_downgrades(turn, core, router, nobody, batch);
    }
}

static void flush_downgrades(const mesh_turn *turn, edge_core *core)
{
    edge_watches *all = core->watches;
    size_t routers = mesh_conf_nodes(core->conf);
    size_t n = mesh_min(all->n_downgrades, EDGE_WATCH_DOWNGRADE_BATCH);
    watch_batch **open = mesh_arena_alloc(turn->arena, 2 * routers * sizeof(watch_batch *));
    for (size_t i = 0; i < n; i++) {
        all->downgrades[i]->downgrade_due = false;
        add_downgrade(turn, core, open, all->downgrades[i]);
    }
    for (size_t i = 0; i < 2 * routers; i++) {
        if (open[i] != NULL) {
            send_downgrades(turn, core, (mesh_peer)(i / 2), i % 2 != 0, open[i]);
        }
    }
    /* Free the users that have no subscribers left. Do this only after the batches have been sent, because the batches
     * point to the users' IDs. */
    for (size_t i = 0; i < n; i++) {
        if (all->downgrades[i]->newest == 0) {
            edge_watch_remove(core, all->downgrades[i]);
        }
    }
    all->n_downgrades -= n;
    memmove(all->downgrades, all->downgrades + n, all->n_downgrades * sizeof(edge_watched_user *));
    all->next_downgrade = turn->now.mono + EDGE_WATCH_DOWNGRADE_MS;
}

void edge_watch_stray(const mesh_turn *turn, edge_core *core, mesh_peer router, const char *id)
{
    watch_batch one = { .watch = MESH__WATCH__INIT, .users = { (char *)(uintptr_t)id }, .n = 1 };
    put(turn, core, router, &one);
}

/* ---- subscribing ---- */

void edge_watch_queue(edge_core *core, edge_watch *watch)
{
    if (!watch->subscribe_queued) {
        watch->subscribe_queued = true;
        TAILQ_INSERT_TAIL(&core->watches->subscribe_queue, watch, subscribe_queue);
        core->watches->n_subscribe++;
    }
}

/* Returns the router to ask for this subscription. The router responds with the permissions: what the subscriber may
 * see. Returns MESH_NO_PEER if the router is down, if the edge already has valid permissions, or if it is waiting for
 * them. */
static mesh_peer router_to_query(const edge_core *core, const edge_subscription *sub)
{
    const edge_watch_slot *slot = &core->watches->slots[sub->user->slot];
    return sub->known_round != slot->round && sub->requested_round != slot->round ? slot->router : MESH_NO_PEER;
}

/* Subscribes to each user in the list at the router that owns that user. If that router is down, the subscription is
 * sent when a router comes up. */
static void subscribe(const mesh_turn *turn, edge_core *core, edge_watch *watch)
{
    watch_batch *batch = mesh_arena_alloc(turn->arena, sizeof *batch);
    char *watcher = watch->session->user;
    mesh__watch__init(&batch->watch);
    batch->watch.watchers = &watcher;
    batch->watch.n_watchers = 1;
    batch->watch.session = watch->session->id;
    batch->watch.number = watch->number;
    batch->watch.again = watch->resend_all;
    for (unsigned first = 0; first < watch->n; first++) {
        mesh_peer router = router_to_query(core, &watch->subs[first]);
        for (unsigned i = first; i < watch->n && router != MESH_NO_PEER; i++) {
            edge_subscription *sub = &watch->subs[i];
            if (router_to_query(core, sub) == router) {
                sub->requested_round = core->watches->slots[sub->user->slot].round;
                add(batch, sub->user, i);
            }
        }
        batch->watch.places = (ProtobufCBinaryData){ batch->n, batch->bytes };
        mesh_stats_add(core->stats, EDGE_METRIC_WATCHES, batch->n > 0);
        put(turn, core, router, batch);
    }
    watch->resend_all = false;
}

static void subscribe_batch(const mesh_turn *turn, edge_core *core)
{
    edge_watches *all = core->watches;
    edge_watch *watch;
    for (size_t n = 0; n < all->per_tick && (watch = TAILQ_FIRST(&all->subscribe_queue)) != NULL; n++) {
        TAILQ_REMOVE(&all->subscribe_queue, watch, subscribe_queue);
        all->n_subscribe--;
        watch->subscribe_queued = false;
        subscribe(turn, core, watch);
    }
    all->next_subscribe = turn->now.mono + EDGE_WATCH_TICK_MS;
}

mesh_ms edge_watch_turn(const mesh_turn *turn, edge_core *core)
{
    edge_watches *all = core->watches;
    if (all->n_downgrades > 0 && turn->now.mono >= all->next_downgrade) {
        flush_downgrades(turn, core);
    }
    if (all->n_subscribe == 0) {
        all->per_tick = EDGE_WATCH_PER_TICK;
    } else if (turn->now.mono >= all->next_subscribe) {
        subscribe_batch(turn, core);
    }
    return mesh_earlier(all->n_downgrades > 0 ? all->next_downgrade : MESH_NEVER,
                        all->n_subscribe > 0 ? all->next_subscribe : MESH_NEVER);
}

/* ---- router changes ---- */

bool edge_watch_uses(const edge_core *core, mesh_peer router)
{
    const edge_watch_slot *slots = core->watches->slots;
    size_t i = 0;
    while (slots != NULL && i < MESH_SLOTS && (slots[i].router != router || slots[i].n_users == 0)) {
        i++;
    }
    return slots != NULL && i < MESH_SLOTS;
}

bool edge_watch_is_used(const edge_core *core)
{
    return core->watches->users != NULL && presence_index_size(core->watches->users) > 0;
}

static void next_round(edge_watches *all, edge_watch_slot *slot)
{
    all->invalidated = all->invalidated || slot->n_users > 0;
    slot->round = slot->round == UINT16_MAX ? 1 : (uint16_t)(slot->round + 1);
}

void edge_watch_missed(edge_core *core, mesh_peer router)
{
    for (size_t i = 0; core->watches->slots != NULL && i < MESH_SLOTS; i++) {
        if (core->watches->slots[i].router == router) {
            next_round(core->watches, &core->watches->slots[i]);
        }
    }
}

void edge_watch_gained(edge_core *core, mesh_peer router, mesh_slice gained)
{
    if (gained.size != MESH_SLOTS / 8) {
        edge_watch_missed(core, router);
        return;
    }
    for (size_t i = 0; core->watches->slots != NULL && i < MESH_SLOTS; i++) {
        if (core->watches->slots[i].router == router && (gained.data[i / 8] & 1u << i % 8) != 0) {
            next_round(core->watches, &core->watches->slots[i]);
        }
    }
}

void edge_watch_resubscribe(edge_core *core)
{
    edge_watches *all = core->watches;
    if (!all->invalidated) {
        return;
    }
    all->invalidated = false;
    for (edge_session *s = TAILQ_FIRST(&core->all); s != NULL; s = TAILQ_NEXT(s, all)) {
        if (s->watch != NULL) {
            s->watch->resend_all = true;
            edge_watch_queue(core, s->watch);
        }
    }
    /* Raise the batch size if necessary, so that all lists are resubscribed within one second. */
    all->per_tick = mesh_max(EDGE_WATCH_PER_TICK, all->n_subscribe * EDGE_WATCH_TICK_MS / 1000 + 1);
}

void edge_watch_update_routers(edge_core *core)
{
    bool changed = false;
    for (mesh_slot i = 0; core->watches->slots != NULL && i < MESH_SLOTS; i++) {
        edge_watch_slot *slot = &core->watches->slots[i];
        mesh_peer owner = mesh_ring_router(core->ring, i);
        owner = owner != MESH_NO_PEER && core->up[owner] ? owner : MESH_NO_PEER;
        if (owner != slot->router) {
            slot->router = owner;
            next_round(core->watches, slot);
            changed = true;
        }
    }
    if (changed) {
        edge_watch_resubscribe(core);
    }
}

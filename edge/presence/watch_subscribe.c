/* Sends presence subscriptions and downgrades to routers, in paced batches. */
#include <stdlib.h>
#include <string.h>

#include "edge/common/metrics.h"
#include "edge/presence/watch.h"
#include "edge/session/core_state.h"
#include "edge/upstream/pending.h"
#include "mesh/alloc.h"
#include "mesh/num.h"
#include "presence/permit.h"

static mesh_peer router_of(const edge_core *core, const edge_person *person)
{
    return core->watches->slots[person->slot].router;
}

/* The users in one Watch message to a router. A message either subscribes to them, unsubscribes from them, or lowers
 * the permissions for them. */
typedef struct bundle {
    Mesh__Watch watch;
    char *users[EDGE_WATCH_MAX];
    uint8_t bytes[EDGE_WATCH_MAX]; /* per user: list position, or remaining permissions */
    size_t n;
} bundle;

static void add(bundle *to, const edge_person *person, unsigned byte)
{
    to->bytes[to->n] = (uint8_t)byte;
    to->users[to->n++] = (char *)(uintptr_t)person->id;
}

static void put(const mesh_turn *turn, edge_core *core, mesh_peer router, bundle *what)
{
    if (what->n > 0) {
        what->watch.user = what->users[0];
        what->watch.users = what->users + 1;
        what->watch.n_users = what->n - 1;
        MESH_MSG(msg, WATCH, watch, &what->watch);
        edge_pending_stamp(core, &msg, what->watch.user);
        msg.trace = 0; /* not part of a traced request */
        mesh_out_put(turn->out, router, &msg);
        what->n = 0;
    }
}

/* ---- downgrades ---- */

/* Returns the union of the subscribers' permissions. A subscriber whose permissions are pending counts as having
 * all. */
static unsigned may_of(const edge_core *core, const edge_person *person)
{
    unsigned may = 0;
    for (const edge_look *look = edge_watch_newest(core, person); look != NULL && may != PRESENCE_MAY_ALL;
         look = edge_watch_older(core, look)) {
        may |= edge_watch_knows(core, look) ? look->may : (unsigned)PRESENCE_MAY_ALL;
    }
    return may;
}

void edge_watch_check(edge_core *core, edge_person *person)
{
    edge_watches *all = core->watches;
    bool nobody = person->newest == 0;
    if (person->less_due || (!nobody && (may_of(core, person) & person->may) == person->may)) {
        return;
    }
    if (all->n_less == all->cap_less) {
        all->cap_less = all->cap_less * 2 + EDGE_WATCH_MAX;
        all->less = mesh_realloc(all->less, all->cap_less * sizeof(edge_person *));
    }
    person->less_due = true;
    all->less[all->n_less++] = person;
}

/* Returns the router's open batch of unsubscriptions (if `nobody`) or of lowered permissions. */
static bundle *bundle_of(const mesh_turn *turn, bundle **open, mesh_peer router, bool nobody)
{
    bundle **at = &open[2u * router + nobody];
    if (*at == NULL) {
        *at = mesh_arena_alloc(turn->arena, sizeof **at);
        mesh__watch__init(&(*at)->watch);
    }
    return *at;
}

static void send_less(const mesh_turn *turn, edge_core *core, mesh_peer router, bool nobody, bundle *less)
{
    if (!nobody) {
        less->watch.left = (ProtobufCBinaryData){ less->n, less->bytes };
    }
    put(turn, core, router, less);
}

static void tell_less(const mesh_turn *turn, edge_core *core, bundle **open, edge_person *person)
{
    mesh_peer router = router_of(core, person);
    bool nobody = person->newest == 0;
    unsigned may = may_of(core, person);
    if (router == MESH_NO_PEER || (!nobody && (may & person->may) == person->may)) {
        return; /* the router is down, or a new subscriber has made the downgrade unnecessary */
    }
    person->may &= (uint8_t)may & PRESENCE_MAY_ALL;
    bundle *less = bundle_of(turn, open, router, nobody);
    add(less, person, person->may);
    if (less->n == EDGE_WATCH_MAX) {
        send_less(turn, core, router, nobody, less);
    }
}

static void tell_all_less(const mesh_turn *turn, edge_core *core)
{
    edge_watches *all = core->watches;
    size_t routers = mesh_conf_nodes(core->conf);
    size_t n = mesh_min(all->n_less, EDGE_WATCH_LESS);
    bundle **open = mesh_arena_alloc(turn->arena, 2 * routers * sizeof(bundle *));
    for (size_t i = 0; i < n; i++) {
        all->less[i]->less_due = false;
        tell_less(turn, core, open, all->less[i]);
    }
    for (size_t i = 0; i < 2 * routers; i++) {
        if (open[i] != NULL) {
            send_less(turn, core, (mesh_peer)(i / 2), i % 2 != 0, open[i]);
        }
    }
    for (size_t i = 0; i < n; i++) { /* free them only now, because the batches pointed to their IDs */
        if (all->less[i]->newest == 0) {
            edge_watch_remove(core, all->less[i]);
        }
    }
    all->n_less -= n;
    memmove(all->less, all->less + n, all->n_less * sizeof(edge_person *));
    all->next_less = turn->now.mono + EDGE_WATCH_LESS_MS;
}

void edge_watch_stray(const mesh_turn *turn, edge_core *core, mesh_peer router, const char *id)
{
    bundle one = { .watch = MESH__WATCH__INIT, .users = { (char *)(uintptr_t)id }, .n = 1 };
    put(turn, core, router, &one);
}

/* ---- subscribing ---- */

void edge_watch_queue(edge_core *core, edge_watch *watch)
{
    if (!watch->asks) {
        watch->asks = true;
        TAILQ_INSERT_TAIL(&core->watches->asking, watch, asking);
        core->watches->n_asking++;
    }
}

/* Returns the router to request this subscription from, or MESH_NO_PEER if no request is needed or possible. */
static mesh_peer to_ask(const edge_core *core, const edge_look *look)
{
    const edge_watch_slot *slot = &core->watches->slots[look->person->slot];
    return look->known != slot->round && look->asked != slot->round ? slot->router : MESH_NO_PEER;
}

/* Sends each router the users of the list that it owns. Users without a router are sent when one comes up. */
static void ask(const mesh_turn *turn, edge_core *core, edge_watch *watch)
{
    bundle *what = mesh_arena_alloc(turn->arena, sizeof *what);
    char *watcher = watch->session->user;
    mesh__watch__init(&what->watch);
    what->watch.watchers = &watcher;
    what->watch.n_watchers = 1;
    what->watch.session = watch->session->id;
    what->watch.number = watch->number;
    what->watch.again = watch->again;
    for (unsigned first = 0; first < watch->n; first++) {
        mesh_peer router = to_ask(core, &watch->looks[first]);
        for (unsigned i = first; i < watch->n && router != MESH_NO_PEER; i++) {
            edge_look *look = &watch->looks[i];
            if (to_ask(core, look) == router) {
                look->asked = core->watches->slots[look->person->slot].round;
                add(what, look->person, i);
            }
        }
        what->watch.places = (ProtobufCBinaryData){ what->n, what->bytes };
        mesh_stats_add(core->stats, EDGE_METRIC_WATCHES, what->n > 0);
        put(turn, core, router, what);
    }
    watch->again = false;
}

static void ask_some(const mesh_turn *turn, edge_core *core)
{
    edge_watches *all = core->watches;
    edge_watch *watch;
    for (size_t n = 0; n < all->per_tick && (watch = TAILQ_FIRST(&all->asking)) != NULL; n++) {
        TAILQ_REMOVE(&all->asking, watch, asking);
        all->n_asking--;
        watch->asks = false;
        ask(turn, core, watch);
    }
    all->next_ask = turn->now.mono + EDGE_WATCH_TICK_MS;
}

mesh_ms edge_watch_turn(const mesh_turn *turn, edge_core *core)
{
    edge_watches *all = core->watches;
    if (all->n_less > 0 && turn->now.mono >= all->next_less) {
        tell_all_less(turn, core);
    }
    if (all->n_asking == 0) {
        all->per_tick = EDGE_WATCH_PER_TICK;
    } else if (turn->now.mono >= all->next_ask) {
        ask_some(turn, core);
    }
    return mesh_earlier(all->n_less > 0 ? all->next_less : MESH_NEVER, all->n_asking > 0 ? all->next_ask : MESH_NEVER);
}

/* ---- router changes ---- */

bool edge_watch_uses(const edge_core *core, mesh_peer router)
{
    const edge_watch_slot *slots = core->watches->slots;
    size_t i = 0;
    while (slots != NULL && i < MESH_SLOTS && (slots[i].router != router || slots[i].people == 0)) {
        i++;
    }
    return slots != NULL && i < MESH_SLOTS;
}

bool edge_watch_is_used(const edge_core *core)
{
    return core->watches->people != NULL && presence_index_size(core->watches->people) > 0;
}

static void next_round(edge_watch_slot *slot)
{
    slot->round = slot->round == UINT16_MAX ? 1 : (uint16_t)(slot->round + 1);
}

void edge_watch_missed(edge_core *core, mesh_peer router)
{
    for (size_t i = 0; core->watches->slots != NULL && i < MESH_SLOTS; i++) {
        if (core->watches->slots[i].router == router) {
            next_round(&core->watches->slots[i]);
        }
    }
}

void edge_watch_again(edge_core *core)
{
    edge_watches *all = core->watches;
    if (!edge_watch_is_used(core)) {
        return;
    }
    for (edge_session *s = TAILQ_FIRST(&core->all); s != NULL; s = TAILQ_NEXT(s, all)) {
        if (s->watch != NULL) {
            s->watch->again = true;
            edge_watch_queue(core, s->watch);
        }
    }
    /* finish within one second */
    all->per_tick = mesh_max(EDGE_WATCH_PER_TICK, all->n_asking * EDGE_WATCH_TICK_MS / 1000 + 1);
}

void edge_watch_owners(edge_core *core)
{
    bool changed = false;
    for (mesh_slot i = 0; core->watches->slots != NULL && i < MESH_SLOTS; i++) {
        edge_watch_slot *slot = &core->watches->slots[i];
        mesh_peer owner = mesh_ring_router(core->ring, i);
        owner = owner != MESH_NO_PEER && core->up[owner] ? owner : MESH_NO_PEER;
        if (owner != slot->router) {
            slot->router = owner;
            next_round(slot);
            changed = true;
        }
    }
    if (changed) {
        edge_watch_again(core);
    }
}

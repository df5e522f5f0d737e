/* Maintains each session's list of presence subscriptions (its watch list), and the set of all watched users.
 * edge/presence/watch_subscribe.c sends the subscriptions to routers. */
#include "edge/presence/watch.h"

#include <assert.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "edge/common/metrics.h"
#include "edge/limit/rate_user.h"
#include "edge/session/core_state.h"
#include "edge/session/hint_source.h"
#include "edge/upstream/upstream.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/wire/fault.h"

void edge_watch_cancel_notify(edge_core *core, edge_watch *watch)
{
    if (watch->notify_queued) {
        watch->notify_queued = false;
        TAILQ_REMOVE(&core->watches->notify_queue, watch, notify_queue);
        core->watches->n_notify--;
    }
}

void edge_watch_init(edge_core *core)
{
    edge_watches *all = core->watches = mesh_alloc(sizeof *all);
    TAILQ_INIT(&all->subscribe_queue);
    TAILQ_INIT(&all->notify_queue);
    if (mesh_conf_int(core->conf, "cluster.presence") == 0) {
        return;
    }
    all->users = presence_index_new(mesh_conf_hash_key(core->conf), offsetof(edge_watched_user, id));
    all->statuses = mesh_table_new(mesh_conf_hash_key(core->conf));
    all->slots = mesh_alloc(MESH_SLOTS * sizeof *all->slots);
    for (size_t i = 0; i < MESH_SLOTS; i++) {
        all->slots[i] = (edge_watch_slot){ .router = MESH_NO_PEER, .round = 1 };
    }
}

edge_watched_user *edge_watch_find(const edge_core *core, const char *id)
{
    return (edge_watched_user *)(void *)presence_index_get(core->watches->users, id);
}

edge_watch *edge_watch_of(edge_subscription *sub)
{
    return (edge_watch *)(void *)((char *)(sub - sub->position) - offsetof(edge_watch, subs));
}

bool edge_watch_has_permissions(const edge_core *core, const edge_subscription *sub)
{
    return sub->known_round == core->watches->slots[sub->user->slot].round;
}

/* ---- watched users ---- */

static edge_watched_user *find_or_add(edge_core *core, const char *id)
{
    edge_watched_user *person = edge_watch_find(core, id);
    if (person == NULL) {
        size_t size = strlen(id) + 1;
        person = mesh_alloc(mesh_max(offsetof(edge_watched_user, id) + size, sizeof *person));
        memcpy(person->id, id, size);
        person->slot = mesh_ring_slot(core->ring, id);
        presence_index_put(core->watches->users, &person->item);
        mesh_stats_set(core->stats, EDGE_METRIC_WATCHED, presence_index_size(core->watches->users));
        core->watches->slots[person->slot].n_users++;
    }
    return person;
}

void edge_watch_remove(edge_core *core, edge_watched_user *person)
{
    core->watches->slots[person->slot].n_users--;
    presence_index_remove(core->watches->users, &person->item);
    mesh_stats_set(core->stats, EDGE_METRIC_WATCHED, presence_index_size(core->watches->users));
    edge_watch_set_status(core, person, "", 0);
    free(person);
}

void edge_watch_fini(edge_core *core)
{
    edge_watches *all = core->watches;
    if (all->users == NULL) {
        free(all);
        return;
    }
    for (presence_item *next, *item = presence_index_next(all->users, NULL); item != NULL; item = next) {
        next = presence_index_next(all->users, item);
        edge_watch_remove(core, (edge_watched_user *)(void *)item);
    }
    presence_index_destroy(&all->users);
    mesh_table_destroy(&all->statuses);
    free(all->lists);
    free(all->slots);
    free(all->downgrades);
    free(all);
}

/* ---- lists ---- */

void edge_watch_request_permissions(edge_core *core, edge_subscription *sub)
{
    sub->known_round = sub->requested_round = 0;
    edge_watch_queue(core, edge_watch_of(sub));
}

/* Frees a session's list of presence subscriptions. The watched users stay in the index until the edge has told the
 * routers to stop sending their presence. */
static void end(edge_core *core, edge_watch *watch)
{
    if (watch->subscribe_queued) {
        TAILQ_REMOVE(&core->watches->subscribe_queue, watch, subscribe_queue);
        core->watches->n_subscribe--;
    }
    edge_watch_cancel_notify(core, watch);
    for (unsigned i = 0; i < watch->n; i++) {
        edge_watch_unlink(core, &watch->subs[i]);
    }
    for (unsigned i = 0; i < watch->n; i++) {
        edge_watch_check(core, watch->subs[i].user);
    }
    edge_watch_free_index(core, watch);
    free(watch);
}

void edge_watch_forget(edge_core *core, edge_session *s)
{
    if (s->watch != NULL) {
        end(core, s->watch);
        s->watch = NULL;
    }
}

/* Returns true if `watch`, the subscription list that is being built, already contains `person`. This list's
 * subscriptions are newer than those of all other lists, so it is enough to check the newest subscription to
 * `person`. */
static bool is_in(const edge_core *core, const edge_watch *watch, const edge_watched_user *person)
{
    const edge_subscription *newest = edge_watch_newest(core, person);
    return newest != NULL && newest >= watch->subs && newest < watch->subs + watch->n;
}

/* For each user who is in both the old and the new subscription list, copies the permissions and the delivery state
 * to the new list. */
static void keep(const edge_core *core, const edge_watch *old, edge_watch *watch)
{
    for (unsigned i = 0; old != NULL && i < old->n; i++) {
        const edge_subscription *was = &old->subs[i];
        if (is_in(core, watch, was->user)) {
            edge_subscription *sub = edge_watch_newest(core, was->user);
            sub->permissions = was->permissions;
            sub->known_round = was->known_round;
            sub->delivered = was->delivered;
        }
    }
}

/* Returns the number of users whose permissions must be checked. */
static unsigned replace(edge_core *core, edge_session *s, char *const *ids, size_t n)
{
    edge_watch *old = s->watch;
    edge_watch *watch = mesh_alloc(sizeof *watch + n * sizeof *watch->subs);
    watch->session = s;
    watch->number = old != NULL ? old->number + 1 : 1;
    watch->n_requests = old != NULL ? old->n_requests : 0;
    watch->period = old != NULL ? old->period : 0;
    edge_watch_assign_index(core, watch);
    for (size_t i = 0; i < n; i++) {
        edge_watched_user *person = find_or_add(core, ids[i]);
        if (!is_in(core, watch, person)) {
            edge_subscription *sub = &watch->subs[watch->n];
            sub->user = person;
            sub->position = (uint8_t)watch->n++;
            edge_watch_link(core, sub);
        }
    }
    keep(core, old, watch);
    unsigned checks = 0;
    for (unsigned i = 0; i < watch->n; i++) {
        if (!edge_watch_has_permissions(core, &watch->subs[i])) {
            edge_watch_request_permissions(core, &watch->subs[i]);
            checks++;
        }
    }
    s->watch = watch;
    if (old != NULL) {
        end(core, old);
    }
    return checks;
}

/* Whether the client has reached the rate limit for `watch`. If so, *after_ms is the time until it resets. */
static bool is_too_often(const edge_ctx *ctx, uint32_t *after_ms)
{
    edge_watch *watch = ctx->session->watch;
    if (watch == NULL) {
        return false;
    }
    if (ctx->turn->now.mono >= watch->period + EDGE_WATCH_PERIOD_MS) {
        watch->period = ctx->turn->now.mono;
        watch->n_requests = 0;
    }
    *after_ms = (uint32_t)(watch->period + EDGE_WATCH_PERIOD_MS - ctx->turn->now.mono);
    return watch->n_requests == EDGE_WATCH_TIMES;
}

bool edge_watch_take(const edge_ctx *ctx, const Client__Watch *from)
{
    edge_session *s = ctx->session;
    uint32_t after_ms;
    char *ids[EDGE_WATCH_MAX];
    if (ctx->core->watches->users == NULL) {
        edge_ctx_error(ctx, FAULT_UNKNOWN_TYPE, NULL);
        return false;
    }
    const char *error = edge_field_check_users(ctx, "users", from->users, from->n_users, EDGE_WATCH_MAX);
    if (error != NULL) {
        edge_upstream_invalid(ctx, error);
        return false;
    }
    for (size_t i = 0; i < from->n_users; i++) {
        ids[i] = edge_upstream_qualify_user(ctx, from->users[i]);
    }
    if (is_too_often(ctx, &after_ms) || !edge_rate_user_may_watch(ctx->turn, ctx->core, s, &after_ms)) {
        edge_rate_user_refuse(ctx->turn, ctx->core, s, ctx->id, EDGE_TOKEN_BUCKET_REQUEST, after_ms);
        return false;
    }
    if (!edge_watch_is_used(ctx->core)) {
        edge_hint_source_begin(ctx->core, ctx->turn->now);
    }
    unsigned checks = replace(ctx->core, s, ids, from->n_users);
    edge_rate_user_charge_watch(ctx->turn, ctx->core, s, checks);
    s->watch->n_requests++;
    s->watch->period = s->watch->period != 0 ? s->watch->period : ctx->turn->now.mono;
    return true;
}

/* Applies the presence updates that routers send, and sends `presence` events to the subscribers. */
#include "edge/presence/presence.h"

#include <stdlib.h>
#include <string.h>

#include "edge/common/metrics.h"
#include "edge/session/client_event.h"
#include "edge/session/core_state.h"
#include "edge/session/handlers.h"
#include "edge/session/hint_source.h"
#include "mesh/base/alloc.h"
#include "presence/permit.h"

/* ---- to clients ---- */

/* Returns the PRESENCE_MAY_* bits that say what this subscriber may see. A subscriber who hides their own last seen
 * time may not see other users' last seen times either. */
static unsigned permissions_of(edge_subscription *sub)
{
    bool hides = edge_watch_of(sub)->session->hides_last_seen;
    return sub->permissions & (hides ? (unsigned)PRESENCE_MAY_ONLINE : (unsigned)PRESENCE_MAY_ALL);
}

static bool is_reportable(const edge_core *core, const edge_subscription *sub)
{
    bool visible = (sub->permissions & PRESENCE_MAY_ONLINE) != 0;
    bool has_presence = sub->permissions == 0 || (sub->user->has_presence && (!visible || sub->user->state != 0));
    return has_presence && edge_watch_has_permissions(core, sub);
}

/* Marks a session as having presence updates for its client. The updates are sent in a later batch. */
static void queue_notify(edge_core *core, edge_watch *watch)
{
    watch->notify_queued = true;
    TAILQ_INSERT_TAIL(&core->watches->notify_queue, watch, notify_queue);
    core->watches->n_notify++;
}

static void mark_changed(edge_core *core, edge_subscription *sub)
{
    edge_watch *watch = edge_watch_of(sub);
    if (!is_reportable(core, sub)) {
        return;
    }
    sub->changed = true;
    if (!watch->notify_queued && !watch->slow) {
        queue_notify(core, watch);
    }
}

/* Fills `now` with the user's presence as this subscriber may see it. */
static void put_person(const edge_core *core, edge_subscription *sub, Client__PersonNow *now)
{
    const edge_watched_user *person = sub->user;
    unsigned may = permissions_of(sub);
    client__person_now__init(now);
    now->user = edge_client_event_bare(person->id);
    now->state = CLIENT__PRESENCE_STATE__PRESENCE_STATE_OFFLINE;
    if ((may & PRESENCE_MAY_ONLINE) != 0) {
        now->state = (Client__PresenceState)person->state;
        now->since_ms = person->since_s * UINT64_C(1000);
        const edge_status_message *status = edge_watch_status(core, person);
        if (status != NULL) {
            now->text = (char *)(uintptr_t)status->text;
            now->until_ms = status->until_ms;
        }
    }
    if ((may & PRESENCE_MAY_LAST_SEEN) != 0 && now->state == CLIENT__PRESENCE_STATE__PRESENCE_STATE_OFFLINE) {
        now->last_seen_ms = person->last_seen_s * UINT64_C(1000);
    }
}

/* Sends a `presence` event for the users in this subscription list whose presence has changed. With `all`, the event
 * includes every user whose presence is known. */
static void put_presence(const mesh_turn *turn, edge_core *core, edge_watch *watch, uint64_t id, bool all)
{
    Client__PersonNow *people = mesh_arena_alloc(turn->arena, (watch->n + 1u) * sizeof *people);
    Client__Presence presence = CLIENT__PRESENCE__INIT;
    presence.users = mesh_arena_alloc(turn->arena, (watch->n + 1u) * sizeof *presence.users);
    for (unsigned i = 0; i < watch->n; i++) {
        edge_subscription *sub = &watch->subs[i];
        if (is_reportable(core, sub) && (sub->changed || all)) {
            sub->delivered = true;
            put_person(core, sub, &people[i]);
            presence.users[presence.n_users++] = &people[i];
        }
        sub->changed = false;
    }
    Client__Event event = CLIENT__EVENT__INIT;
    event.id = id;
    event.body_case = CLIENT__EVENT__BODY_PRESENCE;
    event.presence = &presence;
    if (id != 0 || presence.n_users > 0) {
        mesh_stats_add(core->stats, EDGE_METRIC_PRESENCE, presence.n_users);
        edge_session_put(turn, core, watch->session, &event);
    }
}

/* Replaces the subscription list, and responds with every listed user whose presence is known. */
void edge_presence_watch(const edge_ctx *ctx, const Client__Watch *watch)
{
    if (!edge_watch_take(ctx, watch)) {
        return;
    }
    put_presence(ctx->turn, ctx->core, ctx->session->watch, ctx->id, true);
}

void edge_presence_privacy_changed(edge_core *core, edge_session *s)
{
    for (unsigned i = 0; s->watch != NULL && i < s->watch->n; i++) {
        if ((s->watch->subs[i].permissions & PRESENCE_MAY_LAST_SEEN) != 0) {
            mark_changed(core, &s->watch->subs[i]);
        }
    }
}

void edge_presence_resume(edge_core *core, edge_session *s)
{
    if (s->watch != NULL && s->watch->slow && edge_sendq_size(&s->queue) <= EDGE_HINTS_QUEUE_MAX) {
        s->watch->slow = false;
        queue_notify(core, s->watch);
    }
}

mesh_ms edge_presence_turn(const mesh_turn *turn, edge_core *core)
{
    edge_watch *watch;
    size_t n = edge_pacer_take(&core->watches->pacer, core->watches->n_notify, turn->now.mono);
    for (; n > 0 && (watch = TAILQ_FIRST(&core->watches->notify_queue)) != NULL; n--) {
        edge_watch_cancel_notify(core, watch);
        watch->slow = edge_sendq_size(&watch->session->queue) > EDGE_HINTS_QUEUE_MAX;
        /* Skip a client that reads too slowly. When its send queue has drained, edge_presence_resume schedules the
         * presence updates again. */
        if (!watch->slow) {
            put_presence(turn, core, watch, 0, false);
        }
    }
    return core->watches->n_notify == 0 ? MESH_NEVER : core->watches->pacer.next;
}

/* ---- from routers ---- */

static bool is_of(const edge_core *core, const edge_watched_user *person, mesh_peer router)
{
    return core->watches->slots[person->slot].router == router;
}

static void apply_permissions(edge_core *core, mesh_peer from, const Mesh__MayKnow *answer)
{
    const edge_session *s = edge_session_find(core, answer->session);
    edge_watch *watch = s != NULL ? s->watch : NULL;
    if (watch == NULL || watch->number != answer->number || answer->places.len != answer->may.len) {
        /* Ignore a response that is malformed, or that is for a list of presence subscriptions that the session no
         * longer has. */
        return;
    }
    for (size_t i = 0; i < answer->places.len; i++) {
        edge_subscription *sub = answer->places.data[i] < watch->n ? &watch->subs[answer->places.data[i]] : NULL;
        if (sub == NULL || !is_of(core, sub->user, from)) {
            continue;
        }
        bool same = sub->delivered && sub->permissions == answer->may.data[i];
        sub->known_round = core->watches->slots[sub->user->slot].round;
        sub->permissions = answer->may.data[i] & PRESENCE_MAY_ALL;
        sub->user->permissions = (sub->user->permissions | sub->permissions) & PRESENCE_MAY_ALL;
        if (!same) {
            /* The client needs an update: either the permissions have changed, or the client has not received this
             * user's presence yet. Clear `delivered`, so that `same` stays false until the update is sent, even if the
             * router repeats this response. */
            sub->delivered = false;
            mark_changed(core, sub);
        }
    }
}

/* Called when the visibility rules of user `id` have changed. Asks the router again what each of that user's
 * subscribers may see. */
static void invalidate_permissions(edge_core *core, mesh_peer from, const char *id)
{
    edge_watched_user *person = edge_watch_find(core, id);
    if (person == NULL || !is_of(core, person, from)) {
        return;
    }
    person->permissions = 0;
    for (edge_subscription *sub = edge_watch_newest(core, person); sub != NULL; sub = edge_watch_older(core, sub)) {
        edge_watch_request_permissions(core, sub);
    }
}

static bool are_same(const edge_status_message *status, const Mesh__PersonNow *now)
{
    return status == NULL ? now->text[0] == '\0'
                          : status->until_ms == now->until_ms && strcmp(status->text, now->text) == 0;
}

/* Stores the new presence. Returns the PRESENCE_MAY_* bits of the parts that have changed. */
static unsigned update(edge_core *core, edge_watched_user *person, const Mesh__PersonNow *now)
{
    bool same_status = are_same(edge_watch_status(core, person), now);
    bool same = person->state == now->state && person->since_s == now->since_ms / 1000 && same_status;
    unsigned changed =
        !person->has_presence
            ? (unsigned)PRESENCE_MAY_ALL
            : (same ? 0u : (unsigned)PRESENCE_MAY_ONLINE) |
                  (person->last_seen_s == now->last_seen_ms / 1000 ? 0u : (unsigned)PRESENCE_MAY_LAST_SEEN);
    person->has_presence = true;
    person->state = now->state & 0xfu;
    person->since_s = (uint32_t)(now->since_ms / 1000);
    person->last_seen_s = (uint32_t)(now->last_seen_ms / 1000);
    if (!same_status) {
        edge_watch_set_status(core, person, now->text, now->until_ms);
    }
    return changed;
}

static void apply_presence(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__PersonNow *now)
{
    edge_watched_user *person = edge_watch_find(core, now->user);
    if (person == NULL) {
        edge_watch_stray(turn, core, from, now->user);
        return;
    }
    if (!is_of(core, person, from)) {
        return;
    }
    unsigned changed = update(core, person, now);
    for (edge_subscription *sub = edge_watch_newest(core, person); sub != NULL; sub = edge_watch_older(core, sub)) {
        sub->delivered = sub->delivered && (changed & permissions_of(sub)) == 0;
        if (!sub->delivered) {
            mark_changed(core, sub);
        }
    }
    person->permissions |= now->state != 0 ? PRESENCE_MAY_ONLINE : 0;
    person->permissions |= now->last_seen_ms != 0 ? PRESENCE_MAY_LAST_SEEN : 0;
    edge_watch_check(core, person);
}

void edge_presence_take(const mesh_turn *turn, edge_core *core, mesh_peer from, const Mesh__Hints *hints)
{
    if (core->watches->users == NULL) {
        return;
    }
    for (size_t i = 0; i < hints->n_may_know; i++) {
        apply_permissions(core, from, hints->may_know[i]);
    }
    for (size_t i = 0; i < hints->n_again; i++) {
        invalidate_permissions(core, from, hints->again[i]);
    }
    for (size_t i = 0; i < hints->n_people; i++) {
        apply_presence(turn, core, from, hints->people[i]);
    }
}

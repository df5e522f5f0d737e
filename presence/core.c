/* Presence state machine for the users whose slots a router owns. router/presence/presence.c reports whether each user
 * has active, idle or no sessions, calls presence_core_turn after handling messages, and collects the state changes.
 *
 * Timed transitions are scheduled on a timer wheel with one bucket per BUCKET_MS. The wheel spans more than the
 * longest timeout, so a bucket never holds timers for a later revolution. */
#include "presence/core.h"

#include <assert.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"

#define BUCKET_MS 250
#define BUCKETS 16384

static_assert((BUCKETS - 1) * BUCKET_MS > PRESENCE_AWAY_MAX, "the wheel must span more than the longest timeout");

LIST_HEAD(bucket, presence_user);
TAILQ_HEAD(user_list, presence_user);
TAILQ_HEAD(left_list, presence_user);

struct presence_core {
    const mesh_hash_key *key;
    mesh_ms away_ms;
    presence_index *users;
    struct user_list changes;
    struct left_list left;
    /* For each slot, the earliest time at which a user can be marked as offline. After this router takes over a slot,
     * or after its event loop pauses, it needs a grace period to learn which users are connected. MESH_NEVER if this
     * router does not own the slot. */
    mesh_ms known_at[MESH_SLOTS];
    mesh_ms called_at;
    mesh_ms tick; /* current position of the timer wheel; all earlier buckets are empty */
    size_t timed;
    struct bucket wheel[BUCKETS];
};

presence_core *presence_core_new(const mesh_hash_key *key, mesh_ms away_ms, mesh_ms now)
{
    assert(away_ms <= PRESENCE_AWAY_MAX);
    presence_core *core = mesh_alloc(sizeof *core);
    core->key = key;
    core->away_ms = away_ms;
    core->users = presence_index_new(key, offsetof(presence_user, id));
    core->called_at = now;
    core->tick = now / BUCKET_MS;
    TAILQ_INIT(&core->changes);
    TAILQ_INIT(&core->left);
    for (size_t i = 0; i < MESH_SLOTS; i++) {
        core->known_at[i] = MESH_NEVER;
    }
    return core;
}

static presence_user *user_of(presence_item *item)
{
    return (presence_user *)(void *)item; /* item is the first member */
}

void presence_core_destroy(presence_core **core_p)
{
    presence_core *core = *core_p;
    for (presence_item *next, *item = presence_index_next(core->users, NULL); item != NULL; item = next) {
        next = presence_index_next(core->users, item);
        presence_index_remove(core->users, item);
        free(item);
    }
    presence_index_destroy(&core->users);
    free(core);
    *core_p = NULL;
}

/* ---- state transitions ---- */

static void stop_timer(presence_core *core, presence_user *user)
{
    if (user->timed) {
        LIST_REMOVE(user, timer);
        user->timed = false;
        core->timed--;
    }
}

static void forget_leaving(presence_core *core, presence_user *user)
{
    if (user->left) {
        TAILQ_REMOVE(&core->left, user, leaving);
        user->left = false;
    }
}

static void start_timer(presence_core *core, presence_user *user, mesh_ms at)
{
    stop_timer(core, user);
    if (at == MESH_NEVER) {
        return;
    }
    mesh_ms tick = mesh_later((at + BUCKET_MS - 1) / BUCKET_MS, core->tick);
    /* Limit the bucket to the wheel's span. A timer with a later deadline fires early, and update_state then
     * schedules it again. */
    tick = mesh_earlier(tick, core->tick + BUCKETS - 1);
    /* Timers are started only for users who are not offline. Remove the user from the queue of users who went offline,
     * in case they have just reconnected. */
    forget_leaving(core, user);
    LIST_INSERT_HEAD(&core->wheel[tick % BUCKETS], user, timer);
    user->timed = true;
    core->timed++;
}

static void set_state(presence_core *core, presence_user *user, presence_state state, mesh_ms since)
{
    if (user->state == state) {
        return;
    }
    if (state == PRESENCE_OFFLINE && user->state != PRESENCE_UNKNOWN && !user->left) {
        stop_timer(core, user);
        user->left = true;
        TAILQ_INSERT_TAIL(&core->left, user, leaving);
    }
    user->state = state;
    user->since = since;
    presence_core_requeue(core, user);
}

/* Returns the time at which a user without sessions (PRESENCE_GONE) becomes offline. Two grace periods must both
 * have ended: one starts when the user disconnects, and the other when this router takes over the user's slot or
 * stalls. */
static mesh_ms offline_at(const presence_core *core, const presence_user *user)
{
    mesh_ms grace =
        user->disconnected_at == PRESENCE_LONG_AGO ? user->disconnected_at : user->disconnected_at + PRESENCE_GRACE_MS;
    return mesh_later(grace, core->known_at[user->slot]);
}

static mesh_ms away_at(const presence_core *core, const presence_user *user)
{
    return user->active_at == PRESENCE_LONG_AGO ? user->active_at : user->active_at + core->away_ms;
}

/* Recomputes the user's state and schedules the next timed transition. */
static void update_state(presence_core *core, presence_user *user, mesh_ms now)
{
    mesh_ms due = MESH_NEVER;
    if (user->fact == PRESENCE_ACTIVE) {
        set_state(core, user, PRESENCE_ONLINE, now);
    } else if (user->fact == PRESENCE_OPEN && away_at(core, user) > now) {
        set_state(core, user, PRESENCE_ONLINE, now);
        due = away_at(core, user);
    } else if (user->fact == PRESENCE_OPEN) {
        set_state(core, user, PRESENCE_AWAY, now);
    } else if (user->state == PRESENCE_OFFLINE) {
        /* Keep an offline user offline. offline_at can move into the future again after a stall of this router. */
        return;
    } else if (offline_at(core, user) > now) {
        due = offline_at(core, user);
    } else {
        set_state(core, user, PRESENCE_OFFLINE, user->disconnected_at);
        user->active_at = PRESENCE_LONG_AGO;
    }
    start_timer(core, user, due);
}

/* ---- users ---- */

presence_user *presence_core_find(const presence_core *core, const char *id)
{
    return user_of(presence_index_get(core->users, id));
}

presence_user *presence_core_get(presence_core *core, const char *id, mesh_ms now)
{
    presence_user *user = presence_core_find(core, id);
    if (user == NULL) {
        size_t size = strlen(id) + 1;
        user = mesh_alloc(mesh_max(offsetof(presence_user, id) + size, sizeof *user));
        memcpy(user->id, id, size);
        user->slot = mesh_id_slot(core->key, id);
        user->active_at = user->disconnected_at = user->since = PRESENCE_LONG_AGO;
        presence_index_put(core->users, &user->item);
        update_state(core, user, now);
    }
    return user;
}

void presence_core_release(presence_core *core, presence_user *user)
{
    bool owned = presence_core_owns(core, user);
    /* true if the user is connected, or has disconnected but is not offline yet */
    bool here = user->fact != PRESENCE_GONE || user->state > PRESENCE_OFFLINE;
    if (user->watched != NULL || user->left || (owned && here)) {
        return;
    }
    stop_timer(core, user);
    if (user->changed) {
        TAILQ_REMOVE(&core->changes, user, change);
    }
    presence_index_remove(core->users, &user->item);
    free(user);
}

size_t presence_core_count(const presence_core *core)
{
    return presence_index_size(core->users);
}

presence_user *presence_core_next(presence_core *core, presence_user *after)
{
    return user_of(presence_index_next(core->users, after != NULL ? &after->item : NULL));
}

/* ---- session activity reported by the router ---- */

void presence_core_set(presence_core *core, const char *id, presence_fact fact, mesh_ms at, mesh_ms now)
{
    presence_user *user = fact == PRESENCE_GONE ? presence_core_find(core, id) : presence_core_get(core, id, now);
    if (user == NULL || (fact == PRESENCE_GONE && user->fact == PRESENCE_GONE)) {
        return;
    }
    if (user->fact == PRESENCE_ACTIVE && fact != PRESENCE_ACTIVE) {
        user->active_at = now;
    } else if (fact == PRESENCE_OPEN) {
        user->active_at = mesh_later(user->active_at, at);
    }
    user->disconnected_at = fact == PRESENCE_GONE ? at : PRESENCE_LONG_AGO;
    user->fact = fact;
    update_state(core, user, now);
}

void presence_core_ring(presence_core *core, const bool own[MESH_SLOTS], mesh_ms now)
{
    for (size_t i = 0; i < MESH_SLOTS; i++) {
        if (own[i] != (core->known_at[i] != MESH_NEVER)) {
            core->known_at[i] = own[i] ? now + PRESENCE_GRACE_MS : MESH_NEVER;
        }
    }
}

bool presence_core_owns(const presence_core *core, const presence_user *user)
{
    return core->known_at[user->slot] != MESH_NEVER;
}

size_t presence_core_sweep(presence_core *core, size_t from, size_t max, presence_visit *visit, void *arg, mesh_ms now)
{
    size_t end = mesh_min(from + max, presence_index_chains(core->users));
    for (size_t i = from; i < end; i++) {
        for (presence_item *next, *item = presence_index_chain(core->users, i); item != NULL; item = next) {
            next = item->chained;
            update_state(core, user_of(item), now);
            visit(arg, user_of(item));
        }
    }
    return end < presence_index_chains(core->users) ? end : 0;
}

/* ---- timers and state changes ---- */

/* Detects a stall of this router: more than PRESENCE_PAUSE_MS has passed since the previous call. Users may have
 * reconnected during the stall, and the router has not processed those sessions yet. The router therefore waits
 * PRESENCE_GRACE_MS before it marks any user as offline. */
static void handle_stall(presence_core *core, mesh_ms now)
{
    for (size_t i = 0; i < MESH_SLOTS && now - core->called_at > PRESENCE_PAUSE_MS; i++) {
        if (core->known_at[i] != MESH_NEVER) {
            core->known_at[i] = now + PRESENCE_GRACE_MS;
        }
    }
    core->called_at = now;
}

mesh_ms presence_core_turn(presence_core *core, size_t max, mesh_ms now)
{
    handle_stall(core, now);
    mesh_ms last = now / BUCKET_MS;
    while (core->tick <= last && max > 0) {
        presence_user *user = LIST_FIRST(&core->wheel[core->tick % BUCKETS]);
        if (core->timed == 0) {
            core->tick = last + 1;
        } else if (user == NULL) {
            core->tick++;
        } else {
            stop_timer(core, user);
            update_state(core, user, now);
            max--;
        }
    }
    return core->tick <= last ? now : core->timed > 0 ? core->tick * BUCKET_MS : MESH_NEVER;
}

presence_waiting presence_core_waiting(const presence_core *core)
{
    const presence_user *user = TAILQ_FIRST(&core->changes);
    return user == NULL ? PRESENCE_WAITING_NONE : user->urgent ? PRESENCE_WAITING_URGENT : PRESENCE_WAITING_SOME;
}

presence_user *presence_core_take(presence_core *core, bool urgent)
{
    presence_user *user = TAILQ_FIRST(&core->changes);
    if (user == NULL || (urgent && !user->urgent)) {
        return NULL;
    }
    TAILQ_REMOVE(&core->changes, user, change);
    user->changed = user->urgent = false;
    return user;
}

presence_user *presence_core_take_left(presence_core *core)
{
    presence_user *user = TAILQ_FIRST(&core->left);
    if (user != NULL) {
        forget_leaving(core, user);
    }
    return user;
}

void presence_core_requeue(presence_core *core, presence_user *user)
{
    if (!user->changed) {
        user->changed = true;
        TAILQ_INSERT_TAIL(&core->changes, user, change);
    }
}

void presence_core_queue_urgent(presence_core *core, presence_user *user)
{
    if (user->changed) {
        TAILQ_REMOVE(&core->changes, user, change);
    }
    user->changed = user->urgent = true;
    TAILQ_INSERT_HEAD(&core->changes, user, change);
}

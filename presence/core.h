/* Presence (online status) as a pure state machine: it takes facts and the time, and produces state changes. The router
 * that owns a user's slot calls it. It knows nothing about edges, stores or messages.
 *
 * A fact summarizes all sessions of a user:
 *   ACTIVE  at least one session is visible and in use
 *   OPEN    a session is open, but none is in use
 *   GONE    there is no session; background sessions do not count
 *
 * The resulting state is:
 *   online   while ACTIVE, and for away_ms afterwards while OPEN
 *   away     while OPEN otherwise, so a reconnect alone does not make a user online
 *   offline  after being GONE for PRESENCE_GRACE_MS; the state is unchanged until then, which hides reconnects
 *
 * Unknown is different from offline. A router that has just taken over a slot does not know its sessions yet, so a user
 * without sessions is unknown until the grace period has passed. The same applies to all slots after the router
 * stalls. */
#ifndef PRESENCE_CORE_H
#define PRESENCE_CORE_H

#include <sys/queue.h>

#include "mesh/base/clock.h"
#include "mesh/base/id.h"
#include "presence/index.h"

#define PRESENCE_GRACE_MS 15000
/* A longer gap between calls into this module means that the router stalled. */
#define PRESENCE_PAUSE_MS 2000
#define PRESENCE_AWAY_MAX 3600000 /* maximum away_ms */

typedef enum presence_state { PRESENCE_UNKNOWN, PRESENCE_OFFLINE, PRESENCE_AWAY, PRESENCE_ONLINE } presence_state;

typedef enum presence_fact { PRESENCE_GONE, PRESENCE_OPEN, PRESENCE_ACTIVE } presence_fact;

typedef struct presence_user {
    presence_item item; /* entry in the index by ID */
    union {
        LIST_ENTRY(presence_user) timer; /* link in the timer wheel, while `timed` is set */
        /* Link in the queue of users who went offline (presence_core_take_left). A user in that queue has no timer,
         * so the two links share memory. */
        TAILQ_ENTRY(presence_user) leaving;
    };
    TAILQ_ENTRY(presence_user) change; /* link in the queue of state changes, while `changed` is set */
    struct router_watched *watched;    /* the router's subscriptions to this user; NULL if none */
    mesh_ms active_at;                 /* last activity; PRESENCE_LONG_AGO if none since connecting */
    mesh_ms disconnected_at;           /* when the user's last session ended */
    mesh_ms since;                     /* time of the last state change */
    mesh_slot slot;
    presence_fact fact : 2;
    presence_state state : 2;
    bool timed : 1, changed : 1, urgent : 1;
    bool left : 1; /* in the queue of users who went offline */
    char id[];     /* stored inline to save memory: there may be a million users */
} presence_user;

#define PRESENCE_LONG_AGO INT64_MIN

typedef struct presence_core presence_core;

/* Creates a core that owns no slots yet. `key` is the cluster's hash key and is borrowed. `away_ms` is the idle time
 * after which a connected user is shown as away. */
presence_core *presence_core_new(const mesh_hash_key *key, mesh_ms away_ms, mesh_ms now);
void presence_core_destroy(presence_core **core_p); /* requires that no user has watchers */

/* ---- session activity reported by the router ---- */
/* Records whether the user is ACTIVE, OPEN (connected but idle) or GONE (no sessions). Recording the same value again
 * changes nothing. For OPEN, `at` is the time at which a session was last active, or PRESENCE_LONG_AGO. For GONE, `at`
 * is the last time that any session was known to be alive. */
void presence_core_set(presence_core *core, const char *id, presence_fact fact, mesh_ms at, mesh_ms now);
/* Applies a ring change: the caller now owns the slots for which `own` is true. The state of a user in any other slot
 * becomes unknown. The caller should soon run presence_core_sweep over all users, and release each user that it no
 * longer owns. */
void presence_core_ring(presence_core *core, const bool own[MESH_SLOTS], mesh_ms now);
bool presence_core_owns(const presence_core *core, const presence_user *user);

/* ---- users ---- */
presence_user *presence_core_find(const presence_core *core, const char *id);       /* NULL if not tracked */
presence_user *presence_core_get(presence_core *core, const char *id, mesh_ms now); /* adds the user if missing */
/* Frees the user if all of these hold, and otherwise does nothing:
 * - The user is offline, unknown or in a slot that this core does not own.
 * - The user has no watchers.
 * - The user is not in the queue of users who went offline (presence_core_take_left). */
void presence_core_release(presence_core *core, presence_user *user);
size_t presence_core_count(const presence_core *core);
/* Incremental scan: recomputes the state of a batch of users and calls `visit` for each. `visit` may release the user.
 * The batch is `max` hash chains, which average at most two users each. Start with from = 0. Returns the next value of
 * `from`, or 0 when all users have been visited. */
typedef void presence_visit(void *arg, presence_user *user);
size_t presence_core_sweep(presence_core *core, size_t from, size_t max, presence_visit *visit, void *arg, mesh_ms now);
/* Iterates over all users in no particular order, returning NULL at the end. The user returned last may be released. */
presence_user *presence_core_next(presence_core *core, presence_user *after);

/* ---- timers and state changes ---- */
/* Processes due timers for at most `max` users. Returns the deadline for the next call. */
mesh_ms presence_core_turn(presence_core *core, size_t max, mesh_ms now);
typedef enum presence_waiting {
    PRESENCE_WAITING_NONE,
    PRESENCE_WAITING_SOME,
    PRESENCE_WAITING_URGENT
} presence_waiting;
/* reports whether state changes are queued, and whether the first is urgent */
presence_waiting presence_core_waiting(const presence_core *core);
/* Dequeues a user whose state has changed, or returns NULL. If `urgent` is set, returns only users marked as urgent by
 * presence_core_queue_urgent. */
presence_user *presence_core_take(presence_core *core, bool urgent);
void presence_core_queue_urgent(presence_core *core,
                                /* Moves the user to the front of the change queue and marks the user as urgent, even
                                 * if the state has not changed. */
                                presence_user *user);
/* Dequeues a user who went offline, or returns NULL. Each transition to offline is returned at most once. A user is not
 * freed while in this queue. */
presence_user *presence_core_take_left(presence_core *core);
/* puts the user back at the end of the queue of state changes */
void presence_core_requeue(presence_core *core, presence_user *user);

#endif

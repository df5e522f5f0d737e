/* Presence subscriptions. Each session has one watch list, which names the users whose presence it wants. The edge
 * subscribes at the routers that own those users. edge/presence/presence.h handles the updates that the routers
 * send.
 *
 * For each subscription, the router reports the permissions: which parts of the presence the subscriber may see.
 * When a list has new users, the edge sends one batch of subscriptions per router. If a router may have lost
 * subscriptions, or the edge may have missed updates, the edge subscribes to the affected users again. That work is
 * spread over one second, and clients keep showing the last values in the meantime.
 *
 * A downgrade is a request to the router to send fewer parts of a user's presence, or none. The edge sends a downgrade
 * when the user has no subscribers left on this edge, or when the remaining subscribers may see fewer parts than the
 * router is sending. */
#ifndef EDGE_WATCH_H
#define EDGE_WATCH_H

#include "edge/common/pacer.h"
#include "edge/session/ctx.h"
#include "presence/index.h"

#define EDGE_WATCH_MAX 200  /* maximum users in one watch list */
#define EDGE_WATCH_TIMES 20 /* maximum `watch` requests from one client per EDGE_WATCH_PERIOD_MS */
#define EDGE_WATCH_PERIOD_MS 10000
/* Maximum number of watch lists sent to routers per EDGE_WATCH_TICK_MS. The edge exceeds it if that is necessary to
 * resubscribe all lists within one second. */
#define EDGE_WATCH_PER_TICK 256
#define EDGE_WATCH_TICK_MS 20
/* Interval between batches of downgrades. A downgrade asks a router to send fewer parts of a user's presence, or
 * none. */
#define EDGE_WATCH_DOWNGRADE_MS 250
#define EDGE_WATCH_DOWNGRADE_BATCH 20000 /* maximum users in one such batch */
#define EDGE_WATCH_LISTS (1u << 24)      /* maximum number of lists on one edge (asserted) */

/* Identifies a subscription by the index of its watch list and its position in that list; 0 means none. This number is
 * half the size of a pointer, which matters with millions of subscriptions. */
typedef uint32_t edge_subscription_number;

typedef struct edge_watched_user { /* a user with subscribers on this edge */
    presence_item item;
    edge_subscription_number newest; /* Head of the linked list of all subscriptions to this user. */
    uint32_t since_s, last_seen_s;
    mesh_slot slot;
    /* A Mesh__PresenceState. It is NONE if the state is unknown, or if no subscriber on this edge may see it. */
    uint8_t state : 4;
    uint8_t permissions : 4; /* PRESENCE_MAY_* bits: the parts of the presence that the router sends to this edge */
    bool has_presence : 1;   /* the router has sent the user's presence */
    /* The user is in edge_watches.downgrades, the queue of subscriptions to reduce or end at the router. */
    bool downgrade_due : 1;
    bool has_status : 1; /* has a status message; see edge_watch_status */
    char id[];
} edge_watched_user;

/* A status message. Few users have one, so it is stored outside edge_watched_user. */
typedef struct edge_status_message {
    uint64_t until_ms;
    char text[];
} edge_status_message;

typedef struct edge_subscription { /* one session's subscription to one user */
    edge_watched_user *user;
    edge_subscription_number older, newer; /* other subscriptions to the same user */
    /* Shows whether `permissions` is still valid: it is while this value equals edge_watch_slot.round of the watched
     * user's slot. Set when the router reports the permissions; 0 until then. */
    uint16_t known_round;
    uint16_t requested_round; /* the value of edge_watch_slot.round when `permissions` was last requested */
    uint8_t position;         /* position in the watch list */
    uint8_t permissions;      /* PRESENCE_MAY_* bits: what the subscriber may see */
    bool delivered;           /* the client has received the current value */
    bool changed;             /* an update must be sent to the client */
} edge_subscription;

typedef struct edge_watch { /* the watch list of one session */
    edge_session *session;
    TAILQ_ENTRY(edge_watch) subscribe_queue; /* linked while subscribe_queued is true */
    TAILQ_ENTRY(edge_watch) notify_queue;    /* linked while notify_queued is true */
    /* Serial number of this list within its session, starting at 1. Routers repeat the number in their responses, so
     * the edge can ignore a response for a list that the client has since replaced. */
    uint32_t number;
    uint32_t index; /* index in edge_watches.lists */
    uint16_t n;
    bool subscribe_queued, notify_queued;
    /* ask the routers to send the presence of every listed user, even if they have sent it before */
    bool resend_all;
    bool slow; /* updates are deferred because the send queue is too long */
    uint8_t n_requests;
    /* Start of the current rate limit period. `n_requests` counts the `watch` requests in that period. */
    mesh_ms period;
    edge_subscription subs[];
} edge_watch;

TAILQ_HEAD(edge_watch_list, edge_watch);

/* Subscription state for one slot of the hash ring. A slot is a group of users that one router owns.
 *
 * `round` is a generation counter. The permissions that the router has reported for these users are valid only while
 * the counter is unchanged. The edge increments the counter when the slot moves to another router, or when a frame
 * that might have changed permissions is lost. One increment invalidates all of the slot's permissions, without
 * scanning the subscriptions. */
typedef struct edge_watch_slot {
    mesh_peer router; /* MESH_NO_PEER if none is up */
    uint16_t round;   /* incremented to invalidate the cached permissions; starts at 1 */
    uint32_t n_users; /* watched users in this slot */
} edge_watch_slot;

typedef union edge_watch_place {
    edge_watch *watch;
    uintptr_t next_free; /* index of the next unused entry; 0 ends the free list */
} edge_watch_place;

typedef struct edge_watches { /* all presence subscriptions; one per edge core, unused if presence is disabled */
    presence_index *users;
    mesh_table *statuses;    /* edge_status_message by user ID */
    edge_watch_place *lists; /* all watch lists, indexed from 1 */
    uint32_t n_lists, free_list;
    edge_watch_slot *slots;
    /* True if the permissions of any watched user have been invalidated since the last call of
     * edge_watch_resubscribe. */
    bool invalidated;
    struct edge_watch_list subscribe_queue; /* lists to send to routers */
    struct edge_watch_list notify_queue;    /* lists with updates for their client */
    size_t n_subscribe, n_notify, per_tick;
    edge_watched_user **downgrades; /* users whose subscription at the router must be reduced or ended */
    size_t n_downgrades, cap_downgrades;
    mesh_ms next_subscribe, next_downgrade;
    edge_pacer pacer; /* limits how fast the lists in `notify_queue` are delivered */
} edge_watches;

void edge_watch_init(edge_core *core);
void edge_watch_fini(edge_core *core); /* all sessions must have been freed */

/* Replaces the subscription list of the session. Responds with an error and returns false if the list is rejected. */
bool edge_watch_take(const edge_ctx *ctx, const Client__Watch *watch);
void edge_watch_forget(edge_core *core, edge_session *s);                  /* removes the watch list of s */
edge_watched_user *edge_watch_find(const edge_core *core, const char *id); /* NULL if the user is not watched */
void edge_watch_remove(edge_core *core, edge_watched_user *person);        /* the user must have no subscribers */
edge_watch *edge_watch_of(edge_subscription *sub);
/* Returns true if sub->permissions is still valid, which means that it has not been invalidated since the router
 * reported it. See edge_watch_slot. */
bool edge_watch_has_permissions(const edge_core *core, const edge_subscription *sub);
/* Requests the subscriber's permissions from the router. */
void edge_watch_request_permissions(edge_core *core, edge_subscription *sub);
/* Schedules a downgrade if one is needed. A downgrade asks the router to send fewer parts of this user's presence, or
 * none. It is needed if the user has no subscribers left on this edge, or if the router sends more than the remaining
 * subscribers may see. */
void edge_watch_check(edge_core *core, edge_watched_user *person);

/* ---- subscriber index and status messages: edge/presence/watch_index.c ---- */
/* Gives the watch list an index in edge_watches.lists. Call this before adding subscriptions to the list. */
void edge_watch_assign_index(edge_core *core, edge_watch *watch);
/* Releases the watch list's index in edge_watches.lists. Call this after removing the list's subscriptions. */
void edge_watch_free_index(edge_core *core, edge_watch *watch);
/* Returns the newest subscription to a user, or NULL. */
edge_subscription *edge_watch_newest(const edge_core *core, const edge_watched_user *person);
/* Returns the next older subscription to the same user, or NULL. */
edge_subscription *edge_watch_older(const edge_core *core, const edge_subscription *sub);
void edge_watch_link(edge_core *core, edge_subscription *sub);
void edge_watch_unlink(edge_core *core, edge_subscription *sub);
/* Returns the user's status message, or NULL. */
const edge_status_message *edge_watch_status(const edge_core *core, const edge_watched_user *person);
/* Sets the user's status message; an empty text removes it. */
void edge_watch_set_status(edge_core *core, edge_watched_user *person, const char *text, uint64_t until_ms);

/* ---- messages to routers ---- */
void edge_watch_queue(edge_core *core, edge_watch *watch); /* queues the list to be sent to routers */
/* Moves each subscription to the router that now owns the watched user. Call this after a ring or link change. */
void edge_watch_update_routers(edge_core *core);
/* Called when this edge has missed a frame from `router`. That frame may have changed what subscribers are allowed to
 * see, so this invalidates all presence permissions that the router has reported. */
void edge_watch_missed(edge_core *core, mesh_peer router);
/* Call this when a router has taken over slots of the hash ring. Invalidates the cached presence permissions of the
 * users in those slots. `gained` is the bitmap Hints.gained_slots. If the bitmap has the wrong size, all of the
 * router's slots are invalidated. */
void edge_watch_gained(edge_core *core, mesh_peer router, mesh_slice gained);
/* renews all subscriptions whose permissions were invalidated */
void edge_watch_resubscribe(edge_core *core);
bool edge_watch_uses(const edge_core *core, mesh_peer router); /* whether this router owns a watched user */
bool edge_watch_is_used(const edge_core *core);                /* whether any user is watched */
/* Called when a router sends the presence of a user that no session on this edge watches. Unsubscribes from that
 * user. */
void edge_watch_stray(const mesh_turn *turn, edge_core *core, mesh_peer router, const char *id);
/* sends queued subscription changes; returns the next deadline */
mesh_ms edge_watch_turn(const mesh_turn *turn, edge_core *core);

/* removes `watch` from the queue of sessions that have presence updates for their client */
void edge_watch_cancel_notify(edge_core *core, edge_watch *watch);

#endif

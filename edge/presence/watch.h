/* Presence subscriptions. Each session has one watch list of users, and the edge subscribes at the routers that own
 * them. Updates arrive in hint frames and are handled by edge/presence/presence.h.
 *
 * For each subscription, the router reports what the subscriber may see. Users who are new in a list are requested in
 * one batch per router. If router state or updates may have been lost, the edge resubscribes to all users, spread over
 * one second; meanwhile clients keep showing the last values.
 *
 * A downgrade tells the router to send less of a user's presence, or none. The edge sends one when the user has no
 * subscribers left on this edge, or when the remaining subscribers may see less than before. */
#ifndef EDGE_WATCH_H
#define EDGE_WATCH_H

#include "edge/common/pacer.h"
#include "edge/session/ctx.h"
#include "presence/index.h"

#define EDGE_WATCH_MAX 200  /* maximum users in one watch list */
#define EDGE_WATCH_TIMES 20 /* lists that a client may send per EDGE_WATCH_PERIOD_MS */
#define EDGE_WATCH_PERIOD_MS 10000
#define EDGE_WATCH_PER_TICK 256 /* lists sent to routers per tick */
#define EDGE_WATCH_TICK_MS 20
#define EDGE_WATCH_DOWNGRADE_MS 250      /* interval between batches of downgrades */
#define EDGE_WATCH_DOWNGRADE_BATCH 20000 /* maximum users in one batch of downgrades */
#define EDGE_WATCH_LISTS (1u << 24)      /* maximum number of lists on one edge (asserted) */

/* Identifies a subscription by the index of its list and its position in that list; 0 means none. It is half the size
 * of a pointer, which matters with millions of subscriptions. */
typedef uint32_t edge_subscription_number;

typedef struct edge_watched_user { /* a user with subscribers on this edge */
    presence_item item;
    edge_subscription_number newest; /* head of the list of subscriptions */
    uint32_t since_s, last_seen_s;
    mesh_slot slot;
    uint8_t state : 4;       /* Mesh__PresenceState; NONE if unknown, or hidden from all subscribers here */
    uint8_t permissions : 4; /* PRESENCE_MAY_* bits that the router assumes for this edge */
    bool has_presence : 1;   /* the router has sent the user's presence */
    bool downgrade_due : 1;  /* listed in edge_watches.downgrades */
    bool has_status : 1;     /* has a status message; see edge_watch_status */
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
    /* the slot's round (see edge_watch_slot) when the router reported `permissions`; 0: never */
    uint16_t known_round;
    uint16_t requested_round; /* the slot's round when `permissions` was last requested from the router */
    uint8_t position;         /* position in the watch list */
    uint8_t permissions;      /* PRESENCE_MAY_* bits: what the subscriber may see */
    bool delivered;           /* the client has received the current value */
    bool changed;             /* an update must be sent to the client */
} edge_subscription;

typedef struct edge_watch { /* the watch list of one session */
    edge_session *session;
    TAILQ_ENTRY(edge_watch) subscribe_queue; /* linked while subscribe_queued is true */
    TAILQ_ENTRY(edge_watch) notify_queue;    /* linked while notify_queued is true */
    uint32_t number;                         /* sequence number among the session's lists, from 1 */
    uint32_t index;                          /* index in edge_watches.lists */
    uint16_t n;
    bool subscribe_queued, notify_queued;
    bool resend_all; /* also request presence that the router has already sent */
    bool slow;       /* updates are deferred because the send queue is too long */
    uint8_t n_requests;
    mesh_ms period; /* start of the rate limit period; `n_requests` counts the `watch` requests in it */
    edge_subscription subs[];
} edge_watch;

TAILQ_HEAD(edge_watch_list, edge_watch);

/* Each slot has a counter, `round`. The permissions that a router reports are valid only while this counter is
 * unchanged. The edge increments it when the slot moves to another router, or when a missed frame might have changed
 * permissions. Invalidation thus takes constant time per slot; each list is scanned only when it is resubscribed. */
typedef struct edge_watch_slot {
    mesh_peer router; /* MESH_NO_PEER if none is up */
    uint16_t round;   /* starts at 1 */
    uint32_t n_users; /* watched users in this slot */
} edge_watch_slot;

typedef union edge_watch_place {
    edge_watch *watch;
    uintptr_t next_free; /* 0 ends the free list */
} edge_watch_place;

typedef struct edge_watches { /* all presence subscriptions; one per edge core, unused if presence is disabled */
    presence_index *users;
    mesh_table *statuses;    /* edge_status_message by user ID */
    edge_watch_place *lists; /* all watch lists, indexed from 1 */
    uint32_t n_lists, free_list;
    edge_watch_slot *slots;
    struct edge_watch_list subscribe_queue; /* lists to send to routers */
    struct edge_watch_list notify_queue;    /* lists with updates for their client */
    size_t n_subscribe, n_notify, per_tick;
    edge_watched_user **downgrades; /* users with a pending downgrade */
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
/* Returns true if sub->permissions is up to date: the router has reported it since the permissions for the watched
 * user's slot were last invalidated. */
bool edge_watch_has_permissions(const edge_core *core, const edge_subscription *sub);
/* Requests the subscriber's permissions from the router. */
void edge_watch_request_permissions(edge_core *core, edge_subscription *sub);
/* Schedules a downgrade, which tells the router to send less or none of this user's presence. It is needed if the user
 * has no subscribers left on this edge, or if they may see less than the router assumes. */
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
void edge_watch_owners(edge_core *core);                   /* call after a ring or link change */
/* Invalidates the permissions that this router has reported. Called when one of its frames was lost. */
void edge_watch_missed(edge_core *core, mesh_peer router);
void edge_watch_resubscribe(edge_core *core);                  /* resubscribes wherever permissions are invalid */
bool edge_watch_uses(const edge_core *core, mesh_peer router); /* whether this router owns a watched user */
bool edge_watch_is_used(const edge_core *core);                /* whether any user is watched */
/* Unsubscribes from a user that no session here watches, after the router has sent that user's presence anyway. */
void edge_watch_stray(const mesh_turn *turn, edge_core *core, mesh_peer router, const char *id);
mesh_ms edge_watch_turn(const mesh_turn *turn, edge_core *core); /* returns the next deadline */

/* cancels the list's pending delivery to its client */
void edge_watch_cancel_notify(edge_core *core, edge_watch *watch);

#endif

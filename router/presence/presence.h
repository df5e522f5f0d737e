/* Presence: sends the online status of watched users to the edges of their watchers. The router does not persist it:
 * after a restart, sessions attach again and edges resubscribe.
 *
 * presence/core.h decides who is online. This module feeds it session activity and publishes changes in the frames
 * of router/presence/hints.h, every ROUTER_PRESENCE_MS or less often under overload. The initial state for a new
 * subscription goes out with the next frame. router/presence/watch.h handles presence visibility.
 *
 * An edge receives only data that at least one of its clients watches and is permitted to see. Updates about a user
 * are suspended:
 * - from the start of a change to the user's visibility until the edge has resubscribed;
 * - while the user's state is unknown, which is different from offline.
 *
 * With `cluster.presence = off`, all of this is disabled and core->presence is NULL. */
#ifndef ROUTER_PRESENCE_H
#define ROUTER_PRESENCE_H

#include "presence/core.h"
#include "presence/permit.h"
#include "router/state/state.h"

#define ROUTER_PRESENCE_MS 1000        /* normal interval between batches of presence updates */
#define ROUTER_PRESENCE_SLOW_MS 10000  /* longest interval between batches, under overload */
#define ROUTER_PRESENCE_PER_TURN 5000  /* maximum timer-driven state changes per event loop iteration */
#define ROUTER_PRESENCE_PER_TICK 60000 /* maximum users published per batch; the rest wait for the next one */
/* Number of hash buckets of users that the cleanup scan visits per event loop iteration. The scan removes obsolete
 * subscriptions after an edge goes down or the ring changes. */
#define ROUTER_PRESENCE_SWEEP 4000
#define ROUTER_LAST_SEEN_PER_S 1000 /* last-seen writes per second and shard, across all routers; the rest wait */

typedef struct router_subscription { /* one edge's subscription to a user; packed to save memory */
    uint16_t edge : 10;
    /* The edge's link failure count when it subscribed; the subscription is stale once the count changes. */
    uint16_t link_generation : 2;
    uint16_t permissions : 2; /* union of the watchers' permissions (PRESENCE_MAY_*); 0 if none */
    uint16_t due : 2;         /* what the edge must be sent next (ROUTER_DUE_*) */
} router_subscription;
#define ROUTER_LINK_GENERATIONS 4 /* link_generation wraps around at this value */
/* Flags for what an edge must be sent. NOW: the user's state. AGAIN: a request to subscribe again. */
enum { ROUTER_DUE_NOW = 1, ROUTER_DUE_AGAIN = 2 };

typedef struct router_status { /* custom status set by the user */
    Mesh__StatusShow show;
    mesh_ms until;                     /* wall-clock expiry; 0 if none */
    TAILQ_ENTRY(router_status) ending; /* link in the expiry list, if `until` is set */
    presence_user *user;
    char text[];
} router_status;

TAILQ_HEAD(router_status_list, router_status);

typedef struct router_watched { /* a user with at least one watcher */
    /* Version of the user's cached permissions (presence/permit.h), which say what each watcher may see. Changing the
     * version invalidates those cache entries. */
    uint64_t version;
    /* watchers whose permissions are being fetched from the store; NULL if none */
    struct router_permit_query *query;
    router_status *status;    /* NULL if the user has no status or has_status is false */
    uint64_t last_seen_ms;    /* last-seen time (Unix ms, rounded down); 0 if unknown */
    uint16_t pending_changes; /* pending requests that change who may see the user's presence */
    uint16_t n_subscriptions;
    presence_state published_state : 2; /* the state last published or queued for publishing */
    /* True once `status` has been loaded. The store sends the status only if some watcher may see it. */
    bool has_status : 1;
    /* True if a change may have allowed more watchers to see this user. The watchers' permissions are then fetched
     * again when the user comes online. */
    bool recheck_when_online : 1;
    router_subscription subscriptions[]; /* n_subscriptions entries, plus spare capacity */
} router_watched;

struct router_presence {
    presence_core *core;
    presence_permits *permits;
    uint64_t last_version;
    size_t *of_edge; /* by peer: number of users that the edge watches */
    /* Per edge: the initial value of a new subscription, which includes the edge's current count of link failures
     * (link_generation). */
    router_subscription *templates;
    /* Per edge: the value that `templates` had when the last cleanup scan finished. No remaining subscription has an
     * older link_generation. Before the 2-bit counter wraps around to this value, another scan must finish. */
    router_subscription *swept;
    size_t sweep;                       /* position of the cleanup scan */
    bool sweeping;                      /* a cleanup scan is in progress, after an edge loss or ring change */
    struct router_status_list expiring; /* statuses with an expiry, earliest first */
    mesh_ms next_tick, tick_ms;
    mesh_ms next_write;
    uint64_t last_seen_step_ms; /* granularity to which last-seen times are rounded */
    struct router_watches *watches;
    /* always router_watch_forget; a pointer, so that presence.c need not depend on watch.c */
    void (*forget)(router_core *core, router_watched *watched);
};

void router_presence_new(router_core *core, mesh_time now); /* sets core->presence */
void router_presence_unwatch(router_core *core);            /* drops all subscriptions */
void router_presence_free(router_core *core);

/* ---- session and cluster events ---- */
void router_presence_attached(router_core *core, router_session *s, const Mesh__Attach *attach);
/* Call when one of the user's authenticated sessions has started or ended. Safe to call even after the user has been
 * removed from core->registry. */
void router_presence_changed(router_core *core, const char *user);
void router_presence_activity(router_core *core, mesh_peer from, const Mesh__Activity *activity);
void router_presence_ring(router_core *core);
void router_presence_edge_down(router_core *core, mesh_peer edge);
/* Call when the write of the user's last-seen time has finished. */
void router_presence_written(router_core *core, const char *user);

/* Handles a PresenceQuery. Marks in the query which of the listed users are connected, and forwards it to the users'
 * store. */
void router_presence_query(const mesh_turn *turn, router_core *core, mesh_peer from, const Mesh__Msg *msg);

/* ---- subscriptions: called by router/presence/watch.c ---- */
/* Returns the record of the user's watchers and status (user->watched), and creates it if needed. */
router_watched *router_presence_watch(router_core *core, presence_user *user);
/* Subscribes an edge to the user's presence. `may` says what the edge's watchers may see (PRESENCE_MAY_*). If `may` is
 * 0, nothing is sent. Otherwise the user's state is sent if `tell` is set or if the edge may now see more than
 * before. */
void router_presence_subscribe(router_core *core, presence_user *user, mesh_peer edge, unsigned may, bool tell);
/* Reduces what an edge may see of the user's presence to `may` (PRESENCE_MAY_*). If `nobody` is set, the edge has no
 * watchers left and its subscription is removed. */
void router_presence_restrict(router_core *core, presence_user *user, mesh_peer edge, unsigned may, bool nobody);
/* Stores the user's status and last-seen time from a store's Permits response. `may` combines the permissions of all
 * watchers in that response. */
void router_presence_set_status(router_core *core, presence_user *user, unsigned may, const Mesh__Permits *permits);
/* Makes every edge that watches the user subscribe again, so that its permissions are checked again. */
void router_presence_invalidate(router_core *core, presence_user *user);
void router_presence_release_unused(router_core *core, presence_user *user); /* frees the user if no longer watched */

/* Runs the presence timers. Returns the time of the next call. */
mesh_ms router_presence_turn(const mesh_turn *turn, router_core *core);

/* ---- publishing updates to the edges (router/presence/presence_publish.c); called by router/presence/hints.c ---- */
mesh_ms router_presence_next(const router_core *core); /* time of the next update to publish */
/* Adds the presence updates that are due to the batches being built for the edges (router/presence/hints.h). `hints_ms`
 * is the current interval between those batches. When overload lengthens this interval, the interval between presence
 * updates grows in proportion. */
void router_presence_fill(const mesh_turn *turn, router_core *core, mesh_ms hints_ms);
/* Checks whether the edge watches any user of this router. */
bool router_presence_is_watched(const router_core *core, mesh_peer edge);

/* ---- shared with router/presence/presence_publish.c ---- */
/* Checks whether the subscription predates the edge's last link failure. */
bool router_presence_is_stale(const router_core *core, const router_subscription *subscription);
/* Runs one step of the scan that removes stale subscriptions. Returns false once the scan is complete. */
bool router_presence_sweep(router_core *core);
/* Queues the user's presence for each subscribed edge that may see it. */
void router_presence_notify_all(presence_user *user);
void router_presence_end_statuses(router_core *core); /* clears expired statuses */

#endif

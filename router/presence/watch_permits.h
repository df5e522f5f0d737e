/* Presence permission queries. Private to router/presence/watch.c and router/presence/watch_permits.c. */
#ifndef ROUTER_WATCH_PERMITS_H
#define ROUTER_WATCH_PERMITS_H

#include "router/presence/presence.h"

#define ROUTER_WATCH_MAX 200         /* maximum users per Watch */
#define ROUTER_WATCH_QUERIES_MAX 256 /* concurrent queries to stores; the rest are queued */
#define ROUTER_WATCH_PAUSE_MS 1000   /* delay after a query fails */

typedef struct router_viewer router_viewer;

typedef struct router_pair { /* a pending lookup of what one watcher may see of one user */
    TAILQ_ENTRY(router_pair) of_user;
    router_viewer *viewer;
    uint8_t list_index; /* index of the user in the client's list */
    bool off;           /* the edge has unsubscribed from the user */
} router_pair;

TAILQ_HEAD(router_pair_list, router_pair);

/* a client's Watch request, kept until all of its permission lookups have completed and the edge has been sent the
 * results */
struct router_viewer {
    TAILQ_ENTRY(router_viewer) all;
    TAILQ_ENTRY(router_viewer) due; /* while `ready`: link in the list of requests with unsent results */
    mesh_peer edge;                 /* MESH_NO_PEER if the edge is down */
    bool ready, again;
    uint32_t number;
    uint64_t session;
    unsigned n, waiting, n_results;
    /* Results that have not been sent to the edge, stored as two consecutive arrays of n bytes. The first holds
     * positions in the client's watch list, and the second holds the corresponding permissions. Each has n_results
     * bytes in use. */
    uint8_t *results;
    char *name; /* user ID of the watcher */
    router_pair pairs[];
};

typedef struct router_permit_query {      /* the permission query for one watched user */
    TAILQ_ENTRY(router_permit_query) due; /* link while queued */
    presence_user *user;                  /* NULL if the response is no longer needed */
    struct router_pair_list pairs;
    uint64_t version; /* router_watched.version when the query was sent */
    unsigned n_asked; /* number of lookups in `pairs` that the query in flight covers; 0 if none */
    bool queued;
} router_permit_query;

TAILQ_HEAD(router_viewer_list, router_viewer);
TAILQ_HEAD(router_permit_query_list, router_permit_query);

struct router_watches {
    struct router_viewer_list viewers;
    struct router_viewer_list ready;
    struct router_permit_query_list queue;
    size_t waiting; /* number of pending permission lookups (router_pair) */
    router_permit_query *queries[ROUTER_WATCH_QUERIES_MAX];
    unsigned n_queries;
    mesh_ms pause_until;
};

/* ---- router/presence/watch.c ---- */
/* Records one permission result for the Watch request `viewer`, and queues it for the edge. `may` is what the client
 * may see of `user`. `place` is the user's position in the client's watch list. */
void router_watch_resolve(router_core *core, router_viewer *viewer, presence_user *user, unsigned place, unsigned may);
/* Counts one permission lookup as completed. Frees the lookup's Watch request if the request has no other pending
 * lookups and no unsent results. */
void router_watch_pair_done(router_core *core, router_pair *pair);

/* ---- router/presence/watch_permits.c ---- */
/* Drops the pending permission lookups for a watched user. */
void router_watch_forget(router_core *core, router_watched *watched);
void router_watch_permits(router_core *core, presence_user *user, router_pair *pair);
/* Marks the edge's pending permission lookups for this user as cancelled, because the edge has unsubscribed. */
void router_watch_cancel(router_core *core, presence_user *user, mesh_peer edge);

#endif

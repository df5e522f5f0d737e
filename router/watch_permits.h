/* Presence permission queries. Private to router/watch.c and router/watch_permits.c. */
#ifndef ROUTER_WATCH_PERMITS_H
#define ROUTER_WATCH_PERMITS_H

#include "router/presence.h"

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

struct router_viewer { /* a client's Watch request whose permissions are not all known or sent */
    TAILQ_ENTRY(router_viewer) all;
    TAILQ_ENTRY(router_viewer) due; /* link in the list of viewers with unsent results, while `ready` */
    mesh_peer edge;                 /* MESH_NO_PEER if the edge is down */
    bool ready, again;
    uint32_t number;
    uint64_t session;
    unsigned n, waiting, n_results;
    /* Unsent results, in two arrays of n bytes: first the positions in the client's list, then the permissions. The
     * first n_results bytes of each array are set. */
    uint8_t *results;
    char *name; /* user ID of the watcher */
    router_pair pairs[];
};

typedef struct router_permit_query {      /* the permission query for one watched user */
    TAILQ_ENTRY(router_permit_query) due; /* link while queued */
    presence_user *user;                  /* NULL if the response is no longer needed */
    struct router_pair_list pairs;
    uint64_t version; /* router_watched.version when the query was sent */
    unsigned n_asked; /* entries of `pairs` covered by the query in flight; 0 if none */
    bool queued;
} router_permit_query;

TAILQ_HEAD(router_viewer_list, router_viewer);
TAILQ_HEAD(router_permit_query_list, router_permit_query);

struct router_watches {
    struct router_viewer_list viewers;
    struct router_viewer_list ready;
    struct router_permit_query_list queue;
    size_t waiting; /* number of pending pairs */
    router_permit_query *queries[ROUTER_WATCH_QUERIES_MAX];
    unsigned n_queries;
    mesh_ms pause_until;
};

/* ---- router/watch.c ---- */
/* Records the viewer's permissions for the user and queues the result for its edge. */
void router_watch_resolve(router_core *core, router_viewer *viewer, presence_user *user, unsigned place, unsigned may);
/* Releases the pair, and frees the viewer once it has nothing pending. */
void router_watch_pair_done(router_core *core, router_pair *pair);

/* ---- router/watch_permits.c ---- */
void router_watch_forget(router_core *core, router_watched *watched); /* Drops the pending pairs of a watched user. */
void router_watch_permits(router_core *core, presence_user *user, router_pair *pair);
/* Marks the edge's pending pairs for the user as unsubscribed. */
void router_watch_cancel(router_core *core, presence_user *user, mesh_peer edge);

#endif

/* router/watch_permits.h: the questions to stores behind router/watch.h, shared by the two files that work on them. */
#ifndef ROUTER_WATCH_PERMITS_H
#define ROUTER_WATCH_PERMITS_H

#include "router/presence.h"

#define ROUTER_WATCH_MAX 200       /* people in one Watch */
#define ROUTER_WATCH_ASKS 256      /* questions to stores at a time; the others wait */
#define ROUTER_WATCH_PAUSE_MS 1000 /* after a store could not answer */

typedef struct router_viewer router_viewer;

typedef struct router_pair { /* a viewer waits for what they may know of one user */
    TAILQ_ENTRY(router_pair) of_user;
    router_viewer *viewer;
    uint8_t place; /* of the user, in the client's list */
    bool off;      /* nobody there looks at the user any more */
} router_pair;

TAILQ_HEAD(router_pair_list, router_pair);

struct router_viewer { /* a Watch that is not answered completely */
    TAILQ_ENTRY(router_viewer) all;
    TAILQ_ENTRY(router_viewer) due; /* while `ready`: something is known and not told yet */
    mesh_peer edge;                 /* MESH_NO_PEER: down */
    bool ready, again;
    uint32_t number;
    uint64_t session;
    unsigned n, waiting, n_known;
    uint8_t *known; /* n places, and behind them what may be known; the first n_known of each */
    char *name;     /* who looks */
    router_pair pairs[];
};

typedef struct router_asking {      /* a user about whom a store is to be asked */
    TAILQ_ENTRY(router_asking) due; /* while queued */
    presence_user *user;            /* NULL: nobody wants the answer */
    struct router_pair_list pairs;
    uint64_t version; /* when it was asked */
    unsigned n_asked; /* for the first so many pairs; 0: not asked */
    bool queued;
} router_asking;

TAILQ_HEAD(router_viewer_list, router_viewer);
TAILQ_HEAD(router_asking_list, router_asking);

struct router_watches {
    struct router_viewer_list viewers;
    struct router_viewer_list ready;
    struct router_asking_list queue;
    size_t waiting; /* pairs */
    router_asking *asks[ROUTER_WATCH_ASKS];
    unsigned n_asks;
    mesh_ms pause_until;
};

/* ---- router/watch.c ---- */
/* What the viewer may know of the user is known now. */
void router_watch_tell(router_core *core, router_viewer *viewer, presence_user *user, unsigned place, unsigned may);
void router_watch_pair_done(router_core *core, router_pair *pair); /* frees it, and the viewer with its last one */

/* ---- router/watch_permits.c ---- */
void router_watch_forget(router_core *core, router_watched *watched); /* nobody waits for this user any more */
void router_watch_permits(router_core *core, presence_user *user, router_pair *pair);
void router_watch_cancel(router_core *core, presence_user *user, mesh_peer edge); /* nobody looks there any more */

#endif

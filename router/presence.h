/* router/presence.h: how the people are at whom clients look, for the edges of these clients. Soft state: sessions are
 * attached again, and edges ask again.
 *
 * presence/core.h says who is online; this file brings it the facts of the sessions, and tells edges what has changed:
 * in the frames of router/hints.h, once each ROUTER_PRESENCE_MS, or less often when the router has much to do. What an
 * edge has asked for leaves with the next frame. router/watch.h knows who may know what.
 *
 * An edge is told of a user only what somebody there may know and wants to see. It is told nothing at all
 * - while a change of who may know is on its way to the store, and then until the edge has asked again;
 * - while nothing is known of the user: that is not "offline".
 *
 * With `cluster.presence = off` there is none of this, and core->presence is NULL. */
#ifndef ROUTER_PRESENCE_H
#define ROUTER_PRESENCE_H

#include "presence/core.h"
#include "presence/permit.h"
#include "router/state.h"

#define ROUTER_PRESENCE_MS 1000        /* the shortest tick ... */
#define ROUTER_PRESENCE_SLOW_MS 10000  /* ... and the longest */
#define ROUTER_PRESENCE_PER_TURN 5000  /* users who become something else by time alone, in one turn of the loop */
#define ROUTER_PRESENCE_PER_TICK 60000 /* users of whom edges are told in one tick; the others come with the next */
#define ROUTER_PRESENCE_SWEEP 4000     /* chains of users gone through in a turn, after an edge or a ring has gone */
#define ROUTER_LAST_SEEN_PER_S 1000    /* written down at the stores, by all routers together; the others wait */

typedef struct router_look { /* an edge where somebody looks at a user: with many edges, most of what a user takes */
    uint16_t edge : 8;
    uint16_t run : 4; /* of the edge's link; another one now: nobody looks there */
    uint16_t may : 2; /* what at least one of them may know: PRESENCE_MAY_*; 0: nothing */
    uint16_t due : 2; /* what the edge is to be told: ROUTER_DUE_* */
} router_look;
#define ROUTER_RUNS 16                             /* then `run` begins anew */
enum { ROUTER_DUE_NOW = 1, ROUTER_DUE_AGAIN = 2 }; /* how the user is; that it must ask again */

typedef struct router_status { /* what a user says of themselves */
    Mesh__StatusShow show;
    mesh_ms until;                     /* wall time; 0: it stays */
    TAILQ_ENTRY(router_status) ending; /* if `until` is set */
    presence_user *user;
    char text[];
} router_status;

TAILQ_HEAD(router_status_list, router_status);

typedef struct router_watched {   /* a user at whom somebody looks */
    uint64_t version;             /* of the answers who may know: presence/permit.h */
    struct router_asking *asking; /* who waits for such an answer: router/watch.c; NULL: nobody */
    router_status *status;        /* NULL: none, if it is known */
    uint64_t last_seen_ms;        /* wall time, rounded; 0: not known */
    uint16_t changing;            /* changes of who may know that the store has not answered */
    uint16_t n_looks;
    presence_state told : 2; /* the state of which edges were last told, or will be */
    bool has_status : 1;     /* it is known, for this version: stores tell it only where somebody may know it */
    bool greeted : 1;        /* somebody may know more since the user was last there */
    router_look looks[];     /* n_looks, and room for more: router/presence.c */
} router_watched;

struct router_presence {
    presence_core *core;
    presence_permits *permits;
    uint64_t last_version;
    size_t *of_edge;    /* by peer: how many users an edge looks at here */
    router_look *now;   /* by peer: a look that begins; its `run` counts how often the link went down ... */
    router_look *swept; /* ... as it was when all users had last been gone through: no look is older */
    size_t sweep;       /* an edge or a ring has gone: users up to here were looked at ... */
    bool sweeps;        /* ... and the others still have to be */
    struct router_status_list ending; /* the next one first */
    mesh_ms next_tick, tick_ms;
    mesh_ms next_write;
    uint64_t last_seen_step_ms; /* nobody is told more exactly when somebody was last seen */
    struct router_watches *watches;
    void (*forget)(router_core *core, router_watched *watched); /* router_watch_forget */
};

void router_presence_new(router_core *core, mesh_time now); /* sets core->presence */
void router_presence_unwatch(router_core *core);            /* nobody looks at anybody any more */
void router_presence_free(router_core *core);

/* ---- facts ---- */
void router_presence_attached(router_core *core, router_session *s, const Mesh__Attach *attach);
/* The user has gained or lost a verified session. The user may no longer be in the registry. */
void router_presence_changed(router_core *core, const char *user);
void router_presence_activity(router_core *core, mesh_peer from, const Mesh__Activity *activity);
void router_presence_ring(router_core *core);
void router_presence_edge_down(router_core *core, mesh_peer edge);
void router_presence_written(router_core *core, const char *user); /* the store knows when the user was last seen */

/* ---- who is looked at: called by router/watch.c ---- */
router_watched *router_presence_watch(router_core *core, presence_user *user); /* the user's, made if need be */
/* Somebody at this edge looks at the user and may know so much. */
void router_presence_look(router_core *core, presence_user *user, mesh_peer edge, unsigned may, bool tell);
/* Those who still look there may know only so much; nobody: nobody looks there any more. */
void router_presence_look_less(router_core *core, presence_user *user, mesh_peer edge, unsigned may, bool nobody);
/* may: what the permits allow to any of those who were asked about. */
void router_presence_take_status(router_core *core, presence_user *user, unsigned may, const Mesh__Permits *permits);
void router_presence_again(router_core *core, presence_user *user);  /* all edges must ask again who may know */
void router_presence_settle(router_core *core, presence_user *user); /* forget whom nobody looks at or asks about */

/* What time alone has changed. Returns when to come again. */
mesh_ms router_presence_turn(const mesh_turn *turn, router_core *core);

/* ---- the frames: router/presence_publish.c, called by router/hints.c ---- */
mesh_ms router_presence_next(const router_core *core); /* when there is something to tell */
void router_presence_fill(const mesh_turn *turn, router_core *core, mesh_ms hints_ms); /* hints_ms: their tick */
bool router_presence_is_watched(const router_core *core, mesh_peer edge);              /* it looks at somebody here */

/* ---- shared with router/presence_publish.c ---- */
bool router_presence_is_over(const router_core *core, const router_look *look); /* that edge has gone meanwhile */
bool router_presence_sweep(router_core *core);        /* go through some users. False: nothing is left to do */
void router_presence_tell_all(presence_user *user);   /* each edge where somebody may know is to be told */
void router_presence_end_statuses(router_core *core); /* those whose time is over */

#endif

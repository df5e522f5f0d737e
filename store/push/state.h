/* store/push/state.h: what the files of store/push/ share. */
#ifndef STORE_PUSH_STATE_H
#define STORE_PUSH_STATE_H

#include <sys/queue.h>

#include "mesh/table.h"
#include "store/push/pusher.h"

typedef enum push_state { PUSH_WAITS, PUSH_READY, PUSH_OUT, PUSH_LOGGED } push_state;

typedef struct push_user {
    push_state state;
    size_t place;                /* in the heap, from 1 on; 0: not there */
    mesh_ms due;                 /* WAITS: look then; OUT: no answer by then */
    mesh_ms since;               /* WAITS: the message came; READY: it was due */
    mesh_peer node;              /* OUT */
    uint64_t corr;               /* OUT: of the job */
    size_t devices;              /* OUT: in the job */
    mesh_ms held;                /* LOGGED: some devices may ring from then on; MESH_NEVER: none is held */
    unsigned deaths;             /* push nodes that went down with the job ... */
    mesh_peer blamed;            /* ... and the last one of them; MESH_NO_PEER: none, or it was only the link */
    bool again;                  /* OUT, LOGGED: another message came */
    bool looked;                 /* OUT: store_push_job */
    bool test;                   /* WAITS, READY: the next job is an operator's test */
    bool unasked;                /* WAITS: the router is to be asked; it stands in `asks` */
    TAILQ_ENTRY(push_user) link; /* unasked: asks; READY: ready or alone; OUT: its node's; LOGGED: none, or aside */
    char id[];
} push_user;
TAILQ_HEAD(push_list, push_user);

typedef struct push_node { /* a peer */
    uint64_t boot;         /* when its link was up last */
    struct push_list out;
    size_t n;
    bool alone; /* it has a job that must be alone */
} push_node;

typedef struct push_heap { /* by due, the earliest first */
    push_user **users;
    size_t n, cap;
} push_heap;

struct store_pusher {
    store_fsm *fsm;
    mesh_table *users; /* by id; owns them */
    push_heap heap;
    struct push_list asks, ready, alone, aside;
    struct push_list idle; /* nothing is owed: store_pusher_idle */
    push_node *nodes;      /* by peer */
    size_t n_nodes;
    uint64_t corr;
    mesh_peer kept; /* for a job that must be alone; MESH_NO_PEER: none is */
    mesh_ms keep_at;
    /* scan.c */
    bool sweeps;      /* one is under way */
    bool sweep_again; /* somebody was left out */
    mesh_ms sweep_at; /* begin one then: somebody who is held was left out */
    mesh_buf after;   /* the last key that was looked at */
};

/* heap.c */
void store_push_heap_put(push_heap *heap, push_user *user, mesh_ms due); /* or move it */
void store_push_heap_remove(push_heap *heap, push_user *user);

/* pusher.c */
void store_pusher_add(store_pusher *p, const char *user, mesh_time now); /* a message came: look at the user later */
/* Look at the user then. The user is in no list, and may be forgotten: a sweep finds who waits long. */
void store_push_wait(store_pusher *p, push_user *user, mesh_ms until, mesh_time now);
void store_push_forget(store_pusher *p, push_user *user); /* the user is in no list but `asks` */

/* assign.c */
/* The push node with the fewest jobs, if it may have another one. idle: it must have none. */
mesh_peer store_push_choose_node(const store_pusher *p, const uint64_t *up, bool idle);
/* Returns the next deadline. */
mesh_ms store_push_hand_out(store_pusher *p, const uint64_t *up, mesh_time now, mesh_arena *arena, mesh_out *out);

/* scan.c: returns the next deadline */
mesh_ms store_pusher_sweep_turn(store_pusher *p, mesh_time now);

#endif

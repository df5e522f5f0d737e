/* tests/bench/crowd.h: a cluster in one thread, for more people than a machine can hold sockets for: the real cores of
 * edges and routers, and a stand-in for the stores, which says yes to everything after CROWD_STORE_US.
 *
 * Time is simulated, work is not: each node has a core of its own, and what arrives while it still works waits. How
 * long it works is the CPU time that its code has taken here. Frames between nodes are real bytes, and take
 * CROWD_LINK_US. */
#ifndef TESTS_BENCH_CROWD_H
#define TESTS_BENCH_CROWD_H

#include <stdbool.h>
#include <stdint.h>

#include "edge/core/core.h"
#include "mesh/wire.h"
#include "router/core.h"

#define CROWD_STEP_US 1000
#define CROWD_LINK_US 200
#define CROWD_STORE_US 1000
#define CROWD_LOOKS 30     /* people whom each client shows */
#define CROWD_CONTACTS 500 /* of whom they are */
#define CROWD_KINDS 160    /* numbers of Msg.body */
#define CROWD_PROBES 200   /* people who write messages */
#define CROWD_PROBE_MS 100 /* each of them, so often */

typedef struct crowd_plan {
    unsigned users, edges, routers;
    bool presence;
} crowd_plan;

typedef struct crowd_frame {
    struct crowd_frame *next;
    uint64_t at; /* us */
    mesh_peer from;
    mesh_buf bytes;
} crowd_frame;

typedef struct crowd_node {
    mesh_role role;
    bool dead;
    edge_core *edge;
    router_core *router;
    mesh_out *out, *hints;
    crowd_frame *first, **end;
    uint64_t busy_until, next_turn; /* us */
    uint64_t cpu_ns;
} crowd_node;

typedef struct crowd_user {
    edge_session_id session; /* 0: away */
    uint64_t back_at;        /* us; 0: not planned */
    uint16_t edge;
} crowd_user;

typedef struct crowd {
    crowd_plan plan;
    mesh_conf *conf;
    mesh_arena *arena;
    crowd_node *nodes;
    size_t n_nodes;
    crowd_user *users; /* the first CROWD_PROBES write messages, and look at nobody */
    bool looks;        /* whoever comes says at whom they look */
    unsigned people;   /* of whom contacts are: at first all users here */
    uint64_t now;      /* us */
    uint64_t seed, generation;
    uint64_t messages[CROWD_KINDS], bytes[CROWD_KINDS]; /* between nodes, by kind */
    uint64_t hint_frames;
    uint64_t asked_at[CROWD_PROBES];
    uint32_t *took; /* us, of each message that was acked */
    size_t n_took, cap_took;
} crowd;

void crowd_init(crowd *c, const crowd_plan *plan);
void crowd_fini(crowd *c);
void crowd_step(crowd *c);                        /* CROWD_STEP_US pass */
void crowd_come(crowd *c, unsigned user);         /* to some edge, with its list */
void crowd_look(crowd *c, unsigned user);         /* a new list */
void crowd_leave(crowd *c, unsigned user);        /* its socket closes */
void crowd_kill_edge(crowd *c, unsigned edge);    /* its clients are to come back elsewhere within 10 s ... */
void crowd_bury_edge(crowd *c, unsigned edge);    /* ... and its links are down now */
bool crowd_is_settled(const crowd *c);            /* everybody is there, and every question is answered */
size_t crowd_watched(const crowd *c);             /* people at whom somebody looks, at all edges */
double crowd_user_bytes(const crowd *c);          /* of a user at the routers, with who looks at them */
uint64_t crowd_told(const crowd *c);              /* how a user is, told by routers to edges */
double crowd_cpu(const crowd *c, mesh_role role); /* seconds so far */
double crowd_p99(crowd *c);                       /* ms, of the messages since the last call */
uint64_t crowd_random(crowd *c, uint64_t below);

/* ---- shared by crowd.c and crowd_people.c ---- */
mesh_slice crowd_key(void); /* of the tokens */
mesh_time crowd_time(uint64_t us);
uint64_t crowd_cpu_ns(void);
void crowd_probe(crowd *c, unsigned user); /* writes a message, if the last one was acked */
void crowd_note_ack(crowd *c, edge_session_id id, uint64_t at);

#endif

/* A simulated cluster that runs in one thread, so that it can have more users than one machine has sockets for. It uses
 * the real edge and router cores, and a stub store that accepts every request after CROWD_STORE_US.
 *
 * Time is simulated, but the work is real. Each node is modelled as one CPU core. The node is busy for the CPU time
 * that its code actually used, and its inputs wait during that time. Frames between nodes use the real wire format and
 * take CROWD_LINK_US to arrive. */
#ifndef TESTS_BENCH_CROWD_H
#define TESTS_BENCH_CROWD_H

#include <stdbool.h>
#include <stdint.h>

#include "edge/core/core.h"
#include "mesh/wire/wire.h"
#include "router/core/core.h"

#define CROWD_STEP_US 1000
#define CROWD_LINK_US 200
#define CROWD_STORE_US 1000
#define CROWD_WATCHES 30   /* users that each client watches */
#define CROWD_CONTACTS 500 /* contacts per user, from which the watched users are drawn */

typedef struct crowd_plan {
    unsigned users, edges, routers;
    bool presence;
} crowd_plan;

typedef struct crowd_frame {
    struct crowd_frame *next;
    uint64_t at; /* arrival time in microseconds */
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
    uint64_t busy_until, next_turn; /* simulated times in microseconds */
} crowd_node;

typedef struct crowd_user {
    edge_session_id session; /* 0 while disconnected */
    uint64_t back_at;        /* reconnect time in us; 0 if none is planned */
    uint16_t edge;
} crowd_user;

typedef struct crowd_traffic {
    uint64_t messages, bytes;
} crowd_traffic;

typedef struct crowd {
    crowd_plan plan;
    mesh_conf *conf;
    mesh_arena *arena;
    crowd_node *nodes;
    size_t n_nodes;
    crowd_user *users;
    bool looks;      /* whether clients send a presence watch list when they connect */
    unsigned people; /* contacts are drawn from the user numbers below this one; initially plan.users */
    uint64_t now;    /* simulated time in microseconds */
    uint64_t seed, generation;
    crowd_traffic traffic; /* presence messages between nodes */
    uint64_t hint_frames;
} crowd;

void crowd_init(crowd *c, const crowd_plan *plan);
void crowd_fini(crowd *c);
void crowd_step(crowd *c);                   /* advances time by CROWD_STEP_US */
void crowd_connect(crowd *c, unsigned user); /* connects the user to a random edge */
void crowd_watch(crowd *c, unsigned user);   /* sends the user's watch list */
void crowd_leave(crowd *c, unsigned user);   /* closes the user's socket */
bool crowd_is_settled(const crowd *c);       /* no attach or presence request is pending */
size_t crowd_watched(const crowd *c);        /* watched users, summed over all edges */
/* Returns the routers' presence memory per user in bytes, including the records of who watches the user. */
double crowd_user_bytes(const crowd *c);
uint64_t crowd_random(crowd *c, uint64_t below);

/* ---- shared by crowd.c and crowd_people.c ---- */
mesh_slice crowd_key(void); /* the token signing key */
mesh_time crowd_time(uint64_t us);
uint64_t crowd_cpu_ns(void);

#endif

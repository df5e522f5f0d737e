/* tests/rig/link_rig.h: two links over real sockets on the loopback, driven by hand: the clock can be moved, the
 * sockets cannot, so every wait is "turn until it is so, or fail". Test programs may run side by side: each has a
 * loopback address of its own. */
#ifndef TESTS_RIG_LINK_RIG_H
#define TESTS_RIG_LINK_RIG_H

#include <arpa/inet.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zmq.h>

#include "mesh/alloc.h"
#include "mesh/link/link.h"
#include "mesh/link/link_auth.h"
#include "mesh/link/link_priv.h"
#include "mesh/log.h"
#include "mesh/version.h"
#include "tests/rig/capture_rig.h"

#define WAIT_MS 20000 /* a bound, never a delay */

enum { EDGE1, EDGE10, ROUTER1, OPS, STORE1, STORE2, STORE3, OTHER, N_NODES }; /* OTHER: of another shard */
extern const char *const names[N_NODES];
extern char dir[]; /* holds the keys */
extern char public_keys[N_NODES][MESH_LINK_KEY_SIZE];
extern mesh_conf *conf;       /* over tcp */
extern char setup_log[16384]; /* what mesh_link_setup wrote */

typedef struct node {
    mesh_link *link;
    mesh_out *out;
    mesh_ms skew; /* added to the clock */
    bool frozen;  /* gets no turn */
    unsigned ups, downs;
    mesh_peer last_up;
    uint64_t last_boot;
    uint64_t got;  /* messages */
    uint64_t next; /* item expected next */
    bool out_of_order;
    int spend_ms;      /* on each Deliver */
    uint64_t lease_at; /* messages before the last Lease */
    char text[65536];  /* of the last StatsText */
} node;

void set(mesh_conf *c, const char *name, const char *value);

/* endpoint: of the router; stores have one of their own, only over tcp. */
void add_nodes(mesh_conf *c, const char *endpoint, bool keys);

/* ---- a node whose owner counts ---- */

void on_message(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now);

extern const mesh_link_handler handler;

/* n: static, because it is stopped after the test if that fails. */
void start(node *n, mesh_conf *c, mesh_peer self, uint64_t boot);
void stop(node *n);
mesh_time now_of(const node *n);
void link_turn(node *n);

#define TURN_UNTIL(a, b, what)                                                                                         \
    do {                                                                                                               \
        mesh_ms give_up_ = mesh_clock_now().mono + WAIT_MS;                                                            \
        while (!(what)) {                                                                                              \
            assert_true(mesh_clock_now().mono < give_up_);                                                             \
            link_turn(a);                                                                                              \
            link_turn(b);                                                                                              \
            poll(NULL, 0, 1);                                                                                          \
        }                                                                                                              \
    } while (0)

void put_deliver(mesh_out *out, mesh_peer to, uint64_t item);
uint64_t stat_of(const mesh_link *link, const char *row);

#define MALFORMED "parley_link_malformed_total{"
#define REFUSED_NAME "parley_link_refused_total{node=\"n\",reason=\"name\"}"
#define REFUSED_KEY "parley_link_refused_total{node=\"n\",reason=\"key\"}"
#define REFUSED_CLUSTER "parley_link_refused_total{node=\"n\",reason=\"cluster\"}"
#define REFUSED_VERSION "parley_link_refused_total{node=\"n\",reason=\"version\"}"
#define REFUSED_LATE "parley_link_refused_total{node=\"n\",reason=\"late\"}"
#define REFUSED_FULL "parley_link_refused_total{node=\"n\",reason=\"full\"}"
#define DROPPED_IN "parley_link_dropped_total{node=\"n\",way=\"in\"}"

/* ---- a bare socket, for what a link of ours would never do ---- */

void *raw_dialer(const char *rid, const mesh_link_keys *keys);
void raw_close(void *s);
void raw_hello_of(void *s, const char *name, uint64_t boot, const char *cluster, uint32_t min, uint32_t max);
void raw_hello(void *s, const char *name, uint64_t boot, const char *cluster);
void raw_deliver(void *s, const char *tail, size_t tail_size);
void own_keys(size_t i, mesh_link_keys *keys);

/* Both up, after the edge has dialed. */
void pair(node *edge, node *router);

/* ---- keys, config, log: once per program ---- */

int link_setup(void **state);
int link_teardown(void **state);

#endif

/* tests/rig/edge_rig.h: one edge core driven by hand. The test is the sockets and the routers. */
#ifndef TESTS_RIG_EDGE_RIG_H
#define TESTS_RIG_EDGE_RIG_H

#include "edge/auth/jwt.h"
#include "edge/codec/codec.h"
#include "edge/core/core.h"
#include "mesh/alloc.h"
#include "mesh/fault.h"
#include "mesh/log.h"
#include "tests/rig/rig.h"

enum { EDGE1, ROUTER1, ROUTER2, PEERS };
#define ERA UINT64_C(0xfedcba9876543210)
#define ERA_TEXT "18364758544493064720"
#define SENT_MAX 8192

extern const mesh_slice world_key; /* of the tokens */

typedef struct world {
    mesh_conf *conf;
    edge_core *core;
    mesh_out *out;
    mesh_arena *arena;
    mesh_time now;
    uint64_t epoch;
    char *token; /* alice, good for an hour */
    mesh_buf heard;
    uint16_t close_code; /* as last shown */
    char close_reason[124];
    size_t n_sent;
    struct {
        mesh_peer to;
        Mesh__Msg *msg;
    } sent[SENT_MAX]; /* what the core said to the mesh since the last collect */
} world;

size_t edge_collect(world *w);

/* The one message the core said since the last collect. */
Mesh__Msg *edge_only(world *w, mesh_peer to, Mesh__Msg__BodyCase kind);
void quiet(world *w);
void mesh_says(world *w, mesh_peer from, const Mesh__Msg *msg);
void set_ring(world *w, bool one, bool two);
mesh_ms edge_turn(world *w);
mesh_ms later(world *w, mesh_ms ms);
uint64_t edge_metric(world *w, const char *name);
edge_session_id open_socket(world *w, edge_codec_kind kind, const char *token);
void says(world *w, edge_session_id id, const char *format, ...) __attribute__((format(printf, 3, 4)));

/* All that waits for the socket of id, as the shell takes it; the text is borrowed until the next call. Other sockets
 * that were ready stay so. */
const char *hears(world *w, edge_session_id id);
void assert_closed(world *w, edge_session_id id, uint16_t code);

/* The error the socket of id hears, and nothing else. */
void assert_error(world *w, edge_session_id id, uint64_t request, uint32_t code);

typedef struct attached_as {
    uint64_t head;
    uint64_t after;
    bool resync;
    const char *name;
    uint64_t state_head;
} attached_as;

/* Answer the attach on its way (the only message there is). */
void attached(world *w, mesh_peer router, attached_as as);

#define ATTEMPT 77 /* number of their hello */

/* A session of alice's that is live, with everything up to head forwarded and acked; its welcome was read. */
edge_session_id login_at(world *w, edge_codec_kind kind, const char *device, uint64_t head);
edge_session_id login(world *w);
void live(world *w, mesh_peer from, const edge_session_id *ids, size_t n, uint64_t inbox_seq, const char *body);
void heads(world *w, mesh_peer from, edge_session_id id, uint64_t head);
void fault(world *w, mesh_peer from, uint64_t corr, uint32_t code);
void answer(world *w, mesh_peer from, uint64_t corr, Mesh__Msg *msg);
void done(world *w, uint64_t corr);
void message_text(char out[256], uint64_t inbox_seq, const char *body);
int world_setup(void **state);
int world_teardown(void **state);

#define WORLD(test) cmocka_unit_test_setup_teardown(test, world_setup, world_teardown)

#endif

/* Fuzzes a router's link layer over in-process sockets. Each input chunk is a selector byte and a frame. Bit 0 of the
 * selector chooses the sender: 0 is an edge that dialed the router, and 1 is the store that the router dialed. If bit 1
 * is set, a valid hello is sent before the frame. */
#include <stdlib.h>
#include <string.h>
#include <zmq.h>

#include "mesh/link/link.h"
#include "mesh/link/link_auth.h"
#include "mesh/link/link_priv.h"
#include "mesh/version.h"
#include "tests/fuzz/fuzz.h"

#define EDGE_BOOT 5
#define TURNS 4

typedef struct link_under_test {
    mesh_link *link;
    mesh_out *out;
    void *store;       /* a raw ZeroMQ socket that plays the store */
    zmq_msg_t link_id; /* the router's ZeroMQ routing ID, as `store` sees it */
    mesh_time now;
    uint64_t connections;
} link_under_test;

static void on_message(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now)
{
    (void)now;
    if (from >= FUZZ_NODES || packed.data == NULL || msg->body_case == MESH__MSG__BODY_NODE_HELLO) {
        abort();
    }
    mesh_out_put(((link_under_test *)arg)->out, from, msg);
}

static void on_change(void *arg, mesh_peer peer, mesh_time now)
{
    (void)arg;
    (void)peer;
    (void)now;
}

static void on_up(void *arg, mesh_peer peer, uint64_t boot, mesh_time now)
{
    on_change(arg, peer, now);
    if (boot == 0) {
        abort();
    }
}

static void on_stats(void *arg, mesh_buf *out)
{
    mesh_link_print_stats(((link_under_test *)arg)->link, "router1", out);
}

/* Drains the store's socket and records the router's ZeroMQ routing ID, which changes each time the router dials. */
static void drain_store(link_under_test *t)
{
    zmq_msg_t part;
    zmq_msg_init(&part);
    while (zmq_msg_recv(&part, t->store, ZMQ_DONTWAIT) >= 0) {
        if (zmq_msg_more(&part)) {
            zmq_msg_copy(&t->link_id, &part);
        }
    }
    zmq_msg_close(&part);
}

static void turns(link_under_test *t, mesh_ms ms)
{
    for (int i = 0; i < TURNS; i++) {
        t->now.mono += ms / TURNS;
        (void)mesh_link_receive(t->link, t->now);
        (void)mesh_link_tick(t->link, t->now);
        mesh_link_send(t->link, t->out, t->now);
        drain_store(t);
    }
}

static link_under_test *start(void)
{
    static link_under_test t;
    static const mesh_link_handler handler = {
        .message = on_message, .up = on_up, .down = on_change, .stats = on_stats
    };
    if (t.link == NULL) {
        t.now = mesh_clock_now(); /* mesh_link_dial schedules the first hello by the real clock */
        t.out = mesh_out_new(FUZZ_NODES);
        t.store = zmq_socket(mesh_link_auth_context(), ZMQ_ROUTER);
        zmq_msg_init(&t.link_id);
        if (zmq_bind(t.store, mesh_conf_node(fuzz_conf_nodes(), FUZZ_STORE)->endpoint) != 0 ||
            mesh_link_new(NULL, fuzz_conf_nodes(), FUZZ_ROUTER, 7, &handler, &t, &t.link) != MESH_OK) {
            abort();
        }
        mesh_link_dial(t.link, FUZZ_STORE);
    }
    return &t;
}

static void *dial(link_under_test *t)
{
    char rid[LINK_RID_MAX + 1];
    const int none = 0;
    void *edge = zmq_socket(mesh_link_auth_context(), ZMQ_DEALER);
    mesh_link_rid(rid, "edge1", EDGE_BOOT, ++t->connections);
    if (edge == NULL || zmq_setsockopt(edge, ZMQ_LINGER, &none, sizeof none) != 0 ||
        zmq_setsockopt(edge, ZMQ_ROUTING_ID, rid, strlen(rid)) != 0 ||
        zmq_connect(edge, mesh_conf_node(fuzz_conf_nodes(), FUZZ_ROUTER)->endpoint) != 0) {
        abort();
    }
    return edge;
}

static void send_frame(link_under_test *t, void *edge, bool store, mesh_slice frame)
{
    if (store) {
        zmq_msg_t id;
        zmq_msg_init(&id);
        zmq_msg_copy(&id, &t->link_id);
        if (zmq_msg_send(&id, t->store, ZMQ_SNDMORE | ZMQ_DONTWAIT) < 0) {
            zmq_msg_close(&id);
            return;
        }
    }
    (void)zmq_send(store ? t->store : edge, frame.data, frame.size, ZMQ_DONTWAIT);
}

static void send_hello(link_under_test *t, void *edge, bool store)
{
    Mesh__NodeHello hello = MESH__NODE_HELLO__INIT;
    hello.node = (char *)(store ? "store1" : "edge1");
    hello.role = (char *)(store ? "store" : "edge");
    hello.boot = EDGE_BOOT;
    hello.cluster = (char *)(uintptr_t)mesh_conf_str(fuzz_conf_nodes(), "cluster.name");
    hello.min_version = LINK_VERSION_MIN;
    hello.max_version = LINK_VERSION;
    hello.level = STORE_GROUP_LEVEL;
    MESH_MSG(msg, NODE_HELLO, node_hello, &hello);
    mesh_buf frame = { 0 };
    mesh_frame_put(&frame, &msg);
    send_frame(t, edge, store, mesh_buf_slice(&frame));
    mesh_buf_fini(&frame);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    link_under_test *t = start();
    void *edge = dial(t);
    mesh_slice rest = { data, size }, frame;
    turns(t, 100);
    while (fuzz_chunk(&rest, &frame)) {
        if (frame.size > 0) {
            bool store = (frame.data[0] & 1) != 0;
            if ((frame.data[0] & 2) != 0) {
                send_hello(t, edge, store);
            }
            send_frame(t, edge, store, (mesh_slice){ frame.data + 1, frame.size - 1 });
            turns(t, 100);
        }
    }
    zmq_close(edge);
    turns(t, 4 * LINK_DEAD_MS); /* times out all peers, so that the next input starts clean */
    return 0;
}

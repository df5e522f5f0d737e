/* Tests edge discovery (edge/handler/discovery.c and router/handler/edge_load.c) with three edges and one router. */
#include "edge/core/api_request.h"
#include "edge/core/core.h"
#include "edge/handler/discovery.h"
#include "mesh/base/alloc.h"
#include "router/core/core.h"
#include "tests/fixtures/fixture.h"

enum { EU1, EU2, US1, EDGES, ROUTER = EDGES, NODES };
#define CAPACITY "10" /* socket limit of each edge */

typedef struct net {
    mesh_conf *conf;
    mesh_arena *arena;
    mesh_time now;
    edge_core *edges[EDGES];
    router_core *router;
    mesh_out *out[NODES];
    char output[2048];
} net;

static void end(void *object)
{
    net *n = object;
    for (size_t i = 0; i < EDGES; i++) {
        edge_core_destroy(&n->edges[i]);
    }
    router_core_destroy(&n->router);
    for (size_t i = 0; i < NODES; i++) {
        mesh_out_destroy(&n->out[i]);
    }
    mesh_arena_destroy(&n->arena);
    mesh_conf_destroy(&n->conf);
    free(n);
}

static void deliver(net *n, mesh_peer from, mesh_peer to, const Mesh__Msg *msg)
{
    if (to == ROUTER) {
        router_core_message(n->router, from, msg, (mesh_slice){ 0 }, n->now, n->out[ROUTER]);
    } else {
        edge_core_message(n->edges[to], from, msg, (mesh_slice){ 0 }, n->now, n->out[to]);
    }
}

/* Runs a turn of every edge and delivers all messages. */
static void turn(net *n)
{
    for (size_t i = 0; i < EDGES; i++) {
        (void)edge_core_turn(n->edges[i], n->now, n->out[i]);
    }
    for (int round = 0; round < 3; round++) {
        for (size_t i = 0; i < NODES; i++) {
            mesh_peer to;
            mesh_buf frame = { 0 };
            while (mesh_out_take(n->out[i], &to, &frame)) {
                mesh_frame_reader reader;
                Mesh__Msg *msg;
                assert_int_equal(mesh_frame_open(&reader, mesh_buf_slice(&frame)), MESH_OK);
                while (mesh_frame_next(&reader, n->arena, &msg, NULL) == MESH_OK) {
                    deliver(n, (mesh_peer)i, to, msg);
                }
                mesh_buf_fini(&frame);
                frame = (mesh_buf){ 0 };
            }
        }
    }
}

static void connect_edge(net *n, mesh_peer edge)
{
    edge_core_up(n->edges[edge], ROUTER, 7, n->now, n->out[edge]);
    router_core_up(n->router, edge, 7, n->now, n->out[ROUTER]);
}

static net *make(bool urls)
{
    static const mesh_node_conf nodes[NODES] = {
        [EU1] = { .name = "eu1", .role = MESH_EDGE, .url = "https://eu1.example", .region = "eu" },
        [EU2] = { .name = "eu2", .role = MESH_EDGE, .url = "https://eu2.example", .region = "eu" },
        [US1] = { .name = "us1", .role = MESH_EDGE, .url = "https://us1.example", .region = "us" },
        [ROUTER] = { .name = "router1", .role = MESH_ROUTER, .endpoint = "inproc://router1" },
    };
    static const uint8_t secret[32] = "0123456789abcdef0123456789abcde";
    net *n = mesh_alloc(sizeof *n);
    n->conf = mesh_conf_new();
    n->arena = mesh_arena_new();
    n->now = (mesh_time){ 1000000, 1800000000000 };
    assert_int_equal(mesh_conf_set(n->conf, "edge.max_sockets", CAPACITY), MESH_OK);
    for (size_t i = 0; i < NODES; i++) {
        mesh_node_conf node = nodes[i];
        node.url[0] = urls ? node.url[0] : '\0';
        assert_int_equal(mesh_conf_add_node(n->conf, &node), MESH_OK);
        n->out[i] = mesh_out_new(NODES);
    }
    n->router = router_core_new(&(router_core_conf){ .conf = n->conf, .self = ROUTER, .boot = 7 }, n->now);
    for (mesh_peer i = 0; i < EDGES; i++) {
        edge_jwt_keys *keys = edge_jwt_keys_of_text((mesh_slice){ secret, sizeof secret });
        n->edges[i] =
            edge_core_new(&(edge_core_conf){ .conf = n->conf, .self = i, .seed = i + 1u, .keys = keys }, n->now);
        connect_edge(n, i);
    }
    fixture_keep(n, end);
    turn(n);
    return n;
}

/* Sends a connect request without a token and returns the response body. */
static const char *ask(net *n, mesh_peer edge, const char *query, unsigned status)
{
    edge_api_request call = { .caller = 1, .get = true, .name = text("connect"), .query = text(query) };
    edge_reply reply;
    assert_int_equal(edge_api_request_take(n->edges[edge], &call, n->now, n->out[edge]), MESH_OK);
    assert_true(edge_api_request_next(n->edges[edge], n->now, n->out[edge], &reply));
    assert_int_equal(reply.status, status);
    snprintf(n->output, sizeof n->output, "%.*s", (int)reply.body.size, (const char *)reply.body.data);
    mesh_buf_fini(&reply.body);
    return n->output;
}

#define EDGE(url, region) "{\"url\":\"https://" url ".example\",\"region\":\"" region "\"}"
#define ANSWER(edges) "{\"type\":\"connect\",\"id\":1,\"edges\":[" edges "]}\n"

static void fill(net *n, mesh_peer edge, int sockets)
{
    edge_session_id id;
    for (int i = 0; i < sockets; i++) {
        assert_int_equal(edge_core_open(n->edges[edge], EDGE_JSON, NULL, n->now, &id), MESH_OK);
    }
    n->now.mono += EDGE_DISCOVERY_MS;
    turn(n);
}

TEST(least_loaded_edge_of_the_region_comes_first)
{
    net *n = make(true);
    fill(n, EU1, 5);
    assert_string_equal(ask(n, EU1, "", 200), ANSWER(EDGE("eu2", "eu") "," EDGE("eu1", "eu") "," EDGE("us1", "us")));
    assert_string_equal(ask(n, US1, "region=eu", 200),
                        ANSWER(EDGE("eu2", "eu") "," EDGE("eu1", "eu") "," EDGE("us1", "us")));
    fill(n, EU2, 9);
    assert_string_equal(ask(n, US1, "", 200), ANSWER(EDGE("us1", "us") "," EDGE("eu1", "eu") "," EDGE("eu2", "eu")));
}

TEST(full_or_draining_edge_is_not_listed)
{
    net *n = make(true);
    fill(n, EU2, 10);
    assert_null(strstr(ask(n, EU1, "", 200), "eu2"));
    edge_core_drain(n->edges[US1], n->now);
    turn(n); /* a draining edge is removed from the list immediately */
    assert_string_equal(ask(n, EU1, "", 200), ANSWER(EDGE("eu1", "eu")));
}

TEST(down_or_stale_edge_is_not_listed)
{
    net *n = make(true);
    assert_non_null(strstr(ask(n, EU1, "", 200), "us1"));
    router_core_down(n->router, US1, n->now, n->out[ROUTER]);
    turn(n);
    assert_null(strstr(ask(n, EU1, "", 200), "us1"));
    connect_edge(n, US1);
    turn(n);
    assert_non_null(strstr(ask(n, EU1, "", 200), "us1"));
    n->now.mono += EDGE_DISCOVERY_MAX_AGE_MS; /* the load reports become stale */
    assert_string_equal(ask(n, EU1, "", 200), ANSWER(EDGE("eu1", "eu")));
}

TEST(equally_loaded_edges_are_shuffled)
{
    net *n = make(true);
    int first = 0;
    for (int i = 0; i < 100; i++) {
        first += strstr(ask(n, US1, "region=eu", 200), "\"edges\":[" EDGE("eu1", "eu")) != NULL;
    }
    assert_in_range(first, 20, 80);
}

TEST(edge_without_a_url_returns_a_relative_one)
{
    net *n = make(false);
    assert_string_equal(ask(n, US1, "", 200), ANSWER("{\"url\":\"/\",\"region\":\"us\"}"));
}

TEST(overlong_region_is_rejected)
{
    net *n = make(true);
    assert_non_null(strstr(ask(n, EU1, "region=0123456789abcdef0123456789abcdef0", 400), "\"invalid\""));
}

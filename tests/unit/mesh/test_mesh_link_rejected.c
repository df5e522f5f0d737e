/* Tests what a link rejects: unknown keys, false names, other clusters, malformed frames and unauthorized commands. */
#include <errno.h>

#include "mesh/net/host.h"
#include "mesh/version.h"
#include "tests/fixtures/mesh/link.h"

#define SILENT 100 /* connections without a handshake */

/* mesh_link_setup runs a self-test in which an unknown key is rejected. That rejection must not show up in the metrics
 * or the log. */
TEST(the_self_test_is_neither_counted_nor_logged)
{
    assert_true(mesh_link_auth_refused() == 0);
    assert_string_equal(setup_log, "");
}

TEST(unknown_key_is_rejected)
{
    static node router, nobody;
    start(&router, conf, ROUTER1, 900);
    uint64_t before = stat_of(router.link, REFUSED_KEY);
    mesh_link_keys keys;
    zmq_curve_keypair(keys.public_key, keys.secret_key);
    capture c;
    static char log[16384];
    mesh_log_level(MESH_WARN);
    capture_start(&c);
    void *s = raw_dialer("edge1.0000000000000064.1", &keys);
    raw_hello(s, "edge1", 100, "parley");
    TURN_UNTIL(&router, &nobody, stat_of(router.link, REFUSED_KEY) > before);
    (void)capture_stop(&c, log, sizeof log);
    mesh_log_level(MESH_ERROR);
    if (strstr(log, " level=warn node=test event=link_key_refused address=127.0.0.1\n") == NULL) {
        fail_msg("the expected log line is missing: %s", log);
    }
    assert_int_equal(router.ups, 0);
    assert_int_equal(stat_of(router.link, "parley_link_frames_total{node=\"n\",way=\"in\"}"), 0);
    raw_close(s);
    stop(&router);
}

TEST(known_key_cannot_impersonate_another_node)
{
    static node router, edge;
    pair(&edge, &router);
    mesh_link_keys keys;
    own_keys(EDGE10, &keys);
    void *s = raw_dialer("edge1.00000000000000c8.1", &keys);
    raw_hello(s, "edge1", 200, "parley");
    TURN_UNTIL(&router, &edge, stat_of(router.link, REFUSED_NAME) == 1);
    /* The name now matches the key, but the socket's ZeroMQ routing ID still names edge1. */
    raw_hello(s, "edge10", 200, "parley");
    TURN_UNTIL(&router, &edge, stat_of(router.link, REFUSED_NAME) == 2);
    raw_deliver(s, "", 0);
    TURN_UNTIL(&router, &edge, stat_of(router.link, DROPPED_IN) == 1);
    void *t = raw_dialer("edge10.00000000000000c8.1", &keys);
    raw_hello(t, "edge10", 201, "parley"); /* the routing ID has boot ID 200 (0xc8), not 201 */
    TURN_UNTIL(&router, &edge, stat_of(router.link, REFUSED_NAME) == 3);
    assert_int_equal(router.ups, 1);
    assert_int_equal(router.downs, 0);
    assert_int_equal(router.got, 0);
    raw_close(s);
    raw_close(t);
    stop(&edge);
    stop(&router);
}

/* Idle connections do not block other nodes and are eventually closed. */
TEST(connection_without_a_handshake_is_closed)
{
    static node router, edge;
    int silent[SILENT];
    mesh_host at;
    assert_int_equal(mesh_host_split(mesh_conf_node(conf, ROUTER1)->endpoint + strlen("tcp://"), &at), MESH_OK);
    start(&router, conf, ROUTER1, 900);
    struct addrinfo *address = mesh_host_find(&at);
    assert_non_null(address);
    for (size_t i = 0; i < SILENT; i++) {
        silent[i] = socket(AF_INET, SOCK_STREAM, 0);
        assert_int_equal(connect(silent[i], address->ai_addr, address->ai_addrlen), 0);
    }
    freeaddrinfo(address);
    start(&edge, conf, EDGE1, 100);
    link_dial(&edge, ROUTER1);
    TURN_UNTIL(&edge, &router, edge.ups == 1 && router.ups == 1);
    for (size_t i = 0; i < SILENT; i++) {
        char greeting[256];
        ssize_t n;
        while ((n = recv(silent[i], greeting, sizeof greeting, MSG_DONTWAIT)) != 0 && (n > 0 || errno == EAGAIN)) {
            TURN_UNTIL(&edge, &router, poll(&(struct pollfd){ .fd = silent[i], .events = POLLIN }, 1, 0) == 1);
        }
        close(silent[i]);
    }
    assert_int_equal(router.downs, 0);
    stop(&edge);
    stop(&router);
}

TEST(node_of_another_cluster_is_rejected)
{
    static node router, nobody;
    start(&router, conf, ROUTER1, 900);
    mesh_link_keys keys;
    own_keys(EDGE1, &keys);
    void *s = raw_dialer("edge1.0000000000000064.1", &keys);
    raw_hello(s, "edge1", 100, "elsewhere");
    TURN_UNTIL(&router, &nobody, stat_of(router.link, REFUSED_CLUSTER) == 1);
    assert_int_equal(router.ups, 0);
    raw_hello(s, "edge1", 100, "parley");
    TURN_UNTIL(&router, &nobody, router.ups == 1);
    raw_close(s);
    stop(&router);
}

/* A link needs a protocol version that both nodes support. If there is none, each node must learn enough to log the
 * reason. */
TEST(link_requires_a_common_protocol_version)
{
    static node router, nobody;
    static char log[16384], answer[4096];
    capture c;
    start(&router, conf, ROUTER1, 900);
    mesh_link_keys keys;
    own_keys(EDGE1, &keys);
    void *s = raw_dialer("edge1.0000000000000064.1", &keys);
    capture_start(&c);
    mesh_log_level(MESH_WARN);
    raw_hello_of(s, "edge1", 100, "parley", LINK_VERSION + 1, LINK_VERSION + 2);
    TURN_UNTIL(&router, &nobody, stat_of(router.link, REFUSED_VERSION) == 1);
    mesh_log_level(MESH_ERROR);
    (void)capture_stop(&c, log, sizeof log);
    assert_non_null(strstr(log, "event=hello_refused"));
    assert_non_null(strstr(log, "the peer supports node protocol versions 2 to 3 and this node 1 to 1"));
    assert_int_equal(router.ups, 0);
    int size = -1;
    TURN_UNTIL(&router, &nobody, (size = zmq_recv(s, answer, sizeof answer, ZMQ_DONTWAIT)) > 0);
    mesh_frame_reader reader;
    Mesh__Msg *msg;
    mesh_arena *arena = mesh_arena_new();
    assert_int_equal(mesh_frame_open(&reader, (mesh_slice){ (uint8_t *)answer, (size_t)size }), MESH_OK);
    assert_int_equal(mesh_frame_next(&reader, arena, &msg, NULL), MESH_OK);
    assert_int_equal(msg->body_case, MESH__MSG__BODY_NODE_HELLO); /* our hello lets the peer detect the mismatch */
    assert_int_equal(msg->node_hello->max_version, LINK_VERSION);
    mesh_arena_destroy(&arena);
    raw_hello_of(s, "edge1", 100, "parley", 0, LINK_VERSION + 1); /* a range that includes our version */
    TURN_UNTIL(&router, &nobody, router.ups == 1);
    raw_close(s);
    stop(&router);
}

TEST(node_below_the_cluster_level_is_disconnected_and_rejected)
{
    static node router, edge, nobody;
    start(&router, conf, ROUTER1, 900);
    mesh_link_keys keys;
    own_keys(EDGE1, &keys);
    void *s = raw_dialer("edge1.0000000000000064.1", &keys);
    raw_hello_at_level(s, "edge1", 100, STORE_GROUP_LEVEL_MIN);
    TURN_UNTIL(&router, &nobody, router.ups == 1);
    assert_int_equal(mesh_link_level(router.link, EDGE1), STORE_GROUP_LEVEL_MIN);
    mesh_link_require_level(router.link, STORE_GROUP_LEVEL);
    (void)mesh_link_tick(router.link, now_of(&router));
    assert_int_equal(router.downs, 1);
    raw_hello_at_level(s, "edge1", 100, STORE_GROUP_LEVEL_MIN);
    TURN_UNTIL(&router, &nobody, stat_of(router.link, REFUSED_VERSION) == 1);
    raw_close(s);
    start(&edge, conf, EDGE1, 101);
    link_dial(&edge, ROUTER1);
    TURN_UNTIL(&router, &edge, router.ups == 2);
    assert_int_equal(mesh_link_level(router.link, EDGE1), STORE_GROUP_LEVEL);
    stop(&edge);
    stop(&router);
}

TEST(node_older_than_the_previous_release_is_rejected_before_the_first_ring)
{
    static node router, nobody;
    start(&router, conf, ROUTER1, 900);
    mesh_link_keys keys;
    own_keys(EDGE1, &keys);
    void *s = raw_dialer("edge1.0000000000000064.1", &keys);
    raw_hello_at_level(s, "edge1", 100, STORE_GROUP_LEVEL_MIN - 1);
    TURN_UNTIL(&router, &nobody, stat_of(router.link, REFUSED_VERSION) == 1);
    assert_int_equal(router.ups, 0);
    raw_close(s);
    stop(&router);
}

TEST(malformed_frame_is_counted_and_dropped)
{
    static node router, nobody;
    start(&router, conf, ROUTER1, 900);
    mesh_link_keys keys;
    own_keys(EDGE1, &keys);
    void *s = raw_dialer("edge1.0000000000000064.1", &keys);
    zmq_send(s, "junk before hello", 17, 0);
    TURN_UNTIL(&router, &nobody, stat_of(router.link, MALFORMED) == 1);
    raw_hello(s, "edge1", 100, "parley");
    TURN_UNTIL(&router, &nobody, router.ups == 1);
    zmq_send(s, "", 0, 0);
    zmq_send(s, "\1\377\377\377\377", 5, 0);
    zmq_send(s, "\1\2\0\0\0\377\377", 7, 0);
    raw_deliver(s, "\3\0\0\0ab", 6); /* A valid message followed by a truncated one. The whole frame is dropped. */
    zmq_send(s, "a", 1, ZMQ_SNDMORE);
    zmq_send(s, "b", 1, 0);
    TURN_UNTIL(&router, &nobody, stat_of(router.link, MALFORMED) == 6);
    assert_int_equal(router.got, 0);
    assert_int_equal(router.downs, 0);
    raw_deliver(s, "", 0);
    TURN_UNTIL(&router, &nobody, router.got == 1);
    raw_close(s);
    stop(&router);
}

TEST(late_hello_of_an_earlier_boot_is_rejected)
{
    static node router, edge;
    pair(&edge, &router);
    mesh_link_keys keys;
    own_keys(EDGE1, &keys);
    void *s = raw_dialer("edge1.00000000000000c8.1", &keys);
    raw_hello(s, "edge1", 200, "parley"); /* the next boot of edge1 */
    edge.frozen = true;
    TURN_UNTIL(&router, &edge, router.ups == 2);
    void *t = raw_dialer("edge1.0000000000000064.7", &keys);
    raw_hello(t, "edge1", 100, "parley"); /* a delayed hello from the previous boot */
    TURN_UNTIL(&router, &edge, stat_of(router.link, REFUSED_LATE) == 1);
    assert_int_equal(router.last_boot, 200);
    assert_int_equal(router.downs, 1);
    raw_close(s);
    raw_close(t);
    stop(&edge);
    stop(&router);
}

static void refused_store(mesh_peer from, mesh_peer to)
{
    static node dialer, listener;
    start(&listener, conf, to, 900);
    start(&dialer, conf, from, 100);
    link_dial(&dialer, to);
    TURN_UNTIL(&dialer, &listener, stat_of(listener.link, REFUSED_NAME) > 0);
    assert_int_equal(listener.ups + dialer.ups, 0);
    stop(&dialer);
    stop(&listener);
}

TEST(only_the_expected_peers_may_dial)
{
    refused_store(STORE2, STORE1); /* Of two stores, only the one listed first in the configuration may dial. */
    refused_store(STORE3, STORE1);
    refused_store(STORE1, OTHER); /* a store of another shard */
    refused_store(OTHER, STORE3);
    refused_store(STORE1, ROUTER1);
    refused_store(EDGE1, STORE1);
}

static void put_order(mesh_out *out, mesh_peer to)
{
    Mesh__Operate operate = MESH__OPERATE__INIT;
    operate.op = MESH__OPERATE_OP__OPERATE_DRAIN;
    MESH_MSG(msg, OPERATE, operate, &operate);
    mesh_out_put(out, to, &msg);
}

TEST(operator_may_send_only_operator_requests)
{
    static node ops, router;
    start(&router, conf, ROUTER1, 900);
    start(&ops, conf, OPS, 300);
    link_dial(&ops, ROUTER1);
    TURN_UNTIL(&ops, &router, ops.ups == 1 && router.ups == 1);
    Mesh__Stats stats = MESH__STATS__INIT;
    MESH_MSG(msg, STATS, stats, &stats);
    put_deliver(ops.out, ROUTER1, 0);
    mesh_out_put(ops.out, ROUTER1, &msg);
    TURN_UNTIL(&ops, &router, ops.got == 1);
    assert_non_null(strstr(ops.text, "of_the_owner 1\n"));
    assert_non_null(strstr(ops.text, "parley_link_peers_up{node=\"router1\"} 1\n"));
    assert_int_equal(router.got, 0);
    assert_int_equal(stat_of(router.link, "parley_link_denied_total{"), 1);
    put_order(ops.out, ROUTER1);
    TURN_UNTIL(&ops, &router, router.got == 1);
    stop(&ops);
    stop(&router);
}

TEST(operator_may_delete_a_message_but_not_edit_it)
{
    static node ops, store;
    start(&store, conf, STORE1, 900);
    start(&ops, conf, OPS, 300);
    link_dial(&ops, STORE1);
    TURN_UNTIL(&ops, &store, ops.ups == 1 && store.ups == 1);
    Mesh__Change change = MESH__CHANGE__INIT;
    MESH_MSG(msg, CHANGE, change, &change);
    change.op = MESH__CHANGE_OP__CHANGE_EDIT;
    mesh_out_put(ops.out, STORE1, &msg);
    change.op = MESH__CHANGE_OP__CHANGE_DELETE;
    mesh_out_put(ops.out, STORE1, &msg);
    TURN_UNTIL(&ops, &store, store.got > 0);
    assert_int_equal(store.got, 1);
    assert_int_equal(stat_of(store.link, "parley_link_denied_total{"), 1);
    stop(&ops);
    stop(&store);
}

/* Only an operator may send commands, except that a router may relay them to an edge. */
TEST(command_from_an_edge_is_denied)
{
    static node edge, router;
    start(&router, conf, ROUTER1, 900);
    start(&edge, conf, EDGE1, 300);
    link_dial(&edge, ROUTER1);
    TURN_UNTIL(&edge, &router, edge.ups == 1 && router.ups == 1);
    put_order(edge.out, ROUTER1);
    put_deliver(edge.out, ROUTER1, 0);
    TURN_UNTIL(&edge, &router, router.got == 1);
    assert_int_equal(router.next, 1);
    assert_int_equal(stat_of(router.link, "parley_link_denied_total{"), 1);
    put_order(router.out, EDGE1);
    TURN_UNTIL(&edge, &router, edge.got == 1);
    assert_int_equal(stat_of(edge.link, "parley_link_denied_total{"), 0);
    stop(&edge);
    stop(&router);
}

TEST(key_files_must_be_private)
{
    char path[256];
    char key[MESH_LINK_KEY_SIZE];
    struct stat st;
    assert_int_equal(mesh_link_make_key(dir, "spare", key), MESH_OK);
    snprintf(path, sizeof path, "%s/spare.key", dir);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_mode & 0777, 0600);
    mesh_link_keys keys;
    assert_int_equal(mesh_link_keys_read(dir, "spare", &keys), MESH_OK);
    assert_string_equal(keys.public_key, key);
    assert_int_equal(chmod(path, 0440), 0);
    assert_int_equal(mesh_link_keys_read(dir, "spare", &keys), MESH_OK);
    assert_int_equal(chmod(path, 0644), 0);
    assert_int_equal(mesh_link_keys_read(dir, "spare", &keys), MESH_IO);
    assert_int_equal(mesh_link_keys_read(dir, "absent", &keys), MESH_IO);
    mesh_node_conf wrong = { .name = "edge1" };
    strcpy(wrong.public_key, key);
    assert_int_equal(mesh_link_auth_own(&wrong, &keys), MESH_IO);
    unlink(path);
}

int main(void)
{
    return test_run(link_setup, link_teardown);
}

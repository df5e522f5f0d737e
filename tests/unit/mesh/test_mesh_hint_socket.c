/* Tests hint sockets on the loopback interface. Each edge receives only its own frames, whatever it subscribes to, and
 * an edge that does not read has no effect on the others. */
#include "mesh/link/hint_socket.h"

#include "tests/fixtures/mesh/link.h"

typedef struct listener { /* an edge that receives hints */
    mesh_hint_socket *hints;
    unsigned got;
    uint64_t last; /* number of the last frame */
    char edge[64]; /* name of the edge that the last frame was addressed to */
} listener;

static mesh_hint_socket *router;
static mesh_out *out;

static void on_hints(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now)
{
    (void)now;
    listener *l = arg;
    assert_int_equal(from, ROUTER1);
    assert_true(packed.size > 0);
    l->got++;
    l->last = msg->hints->number;
    snprintf(l->edge, sizeof l->edge, "%s", msg->hints->edge);
}

static void end_hints(void *hints)
{
    mesh_hint_socket_destroy(&(mesh_hint_socket *){ hints });
}

static void listen_at(listener *l, mesh_conf *c, mesh_peer self)
{
    *l = (listener){ .hints = mesh_hint_socket_new(NULL, c, self, on_hints, l) };
    fixture_keep(l->hints, end_hints);
    mesh_hint_socket_up(l->hints, ROUTER1, mesh_clock_now());
}

static void stop_hints(mesh_hint_socket **hints)
{
    fixture_let_go(*hints);
    mesh_hint_socket_destroy(hints);
}

static void publish(mesh_peer to, uint64_t number, size_t size)
{
    char *text = mesh_alloc(size + 1);
    memset(text, 'x', size);
    Mesh__TypingNow typing = MESH__TYPING_NOW__INIT;
    Mesh__TypingNow *list[] = { &typing };
    typing.chat = text;
    Mesh__Hints hints = MESH__HINTS__INIT;
    hints.edge = (char *)names[to];
    hints.number = number;
    hints.typing = list;
    hints.n_typing = 1;
    MESH_MSG(msg, HINTS, hints, &hints);
    mesh_out_put(out, to, &msg);
    mesh_hint_socket_send(router, out);
    free(text);
}

static void turn(mesh_hint_socket *hints)
{
    mesh_time now = mesh_clock_now();
    mesh_hint_socket_receive(hints, now);
    mesh_hint_socket_tick(hints, now);
}

static uint64_t hints_stat(const mesh_hint_socket *hints, const char *row)
{
    mesh_buf text = { 0 };
    mesh_hint_socket_print_stats(hints, "n", &text);
    mesh_buf_put(&text, "", 1);
    const char *at = strstr((const char *)text.data, row);
    assert_non_null(at);
    uint64_t value = strtoull(strchr(at, '}') + 1, NULL, 10);
    mesh_buf_fini(&text);
    return value;
}

/* Frames sent before the edge has subscribed are lost, so this function publishes until the edge receives one. It
 * returns when no frame is in flight. */
static void reach(listener *l, mesh_peer self)
{
    mesh_ms give_up = mesh_clock_now().mono + WAIT_MS;
    uint64_t n = 0;
    for (bool last_is_sent = false; !last_is_sent; poll(NULL, 0, 1)) {
        assert_true(mesh_clock_now().mono < give_up);
        uint64_t dropped = hints_stat(router, "parley_hints_dropped_total{");
        publish(self, ++n, 10);
        last_is_sent = l->got > 0 && hints_stat(router, "parley_hints_dropped_total{") == dropped;
        turn(router);
        turn(l->hints);
    }
    for (; l->last != n; poll(NULL, 0, 1)) {
        assert_true(mesh_clock_now().mono < give_up);
        turn(l->hints);
    }
    l->got = 0;
}

static void start_router(mesh_conf *c)
{
    out = mesh_out_new(mesh_conf_nodes(c));
    router = mesh_hint_socket_new(NULL, c, ROUTER1, NULL, NULL);
    fixture_keep(router, end_hints);
}

static void stop_router(void)
{
    stop_hints(&router);
    mesh_out_destroy(&out);
}

static void each_edge_gets_its_own(mesh_conf *c)
{
    static listener one, ten;
    start_router(c);
    listen_at(&one, c, EDGE1);
    listen_at(&ten, c, EDGE10);
    reach(&one, EDGE1);
    reach(&ten, EDGE10);
    one.got = 0;
    for (uint64_t i = 0; i < 5; i++) {
        publish(EDGE10, 100 + i, 10);
    }
    publish(EDGE1, 200, 10);
    mesh_ms give_up = mesh_clock_now().mono + WAIT_MS;
    while (ten.got < 5 || one.got < 1) {
        assert_true(mesh_clock_now().mono < give_up);
        turn(one.hints);
        turn(ten.hints);
        poll(NULL, 0, 1);
    }
    assert_int_equal(one.got, 1); /* only its own frame, although "edge1" is a prefix of "edge10" */
    assert_int_equal(one.last, 200);
    assert_string_equal(one.edge, "edge1");
    assert_int_equal(ten.last, 104);
    assert_int_equal(hints_stat(one.hints, "parley_hints_frames_total{node=\"n\",way=\"in\"}") > 1, true);
    stop_hints(&one.hints);
    stop_hints(&ten.hints);
    stop_router();
}

TEST(each_edge_gets_only_its_frames_over_tcp)
{
    each_edge_gets_its_own(conf);
}

TEST(each_edge_gets_only_its_frames_over_inproc)
{
    mesh_conf *c = mesh_conf_new();
    add_nodes(c, "inproc://hints-router", false);
    each_edge_gets_its_own(c);
    mesh_conf_destroy(&c);
}

static void end_raw(void *s)
{
    zmq_close(s);
}

/* Creates a raw SUB socket with the keys of this node and subscribes to the topic. */
static void *raw_subscriber(mesh_peer self, const char *topic, size_t size)
{
    char endpoint[MESH_HINTS_ENDPOINT_MAX];
    mesh_link_keys keys;
    const int none = 0;
    own_keys(self, &keys);
    void *s = zmq_socket(mesh_link_auth_context(), ZMQ_SUB);
    fixture_keep(s, end_raw);
    assert_true(mesh_conf_hints(conf, mesh_conf_node(conf, ROUTER1), endpoint));
    zmq_setsockopt(s, ZMQ_LINGER, &none, sizeof none);
    zmq_setsockopt(s, ZMQ_CURVE_SERVERKEY, public_keys[ROUTER1], MESH_LINK_KEY_SIZE);
    zmq_setsockopt(s, ZMQ_CURVE_PUBLICKEY, keys.public_key, MESH_LINK_KEY_SIZE);
    zmq_setsockopt(s, ZMQ_CURVE_SECRETKEY, keys.secret_key, MESH_LINK_KEY_SIZE);
    zmq_setsockopt(s, ZMQ_SUBSCRIBE, topic, size);
    assert_int_equal(zmq_connect(s, endpoint), 0);
    return s;
}

TEST(wildcard_subscriber_gets_only_its_own_topic)
{
    static listener ten;
    start_router(conf);
    void *greedy = raw_subscriber(EDGE1, "", 0);
    void *store = raw_subscriber(STORE1, "", 0);
    listen_at(&ten, conf, EDGE10);
    reach(&ten, EDGE10);
    mesh_ms give_up = mesh_clock_now().mono + WAIT_MS;
    char topic[64] = "";
    int n = -1;
    for (uint64_t i = 0; n < 0; i++) {
        assert_true(mesh_clock_now().mono < give_up);
        publish(EDGE10, i, 10);
        publish(EDGE1, i, 10);
        turn(router);
        turn(ten.hints);
        n = zmq_recv(greedy, topic, sizeof topic, ZMQ_DONTWAIT);
        poll(NULL, 0, 1);
    }
    assert_int_equal(n, sizeof "edge1"); /* the topic includes the terminating NUL */
    assert_string_equal(topic, "edge1");
    while (hints_stat(router, "parley_hints_refused_total{") == 0) { /* the store is rejected, as it is not an edge */
        assert_true(mesh_clock_now().mono < give_up);
        turn(router);
        /* After a reconnect, a socket repeats its subscription only when it is used. */
        assert_int_equal(zmq_recv(store, topic, sizeof topic, ZMQ_DONTWAIT), -1);
        poll(NULL, 0, 1);
    }
    for (uint64_t i = 0; i < 50; i++) {
        publish(EDGE10, 1000 + i, 10);
        publish(EDGE1, 1000 + i, 10);
        turn(ten.hints);
        poll(NULL, 0, 1);
        if (zmq_recv(greedy, topic, sizeof topic, ZMQ_DONTWAIT) >= 0 && topic[0] == 'e') {
            assert_string_equal(topic, "edge1");
        }
    }
    assert_int_equal(zmq_recv(store, topic, sizeof topic, ZMQ_DONTWAIT), -1);
    fixture_let_go(greedy);
    fixture_let_go(store);
    zmq_close(greedy);
    zmq_close(store);
    stop_hints(&ten.hints);
    stop_router();
}

TEST(stalled_edge_does_not_affect_the_others)
{
    static listener stuck, good;
    start_router(conf);
    listen_at(&stuck, conf, EDGE1);
    listen_at(&good, conf, EDGE10);
    reach(&stuck, EDGE1);
    reach(&good, EDGE10);
    const char dropped[] = "parley_hints_dropped_total{";
    uint64_t n = 0;
    for (; hints_stat(router, dropped) < 10; n++) {
        assert_true(n < 1000);
        mesh_ms give_up = mesh_clock_now().mono + WAIT_MS;
        /* edge1 never reads, so its frames are dropped once the TCP and libzmq buffers are full. */
        publish(EDGE1, n, 500 * 1000);
        publish(EDGE10, n, 10);
        for (unsigned before = good.got; good.got == before;) { /* the other edge still receives every frame */
            assert_true(mesh_clock_now().mono < give_up);
            poll(NULL, 0, 1);
            turn(good.hints);
        }
        assert_int_equal(good.last, n);
    }
    assert_int_equal(good.got, n);
    uint64_t sent = n;
    for (mesh_ms give_up = mesh_clock_now().mono + WAIT_MS; stuck.last != n + 1;
         poll(NULL, 0, 1)) { /* the stalled edge resumes reading */
        assert_true(mesh_clock_now().mono < give_up);
        turn(stuck.hints);
        publish(EDGE1, n + 1, 10);
        sent++;
    }
    assert_true(stuck.got < sent);
    stop_hints(&stuck.hints);
    stop_hints(&good.hints);
    stop_router();
}

TEST(edge_reconnects_to_a_restarted_router)
{
    static listener one;
    start_router(conf);
    listen_at(&one, conf, EDGE1);
    reach(&one, EDGE1);
    stop_router();
    start_router(conf);
    reach(&one, EDGE1); /* reconnects */
    mesh_hint_socket_down(one.hints, ROUTER1);
    publish(EDGE1, 1, 10);
    turn(one.hints);
    assert_int_equal(one.got, 0);
    mesh_hint_socket_up(one.hints, ROUTER1, mesh_clock_now());
    reach(&one, EDGE1);
    stop_hints(&one.hints);
    stop_router();
}

TEST(busy_hint_port_drops_hints_until_it_is_free)
{
    char endpoint[MESH_HINTS_ENDPOINT_MAX];
    static listener one;
    assert_true(mesh_conf_hints(conf, mesh_conf_node(conf, ROUTER1), endpoint));
    void *other = zmq_socket(mesh_link_auth_context(), ZMQ_ROUTER);
    for (mesh_ms give_up = mesh_clock_now().mono + WAIT_MS; zmq_bind(other, endpoint) != 0; poll(NULL, 0, 1)) {
        assert_true(mesh_clock_now().mono < give_up); /* wait for the previous test's socket to close */
    }
    start_router(conf);
    publish(EDGE1, 1, 10);
    assert_int_equal(hints_stat(router, "parley_hints_dropped_total{"), 1);
    zmq_close(other);
    listen_at(&one, conf, EDGE1);
    reach(&one, EDGE1); /* the router retries the bind */
    stop_hints(&one.hints);
    stop_router();
}

TEST(hint_port_is_offset_from_the_endpoint)
{
    static const struct {
        const char *endpoint, *hints;
        const char *offset;
    } rows[] = {
        { "tcp://127.0.0.1:7101", "tcp://127.0.0.1:8101", "1000" },
        { "tcp://[2001:db8::7]:7101", "tcp://[2001:db8::7]:7201", "100" },
        { "tcp://router1.example:65000", "tcp://router1.example:64000", "1000" },
        { "inproc://router1", "inproc://router1.hints", "1000" },
        { "tcp://127.0.0.1:7101", NULL, "0" },
        { "tcp://nowhere", NULL, "1000" },
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        char endpoint[MESH_HINTS_ENDPOINT_MAX];
        mesh_conf *c = mesh_conf_new();
        set(c, "router.hints_offset", rows[i].offset);
        mesh_node_conf at = { .name = "router1", .role = MESH_ROUTER };
        snprintf(at.endpoint, sizeof at.endpoint, "%s", rows[i].endpoint);
        assert_int_equal(mesh_conf_hints(c, &at, endpoint), rows[i].hints != NULL);
        assert_true(rows[i].hints == NULL || strcmp(endpoint, rows[i].hints) == 0);
        at.role = MESH_STORE;
        assert_false(mesh_conf_hints(c, &at, endpoint));
        mesh_conf_destroy(&c);
    }
}

int main(void)
{
    return test_run(link_setup, link_teardown);
}

/* Tests how node links connect, carry messages and detect a failed peer. */
#include "tests/fixtures/mesh/link.h"

TEST(link_carries_messages_in_both_directions)
{
    static node edge, router;
    pair(&edge, &router);
    put_deliver(edge.out, ROUTER1, 0);
    put_deliver(router.out, EDGE1, 0);
    TURN_UNTIL(&edge, &router, edge.got == 1 && router.got == 1);
    assert_int_equal(edge.downs + router.downs, 0);
    stop(&edge);
    stop(&router);
}

TEST(ten_thousand_messages_arrive_in_order)
{
    static node edge, router;
    pair(&edge, &router);
    router.frozen = true; /* fills zmq's pipe, so that frames wait in the link's queue */
    for (uint64_t i = 0; i < 10000; i++) {
        put_deliver(edge.out, ROUTER1, i); /* each message goes in its own frame */
        mesh_link_send(edge.link, edge.out, now_of(&edge));
    }
    router.frozen = false;
    TURN_UNTIL(&edge, &router, router.got == 10000);
    assert_false(router.out_of_order);
    for (uint64_t i = 0; i < 10000; i++) {
        put_deliver(router.out, EDGE1, i); /* batched into a few large frames */
    }
    TURN_UNTIL(&edge, &router, edge.got == 10000);
    assert_false(edge.out_of_order);
    assert_int_equal(edge.downs + router.downs, 0);
    stop(&edge);
    stop(&router);
}

/* Ticks `from`. If it has sent a frame since *sent_p was last updated, waits until `to` has received one. */
static void tick_and_deliver(node *from, node *to, uint64_t *sent_p, mesh_time now)
{
    mesh_link_tick(from->link, now);
    uint64_t sent = mesh_stats_get(from->link->stats, LINK_STAT_FRAMES_OUT);
    uint64_t wanted = mesh_stats_get(to->link->stats, LINK_STAT_FRAMES_IN) + sent - *sent_p;
    mesh_ms give_up = mesh_clock_now().mono + WAIT_MS;
    while (mesh_stats_get(to->link->stats, LINK_STAT_FRAMES_IN) < wanted) {
        assert_true(mesh_clock_now().mono < give_up);
        poll(NULL, 0, 1);
        (void)mesh_link_receive(to->link, now);
    }
    *sent_p = sent;
}

TEST(an_idle_link_stays_up_with_one_ping_and_one_pong_per_interval)
{
    static node edge, router;
    pair(&edge, &router);
    mesh_time now = now_of(&edge);
    uint64_t by_edge = mesh_stats_get(edge.link->stats, LINK_STAT_FRAMES_OUT);
    uint64_t by_router = mesh_stats_get(router.link->stats, LINK_STAT_FRAMES_OUT);
    uint64_t before = by_edge + by_router;
    for (int step = 0; step < 200; step++) { /* 20 intervals */
        now.mono += LINK_PING_MS / 10;
        tick_and_deliver(&edge, &router, &by_edge, now);
        tick_and_deliver(&router, &edge, &by_router, now);
    }
    assert_in_range(by_edge + by_router - before, 38, 50); /* 80 if both ends ping */
    assert_int_equal(edge.downs + router.downs, 0);
    stop(&edge);
    stop(&router);
}

TEST(both_ends_measure_the_round_trip_of_a_link_that_is_never_idle)
{
    static node edge, router;
    pair(&edge, &router);
    const mesh_link_peer *dialed = &edge.link->peers[ROUTER1], *accepted = &router.link->peers[EDGE1];
    for (uint64_t i = 0; dialed->n_round_trips < 2 || accepted->n_round_trips < 2; i++) {
        assert_in_range(edge.skew, 0, 3 * LINK_MEASURE_MS);
        edge.skew = router.skew += LINK_PING_MS / 2;
        put_deliver(edge.out, ROUTER1, i);
        put_deliver(router.out, EDGE1, i);
        mesh_link_send(edge.link, edge.out, now_of(&edge));
        mesh_link_send(router.link, router.out, now_of(&router));
        TURN_UNTIL(&edge, &router, edge.got > i && router.got > i);
    }
    assert_in_range(dialed->round_trips_us[1], 1, WAIT_MS * 1000);
    assert_in_range(accepted->round_trips_us[1], 1, WAIT_MS * 1000);
    stop(&edge);
    stop(&router);
}

static void receive_pong(node *n, mesh_link_peer *peer, uint64_t round_trip_ms)
{
    Mesh__NodePong pong = MESH__NODE_PONG__INIT;
    pong.n = mesh_clock_us() - round_trip_ms * 1000;
    mesh_link_ping_handle_pong(n->link, peer, &pong);
}

TEST(distance_to_another_region_is_the_shortest_ping_of_two_periods)
{
    static node edge, router;
    static mesh_distances distances;
    pair(&edge, &router);
    mesh_link_measure(edge.link, &distances);
    mesh_link_peer *peer = &edge.link->peers[ROUTER1];
    receive_pong(&edge, peer, 200);
    assert_int_equal(distances.ms[ROUTER1], 0);

    static mesh_node_conf near, far;
    near = *edge.link->node;
    far = *peer->node;
    strcpy(near.region, "near");
    strcpy(far.region, "far");
    edge.link->node = &near;
    peer->node = &far;
    receive_pong(&edge, peer, 200);
    receive_pong(&edge, peer, 5000);
    peer->period_end_us = 1;
    receive_pong(&edge, peer, 5000);
    assert_in_range(distances.ms[ROUTER1], 200, MESH_DISTANCE_MAX_MS - 1);
    peer->period_end_us = 1;
    receive_pong(&edge, peer, 5000);
    assert_int_equal(distances.ms[ROUTER1], MESH_DISTANCE_MAX_MS);
    stop(&edge);
    stop(&router);
}

TEST(a_full_queue_takes_the_peer_down)
{
    static node edge, router;
    pair(&edge, &router);
    router.frozen = true;
    char *body = mesh_alloc(1000 * 1000);
    Mesh__StatsText text = MESH__STATS_TEXT__INIT;
    memset(body, 'x', 1000 * 1000 - 1);
    text.text = body;
    MESH_MSG(msg, STATS_TEXT, stats_text, &text);
    unsigned sent = 0;
    mesh_time now = now_of(&edge); /* a fixed time, so that the idle timeout cannot fire */
    while (edge.downs == 0) {
        assert_true(++sent < 1000); /* more than the two zmq pipes, TCP and LINK_QUEUE_MAX can buffer */
        mesh_out_put(edge.out, ROUTER1, &msg);
        mesh_link_send(edge.link, edge.out, now);
        mesh_link_tick(edge.link, now);
    }
    free(body);
    assert_int_equal(stat_of(edge.link, "parley_link_overflows_total{"), 1);
    router.frozen = false;
    TURN_UNTIL(&edge, &router, edge.ups == 2 && router.ups == 2);
    assert_int_equal(router.downs, 1);
    stop(&edge);
    stop(&router);
}

TEST(restarted_peer_is_reported_down_then_up)
{
    static node edge, router;
    pair(&edge, &router);
    stop(&edge);
    start(&edge, conf, EDGE1, 101);
    link_dial(&edge, ROUTER1);
    TURN_UNTIL(&edge, &router, edge.ups == 1 && router.ups == 2);
    assert_int_equal(router.downs, 1);
    assert_int_equal(router.last_boot, 101);
    stop(&router); /* now restart the other side */
    start(&router, conf, ROUTER1, 901);
    TURN_UNTIL(&edge, &router, edge.ups == 2 && router.ups == 1);
    assert_int_equal(edge.downs, 1);
    assert_int_equal(edge.last_boot, 901);
    put_deliver(edge.out, ROUTER1, 0);
    TURN_UNTIL(&edge, &router, router.got == 1);
    stop(&edge);
    stop(&router);
}

TEST(a_silent_peer_goes_down_and_comes_back)
{
    static node edge, router;
    pair(&edge, &router);
    edge.frozen = true;
    /* The edge sends this message only after the router has timed out the link, so the router drops it. */
    put_deliver(edge.out, ROUTER1, 0);
    router.skew += LINK_DEAD_MS;
    TURN_UNTIL(&edge, &router, router.downs == 1);
    put_deliver(router.out, EDGE1, 0); /* dropped, because the edge is down */
    edge.frozen = false;
    link_turn(&edge); /* the edge has not noticed the timeout yet */
    TURN_UNTIL(&edge, &router, stat_of(router.link, DROPPED_IN) > 0);
    assert_int_equal(edge.downs, 0);
    edge.skew += LINK_DEAD_MS;
    TURN_UNTIL(&edge, &router, edge.downs == 1 && edge.ups == 2 && router.ups == 2);
    assert_int_equal(router.got, 0);
    assert_int_equal(edge.got, 0);
    put_deliver(edge.out, ROUTER1, 0);
    put_deliver(router.out, EDGE1, 0);
    TURN_UNTIL(&edge, &router, edge.got == 1 && router.got == 1);
    stop(&edge);
    stop(&router);
}

TEST(lost_connection_is_detected_immediately)
{
    static node edge, router;
    pair(&edge, &router);
    stop(&router);
    /* The edge's clock is stopped, so the idle timeout cannot fire. */
    for (mesh_ms give_up = mesh_clock_now().mono + WAIT_MS; edge.downs == 0; poll(NULL, 0, 1)) {
        assert_true(mesh_clock_now().mono < give_up);
        link_turn(&edge);
    }
    stop(&edge);
}

TEST(stores_of_a_shard_have_one_link)
{
    static node first, second;
    start(&first, conf, STORE1, 100);
    start(&second, conf, STORE2, 200);
    link_dial(&first, STORE2);
    TURN_UNTIL(&first, &second, first.ups == 1 && second.ups == 1);
    assert_int_equal(first.last_up, STORE2);
    assert_int_equal(second.last_up, STORE1);
    assert_int_equal(second.last_boot, 100);
    put_deliver(first.out, STORE2, 0);
    put_deliver(second.out, STORE1, 0);
    TURN_UNTIL(&first, &second, first.got == 1 && second.got == 1);
    stop(&second); /* a restarted store is dialed again */
    TURN_UNTIL(&first, &second, first.downs == 1);
    start(&second, conf, STORE2, 201);
    TURN_UNTIL(&first, &second, first.ups == 2 && second.ups == 1);
    assert_int_equal(first.last_boot, 201);
    stop(&first);
    stop(&second);
}

TEST(inproc_needs_no_keys)
{
    static node edge, router;
    mesh_conf *c = mesh_conf_new();
    add_nodes(c, "inproc://test-router1", false);
    start(&edge, c, EDGE1, 100);
    link_dial(&edge, ROUTER1); /* before the router listens */
    link_turn(&edge);
    start(&router, c, ROUTER1, 900);
    TURN_UNTIL(&edge, &router, edge.ups == 1 && router.ups == 1);
    put_deliver(edge.out, ROUTER1, 0);
    put_deliver(router.out, EDGE1, 0);
    TURN_UNTIL(&edge, &router, edge.got == 1 && router.got == 1);
    stop(&router);
    edge.skew += LINK_DEAD_MS; /* inproc has no disconnect event */
    TURN_UNTIL(&edge, &router, edge.downs == 1);
    start(&router, c, ROUTER1, 901);
    TURN_UNTIL(&edge, &router, edge.ups == 2 && router.ups == 1);
    stop(&edge);
    stop(&router);
    mesh_conf_destroy(&c);
}

/* Asks the router for its metrics. */
static void put_stats(node *n)
{
    Mesh__Stats stats = MESH__STATS__INIT;
    MESH_MSG(msg, STATS, stats, &stats);
    mesh_out_put(n->out, ROUTER1, &msg);
}

TEST(operator_commands_run_concurrently)
{
    static node router, ops[MESH_OPERATOR_LINKS + 1];
    start(&router, conf, ROUTER1, 900);
    for (unsigned i = 0; i < MESH_OPERATOR_LINKS; i++) {
        start(&ops[i], conf, OPS, 300 + i);
        link_dial(&ops[i], ROUTER1);
        TURN_UNTIL(&ops[i], &router, ops[i].ups == 1 && router.ups == i + 1);
        assert_int_equal(router.last_boot, 300 + i);
    }
    for (unsigned i = 0; i < MESH_OPERATOR_LINKS; i++) { /* each gets the response to its own request */
        put_stats(&ops[i]);
        TURN_UNTIL(&ops[i], &router, ops[i].got == 1);
    }
    assert_int_equal(router.downs, 0);

    node *late = &ops[MESH_OPERATOR_LINKS]; /* a link over the limit waits until another one closes */
    start(late, conf, OPS, 299);
    link_dial(late, ROUTER1);
    TURN_UNTIL(late, &router, stat_of(router.link, REFUSED_FULL) > 0);
    assert_int_equal(late->ups + router.downs, 0);
    stop(&ops[7]);
    /* Advance the router's clock so that all its links time out. The nodes that are still running reconnect. */
    router.skew += LINK_DEAD_MS;
    TURN_UNTIL(late, &router, late->ups == 1);
    for (unsigned i = 0; i <= MESH_OPERATOR_LINKS; i++) {
        if (i != 7) {
            stop(&ops[i]);
        }
    }
    stop(&router);
}

/* Returns a port that is free on all addresses. */
static unsigned free_port(void)
{
    struct sockaddr_in6 at = { .sin6_family = AF_INET6 };
    socklen_t size = sizeof at;
    int fd = socket(AF_INET6, SOCK_STREAM, 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&at, size), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&at, &size), 0);
    close(fd);
    return ntohs(at.sin6_port);
}

TEST(endpoints_accept_host_names_and_ipv6)
{
    static const char *const hosts[] = { "localhost", "[::1]" };
    for (size_t i = 0; i < sizeof hosts / sizeof *hosts; i++) {
        static node edge, router;
        char endpoint[64];
        mesh_conf *c = mesh_conf_new();
        snprintf(endpoint, sizeof endpoint, "tcp://%s:%u", hosts[i], free_port());
        add_nodes(c, endpoint, true);
        start(&router, c, ROUTER1, 900);
        start(&edge, c, EDGE1, 100);
        link_dial(&edge, ROUTER1);
        TURN_UNTIL(&edge, &router, edge.ups == 1 && router.ups == 1);
        stop(&edge);
        stop(&router);
        mesh_conf_destroy(&c);
    }
}

int main(void)
{
    return test_run(link_setup, link_teardown);
}

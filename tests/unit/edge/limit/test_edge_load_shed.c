/* Tests load shedding: the limit on an edge's requests in flight to each shard. */
#include "edge/limit/load_shed.h"

#define TENANT 1
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "tests/fixtures/test.h"

#define BURST 10000

/* Starts requests to the shard until one is rejected or BURST have started. Returns the number accepted. */
static unsigned fill(edge_load_shed *w, uint32_t shard, mesh_ms now)
{
    unsigned n = 0;
    while (n < BURST && edge_load_shed_open(w, shard, TENANT, false, now)) {
        n++;
    }
    return n;
}

static void serve(edge_load_shed *w, uint32_t shard, unsigned n, mesh_ms asked, mesh_ms now)
{
    for (unsigned i = 0; i < n; i++) {
        edge_load_shed_served(w, shard, asked, now);
        edge_load_shed_close(w, shard, TENANT);
    }
}

TEST(burst_to_a_fast_shard_is_not_shed)
{
    edge_load_shed *w = edge_load_shed_new(2);
    assert_int_equal(fill(w, 0, 100000), BURST);
    serve(w, 0, BURST, 100000, 100000 + EDGE_LOAD_SHED_SLOW);
    assert_int_equal(fill(w, 0, 101000), BURST);
    edge_load_shed_destroy(&w);
}

TEST(slow_shard_is_limited_to_its_throughput)
{
    edge_load_shed *w = edge_load_shed_new(2);
    mesh_ms now = 100000;
    assert_int_equal(fill(w, 0, now), BURST);
    serve(w, 0, 1000, now, now + EDGE_LOAD_SHED_SLOW + 1);
    now += EDGE_LOAD_SHED_SLOW + 1;
    assert_int_equal(fill(w, 0, now), 0); /* 9,000 are still in flight */
    assert_int_equal(fill(w, 1, now), BURST);
    for (unsigned i = 0; i < BURST - 1000; i++) {
        edge_load_shed_close(w, 0, TENANT); /* their clients have disconnected */
    }
    assert_int_equal(fill(w, 0, now), 1000);
    assert_int_equal(fill(w, 0, now + EDGE_LOAD_SHED_MS), 0);
    now += EDGE_LOAD_SHED_MS;
    serve(w, 0, 1000, now, now + 10);
    assert_int_equal(fill(w, 0, now + 10), BURST); /* the shard is fast again */
    edge_load_shed_destroy(&w);
}

TEST(unresponsive_shard_is_limited_to_its_earlier_throughput)
{
    edge_load_shed *w = edge_load_shed_new(1);
    mesh_ms now = 100000;
    assert_int_equal(fill(w, 0, now), BURST);
    serve(w, 0, BURST, now, now + 1);
    for (unsigned i = 0; i < 500; i++) {
        assert_true(edge_load_shed_open(w, 0, TENANT, false, now + 2));
    }
    now += 2 + EDGE_LOAD_SHED_SLOW + 1;
    assert_int_equal(fill(w, 0, now), BURST - 500);
    for (unsigned i = 0; i < BURST; i++) {
        edge_load_shed_close(w, 0, TENANT); /* closed without a response */
    }
    assert_true(edge_load_shed_open(w, 0, TENANT, false, now));
    now += 20 * EDGE_LOAD_SHED_MS;
    assert_int_equal(fill(w, 0, now), EDGE_LOAD_SHED_MIN - 1);
    edge_load_shed_close(w, 0, TENANT);
    assert_int_equal(fill(w, 0, now), 1);
    edge_load_shed_destroy(&w);
}

TEST(distance_is_no_overload_but_a_wait_beyond_it_is)
{
    edge_load_shed *w = edge_load_shed_new(1);
    const mesh_ms distance = EDGE_LOAD_SHED_MS, asked = 100000, in_time = asked + distance + EDGE_LOAD_SHED_SLOW;
    edge_load_shed_set_distance(w, 0, distance);
    assert_int_equal(fill(w, 0, asked), BURST);
    assert_false(edge_load_shed_is_slow(w, 0, in_time));
    serve(w, 0, 500, asked, in_time);
    assert_false(edge_load_shed_is_slow(w, 0, in_time));

    serve(w, 0, 500, asked, in_time + 1);
    for (unsigned i = 0; i < BURST - 1000; i++) {
        edge_load_shed_close(w, 0, TENANT);
    }
    assert_int_equal(fill(w, 0, in_time + 1), 2000); /* as many are on their way as may wait in the queue */
    edge_load_shed_destroy(&w);
}

TEST(shard_counts_as_slow_before_requests_are_rejected)
{
    edge_load_shed *w = edge_load_shed_new(1);
    mesh_ms now = 100000, later = now + EDGE_LOAD_SHED_SLOW + 1;
    assert_true(edge_load_shed_open(w, 0, TENANT, false, now));
    assert_false(edge_load_shed_is_slow(w, 0, now));
    assert_true(edge_load_shed_is_slow(w, 0, later));
    assert_true(edge_load_shed_open(w, 0, TENANT, false, later));
    serve(w, 0, 2, now, later);
    assert_false(edge_load_shed_is_slow(w, 0, later)); /* a shard with no requests in flight is not slow */
    edge_load_shed_destroy(&w);
}

/* Returns the number of requests that one of `edges` edges keeps in flight to a shard that does not respond. */
static unsigned minimum_with(unsigned edges)
{
    mesh_conf *conf = mesh_conf_new();
    for (unsigned i = 0; i < edges; i++) {
        mesh_node_conf node = { .role = MESH_EDGE };
        (void)snprintf(node.name, sizeof node.name, "edge%u", i);
        assert_int_equal(mesh_conf_add_node(conf, &node), MESH_OK);
    }
    edge_load_shed *w = edge_load_shed_new(1);
    edge_load_shed_count_edges(w, conf);
    assert_true(edge_load_shed_open(w, 0, TENANT, false, 100000));
    unsigned n = 1 + fill(w, 0, 100000 + EDGE_LOAD_SHED_SLOW + 1);
    edge_load_shed_destroy(&w);
    mesh_conf_destroy(&conf);
    return n;
}

TEST(many_edges_share_the_minimum)
{
    assert_int_equal(minimum_with(1), EDGE_LOAD_SHED_MIN);
    assert_int_equal(minimum_with(8), EDGE_LOAD_SHED_MIN);
    assert_int_equal(128 * minimum_with(128), EDGE_LOAD_SHED_MIN_TOTAL);
    assert_in_range(250 * minimum_with(250), 250, EDGE_LOAD_SHED_MIN_TOTAL);
}

TEST(logins_wait_until_rejected_requests_have_had_their_retry)
{
    edge_load_shed *w = edge_load_shed_new(1);
    const mesh_ms now = 1000 + EDGE_LOAD_SHED_SLOW + 1;
    for (unsigned i = 0; i < EDGE_LOAD_SHED_MIN / 2; i++) {
        assert_true(edge_load_shed_open(w, 0, TENANT, true, 1000));
    }
    assert_true(edge_load_shed_admits_login(w, 0, TENANT, 1000));
    assert_false(edge_load_shed_admits_login(w, 0, TENANT, now));
    assert_false(edge_load_shed_open(w, 0, TENANT, true, now));
    edge_load_shed_close(w, 0, TENANT);
    assert_false(edge_load_shed_admits_login(w, 0, TENANT, now + EDGE_LOAD_SHED_MS - 1));
    assert_true(edge_load_shed_admits_login(w, 0, TENANT, now + EDGE_LOAD_SHED_MS));
    edge_load_shed_destroy(&w);
}

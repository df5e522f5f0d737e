/* Tests which nodes are named as slow. */
#include <stdio.h>

#include "command/operator/slowness.h"
#include "mesh/base/buf.h"
#include "tests/fixtures/test.h"

#define NODES 4
#define LINK(peer, seconds) "parley_link_round_trip_seconds{peer=\"" #peer "\"} " #seconds "\n"
#define DISTANCE(peer, seconds) "parley_link_distance_seconds{peer=\"" #peer "\"} " #seconds "\n"

/* Expects one warning that starts with `start`, or none if that is NULL. */
static void expect(const char *const texts[NODES], size_t n_links, const char *start)
{
    mesh_conf *conf = mesh_conf_new();
    for (unsigned i = 0; i < NODES; i++) {
        mesh_node_conf node = { .role = MESH_EDGE };
        snprintf(node.name, sizeof node.name, "n%u", i);
        assert_int_equal(mesh_conf_add_node(conf, &node), MESH_OK);
    }
    cmd_slowness slowness;
    cmd_slowness_init(&slowness, conf, texts);
    assert_int_equal(slowness.n_links, n_links);
    assert_int_equal(slowness.n_warnings, start != NULL);
    if (start != NULL && strncmp(slowness.warnings[0], start, strlen(start)) != 0) {
        fail_msg("unexpected warning: %s", slowness.warnings[0]);
    }
    cmd_slowness_fini(&slowness);
    mesh_conf_destroy(&conf);
}

TEST(node_with_slow_links_is_named_even_if_only_its_peers_measure_them)
{
    const char *const texts[NODES] = { LINK(n1, 0.2), "", LINK(n1, 0.3) LINK(n3, 0.001), LINK(n1, 0.2) };
    expect(texts, 4, "n1 is slow on 3 of 3 links: a round trip to n2 takes 300 ms.");
}

TEST(single_slow_link_names_the_end_without_healthy_links)
{
    const char *const texts[NODES] = { LINK(n1, 0.001) LINK(n2, 0.2), NULL, LINK(n0, 0.25) };
    expect(texts, 2, "n2 is slow on 1 of 1 links: a round trip to n0 takes 200 ms.");
}

TEST(link_has_recovered_once_one_end_says_so)
{
    const char *const texts[NODES] = { LINK(n1, 0.5), LINK(n0, 0.001) };
    expect(texts, 1, NULL);
}

TEST(unknown_peers_and_invalid_times_are_ignored)
{
    const char *const texts[NODES] = { LINK(stranger, 0.5) LINK(n1, inf) };
    expect(texts, 0, NULL);
}

TEST(starved_node_is_named_and_a_busy_one_is_not)
{
    const char *const texts[NODES] = { "parley_cpu_wait_ratio{} 0.4\n", "parley_cpu_wait_ratio{} 0.9\n" };
    expect(texts, 0, "n1 is short of CPU: it waits for a core 90% of the time.");
}

TEST(link_between_regions_is_slow_only_beyond_its_distance)
{
    const char *const far[NODES] = { LINK(n1, 0.21) DISTANCE(n1, 0.2) };
    expect(far, 1, NULL);
    const char *const slow[NODES] = { LINK(n1, 0.5) DISTANCE(n1, 0.2), LINK(n2, 0.001) };
    expect(slow, 2, "n0 is slow on 1 of 1 links: a round trip to n1 takes 500 ms.");
}

TEST(store_that_gave_up_over_slow_reads_is_named)
{
    const char *const texts[NODES] = { "parley_store_unfit{reason=\"slow_reads\"} 0\n",
                                       "parley_store_unfit{reason=\"slow_reads\"} 1\n" };
    expect(texts, 0, "n1 has recently given up leading");
}

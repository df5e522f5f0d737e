/* Tests how shard 0 compares the link reports of routers whose node lists differ from its own. The simulator, whose
 * nodes share one list, covers the rules themselves (tests/simulation/test_partitions.c). */
#include "store/leader/reach.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "tests/fixtures/test.h"

/* A node list has one letter for each node: stores s and t of shards 0 and 1, routers a and b, and edges e and f. */
#define OLD_LIST "sabef"
#define NEW_LIST "stabef"

typedef struct shard0 {
    mesh_conf *conf;
    mesh_ring *ring;
    store_reach *reach;
    mesh_time now;
} shard0;

static mesh_conf *conf_of(const char *list)
{
    mesh_conf *conf = mesh_conf_new();
    for (const char *at = list; *at != '\0'; at++) {
        mesh_node_conf node = { .name = { *at }, .role = MESH_EDGE, .shard = *at == 't' };
        if (strchr("ef", *at) == NULL) {
            node.role = strchr("st", *at) != NULL ? MESH_STORE : MESH_ROUTER;
            snprintf(node.endpoint, sizeof node.endpoint, "inproc://%c", *at);
        }
        assert_int_equal(mesh_conf_add_node(conf, &node), MESH_OK);
    }
    return conf;
}

/* The state is the leader of shard 0, with a ring that contains only router a. */
static int start(void **state, const char *list)
{
    shard0 *s = *state = mesh_alloc(sizeof *s);
    s->conf = conf_of(list);
    s->ring = mesh_ring_new(s->conf);
    s->reach = store_reach_new(s->conf, s->ring);
    s->now.mono = 1000000;
    Mesh__RingNode node = MESH__RING_NODE__INIT, *nodes = &node;
    node.name = (char *)"a";
    node.boot = 1;
    Mesh__Ring ring = MESH__RING__INIT;
    ring.epoch = 1;
    ring.n_routers = 1;
    ring.routers = &nodes;
    return mesh_ring_set(s->ring, &ring) != MESH_OK;
}

static int with_old_list(void **state)
{
    return start(state, OLD_LIST);
}

static int with_new_list(void **state)
{
    return start(state, NEW_LIST);
}

static int stop(void **state)
{
    shard0 *s = *state;
    store_reach_destroy(&s->reach);
    mesh_ring_destroy(&s->ring);
    mesh_conf_destroy(&s->conf);
    free(s);
    return 0;
}

static void send_report(shard0 *s, const char *router, Mesh__LinkReport *links)
{
    Mesh__Lease lease = MESH__LEASE__INIT;
    lease.boot = 1;
    lease.links = links;
    store_reach_report(s->reach, mesh_conf_find(s->conf, router), &lease);
}

enum { RELEASE_1_2, NAMED };

/* Reports that `router` has the node list `list`, and reaches the nodes in `reached`. Each store leads its shard. */
static void report(shard0 *s, const char *router, int form, const char *list, const char *reached)
{
    mesh_conf *conf = conf_of(list);
    mesh_peer_set linked = { 0 }, leaders = { 0 };
    char *names[sizeof NEW_LIST];
    for (size_t i = 0; list[i] != '\0'; i++) {
        const mesh_node_conf *node = mesh_conf_node(conf, (mesh_peer)i);
        names[i] = (char *)node->name;
        if (strchr(reached, list[i]) != NULL) {
            mesh_peer_set_add(&linked, i);
        }
        if (node->role == MESH_STORE) {
            mesh_peer_set_add(&leaders, i);
        }
    }
    Mesh__LinkReport links = MESH__LINK_REPORT__INIT;
    links.config = mesh_conf_names_checksum(conf);
    links.linked = (ProtobufCBinaryData){ mesh_peer_set_bytes(conf), linked.bits };
    links.leaders = (ProtobufCBinaryData){ mesh_peer_set_bytes(conf), leaders.bits };
    links.n_nodes = form == NAMED ? strlen(list) : 0;
    links.nodes = names;
    send_report(s, router, &links);
    mesh_conf_destroy(&conf);
}

/* Checks which routers are selected once every cut and every hold has had its effect. */
static void expect_ring(shard0 *s, const char *expected)
{
    const mesh_peer a = mesh_conf_find(s->conf, "a"), b = mesh_conf_find(s->conf, "b");
    mesh_peer_set live = { 0 }, selected = { 0 };
    mesh_peer_set_add(&live, a);
    mesh_peer_set_add(&live, b);
    for (mesh_ms end = s->now.mono + 2 * STORE_REACH_HOLD_MS; s->now.mono < end; s->now.mono += STORE_REACH_TICK_MS) {
        selected = store_reach_select(s->reach, &live, s->now);
    }
    assert_int_equal(mesh_peer_set_has(&selected, a), strchr(expected, 'a') != NULL);
    assert_int_equal(mesh_peer_set_has(&selected, b), strchr(expected, 'b') != NULL);
}

static void expect_restarted_router_to_wait_for_the_edges(shard0 *s)
{
    report(s, "a", NAMED, OLD_LIST, "sef");
    report(s, "b", NAMED, NEW_LIST, "st");
    expect_ring(s, "a");
    report(s, "b", NAMED, NEW_LIST, "stef");
    expect_ring(s, "ab");
}

TEST_WITH(router_with_a_longer_list_joins_once_the_edges_reach_it, with_old_list, stop)
{
    expect_restarted_router_to_wait_for_the_edges(*state);
}

TEST_WITH(shard_that_a_router_does_not_list_is_no_cut, with_new_list, stop)
{
    expect_restarted_router_to_wait_for_the_edges(*state);
}

TEST_WITH(leaders_are_compared_by_name_in_any_order, with_new_list, stop)
{
    report(*state, "a", NAMED, "febast", "sef");
    report(*state, "b", NAMED, "esftab", "stef");
    expect_ring(*state, "b");
}

TEST_WITH(report_without_names_counts_if_the_list_is_the_same, with_old_list, stop)
{
    report(*state, "a", RELEASE_1_2, OLD_LIST, "sef");
    report(*state, "b", NAMED, NEW_LIST, "st");
    expect_ring(*state, "a");
}

TEST_WITH(report_without_names_is_ignored_if_the_list_differs, with_old_list, stop)
{
    report(*state, "a", NAMED, OLD_LIST, "sef");
    report(*state, "b", RELEASE_1_2, NEW_LIST, "st");
    expect_ring(*state, "ab");
}

TEST_WITH(report_with_too_many_names_or_short_bitmaps_is_ignored, with_old_list, stop)
{
    static const struct {
        size_t names, linked, leaders;
    } sizes[] = { { MESH_NODES_MAX + 8, MESH_NODES_MAX / 8 + 1, MESH_NODES_MAX / 8 + 1 }, { 9, 1, 2 }, { 9, 2, 1 } };
    char *names[MESH_NODES_MAX + 8];
    uint8_t none[MESH_NODES_MAX / 8 + 1] = { 0 };
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        names[i] = (char *)"s";
    }
    report(*state, "a", NAMED, OLD_LIST, "sef");
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        Mesh__LinkReport links = MESH__LINK_REPORT__INIT;
        links.linked = (ProtobufCBinaryData){ sizes[i].linked, none };
        links.leaders = (ProtobufCBinaryData){ sizes[i].leaders, none };
        links.n_nodes = sizes[i].names;
        links.nodes = names;
        send_report(*state, "b", &links);
        expect_ring(*state, "ab");
    }
}

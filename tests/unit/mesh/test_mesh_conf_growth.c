/* Tests adding nodes to the config of a running node, and the state that depends on the node list. */
#include <stdio.h>
#include <string.h>

#include "mesh/msg/ring.h"
#include "router/state/shard_budget.h"
#include "tests/fixtures/test.h"

static char why[512];

/* Each word of `nodes` is a node name. Its first letter gives the role, and a store's first digit gives its shard. */
static mesh_conf *conf_of(const char *nodes)
{
    mesh_conf *conf = mesh_conf_new();
    mesh_node_conf node = { 0 };
    assert_int_equal(mesh_conf_set(conf, "edge.token_key_file", "token.key"), MESH_OK);
    for (int n; sscanf(nodes, "%32s%n", node.name, &n) == 1; nodes += n) {
        node.role = (mesh_role)strcspn("erso", (char[]){ node.name[0], 0 });
        node.shard = node.role == MESH_STORE ? (uint32_t)(node.name[1] - '0') : 0;
        node.endpoint[0] = '\0';
        if (node.role == MESH_ROUTER || node.role == MESH_STORE) {
            (void)snprintf(node.endpoint, sizeof node.endpoint, "tcp://10.0.0.%zu:7101", mesh_conf_nodes(conf) + 1);
        }
        (void)snprintf(node.public_key, sizeof node.public_key, "%040zu", mesh_conf_nodes(conf));
        assert_int_equal(mesh_conf_add_node(conf, &node), MESH_OK);
    }
    return conf;
}

static mesh_conf *running(void)
{
    mesh_conf *conf = conf_of("e1 r1 s0a operator");
    mesh_conf_allow_growth(conf);
    return conf;
}

static mesh_err grow(mesh_conf *conf, const char *nodes)
{
    mesh_conf *next = conf_of(nodes);
    mesh_err err = mesh_conf_grow(conf, next, why, sizeof why);
    assert_true(err != MESH_OK || mesh_conf_checksum(conf) == mesh_conf_checksum(next));
    mesh_conf_destroy(&next);
    return err;
}

TEST(added_nodes_leave_peer_numbers_unchanged)
{
    mesh_conf *conf = running();
    size_t peers = mesh_conf_peers(conf);
    assert_int_equal(grow(conf, "e1 r1 s0a operator e2 s1a s0b s0c"), MESH_OK);
    assert_int_equal(mesh_conf_find(conf, "e2"), 4);
    assert_int_equal(mesh_conf_shards(conf), 2);
    assert_int_equal(mesh_conf_peers(conf), peers);
    assert_string_equal(mesh_conf_node(conf, (mesh_peer)(peers - 1))->name, "operator");
    mesh_conf_destroy(&conf);
}

TEST(any_other_change_is_rejected_whole)
{
    static const char *const cases[][2] = {
        { "e1 r1 s0a", "node operator was changed" },
        { "e1 e2 r1 s0a operator", "node r1 was changed" },
        { "e1 r1 s0a operator e2 other", "node other is an operator" },
        { "e1 r1 s0a operator e2 s0b", "shard 0 has 2 stores" },
    };
    mesh_conf *conf = running();
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_not_equal(grow(conf, cases[i][0]), MESH_OK);
        assert_non_null(strstr(why, cases[i][1]));
        assert_int_equal(mesh_conf_nodes(conf), 4);
    }
    assert_int_equal(mesh_conf_set(conf, "cluster.name", "another"), MESH_OK);
    assert_int_equal(grow(conf, "e1 r1 s0a operator e2"), MESH_CONFLICT);
    mesh_conf_destroy(&conf);
}

TEST(router_that_joined_the_ring_before_the_reload_gets_its_slots)
{
    mesh_conf *conf = running(), *whole = conf_of("e1 r1 s0a operator r2");
    mesh_ring *late = mesh_ring_new(conf), *informed = mesh_ring_new(whole);
    mesh_arena *arena = mesh_arena_new();
    Mesh__RingNode r1 = MESH__RING_NODE__INIT, r2 = r1, *routers[] = { &r1, &r2 };
    r1.name = (char[]){ "r1" };
    r2.name = (char[]){ "r2" };
    r2.boot = 7;
    Mesh__Ring ring = MESH__RING__INIT;
    ring.epoch = 1;
    ring.routers = routers;
    ring.n_routers = 2;
    assert_int_equal(mesh_ring_set(late, &ring), MESH_OK);
    assert_int_equal(mesh_ring_set(informed, mesh_ring_message(late, arena)), MESH_OK);
    /* The config of `late` lacks r2, but the ring that `late` passed to `informed` still includes r2. */
    assert_int_equal(mesh_ring_boot(informed, 4), 7);
    assert_false(mesh_ring_nodes_added(late));
    assert_int_equal(grow(conf, "e1 r1 s0a operator r2"), MESH_OK);
    assert_true(mesh_ring_nodes_added(late));
    for (mesh_slot slot = 0; slot < MESH_SLOTS; slot++) {
        assert_int_equal(mesh_ring_router(late, slot), mesh_ring_router(informed, slot));
    }
    mesh_arena_destroy(&arena);
    mesh_ring_destroy(&late);
    mesh_ring_destroy(&informed);
    mesh_conf_destroy(&conf);
    mesh_conf_destroy(&whole);
}

TEST(added_shard_gets_its_reserve_within_the_routers_limit)
{
    mesh_conf *conf = running();
    router_shard_budget *budget = router_shard_budget_new(conf, 100);
    assert_true(router_shard_budget_acquire(budget, 0, 90));
    assert_int_equal(grow(conf, "e1 r1 s0a operator s1a"), MESH_OK);
    assert_false(router_shard_budget_acquire(budget, 0, 1));
    assert_false(router_shard_budget_acquire(budget, 1, 11));
    assert_true(router_shard_budget_acquire(budget, 1, 10));
    router_shard_budget_release(budget, 0, 90);
    assert_true(router_shard_budget_acquire(budget, 0, 75));
    assert_true(router_shard_budget_acquire(budget, 1, 15));
    router_shard_budget_destroy(&budget);
    mesh_conf_destroy(&conf);
}

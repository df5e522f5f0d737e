/* Tests how a router follows the members of the edge pool. */
#include <stdio.h>
#include <string.h>

#include "router/pool.h"
#include "tests/fixtures/test.h"

enum { EDGE1, EDGE2, FIXED, NODES };
#define MINUTE_MS 60000

typedef struct fixture {
    mesh_conf *conf;
    router_pool pool;
    mesh_out *out;
    mesh_buf text;
} fixture;

static int setup(void **state)
{
    static const char *const names[NODES] = { "edge1", "edge2", "fixed" };
    static fixture f;
    f = (fixture){ .conf = mesh_conf_new(), .out = mesh_out_new(NODES) };
    for (size_t i = 0; i < NODES; i++) {
        mesh_node_conf node = { .role = MESH_EDGE };
        snprintf(node.name, sizeof node.name, "%s", names[i]);
        assert_int_equal(mesh_conf_add_node(f.conf, &node), MESH_OK);
    }
    assert_int_equal(mesh_conf_set(f.conf, "cluster.edge_pool", "edge"), MESH_OK);
    f.pool.conf = f.conf;
    *state = &f;
    return 0;
}

static int teardown(void **state)
{
    fixture *f = *state;
    mesh_buf_fini(&f->text);
    mesh_out_destroy(&f->out);
    mesh_conf_destroy(&f->conf);
    return 0;
}

static bool reports(fixture *f, mesh_ms now, const char *text)
{
    mesh_buf_clear(&f->text);
    mesh_pool_members_print(&f->pool.members, f->conf, "router1", now, &f->text);
    mesh_buf_put(&f->text, "", 1);
    return strstr((const char *)f->text.data, text) != NULL;
}

TEST_WITH(a_vanished_member_is_reported_for_ten_minutes, setup, teardown)
{
    fixture *f = *state;
    router_pool_up(&f->pool, EDGE1, 7000, 0, f->out);
    router_pool_down(&f->pool, EDGE1, 60 * MINUTE_MS, f->out);
    assert_true(reports(f, 60 * MINUTE_MS, "member=\"edge1\",state=\"vanished\"} 7\n"));
    assert_true(reports(f, 70 * MINUTE_MS - 1, "state=\"vanished\""));
    assert_false(reports(f, 70 * MINUTE_MS, "edge1"));
}

TEST_WITH(a_member_that_never_started_and_an_edge_outside_the_pool_are_not_reported, setup, teardown)
{
    fixture *f = *state;
    router_pool_up(&f->pool, FIXED, 7000, 0, f->out);
    router_pool_down(&f->pool, FIXED, 1, f->out);
    assert_false(reports(f, 2, "member="));
}

TEST_WITH(a_drain_counts_only_for_the_process_that_drained, setup, teardown)
{
    fixture *f = *state;
    router_pool_up(&f->pool, EDGE1, 7000, 0, f->out);
    router_pool_drained(&f->pool, EDGE1, 1, f->out);
    router_pool_down(&f->pool, EDGE1, 2, f->out);
    assert_true(reports(f, 60 * MINUTE_MS, "state=\"drained\"} 7\n"));
    router_pool_up(&f->pool, EDGE1, 8000, 3, f->out);
    router_pool_down(&f->pool, EDGE1, 4, f->out);
    assert_true(reports(f, 5, "state=\"vanished\"} 8\n"));
    router_pool_up(&f->pool, EDGE1, 9000, 6, f->out);
    assert_false(reports(f, 7, "state=\"vanished\""));
}

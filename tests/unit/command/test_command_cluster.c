/* Tests how `parley cluster` interprets metrics and edits configuration files. */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/operator/cluster.h"
#include "command/operator/metrics.h"
#include "mesh/base/alloc.h"
#include "mesh/link/missing.h"
#include "mesh/version.h"
#include "tests/fixtures/test.h"

enum { STORE1, STORE2, STORE3, ROUTER1, ROUTER2, EDGE1, OPERATOR, NODES };

typedef struct world {
    mesh_conf *conf;
    char texts[NODES][8192];
    const char *seen[NODES];
    mesh_buf out;
    cmd_view *view;
} world;

static void add(world *w, const char *name, mesh_role role, uint32_t shard)
{
    mesh_node_conf node = { .role = role, .shard = shard };
    snprintf(node.name, sizeof node.name, "%s", name);
    if (role == MESH_STORE || role == MESH_ROUTER) {
        snprintf(node.endpoint, sizeof node.endpoint, "inproc://%s", name);
    }
    assert_int_equal(mesh_conf_add_node(w->conf, &node), MESH_OK);
}

static void line(world *w, size_t node, const char *format, ...) __attribute__((format(printf, 3, 4)));

static void line(world *w, size_t node, const char *format, ...)
{
    va_list args;
    size_t n = strlen(w->texts[node]);
    va_start(args, format);
    (void)vsnprintf(w->texts[node] + n, sizeof w->texts[node] - n, format, args);
    va_end(args);
}

static void put_node(world *w, size_t i)
{
    static const char *const epochs[] = { [MESH_EDGE] = "edge", [MESH_ROUTER] = "router", [MESH_STORE] = "store" };
    const mesh_node_conf *node = mesh_conf_node(w->conf, (mesh_peer)i);
    line(w, i,
         "# HELP parley_build_info "
         "x\nparley_build_info{node=\"%s\",version=\"0.1.0\",config=\"%08x\",commit=\"1a2b3c4d\"} 1\n",
         node->name, mesh_conf_checksum(w->conf));
    line(w, i, "parley_uptime_seconds{node=\"%s\"} 4000\n", node->name);
    line(w, i, "parley_start_time_ms{node=\"%s\"} %zu\n", node->name, 100 + i);
    line(w, i, "parley_%s_ring_epoch{node=\"%s\"} 7\n", epochs[node->role], node->name);
    if (node->role == MESH_STORE) {
        line(w, i, "parley_store_open{node=\"%s\"} 1\nparley_store_term{node=\"%s\"} 3\n", node->name, node->name);
        line(w, i, "parley_store_last_index{node=\"%s\"} 100\n", node->name);
        line(w, i, "parley_store_commit_index{node=\"x\"} 98\nparley_store_applied_index{node=\"x\"} 95\n");
        /* applied_index stays at 95, because entries 96 to 98 change no rows. */
        line(w, i, "parley_store_done_index{node=\"x\"} 98\n");
    }
    w->seen[i] = w->texts[i];
}

/* Adds the metrics that leader `i` reports about the three members of its shard: their roles and log indexes (`at`). A
 * member with an empty role is omitted. */
static void put_leader(world *w, size_t i, const char *const roles[3], const unsigned at[3])
{
    line(w, i, "parley_store_leader{node=\"x\"} 1\nparley_store_slots{node=\"x\",shard=\"0\"} 4096\n");
    for (size_t s = 0; s < 3; s++) {
        if (roles[s][0] != '\0') {
            line(w, i, "parley_store_member_index{node=\"x\",member=\"store%zu\",role=\"%s\"} %u\n", s + 1, roles[s],
                 at[s]);
        }
    }
    line(w, i, "parley_store_router_live{node=\"x\",router=\"router1\"} 1\n");
    line(w, i, "parley_store_router_live{node=\"x\",router=\"router2\"} 1\n");
}

static const char *const voters[3] = { "voter", "voter", "voter" };
static const unsigned all_there[3] = { 100, 100, 99 };

static world *world_new(void)
{
    world *w = mesh_alloc(sizeof *w);
    w->conf = mesh_conf_new();
    add(w, "store1", MESH_STORE, 0);
    add(w, "store2", MESH_STORE, 0);
    add(w, "store3", MESH_STORE, 0);
    add(w, "router1", MESH_ROUTER, 0);
    add(w, "router2", MESH_ROUTER, 0);
    add(w, "edge1", MESH_EDGE, 0);
    add(w, "operator", MESH_OPERATOR, 0);
    for (size_t i = 0; i < OPERATOR; i++) {
        put_node(w, i);
    }
    return w;
}

static void look(world *w)
{
    cmd_view_destroy(&w->view);
    w->view = cmd_view_new(w->conf, w->seen);
}

static void world_destroy(world *w)
{
    cmd_view_destroy(&w->view);
    mesh_conf_destroy(&w->conf);
    mesh_buf_fini(&w->out);
    free(w);
}

static const char *text_of(world *w, void (*print)(const cmd_view *, mesh_buf *))
{
    mesh_buf_clear(&w->out);
    print(w->view, &w->out);
    mesh_buf_put(&w->out, "", 1);
    return (const char *)w->out.data;
}

static world *world_with_waiting_logins(unsigned seconds)
{
    world *w = world_new();
    put_leader(w, STORE1, voters, all_there);
    line(w, EDGE1, "parley_edge_waiting_logins{node=\"edge1\"} 12\n");
    line(w, EDGE1, "parley_edge_login_wait_seconds{node=\"edge1\"} %u\n", seconds);
    look(w);
    return w;
}

TEST(briefly_waiting_logins_are_shown_and_leave_the_status_green)
{
    world *w = world_with_waiting_logins(CMD_VIEW_LOGIN_WAIT_S - 1);
    assert_int_equal(cmd_view_problems(w->view), 0);
    assert_non_null(strstr(text_of(w, cmd_view_text), "logins: 12 waiting at edge1, the oldest for 7 s\n"));
    assert_non_null(strstr(text_of(w, cmd_view_json), "\"logins\":{\"waiting\":12,\"oldest_s\":7}"));
    world_destroy(w);
}

TEST(a_long_wait_for_a_login_is_a_problem_that_is_not_serious)
{
    world *w = world_with_waiting_logins(CMD_VIEW_LOGIN_WAIT_S);
    assert_int_equal(cmd_view_problems(w->view), 1);
    assert_int_equal(cmd_view_serious(w->view), 0);
    assert_string_equal(cmd_view_problem(w->view, 0),
                        "edge1 has logins that have waited up to 8 s for an overloaded shard");
    world_destroy(w);
}

TEST(metrics_are_parsed)
{
    static const char text[] =
        "# TYPE a_b gauge\na_b{node=\"x\",way=\"in\"} 3\na_bc{node=\"x\"} 9\na_b{node=\"x\",way=\"out\"} "
        "4\na_b 8\na_b{broken\n";
    const char *at = text;
    cmd_sample sample;
    char value[8];
    assert_int_equal(cmd_metrics_sum(text, "a_b", NULL), 7);
    assert_int_equal(cmd_metrics_sum(text, "a_b", "way=\"out\""), 4);
    assert_int_equal(cmd_metrics_sum(NULL, "a_b", NULL), 0);
    assert_true(cmd_metrics_next(&at, "a_b", &sample));
    assert_string_equal(cmd_metrics_label(&sample, "way", value, sizeof value), "in");
    assert_string_equal(cmd_metrics_label(&sample, "ay", value, sizeof value), "");
    assert_string_equal(cmd_metrics_label(&sample, "node", value, sizeof value), "x");
    assert_true(cmd_metrics_next(&at, "a_b", &sample));
    assert_int_equal(sample.value, 4);
    assert_false(cmd_metrics_next(&at, "a_b", &sample));
}

static void put_missing(world *w, size_t node, const char *kind, const char *peer, mesh_ms ms, unsigned times)
{
    mesh_missing missing = { .kind = kind, .node = "x", .out = &w->out };
    mesh_buf_clear(&w->out);
    while (times-- > 0) {
        mesh_missing_add(&missing, peer, ms);
    }
    mesh_missing_end(&missing);
    line(w, node, "%.*s", (int)w->out.size, (const char *)w->out.data);
}

TEST(missing_links_between_running_nodes_are_named)
{
    world *w = world_new();
    put_leader(w, STORE2, voters, all_there);
    put_missing(w, ROUTER1, "link", "store3", 9000, 1);
    put_missing(w, ROUTER2, "link", "store3", 2000, 1); /* may be redialing */
    put_missing(w, EDGE1, "hints", "router2", 9000, 1);
    look(w);
    assert_int_equal(cmd_view_problems(w->view), 2);
    assert_int_equal(cmd_view_serious(w->view), 1);
    assert_string_equal(cmd_view_problem(w->view, 0), "router1 cannot reach store3 at inproc://store3");
    assert_non_null(strstr(cmd_view_problem(w->view, 1), "edge1 cannot reach the hint port of router2"));
    world_destroy(w);
}

TEST(links_to_a_stopped_or_starting_node_are_not_reported)
{
    world *w = world_new();
    put_leader(w, STORE2, voters, all_there);
    put_missing(w, ROUTER1, "link", "store3", 9000, 1);
    strstr(w->texts[STORE3], " 4000")[1] = '0'; /* its uptime */
    look(w);
    assert_int_equal(cmd_view_problems(w->view), 0);
    w->seen[STORE3] = NULL;
    look(w);
    assert_int_equal(cmd_view_problems(w->view), 1);
    assert_string_equal(cmd_view_problem(w->view, 0), "store3 is down");
    world_destroy(w);
}

TEST(missing_links_beyond_the_limit_are_counted)
{
    world *w = world_new();
    put_leader(w, STORE2, voters, all_there);
    put_missing(w, ROUTER1, "link", "store3", 9000, MESH_NODES_MAX);
    look(w);
    assert_int_equal(cmd_view_problems(w->view), MESH_MISSING_NAMED_MAX + 1);
    assert_string_equal(cmd_view_problem(w->view, MESH_MISSING_NAMED_MAX), "router1 cannot reach 960 more nodes");
    world_destroy(w);
}

TEST(healthy_cluster_is_green)
{
    world *w = world_new();
    put_leader(w, STORE2, voters, all_there);
    look(w);
    assert_int_equal(cmd_view_problems(w->view), 0);
    assert_int_equal(cmd_view_shard(w->view, 0)->leader, STORE2);
    assert_int_equal(cmd_view_shard(w->view, 0)->voters, 3);
    assert_int_equal(cmd_view_node(w->view, STORE3)->lag, 1);
    const char *text = text_of(w, cmd_view_text);
    assert_non_null(strstr(text, "shard 0: leader store2, term 3, 3 of 3 voters, 4096 slots\n"));
    assert_non_null(strstr(text, "\nedge1        edge    -     up    0.1.0+1a2b3c4d 1h 6m    epoch 7\n"));
    assert_non_null(strstr(text, "  store3       voter     last 100  commit 98  applied 98  lag 1\n"));
    assert_ptr_equal(strstr(text, "green: "), text);
    assert_non_null(strstr(text, "\ngreen\n"));
    text = text_of(w, cmd_view_json);
    assert_non_null(strstr(text, "{\"green\":true,\"epoch\":7,"));
    assert_non_null(
        strstr(text, "{\"node\":\"store3\",\"role\":\"voter\",\"last\":100,\"commit\":98,\"applied\":98,\"lag\":1,"));
    assert_int_equal(text[strlen(text) - 1], '\n');
    world_destroy(w);
}

/* If shard 0 has no leader, the current ring is taken from any store that knows it. */
TEST(ring_is_known_without_a_leader_of_shard_0)
{
    world *w = world_new();
    line(w, STORE3, "parley_store_ring_epoch{node=\"store3\"} 1\nparley_store_slots{node=\"x\",shard=\"0\"} 4096\n");
    line(w, STORE3, "parley_store_map{node=\"x\",shard=\"0\",first=\"0\",last=\"4095\"} 4096\n");
    look(w);
    assert_int_equal(cmd_view_shard(w->view, 0)->leader, MESH_NO_PEER);
    assert_int_equal(cmd_view_shard(w->view, 0)->slots, 4096);
    /* store3 now reports the epoch metric twice, with the default value 7 and with 1. The view adds them up to 8. */
    assert_non_null(strstr(text_of(w, cmd_view_text), "ring: epoch 8\n"));
    world_destroy(w);
}

TEST(shard_that_the_config_lacks_has_no_leader)
{
    world *w = world_new();
    put_leader(w, STORE1, voters, all_there);
    line(w, STORE1, "parley_store_map{node=\"x\",shard=\"1\",first=\"0\",last=\"4095\"} 4096\n");
    look(w);
    assert_int_equal(cmd_view_shard(w->view, cmd_view_shard_of(w->view, 0))->leader, MESH_NO_PEER);
    world_destroy(w);
}

static void expect(world *w, const char *problem, size_t n)
{
    look(w);
    if (cmd_view_problems(w->view) != n || strcmp(cmd_view_problem(w->view, n - 1), problem) != 0) {
        fail_msg("%s", text_of(w, cmd_view_text));
    }
    assert_int_equal(cmd_view_serious(w->view), n);
    assert_memory_equal(text_of(w, cmd_view_text), "red: ", 5);
    assert_null(strstr(text_of(w, cmd_view_text), "green"));
    assert_non_null(strstr(text_of(w, cmd_view_json), "{\"green\":false,"));
}

TEST(a_store_whose_disk_hangs_is_named)
{
    world *w = world_new();
    put_leader(w, STORE1, voters, all_there);
    line(w, STORE2, "parley_store_disk_wait_seconds{node=\"store2\",io=\"log\"} %d\n", CMD_VIEW_DISK_S - 1);
    look(w);
    assert_int_equal(cmd_view_problems(w->view), 0);
    line(w, STORE2, "parley_store_disk_wait_seconds{node=\"store2\",io=\"flush\"} 7\n");
    expect(w, "store2 has waited 7 s for its disk (flush)", 1);

    w->seen[STORE2] = NULL;
    expect(w, "store2 is down", 1);
    cmd_view_add_blocked(w->view, (bool[NODES]){ [STORE2] = true });
    assert_non_null(strstr(cmd_view_problem(w->view, 1), "store2 accepts connections but does not respond"));
    world_destroy(w);
}

TEST(a_store_that_applies_its_log_late_is_named_only_if_another_is_faster)
{
    world *w = world_new();
    put_leader(w, STORE1, voters, all_there);
    line(w, STORE2, "parley_store_apply_lag_seconds{node=\"store2\"} 7.000000\n");
    look(w);
    assert_int_equal(cmd_view_problems(w->view), 0);
    line(w, STORE2, "parley_store_unfit{node=\"store2\",reason=\"lagging\"} 1\n");
    expect(w, "store2 applies its log 7 s late, so it is unfit to lead (check its disk and CPU)", 1);
    world_destroy(w);
}

TEST(a_shard_that_cannot_elect_says_why)
{
    world *w = world_new();
    for (size_t i = STORE1; i <= STORE3; i++) {
        line(w, i, "parley_store_voters{node=\"x\"} 3\nparley_store_failed_elections{node=\"x\"} 6\n");
    }
    look(w);
    assert_non_null(strstr(cmd_view_problem(w->view, 1), "shard 0 has failed 6 elections in a row"));

    /* Two stores have lost their disks, and have received the log as standbys. */
    line(w, STORE1, "parley_store_votes{node=\"x\"} 0\n");
    line(w, STORE3, "parley_store_votes{node=\"x\"} 0\n");
    look(w);
    assert_non_null(strstr(cmd_view_problem(w->view, 1), "cannot elect a leader with only 1 of its 3 voters"));
    assert_int_equal(cmd_view_shard(w->view, 0)->survivor, STORE2);
    world_destroy(w);
}

TEST(cluster_problems_are_reported)
{
    world *w = world_new();
    expect(w, "shard 0 has no leader", 1);
    world_destroy(w);

    w = world_new();
    put_leader(w, STORE1, voters, all_there);
    w->seen[STORE3] = NULL;
    expect(w, "store3 is down", 1);
    w->seen[EDGE1] = NULL;
    expect(w, "edge1 is down", 2);
    world_destroy(w);

    w = world_new();
    put_leader(w, STORE1, (const char *const[]){ "voter", "voter", "spare" }, all_there);
    expect(w, "store3 was removed from shard 0 (add-store store3 adds it back)", 1);
    world_destroy(w);

    w = world_new();
    put_leader(w, STORE1, (const char *const[]){ "voter", "voter", "" }, all_there);
    expect(w, "store3 is not a member of shard 0", 1);
    world_destroy(w);

    w = world_new();
    put_leader(w, STORE1, (const char *const[]){ "voter", "voter", "standby" }, (const unsigned[]){ 100, 100, 40 });
    expect(w, "store3 is not yet a voter in shard 0: 60 entries behind", 1);
    world_destroy(w);
}

/* The leader's metrics list a store twice while the store's new replica replaces its old one. */
TEST(store_listed_twice_is_reported_once)
{
    world *w = world_new();
    line(w, STORE1, "parley_store_member_index{node=\"x\",member=\"store3\",role=\"spare\"} 0\n");
    put_leader(w, STORE1, voters, all_there);
    look(w);
    assert_int_equal(cmd_view_problems(w->view), 0);
    world_destroy(w);

    w = world_new(); /* the store was removed, and its new replica does not know yet */
    line(w, STORE1, "parley_store_member_index{node=\"x\",member=\"store3\",role=\"standby\"} 100\n");
    put_leader(w, STORE1, (const char *const[]){ "voter", "voter", "spare" }, all_there);
    expect(w, "store3 was removed from shard 0 (add-store store3 adds it back)", 1);
    world_destroy(w);
}

TEST(emptied_store_is_no_voter_although_its_previous_replica_is_listed)
{
    world *w = world_new();
    put_leader(w, STORE1, voters, all_there);
    line(w, STORE1, "parley_store_member_index{node=\"x\",member=\"store3\",role=\"standby\"} 0\n");
    *strstr(w->texts[STORE3], "parley_store_last_index") = '\0';
    line(w, STORE3, "parley_store_votes{node=\"x\"} 0\n");
    expect(w, "store3 is not yet a voter in shard 0: 100 entries behind", 1);
    assert_non_null(strstr(text_of(w, cmd_view_text), "2 of 3 voters"));
    world_destroy(w);
}

TEST(voter_that_receives_a_snapshot_is_a_problem)
{
    world *w = world_new();
    put_leader(w, STORE1, voters, all_there);
    line(w, STORE3, "parley_store_copy_index{node=\"x\"} 100\n");
    expect(w, "store3 is receiving a snapshot, and cannot vote until it is complete", 1);
    world_destroy(w);
}

TEST(leader_with_the_higher_term_wins)
{
    world *w = world_new();
    /* The view adds this sample to the default sample of 3, so store1's term is 4. */
    line(w, STORE1, "parley_store_term{node=\"store1\"} 1\n");
    put_leader(w, STORE2, voters, all_there);
    put_leader(w, STORE1, voters, all_there);
    look(w);
    assert_int_equal(cmd_view_shard(w->view, 0)->leader, STORE1);
    assert_int_equal(cmd_view_shard(w->view, 0)->term, 4);
    world_destroy(w);
}

/* A new node, which so far exists only in the operator's configuration, does not block a rolling restart. An existing
 * node that is down does block it. */
TEST(new_node_is_not_a_serious_problem)
{
    world *w = world_new();
    put_leader(w, STORE1, voters, all_there);
    add(w, "store4", MESH_STORE, 1);
    add(w, "store5", MESH_STORE, 0);
    add(w, "router3", MESH_ROUTER, 0);
    const char *seen[NODES + 3] = { 0 };
    memcpy(seen, w->seen, sizeof w->seen);
    w->view = cmd_view_new(w->conf, seen);
    /* Two kinds of problem are reported: the 6 running nodes have a different configuration from the operator's, and
     * the new nodes are down. */
    assert_true(cmd_view_problems(w->view) >= 6 + 4);
    assert_int_equal(cmd_view_serious(w->view), 0);
    assert_true(cmd_view_node(w->view, NODES)->newly_added && cmd_view_node(w->view, NODES + 2)->newly_added);
    assert_false(cmd_view_node(w->view, STORE3)->newly_added);
    /* Metrics of store4, the only store of its shard. It has elected itself leader but has no ring yet. */
    char lone[512];
    snprintf(lone, sizeof lone,
             "parley_build_info{config=\"%08x\"} 1\nparley_store_open{x=\"\"} 1\nparley_store_leader{x=\"\"} 1\n"
             "parley_store_member_index{member=\"store4\",role=\"voter\"} 2\n",
             mesh_conf_checksum(w->conf));
    seen[NODES] = lone;
    cmd_view_destroy(&w->view);
    w->view = cmd_view_new(w->conf, seen);
    assert_int_equal(cmd_view_shard(w->view, 1)->leader, NODES);
    assert_int_equal(cmd_view_serious(w->view), 0);
    assert_true(cmd_view_node(w->view, NODES)->newly_added);
    seen[STORE3] = NULL;
    cmd_view_destroy(&w->view);
    w->view = cmd_view_new(w->conf, seen);
    assert_int_equal(cmd_view_serious(w->view), 1);
    world_destroy(w);
}

TEST(new_node_is_appended_to_the_node_section)
{
    mesh_node_conf store = { .name = "store4", .role = MESH_STORE, .endpoint = "tcp://10.0.0.4:7101", .shard = 1 };
    mesh_node_conf router = { .name = "r2", .role = MESH_ROUTER, .endpoint = "tcp://10.0.0.5:7101" };
    mesh_buf out = { 0 };
    snprintf(store.zone, sizeof store.zone, "b");
    snprintf(store.public_key, sizeof store.public_key, "KEY");
    assert_true(
        cmd_cluster_insert("# c\ncluster\n    name = \"x\"\nnode # all of them\n    store1\n        role = store\n\n"
                           "# the edges\nedge\n    port = 1\n",
                           &store, &out));
    mesh_buf_put(&out, "", 1);
    assert_string_equal((char *)out.data,
                        "# c\ncluster\n    name = \"x\"\nnode # all of them\n    store1\n        role = store\n"
                        "    store4\n        role = store\n        endpoint = \"tcp://10.0.0.4:7101\"\n"
                        "        public_key = \"KEY\"\n        zone = b\n        shard = 1\n"
                        "\n# the edges\nedge\n    port = 1\n");
    mesh_buf_clear(&out);
    assert_true(cmd_cluster_insert("node\n    a\n        role = edge", &router, &out));
    mesh_buf_put(&out, "", 1);
    assert_non_null(strstr((char *)out.data, "        role = edge\n    r2\n        role = router\n"));
    assert_null(strstr((char *)out.data, "shard"));
    mesh_buf_clear(&out);
    assert_false(cmd_cluster_insert("cluster\n    node = 1\nnodes\n    x\n", &router, &out));
    mesh_buf_fini(&out);
}

TEST(next_slot_to_move_is_selected)
{
    world *w = world_new();
    add(w, "store4", MESH_STORE, 1);
    add(w, "store5", MESH_STORE, 2);
    const char *seen[NODES + 2] = { 0 };
    memcpy(seen, w->seen, sizeof w->seen);
    put_leader(w, STORE1, voters, all_there);
    line(w, STORE1, "parley_store_map{node=\"x\",shard=\"0\",first=\"0\",last=\"1999\"} 2000\n");
    line(w, STORE1, "parley_store_map{node=\"x\",shard=\"1\",first=\"2000\",last=\"4094\"} 2095\n");
    line(w, STORE1, "parley_store_map{node=\"x\",shard=\"2\",first=\"4095\",last=\"9999\"} 1\n");
    w->view = cmd_view_new(w->conf, seen);
    assert_int_equal(cmd_view_shard_of(w->view, 1999), 0);
    assert_int_equal(cmd_view_shard_of(w->view, 2000), 1);
    assert_int_equal(cmd_view_shard_of(w->view, 4095), 2);
    /* Given only a count, the slot is taken from the other shard that has the most slots. For the first call, that is
     * shard 1. */
    assert_int_equal(cmd_cluster_next_slot(w->view, 2, (cmd_slots){ .count = 1 }), 4094);
    assert_int_equal(cmd_cluster_next_slot(w->view, 1, (cmd_slots){ .count = 1 }), 1999);
    assert_int_equal(cmd_cluster_next_slot(w->view, 0, (cmd_slots){ .first = 1990, .last = 2010 }), 2000);
    assert_int_equal(cmd_cluster_next_slot(w->view, 1, (cmd_slots){ .first = 2000, .last = 4094 }), MESH_SLOTS);
    assert_int_equal(cmd_cluster_next_slot(w->view, 2, (cmd_slots){ .fills = true }), 4094);
    assert_int_equal(cmd_cluster_next_slot(w->view, 0, (cmd_slots){ .fills = true }), MESH_SLOTS);
    world_destroy(w);
}

TEST(node_placeholder_is_substituted_in_a_command)
{
    char *text = cmd_cluster_fill("start {node} && wait {node}; {no}", "{node}", "store1");
    assert_string_equal(text, "start store1 && wait store1; {no}");
    free(text);
}

/* Returns a cluster at `level` whose first `upgraded` nodes run this release. The others report no supported level. */
static world *world_at_level(unsigned level, size_t upgraded)
{
    world *w = world_new();
    put_leader(w, STORE1, voters, all_there);
    line(w, STORE1, "parley_store_cluster_level{node=\"x\"} %u\n", level);
    for (size_t i = 0; i < upgraded; i++) {
        line(w, i, "parley_supported_level{node=\"x\"} %d\n", STORE_GROUP_LEVEL);
    }
    look(w);
    return w;
}

TEST(upgraded_cluster_awaits_finalize_and_is_healthy)
{
    char out[CMD_VIEW_UPGRADE_SIZE];
    world *w = world_at_level(STORE_GROUP_LEVEL_MIN, OPERATOR);
    assert_int_equal(cmd_view_level(w->view), STORE_GROUP_LEVEL_MIN);
    assert_true(cmd_view_awaits_finalize(w->view));
    assert_non_null(strstr(cmd_view_upgrade(w->view, out), "a downgrade to " MESH_PREVIOUS_VERSION " is"));
    assert_int_equal(cmd_view_problems(w->view), 0);
    assert_non_null(strstr(text_of(w, cmd_view_text), "upgraded, not finalized"));
    assert_non_null(strstr(text_of(w, cmd_view_json), "\"awaits_finalize\":true"));
    world_destroy(w);
}

TEST(partial_upgrade_counts_the_running_nodes_of_the_previous_release)
{
    char out[CMD_VIEW_UPGRADE_SIZE];
    world *w = world_at_level(STORE_GROUP_LEVEL_MIN, 3);
    w->seen[EDGE1] = NULL;
    look(w);
    assert_non_null(strstr(cmd_view_upgrade(w->view, out), "partly upgraded, not finalized"));
    assert_non_null(strstr(out, " Nodes on the previous release: 2."));
    world_destroy(w);
}

TEST(cluster_below_the_minimum_level_must_finalize_the_previous_release_first)
{
    char out[CMD_VIEW_UPGRADE_SIZE];
    world *w = world_at_level(STORE_GROUP_LEVEL_MIN - 1, 3);
    assert_non_null(
        strstr(cmd_view_upgrade(w->view, out), "the upgrade to " MESH_PREVIOUS_VERSION " is not finalized"));
    world_destroy(w);
}

TEST(nothing_awaits_finalize_without_a_pending_upgrade)
{
    world *worlds[] = {
        world_at_level(STORE_GROUP_LEVEL_MIN, 0),    /* not upgraded */
        world_at_level(STORE_GROUP_LEVEL, OPERATOR), /* finalized */
        world_at_level(0, OPERATOR),                 /* no ring yet */
    };
    for (size_t i = 0; i < sizeof worlds / sizeof *worlds; i++) {
        char out[CMD_VIEW_UPGRADE_SIZE];
        assert_false(cmd_view_awaits_finalize(worlds[i]->view));
        assert_null(cmd_view_upgrade(worlds[i]->view, out));
        assert_non_null(strstr(text_of(worlds[i], cmd_view_json), "\"awaits_finalize\":false"));
        world_destroy(worlds[i]);
    }
}

TEST(a_silent_pool_member_is_a_problem_only_while_it_is_connected)
{
    world *w = world_new();
    put_leader(w, STORE1, voters, all_there);
    assert_int_equal(mesh_conf_set(w->conf, "cluster.edge_pool", "edge"), MESH_OK);
    w->seen[EDGE1] = NULL;
    look(w);
    assert_int_equal(cmd_view_problems(w->view), 1);
    assert_string_equal(cmd_view_problem(w->view, 0), "no edge is up");
    line(w, ROUTER2, "parley_router_edges{node=\"router2\"} 1\n");
    look(w);
    assert_string_equal(cmd_view_problem(w->view, 0), "an edge is connected to a router but does not respond");
    assert_int_equal(mesh_conf_set(w->conf, "cluster.edge_pool", "spare"), MESH_OK);
    look(w);
    assert_string_equal(cmd_view_problem(w->view, 0), "edge1 is down");
    world_destroy(w);
}

static void put_member(world *w, size_t node, const char *state, unsigned started)
{
    line(w, node, "parley_pool_member_start_time_seconds{node=\"x\",member=\"edge1\",state=\"%s\"} %u\n", state,
         started);
    look(w);
}

TEST(the_latest_process_of_a_pool_member_decides_whether_it_has_vanished)
{
    world *w = world_new();
    put_leader(w, STORE1, voters, all_there);
    assert_int_equal(mesh_conf_set(w->conf, "cluster.edge_pool", "edge"), MESH_OK);
    put_member(w, ROUTER1, "vanished", 100);
    assert_int_equal(cmd_view_problems(w->view), 0); /* it responds through the other router */
    w->seen[EDGE1] = NULL;
    look(w);
    assert_int_equal(cmd_view_vanished(w->view), 1);
    assert_int_equal(cmd_view_serious(w->view), 1); /* only "no edge is up" */
    assert_non_null(strstr(text_of(w, cmd_view_json), "edge1 vanished without draining"));
    assert_non_null(strstr(text_of(w, cmd_view_json), "\"name\":\"edge1\",\"role\":\"edge\",\"up\":false"));
    put_member(w, ROUTER2, "drained", 100);
    assert_int_equal(cmd_view_vanished(w->view), 0);
    put_member(w, ROUTER1, "vanished", 200);
    assert_int_equal(cmd_view_vanished(w->view), 1);
    put_member(w, ROUTER2, "drained", 300);
    assert_int_equal(cmd_view_vanished(w->view), 0);
    world_destroy(w);
}

/* Tests the arithmetic, the costs file and the options of `parley size`. */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "command/size/options.h"
#include "command/size/print.h"
#include "tests/fixtures/test.h"

#define assert_near(value, expected) assert_true(fabs((value) / (expected)-1) < 1e-5)

static const size_role_costs role = { .points = { { 100, 0.1 }, { 1000, 0.2 } },
                                      .n_points = 2,
                                      .link_cores = 0.001,
                                      .base_bytes = 1e6,
                                      .socket_bytes = 1000,
                                      .message_bytes = 100,
                                      .buffer_bytes = 1e8,
                                      .network_bytes = 500 };

static size_costs round_costs(void)
{
    return (size_costs){
        .roles = { role, role, role, role },
        .body_bytes = 80,
        .disk_message_bytes = 200,
        .disk_user_bytes = 1000,
        .has_tls = true,
        .tls = { .message_cpu_factor = 2, .socket_cpu_factor = 3, .socket_bytes = 9000, .network_bytes = 100 },
    };
}

static bool parse(const char *line, size_options *o)
{
    char text[256], *argv[32] = { "size" };
    int argc = 1, code;
    snprintf(text, sizeof text, "%s", line);
    for (char *rest, *word = strtok_r(text, " ", &rest); word != NULL; word = strtok_r(NULL, " ", &rest)) {
        argv[argc++] = word;
    }
    return size_options_parse(o, argc, argv, &code);
}

static size_plan plan_for(const char *line)
{
    size_options o;
    const size_costs costs = round_costs();
    assert_true(parse(line, &o));
    return size_model_plan(&o.input, &costs);
}

static bool prints(const char *line, const char *expected)
{
    size_options o;
    mesh_buf out = { 0 };
    const size_costs costs = round_costs();
    assert_true(parse(line, &o));
    const size_plan p = size_model_plan(&o.input, &costs);
    size_print_text(&o.input, &costs, &p, &out);
    *mesh_buf_grow(&out, 1) = 0;
    bool found = strstr((const char *)out.data, expected) != NULL;
    mesh_buf_fini(&out);
    return found;
}

TEST(cpu_is_interpolated_and_gains_nothing_beyond_the_last_point)
{
    assert_near(size_model_cores(&role, 50), 0.05);
    assert_near(size_model_cores(&role, 550), 0.15);
    assert_near(size_model_cores(&role, 4000), 0.8);
}

TEST(cpu_does_not_fall_as_the_rate_rises)
{
    const size_role_costs starved = { .points = { { 100, 0.2 }, { 1000, 0.1 } }, .n_points = 2 };
    assert_near(size_model_cores(&starved, 1000), 0.2);
    assert_near(size_model_cores(&starved, 2000), 0.4);
}

TEST(each_count_follows_its_tighter_limit)
{
    const size_plan p = plan_for("--users 50e6 --days 1825 --cold-days 0 --search-bytes 0");
    assert_near(p.peak_rate, 115740.74);
    assert_near(p.tiers[SIZE_EDGE].nodes, 209);   /* 12.5 million sockets at 60,000 each */
    assert_near(p.tiers[SIZE_ROUTER].nodes, 39);  /* 3,000 messages a second each */
    assert_near(p.tiers[SIZE_LEADER].nodes, 731); /* 730.05 TB */
    assert_near(p.tiers[SIZE_FOLLOWER].nodes, 1462);
    assert_near(p.disk_bytes, 3 * 730.05e12);
    assert_near(p.machines, 229);
    assert_near(plan_for("--users 50e6 --days 1 --recipients 2").tiers[SIZE_LEADER].nodes, 78);
}

TEST(search_index_counts_for_local_and_cold_messages)
{
    const size_plan p = plan_for("--users 1e6 --days 100");
    assert_near(p.copy_bytes - plan_for("--users 1e6 --days 100 --search-bytes 0").copy_bytes, 4e9 * 13.8);
    assert_true(prints("--users 1e6 --days 100", "4G indexed x 13.8 B"));
}

TEST(old_messages_leave_only_their_index_on_the_stores)
{
    const size_plan p = plan_for("--users 50e6 --days 1825 --search-bytes 0");
    assert_near(p.copy_bytes, 2e9 * (35 * 200 + 1790 * SIZE_COLD_INDEX_BYTES) + 50e9);
    assert_near(p.cold_bytes, 2e9 * 1790 * (SIZE_COLD_MESSAGE_BYTES + 80 - SIZE_COLD_BODY_BYTES));
    assert_true(prints("--users 50e6 --days 1825 --search-bytes 0", "of 229 machines"));
    assert_false(prints("--users 50e6 --days 35", "cold"));
    assert_false(parse("--users 1 --cold-days 34", &(size_options){ 0 }));
}

TEST(every_follower_has_the_whole_load_of_its_shard)
{
    const size_plan p = plan_for("--users 4000 --rate 2000 --stored 1e4 --shards 2 --replicas 5 --routers 3");
    const size_tier *t = &p.tiers[SIZE_FOLLOWER];
    assert_near(t->cores, 8 * (0.2 + 7 * 0.001));
    assert_near(t->memory_bytes, 8 * (1e6 + 500 * 1000 + 5000 * 100));
    assert_near(t->network_bytes_s, 8 * 1000 * 500.0);
}

TEST(memory_stops_growing_when_the_buffers_are_full)
{
    assert_near(plan_for("--users 4 --stored 1e9 --shards 1").tiers[SIZE_LEADER].memory_bytes, 1e6 + 1000 + 1e8);
}

TEST(tls_adds_to_the_costs_of_edges_only)
{
    size_options o;
    size_costs costs = round_costs();
    costs.roles[SIZE_EDGE].socket_cores = 1e-5;
    assert_true(parse("--users 8000 --rate 2000 --edges 2 --routers 2 --tls", &o));
    const size_plan tls = size_model_plan(&o.input, &costs);
    o.input.tls = false;
    const size_plan plain = size_model_plan(&o.input, &costs);
    assert_near(tls.tiers[SIZE_EDGE].cores, 2 * (2 * 0.2 + 3 * 0.01 + 2 * 0.001));
    assert_near(tls.total.cores - plain.total.cores, 2 * (0.2 + 2 * 0.01));
    assert_near(tls.total.memory_bytes - plain.total.memory_bytes, 2000 * 9000.0);
    assert_near(tls.total.network_bytes_s - plain.total.network_bytes_s, 2000 * 100.0);
    assert_near(plan_for("--users 1 --rate 29000 --tls").tiers[SIZE_EDGE].nodes, 20); /* 1,500 a second each */
    assert_true(prints("--users 1 --tls", "edge CPU x 2 per message and x 3 per socket; + 9 kB per socket"));
    assert_false(prints("--users 1", "tls"));
}

TEST(tls_limits_the_sockets_of_an_edge)
{
    size_options o;
    assert_true(parse("--users 1 --edge-sockets 500000", &o));
    assert_true(parse("--users 1 --edge-sockets 332366 --tls", &o));
    assert_false(parse("--users 1 --edge-sockets 332367 --tls", &o));
}

TEST(costs_file_without_tls_is_valid)
{
    char text[8192], error[SIZE_ERROR_MAX];
    size_costs costs;
    const mesh_slice json = { (const uint8_t *)text, size_costs_default().size };
    assert_true(json.size < sizeof text);
    memcpy(text, size_costs_default().data, json.size + 1);
    assert_true(size_costs_parse(json, &costs, error) && costs.has_tls);
    strstr(text, "\"tls\"")[1] = 'x';
    assert_true(size_costs_parse(json, &costs, error) && !costs.has_tls);
}

TEST(longer_bodies_need_more_disk)
{
    assert_near(plan_for("--users 1 --stored 1000 --size 180 --replicas 1").disk_bytes, 1000 * 313.8 + 1000);
}

TEST(small_replicated_cluster_survives_the_loss_of_a_machine)
{
    const size_plan p = plan_for("--users 100");
    assert_near(p.total.nodes, 2 + 2 + 3);
    assert_near(p.machines, 3);
    assert_near(plan_for("--users 100 --replicas 1").total.nodes, 3);
}

TEST(output_shows_the_arithmetic_and_warns_of_limits)
{
    assert_true(prints("--users 50e6", "50M users x 25% = 12.5M"));
    assert_true(prints("--users 50e6 --days 1825 --cold-days 0", "a cluster can have at most"));
    assert_true(prints("--users 50e6 --shard-gb 10 --cold-days 0", "more shards than the 4096 slots"));
    assert_true(prints("--users 50e6 --shard-gb 100 --cold-days 0", "each router needs"));
    assert_true(prints("--users 1e6 --edges 1", "number of edges is too small"));
    assert_false(prints("--users 1e6", "warning"));
}

TEST(output_warns_if_a_replica_does_not_fit_on_a_machine)
{
    assert_true(prints("--users 1e6 --machine-disk 1000 --cold-days 0 --search-bytes 0",
                       "A replica needs 974 GB of disk, but may use 600 GB"));
    assert_true(prints("--users 1e7 --shards 1 --cold-days 0 --search-bytes 0", "A replica needs 29.2 TB"));
    assert_false(prints("--users 1e6 --machine-disk 1000 --shard-gb 600 --cold-days 0", "warning"));
}

TEST(invalid_options_are_rejected)
{
    static const char *const lines[] = { "",           "--users 0",   "--users nan",           "--users 1e99",
                                         "--users 5k", "--users 1.5", "--users 9 --replicas 2" };
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        size_options o;
        assert_false(parse(lines[i], &o));
    }
}

TEST(invalid_costs_are_rejected_with_the_reason)
{
#define HEAD "{\"format\":1,\"source\":\"\",\"edge\":{\"cpu\":"
    static const char *const cases[][2] = {
        { "", "invalid JSON" },
        { "{\"format\":2,\"source\":\"\"}", "not a costs file" },
        { HEAD "[]}}", "edge.cpu must list" },
        { HEAD "[{\"rate\":5,\"cores\":-1}]}}", "edge.cores must be a number" },
        { HEAD "[{\"rate\":5,\"cores\":1},{\"rate\":5,\"cores\":1}]}}", "ascending" },
        { HEAD "[{\"rate\":5,\"cores\":1}]}}", "edge.link_cores must be a number" },
    };
    size_costs costs;
    char error[SIZE_ERROR_MAX];
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_false(
            size_costs_parse((mesh_slice){ (const uint8_t *)cases[i][0], strlen(cases[i][0]) }, &costs, error));
        assert_non_null(strstr(error, cases[i][1]));
    }
    assert_true(size_costs_parse(size_costs_default(), &costs, error));
    assert_true(costs.disk_message_bytes > costs.body_bytes);
}

/* Tests the arithmetic, the costs file and the options of `parley size`. */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "command/size/ceilings.h"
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
                                      .network_bytes = 500,
                                      .cross_shard_factor = 1 };

static size_costs round_costs(void)
{
    return (size_costs){
        .roles = { role, role, role, role },
        .body_bytes = 80,
        .disk_message_bytes = 200,
        .disk_user_bytes = 1000,
        .storage = { .search_bytes = 10,
                     .block_bytes = 100,
                     .hash_bytes = 8,
                     .cold_bytes = 70,
                     .cold_body_bytes = 60,
                     .row_factor = 2,
                     .returning_device = { .leader = 30, .follower = 20 },
                     .new_device = { .leader = 100, .follower = 40 },
                     .archive_bytes = 250 },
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

static size_costs built_in_costs(void)
{
    size_costs costs;
    char error[SIZE_ERROR_MAX];
    assert_true(size_costs_parse(size_costs_default(), &costs, error));
    return costs;
}

static size_plan plan_with(const size_costs *costs, const char *line)
{
    size_options o;
    assert_true(parse(line, &o));
    return size_model_plan(&o.input, costs);
}

static size_plan plan_for(const char *line)
{
    const size_costs costs = round_costs();
    return plan_with(&costs, line);
}

static size_ceilings ceilings_for(const char *line)
{
    size_options o;
    const size_costs costs = round_costs();
    assert_true(parse(line, &o));
    const size_plan p = size_model_plan(&o.input, &costs);
    return size_ceilings_of(&o.input, &costs, &p);
}

typedef struct tally {
    double messages, cold, blocks, packed;
} tally;

/* Runs a daily pass over one chat's items, of which item i appears on day start + i * gap. Returns the items that are
 * cold after `days`, and counts their groups. */
static double run_daily_passes(double items, double start, double gap, double days, const double rule[3], tally *t)
{
    const double least = rule[0], full = rule[1], wait_days = rule[2];
    double cold = 0;
    for (unsigned day = 35; day <= days; day++) {
        double old = fmin(items, floor((day - 35 - start) / gap) + 1) - cold;
        while (old >= full || (old >= least && start + cold * gap + wait_days <= day)) {
            cold += fmin(old, full);
            old -= fmin(old, full);
            t->blocks++;
        }
    }
    return cold;
}

/* Starts chats of all lengths throughout a long time, and follows each one day by day. */
static tally simulate_chats(double mean, double chat_days, double days)
{
    tally sum = { 0 };
    for (unsigned i = 0; i < 4000; i++) {
        const double score = -4 + i * 0.0025, weight = exp(-score * score / 2);
        const double length = 1 + round((mean - 1) * exp(2 * score - 2)), gap = chat_days / length;
        const double start = days * fmod(i * 0.618034, 1);
        tally t = { .messages = fmin(length, floor((days - start) / gap) + 1) };
        t.cold = run_daily_passes(fmax(0, length - 2), start + gap, gap, days, (double[]){ 16, 128, 90 }, &t);
        t.packed = 128 * run_daily_passes(floor(length / 128), start + 127 * gap, 128 * gap, days,
                                          (double[]){ 1, 128, 180 }, &t);
        sum = (tally){ sum.messages + weight * t.messages, sum.cold + weight * t.cold, sum.blocks + weight * t.blocks,
                       sum.packed + weight * t.packed };
    }
    return sum;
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

TEST(search_index_counts_until_its_filters_are_packed)
{
    const size_history local = plan_for("--users 1e6 --days 100 --chat-messages 1e9 --cold-days 0").history;
    assert_near(local.indexed, 4e9);
    assert_near(local.copy_bytes, 4e9 * (200 + 10) + 1e9);
    assert_true(
        prints("--users 1e6 --days 100 --chat-messages 1e9 --cold-days 0 --search-bytes 13.8", "4G indexed x 13.8 B"));
    const size_history h = plan_for("--users 1e6 --days 1825").history;
    const size_history off = plan_for("--users 1e6 --days 1825 --search-bytes 0").history;
    assert_true(h.indexed > h.stored * 35 / 1825 && h.indexed < h.stored * 180 / 1825);
    assert_near(h.copy_bytes - off.copy_bytes, h.indexed * 10 + (h.blocks - off.blocks) * 100);
    assert_near(h.cold_bytes - off.cold_bytes, h.packed * 10);
}

TEST(old_messages_leave_only_block_rows_and_hashes_on_the_stores)
{
#define LONG_CHATS "--users 50e6 --days 1825 --search-bytes 0 --chat-messages 1e9 --chat-days 1"
    const size_history h = plan_for(LONG_CHATS).history;
    assert_near(h.cold, 2e9 * 1790);
    assert_near(h.copy_bytes, h.local * 200 + h.cold * (100.0 / 128 + 0.1 * 8) + 50e9);
    assert_near(h.cold_bytes, h.cold * (70 + 80 - 60));
    assert_near(plan_for(LONG_CHATS " --untimed-ids 100").history.copy_bytes - h.copy_bytes, h.cold * 0.9 * 8);
    assert_true(prints(LONG_CHATS, "of 229 machines"));
    assert_false(prints("--users 50e6 --days 35", "cold"));
    assert_false(parse("--users 1 --cold-days 34", &(size_options){ 0 }));
}

TEST(short_chats_stay_on_the_stores)
{
    size_costs costs = round_costs();
    costs.storage.chat_bytes = 900;
    const size_history h = plan_with(&costs, "--users 1e6 --days 1000 --chat-messages 1").history;
    assert_near(h.copy_bytes, 4e10 * (200 + 900) + 1e9);
    assert_near(h.waiting, 4e7 * 965);
    assert_true(prints("--users 1e6 --days 1000 --chat-messages 1", "38.6G old messages stay in the stores"));
}

TEST(history_matches_a_simulation_of_the_daily_pass)
{
    static const double chats[][2] = { { 540, 90 }, { 39, 90 }, { 540, 1 }, { 39, 1 } };
    for (size_t i = 0; i < sizeof chats / sizeof *chats; i++) {
        char line[128];
        snprintf(line, sizeof line, "--users 1 --days 1825 --chat-messages %g --chat-days %g", chats[i][0],
                 chats[i][1]);
        const size_history h = plan_for(line).history;
        const tally t = simulate_chats(chats[i][0], chats[i][1], 1825);
        const double scale = h.stored / t.messages;
        assert_true(fabs(scale * (t.messages - t.cold) / h.local - 1) < 0.05);
        assert_true(fabs(scale * t.blocks / h.blocks - 1) < 0.05);
        assert_true(fabs(scale * t.packed / h.packed - 1) < 0.05);
    }
}

TEST(five_years_of_50_million_users_fit_on_20_default_machines)
{
    const size_costs costs = built_in_costs();
    const size_plan p = plan_with(&costs, "--users 50e6 --days 1825");
    assert_true(p.for_disk <= 12);
    assert_true(p.machines <= 20);
    assert_true(p.total.memory_bytes > p.disk_bytes / 100);
}

TEST(messages_across_shards_cost_more)
{
    size_costs costs = round_costs();
    costs.roles[SIZE_LEADER].cross_shard_factor = 2;
    const size_tier one = plan_with(&costs, "--users 4 --rate 2000 --shards 1").tiers[SIZE_LEADER];
    const size_tier four = plan_with(&costs, "--users 4 --rate 8000 --shards 4 --routers 2").tiers[SIZE_LEADER];
    assert_near(one.network_bytes_s, 2000 * 500.0);
    assert_near(four.network_bytes_s, 1.75 * 8000 * 500);
    assert_near(four.cores, 4 * (1.75 * 0.4 + 4 * 0.001));
    assert_near(four.for_cpu, 5); /* 8,000 x 1.8 messages a second, at 3,000 each */
}

TEST(every_follower_has_the_whole_load_of_its_shard)
{
    const size_plan p = plan_for("--users 4000 --rate 2000 --stored 1e4 --shards 2 --replicas 5 --routers 3");
    const size_tier *t = &p.tiers[SIZE_FOLLOWER];
    assert_near(t->cores, 8 * (0.2 + 7 * 0.001));
    assert_near(t->memory_bytes, 8 * (1e6 + 500 * 1000 + 5000 * 100));
    assert_near(t->network_bytes_s, 8 * 1000 * 500.0);
}

TEST(buffers_stop_growing_when_they_are_full)
{
    const size_plan small = plan_for("--users 4 --stored 2e6 --shards 1");
    const size_plan large = plan_for("--users 4 --stored 1e9 --shards 1");
    assert_near(small.tiers[SIZE_LEADER].memory_bytes, 1e6 + 1000 + 1e8);
    assert_near(large.tiers[SIZE_LEADER].memory_bytes, 1e6 + 1000 + 1e8 + 2 * (256 - 64) * SIZE_MIB);
}

TEST(memory_includes_the_indexes_of_all_tables)
{
    const char *line = "--users 1e6 --days 1825 --cold-days 0 --search-bytes 0";
    size_costs costs = round_costs();
    costs.storage.index_share = 0.05;
    const size_plan p = plan_with(&costs, line), without = plan_for(line);
    assert_near(p.tiers[SIZE_LEADER].memory_bytes - without.tiers[SIZE_LEADER].memory_bytes, 0.05 * 14.601e12);
    assert_near(p.total.memory_bytes - without.total.memory_bytes, 3 * 0.05 * 14.601e12);
    assert_near(p.machines, 29);
    assert_near(p.fewest_machines, 5);
    assert_near(p.machine_memory_bytes, p.total.memory_bytes / 5 / 0.6);
}

TEST(visits_read_the_disk_once_the_data_outgrows_the_memory)
{
    assert_true(plan_for("--users 1e4").total.disk_reads <= 0);
    const size_plan p = plan_for("--users 864000 --visits 4 --cold-days 0");
    assert_near(p.visit_rate, 200);
    assert_near(p.uncached, 1 - (3 * 128e9 - p.total.memory_bytes) / p.disk_bytes);
    assert_near(p.total.disk_reads, 200 * (37 + 2 * 22) * p.uncached);
}

TEST(reads_depend_on_the_role_of_the_replica_and_on_the_share_of_new_devices)
{
#define VISITS "--users 864000 --visits 4 --cold-days 0 "
    const size_plan p = plan_for(VISITS "--new-devices 50 --replicas 5");
    assert_near(p.tiers[SIZE_LEADER].disk_reads, 200 * 65 * p.uncached);
    assert_near(p.tiers[SIZE_FOLLOWER].disk_reads, 4 * 200 * 30 * p.uncached);
    const size_plan single = plan_for(VISITS "--new-devices 0 --replicas 1");
    assert_near(single.total.disk_reads, 200 * 30 * single.uncached);
    assert_true(prints(VISITS, "follower: 90% returning devices x 20 + 10% new devices x 40 = 22.0 reads"));
    assert_false(prints(VISITS "--replicas 1", "per follower"));
}

/* 10,000 visits a second on 10 shards that are far larger than the memory: 37,000 reads a second on each leader, and
 * 22,000 on each follower. */
#define READING "--users 864000 --visits 200 --stored 1e11 --shards 10 --machine-disk 1e6 --utilization 50 "

TEST(iops_limit_adds_machines_until_the_busiest_one_fits)
{
    const size_plan unlimited = plan_for(READING);
    assert_true(unlimited.for_iops == 0);
    assert_near(unlimited.machines, 3);
    assert_near(unlimited.machine_iops, 2 * (4 * 37e3 + 6 * 22e3) * unlimited.uncached);

    const size_plan p = plan_for(READING "--machine-iops 162000");
    assert_near(p.machines, 10);
    assert_near(p.fewest_machines, 10);
    assert_near(p.machine_iops, 2 * (37e3 + 2 * 22e3) * p.uncached);
    assert_near(plan_for(READING "--machine-iops 150000").machines, 15);
    assert_near(plan_for(READING "--machine-iops 1e6").machines, 3);
    assert_true(prints(READING "--machine-iops 162000", "3 to separate the replicas, 10 for 162k IOPS each\n"));
    assert_true(prints(READING, "3 to separate the replicas\n"));
    assert_false(parse("--users 1 --machine-iops 0", &(size_options){ 0 }));
}

TEST(iops_limit_counts_the_page_cache_of_the_added_machines)
{
    /* The 63 TB of all stores fit in the memory of 7 machines. */
    assert_near(plan_for(READING "--machine-iops 1 --machine-memory 10000").machines, 7);
}

TEST(iops_limit_lets_each_region_hold_all_leaders)
{
    assert_near(plan_for(READING "--machine-iops 162000 --regions").machines, 3 * 5);
}

TEST(store_that_exceeds_the_iops_of_a_machine_is_reported)
{
    assert_near(plan_for(READING "--machine-iops 40000").machines, 30);
    assert_true(prints(READING "--machine-iops 40000", "IOPS, but a machine has 40k; raise --shards"));
    assert_false(prints(READING "--machine-iops 74000", "but a machine has"));
}

TEST(plan_says_when_it_needs_local_ssds)
{
    assert_true(prints(READING, "use local SSDs"));
    assert_true(prints(READING "--machine-iops 1e6", "use local SSDs"));
    assert_false(prints("--users 50e6 --shards 100 --machine-iops 40000", "SSD"));
    assert_false(prints("--users 1e6", "SSD"));
}

TEST(purge_adds_cores_to_the_stores_but_no_shards)
{
    const char *line = "--users 50e6 --days 1825";
    size_costs costs = built_in_costs();
    const size_plan p = plan_with(&costs, line);
    assert_near(p.total.purge_cores, p.disk_bytes * 1.7 * 1.5 * costs.storage.purge_byte_seconds / p.purge.period_s);
    costs.storage.purge_byte_seconds = 0;
    const size_plan without = plan_with(&costs, line);
    assert_near(p.tiers[SIZE_LEADER].cores - without.tiers[SIZE_LEADER].cores, p.total.purge_cores / 3);
    assert_near(p.total.cores - without.total.cores, p.total.purge_cores);
    assert_near(p.total.nodes, without.total.nodes);
    assert_true(p.for_cores > without.for_cores);
}

TEST(purge_uses_the_default_period_until_a_ceiling_advises_a_longer_one)
{
    size_costs costs = round_costs();
    costs.storage.purge_byte_seconds = 1 / (64 * SIZE_MIB);
    const double bytes = 1200 * 1024 * SIZE_MIB;
    const size_purge constant = size_upkeep_purge(&costs, bytes, false, SIZE_FORGET_S);
    assert_near(constant.period_s, 86400);
    assert_near(constant.cores, 1);
    assert_near(size_upkeep_purge(&costs, bytes, true, SIZE_FORGET_S).period_s, 2 * 86400);
    assert_near(size_upkeep_purge(&costs, bytes / 100, true, SIZE_FORGET_S).period_s, 21600);
    assert_near(size_upkeep_purge(&costs, bytes, false, 7 * 86400).cores, 1.7 / 3 / 7);
}

TEST(replacing_a_machine_takes_as_long_as_copying_one_replica)
{
    assert_near(plan_for(READING).rebuild_s, 2 * plan_for(READING).replica_bytes / (64 * SIZE_MIB));
    assert_true(prints(READING, " h per machine, with 10 stores at once (5.37 Gbit/s)\n"));
    assert_true(prints("--users 100", "= 1 min per machine\n"));
    assert_true(prints("--users 100 --replicas 1", "restored from a backup"));
}

TEST(archive_holds_the_bases_and_the_log_of_its_window)
{
    const size_plan p = plan_for("--users 1e6 --cold-days 0");
    assert_near(p.archive.bytes, 4 * p.history.copy_bytes + 22 * 4e7 * 250);
    /* The log outgrows this history of 2.5 days within 2.1 days. */
    assert_near(plan_for("--users 1e6 --days 2.5 --search-bytes 0").archive.bases, 9);
    assert_false(prints("--users 1e6 --archive-days 0", "archive"));
}

TEST(ceilings_are_listed_in_the_order_in_which_they_are_passed)
{
    /* One shard grows by 0.8 GB a day. */
#define GROWING "--users 1e5 --cold-days 0 --search-bytes 0 --machine-memory 12 --days "
    assert_int_equal(ceilings_for(GROWING "201").n, 0);
    const size_ceilings list = ceilings_for(GROWING "1000");
    assert_int_equal(list.n, 3);
    assert_string_equal(list.passed[0].name, "archive_base");
    assert_near(list.passed[0].day, 202); /* 150 GiB */
    assert_string_equal(list.passed[1].name, "open_tables");
    assert_near(list.passed[1].day, 240); /* indexes of 3 GB */
    assert_string_equal(list.passed[1].remedy, "Set store.max_open_files to at least 23845.");
    assert_string_equal(list.passed[2].name, "purge");
    assert_near(list.passed[2].day, 403); /* 300 GiB */
    assert_true(prints(GROWING "1000 --archive-days 0", "First, on day 240, at 192 GB per replica: reads must reopen"));
    assert_true(prints(GROWING "3000 --shards 1", "keeps at most 50000 of its 71529 tables open"));
    assert_true(prints("--users 1 --stored 1e9", "First, at 161 GB per replica"));
    assert_string_equal(ceilings_for("--users 50e6 --cold-days 0 --days 1825").passed[0].name, "nodes");
}

TEST(verification_of_cold_storage_has_a_ceiling)
{
    /* From day 35, cold storage grows by 180 GB a day. A shard verifies 256 GiB on each of 30 days. */
    const size_ceilings list = ceilings_for(LONG_CHATS " --shards 20");
    const size_ceiling *c = &list.passed[list.n - 2]; /* that of the cold pass follows */
    assert_string_equal(c->name, "cold_verification");
    assert_near(c->day, 35 + 917);
    assert_string_equal(c->remedy, "Set cold.verify_days to at least 59.");
    assert_false(prints(LONG_CHATS " --shards 40", "verif"));
}

TEST(cold_pass_keeps_its_period_for_a_million_users_and_names_its_setting_beyond)
{
    assert_false(prints("--users 1e6 --days 1825 --shards 3", "cold.pass_rate"));
    assert_true(prints("--users 6e6 --days 1825 --shards 3", "Set cold.pass_rate to at least"));
    assert_false(prints("--users 6e6 --days 1825 --shards 3 --cold-days 0", "cold.pass_rate"));
}

TEST(retention_scan_has_a_ceiling_in_chats)
{
    /* 3e5 users start 22,222 chats a day, and a scan visits 14.4 million rows in an hour. */
    const size_ceilings list = ceilings_for("--users 3e5 --days 1825 --archive-days 0 --shards 1");
    assert_string_equal(list.passed[0].name, "retention_scan");
    assert_near(list.passed[0].day, 635);
    assert_true(prints("--users 3e7 --days 1 --shards 1", "Set store.retention_scan_s"));
}

TEST(store_that_fits_no_machine_is_reported)
{
    assert_true(prints("--users 1e6 --days 1825 --shards 1 --machine-memory 1 --utilization 10", "A store needs"));
    assert_false(prints("--users 1e6 --days 1825 --shards 1 --machine-memory 256", "A store needs"));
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

TEST(costs_file_of_an_earlier_release_is_valid)
{
    char text[8192], error[SIZE_ERROR_MAX];
    size_costs costs = { 0 };
    snprintf(text, sizeof text, "%s", (const char *)size_costs_default().data);
    strstr(text, "\"storage\"")[1] = 'x';
    for (char *key; (key = strstr(text, "cross_shard_factor")) != NULL;) {
        key[0] = 'x';
    }
    assert_true(size_costs_parse((mesh_slice){ (const uint8_t *)text, strlen(text) }, &costs, error));
    assert_near(costs.storage.index_share, built_in_costs().storage.index_share);
    assert_near(costs.roles[SIZE_LEADER].cross_shard_factor, 1);
}

TEST(costs_file_without_the_purge_gets_the_built_in_cost)
{
    char text[8192], error[SIZE_ERROR_MAX];
    size_costs costs = { 0 };
    snprintf(text, sizeof text, "%s", (const char *)size_costs_default().data);
    strstr(text, "purge_byte_seconds")[0] = 'x';
    assert_true(size_costs_parse((mesh_slice){ (const uint8_t *)text, strlen(text) }, &costs, error));
    assert_near(costs.storage.purge_byte_seconds, built_in_costs().storage.purge_byte_seconds);
}

TEST(costs_file_with_one_number_of_reads_applies_it_to_all_visits_and_replicas)
{
    char text[8192], error[SIZE_ERROR_MAX];
    size_costs costs = built_in_costs();
    const size_storage_costs built_in = costs.storage;
    assert_true(built_in.new_device.follower < built_in.new_device.leader);
    assert_true(built_in.returning_device.leader < built_in.new_device.leader);
    snprintf(text, sizeof text, "%s", (const char *)size_costs_default().data);
    for (char *key; (key = strstr(text, "_visit_reads")) != NULL;) {
        key[0] = 'x';
    }
    assert_true(size_costs_parse((mesh_slice){ (const uint8_t *)text, strlen(text) }, &costs, error));
    const size_plan p = plan_with(&costs, VISITS);
    assert_near(p.total.disk_reads, 200 * built_in.returning_device.leader * 3 * p.uncached);
}

TEST(longer_bodies_need_more_disk)
{
    assert_near(plan_for("--users 1 --stored 1000 --size 180 --replicas 1 --search-bytes 0").disk_bytes,
                1000 * 300 + 1000);
}

TEST(small_replicated_cluster_survives_the_loss_of_a_machine)
{
    const size_plan p = plan_for("--users 100");
    assert_near(p.total.nodes, 2 + 2 + 3);
    assert_near(p.machines, 3);
    assert_near(plan_for("--users 100 --replicas 1").total.nodes, 3);
}

TEST(each_region_has_the_routers_of_the_whole_ring)
{
    const size_plan one = plan_for("--users 50e6"), three = plan_for("--users 50e6 --regions");
    assert_true(three.tiers[SIZE_ROUTER].nodes >= one.tiers[SIZE_ROUTER].nodes);
    assert_near(three.standbys.nodes, 2 * three.tiers[SIZE_ROUTER].nodes);
    assert_true(2 * three.tiers[SIZE_EDGE].nodes >= 3 * one.tiers[SIZE_EDGE].nodes);
    assert_true(three.machines > one.machines && fmod(three.machines, 3) == 0);
    assert_near(plan_for("--users 100 --regions").total.nodes, 3 + 3 + 3);
    assert_true(prints("--users 100 --regions", "standby"));
    assert_false(prints("--users 100", "standby"));
    size_options o;
    assert_false(parse("--users 100 --regions --replicas 1", &o));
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

static size_plan plan_with_links(const char *line, mesh_buf *text)
{
    size_options o;
    size_costs costs = round_costs();
    costs.links = (size_link_costs){ .edge_frames = 6, .store_frames = 12, .frame_seconds = 1e-5 };
    assert_true(parse(line, &o));
    const size_plan p = size_model_plan(&o.input, &costs);
    mesh_buf_clear(text);
    size_print_text(&o.input, &costs, &p, text);
    mesh_buf_put(text, "", 1);
    costs.links.frame_seconds = 0;
    assert_near(p.total.cores, size_model_plan(&o.input, &costs).total.cores + p.total.frame_cores);
    return p;
}

TEST(more_links_cost_more_frames_at_both_ends_and_the_plan_recommends_pacing)
{
    mesh_buf text = { 0 };
    size_plan p = plan_with_links("--users 1 --rate 1e6 --edges 1 --routers 1 --shards 1", &text);
    assert_true(p.extra_frames == 0);
    assert_null(strstr((const char *)text.data, "turn_us"));

    /* At this rate, every link has a frame in each direction in every turn. */
    p = plan_with_links("--users 1 --rate 1e6 --edges 7 --routers 2 --shards 4", &text);
    assert_near(p.extra_frames, 2 * (6 + 3) * 2 / 750e-6);
    assert_near(p.tiers[SIZE_ROUTER].frame_cores, 0.48);
    assert_near(p.tiers[SIZE_EDGE].frame_cores, 0.32);
    assert_near(p.tiers[SIZE_LEADER].frame_cores, 0.16);
    assert_non_null(strstr((const char *)text.data, "Set cluster.turn_us to 750"));

    p = plan_with_links("--users 1 --rate 10000 --edges 5000 --routers 1 --shards 5000", &text);
    assert_in_range((unsigned)p.extra_frames, 17 * 10000, 18 * 10000);
    mesh_buf_fini(&text);
}

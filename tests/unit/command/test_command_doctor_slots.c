/* Tests what `parley doctor` concludes from the slots that two shards serve. */
#include <stdio.h>
#include <string.h>

#include "command/operator/doctor/diagnosis.h"
#include "mesh/version.h"
#include "tests/fixtures/test.h"

#define SHARDS 2
#define SERVES(first, last) "parley_store_served{first=\"" #first "\",last=\"" #last "\"} 1\n"
#define LACKS(first, last) "parley_store_served{first=\"" #first "\",last=\"" #last "\"} 0\n"
#define LOWER_HALF SERVES(0, 2047) LACKS(2048, 4095)

typedef struct report {
    char text[8192];
} report;

/* Shard 0 serves the lower half of the slots. */
static report diagnose(unsigned level, const char *of_shard_1)
{
    char clock[] = "clock_ms=1000\n", texts[SHARDS][1024];
    const char *metrics[SHARDS];
    cmd_operator_facts facts[SHARDS];
    mesh_conf *conf = mesh_conf_new();
    for (uint32_t i = 0; i < SHARDS; i++) {
        mesh_node_conf node = { .role = MESH_STORE, .shard = i };
        snprintf(node.name, sizeof node.name, "s%u", i);
        snprintf(node.endpoint, sizeof node.endpoint, "inproc://s%u", i);
        assert_int_equal(mesh_conf_add_node(conf, &node), MESH_OK);
        snprintf(texts[i], sizeof texts[i],
                 "parley_store_open{} 1\nparley_store_leader{} 1\nparley_store_term{} 1\n"
                 "parley_store_ring_epoch{} 5\nparley_store_cluster_level{} %u\n%s",
                 level, i == 0 ? LOWER_HALF : of_shard_1);
        metrics[i] = texts[i];
        facts[i] = (cmd_operator_facts){ clock, 1000, 1000 };
    }
    const cmd_diagnosis_input in = { .conf = conf, .metrics = metrics, .facts = facts, .own_facts = "" };
    mesh_buf out = { 0 };
    report r;
    (void)cmd_diagnosis_run(&in, false, &out);
    snprintf(r.text, sizeof r.text, "%.*s", (int)out.size, (const char *)out.data);
    mesh_buf_fini(&out);
    mesh_conf_destroy(&conf);
    return r;
}

static void expect(report r, const char *part, bool is_present)
{
    if ((strstr(r.text, part) != NULL) != is_present) {
        fail_msg("expected %s'%s' in:\n%s", is_present ? "" : "no ", part, r.text);
    }
}

static void expect_no_finding(const char *of_shard_1)
{
    expect(diagnose(STORE_GROUP_LEVEL, of_shard_1), " of the slots", false);
}

TEST(slots_that_two_shards_serve_are_a_problem)
{
    const char *overlapping = LACKS(0, 2044) SERVES(2045, 4095);
    expect(diagnose(STORE_GROUP_LEVEL, overlapping), "serve 3 of the slots, such as shards 0 and 1 for slot 2045",
           true);
    expect(diagnose(STORE_GROUP_LEVEL, overlapping), "repair this after", false);
    expect(diagnose(STORE_GROUP_LEVEL_V2, overlapping), "repair this after `parley cluster finalize`", true);
}

TEST(slot_that_no_shard_serves_is_a_problem)
{
    expect(diagnose(STORE_GROUP_LEVEL, LACKS(0, 2048) SERVES(2049, 4095)),
           "No shard serves 1 of the slots, such as slot 2048", true);
}

TEST(move_explains_only_one_slot)
{
    expect_no_finding("parley_store_slot_leaving{} 1\n" LACKS(0, 2048) SERVES(2049, 4095));
    expect(diagnose(STORE_GROUP_LEVEL, "parley_store_slot_leaving{} 1\n" LACKS(0, 2049) SERVES(2050, 4095)),
           "No shard serves 2 of the slots", true);
}

TEST(agreeing_paused_and_older_shards_cause_no_finding)
{
    expect_no_finding(LACKS(0, 2047) SERVES(2048, 4095));
    expect_no_finding("parley_store_paused{} 1\n" SERVES(0, 4095));
    expect_no_finding("");
}

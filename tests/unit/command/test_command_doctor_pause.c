/* Tests what `parley doctor` and `cluster status` say while shard 0 is paused and waits for shard 1. */
#include <stdio.h>
#include <string.h>

#include "command/operator/doctor/diagnosis.h"
#include "tests/fixtures/test.h"

#define SHARDS 2
#define LEADS "parley_store_leader{node=\"s\"} 1\nparley_store_open{node=\"s\"} 1\nparley_store_term{node=\"s\"} 1\n"
#define PAUSED LEADS "parley_store_paused{node=\"s\"} 1\nparley_store_awaited_shard{node=\"s\"} 1\n"
#define IN_PHASE(phase, ratio)                                                                                         \
    LEADS "parley_store_reconcile_phase{node=\"s\"} " #phase "\n"                                                      \
          "parley_store_reconcile_progress_ratio{node=\"s\"} " #ratio "\n"

typedef struct report {
    char text[8192];
} report;

/* The report begins with the problems that `cluster status` lists. */
static report diagnose(const char *awaited_metrics)
{
    const char *metrics[SHARDS] = { PAUSED, awaited_metrics };
    char clock[] = "clock_ms=1000\n"; /* without any facts, only the first check runs */
    cmd_operator_facts facts[SHARDS] = { { clock, 1000, 1000 } };
    mesh_conf *conf = mesh_conf_new();
    for (uint32_t i = 0; i < SHARDS; i++) {
        mesh_node_conf node = { .role = MESH_STORE, .shard = i };
        snprintf(node.name, sizeof node.name, "s%u", i + 1);
        snprintf(node.endpoint, sizeof node.endpoint, "inproc://s%u", i + 1);
        assert_int_equal(mesh_conf_add_node(conf, &node), MESH_OK);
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

TEST(running_pause_shows_its_phase_and_progress)
{
    const report r = diagnose(IN_PHASE(2, 0.37));
    expect(r, "until shard 1 has reconciled (phase 1 of 5, memberships, 37%)", true);
    expect(r, "That shard is in phase 1 of 5, memberships, 37%. Wait while this advances.", true);
    expect(r, "routers", false);
    expect(r, "check the links", false);
    expect(diagnose(IN_PHASE(7, 0.1)), "(phase 5 of 5, sending its corrections)", true);
}

TEST(pause_without_progress_names_what_to_check)
{
    expect(diagnose(LEADS), "If this lasts, check the links and the free space of both shards.", true);
    expect(diagnose(NULL), "That shard has no leader, so start its stores.", true);
}

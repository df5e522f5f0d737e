/* Tests what `parley doctor` concludes from the timing of two nodes' background jobs. */
#include <stdio.h>
#include <string.h>

#include "command/operator/doctor/diagnosis.h"
#include "mesh/os/job.h"
#include "tests/fixtures/test.h"

#define NODES 2
#define HOUR_MS ((mesh_ms)3600 * 1000)

typedef struct report {
    char text[8192];
    cmd_severity severity;
} report;

static report diagnose(mesh_job job, mesh_job_timing first, mesh_job_timing second)
{
    char clock[] = "clock_ms=1000000000\n";
    mesh_conf *conf = mesh_conf_new();
    mesh_buf texts[NODES] = { 0 }, out = { 0 };
    const char *metrics[NODES];
    cmd_operator_facts facts[NODES];
    for (uint32_t i = 0; i < NODES; i++) {
        mesh_node_conf node = { .role = MESH_STORE, .shard = i };
        snprintf(node.name, sizeof node.name, "s%u", i);
        snprintf(node.endpoint, sizeof node.endpoint, "inproc://s%u", i);
        assert_int_equal(mesh_conf_add_node(conf, &node), MESH_OK);
        mesh_job_timing timings[MESH_JOBS] = { 0 };
        timings[job] = i == 0 ? first : second;
        mesh_job_print(timings, node.name, &texts[i]);
        mesh_buf_put(&texts[i], "", 1);
        metrics[i] = (const char *)texts[i].data;
        facts[i] = (cmd_operator_facts){ clock, 1000000000, 1000000000 };
    }
    cmd_diagnosis_input in = { .conf = conf, .metrics = metrics, .facts = facts, .own_facts = "" };
    report r = { .severity = cmd_diagnosis_run(&in, false, &out) };
    snprintf(r.text, sizeof r.text, "%.*s", (int)out.size, (const char *)out.data);
    for (size_t i = 0; i < NODES; i++) {
        mesh_buf_fini(&texts[i]);
    }
    mesh_buf_fini(&out);
    mesh_conf_destroy(&conf);
    return r;
}

static void expect(report r, const char *part)
{
    if (strstr(r.text, part) == NULL) {
        fail_msg("expected '%s' in:\n%s", part, r.text);
    }
}

static const mesh_job_timing idle = { 0 }, punctual = { 6 * HOUR_MS, 6 * HOUR_MS }, late = { 9 * HOUR_MS, 6 * HOUR_MS };

TEST(punctual_jobs_pass_and_nodes_without_jobs_are_not_mentioned)
{
    expect(diagnose(MESH_JOB_PURGE, punctual, idle), "ok       jobs ");
    assert_null(strstr(diagnose(MESH_JOB_PURGE, idle, idle).text, " jobs "));
}

TEST(late_job_is_reported_once_with_its_worst_node)
{
    expect(diagnose(MESH_JOB_PURGE, late, punctual),
           "warning  jobs         The purge of deleted text has taken 9.0 h on s0, but its period is 6.0 h. Raise");
    const report r = diagnose(MESH_JOB_PURGE, late, (mesh_job_timing){ 12 * HOUR_MS, 6 * HOUR_MS });
    expect(r, "has taken 12.0 h on s1, but its period is 6.0 h. It is late on 2 nodes.");
    assert_null(strstr(r.text, "ok       jobs"));
}

TEST(every_late_job_names_an_existing_setting)
{
    for (size_t job = 0; job < MESH_JOBS; job++) {
        const char *advice = mesh_job_info_of((mesh_job)job)->advice;
        expect(diagnose((mesh_job)job, idle, late), advice);
        unsigned i = 0;
        while (mesh_conf_setting(i) != NULL && strstr(advice, mesh_conf_setting(i)->name) == NULL) {
            i++;
        }
        assert_non_null(mesh_conf_setting(i));
    }
}

TEST(slow_round_stays_visible_until_the_next_one_ends)
{
    static const mesh_ms ages[] = { 5, 9, 0, 0, 2, 3, 1, 4 }, rounds[] = { 5, 9, 9, 9, 9, 9, 3, 4 };
    mesh_job_rounds job = { 0 };
    for (size_t i = 0; i < sizeof ages / sizeof *ages; i++) {
        mesh_job_note_age(&job, ages[i]);
        assert_int_equal(mesh_job_round_ms(&job), rounds[i]);
    }
}

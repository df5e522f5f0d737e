/* Tests the counts of a store's recent crashes and elections. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "command/operator/metrics.h"
#include "mesh/os/file.h"
#include "store/incidents.h"
#include "tests/fixtures/test.h"

#define HOUR STORE_INCIDENTS_RECENT_S

static char dir[64], path[80], file[96];

static int setup(void **state)
{
    snprintf(dir, sizeof dir, "/tmp/parley-incidents-XXXXXX");
    assert_non_null(*state = mkdtemp(dir));
    snprintf(path, sizeof path, "%s/s1", dir);
    snprintf(file, sizeof file, "%s" STORE_INCIDENTS_FILE, path);
    return 0;
}

static int teardown(void **state)
{
    (void)unlink(file);
    return rmdir(*state);
}

static mesh_time at(int64_t seconds)
{
    return (mesh_time){ .mono = 1000 * seconds, .wall = 1000 * (1800000000 + seconds) };
}

static uint64_t count(const store_incidents *incidents, const char *metric, int64_t seconds)
{
    mesh_buf text = { 0 };
    store_incidents_print(incidents, &(mesh_node_conf){ .name = "s1" }, at(seconds), &text);
    mesh_buf_put(&text, "", 1);
    const uint64_t n = cmd_metrics_sum((const char *)text.data, metric, NULL);
    mesh_buf_fini(&text);
    return n;
}

/* Simulates one process, and returns the crashes that it reports. */
static uint64_t run(int64_t seconds, bool is_graceful)
{
    store_incidents incidents = { 0 };
    store_incidents_start(&incidents, path, at(seconds));
    if (is_graceful) {
        store_incidents_stop(&incidents, path, at(seconds));
    }
    return count(&incidents, "parley_store_recent_crashes", seconds);
}

TEST_WITH(crashes_count_for_an_hour_and_graceful_stops_never, setup, teardown)
{
    assert_int_equal(run(0, true), 0);
    assert_int_equal(run(1, false), 0);
    assert_int_equal(run(2, false), 1);
    assert_int_equal(run(3, true), 2);
    assert_int_equal(run(4, true), 2);
    assert_int_equal(run(2 + HOUR, true), 1);
    assert_int_equal(run(3 + HOUR, true), 0);
    assert_int_equal(access(file, F_OK), -1);
}

TEST_WITH(the_latest_crashes_are_kept, setup, teardown)
{
    for (int64_t i = 0; i < 2 * STORE_INCIDENTS_MAX; i++) {
        assert_int_equal(run(i, false), i < STORE_INCIDENTS_MAX ? i : STORE_INCIDENTS_MAX);
    }
    assert_int_equal(run(HOUR + STORE_INCIDENTS_MAX, true), STORE_INCIDENTS_MAX);
}

TEST_WITH(damaged_file_counts_as_one_crash, setup, teardown)
{
    static const uint8_t junk[] = "99999999999999999999999\n-5\nx";
    assert_int_equal(mesh_file_write(file, 0600, (mesh_slice){ junk, sizeof junk }), MESH_OK);
    assert_int_equal(run(0, true), 1);
}

TEST(elections_count_for_an_hour)
{
    store_incidents incidents = { 0 };
    store_incidents_set_elections(&incidents, 1, at(10));
    store_incidents_set_elections(&incidents, 1, at(20));
    store_incidents_set_elections(&incidents, 3, at(30));
    assert_int_equal(count(&incidents, "parley_store_recent_elections", 30), 3);
    assert_int_equal(count(&incidents, "parley_store_recent_elections", 10 + HOUR), 2);
    assert_int_equal(count(&incidents, "parley_store_recent_elections", 30 + HOUR), 0);
}

/* Tests the periods of the retention scan and the purge, and their metrics. */
#include "store/core/core_state.h"
#include "store/leader/retention_scan.h"
#include "tests/fixtures/store/retention.h"

#define MINUTE_MS 60000

static unsigned long scan_metric(harness *r, const char *name)
{
    mesh_buf text = { 0 };
    char wanted[128];
    store_core_print_group(r->core, &text);
    mesh_buf_put(&text, "", 1);
    snprintf(wanted, sizeof wanted, "\nparley_job_%s_seconds{", name);
    const char *family = strstr((const char *)text.data, wanted);
    const char *at = family != NULL ? strstr(family, "\"retention_scan\"}") : NULL;
    const unsigned long value = at != NULL ? strtoul(strchr(at, ' '), NULL, 10) : 0;
    mesh_buf_fini(&text);
    assert_non_null(at);
    return value;
}

static void jump(harness *r, mesh_ms ms)
{
    r->now.mono += ms;
    r->now.wall += ms;
    fixture_run(r);
}

TEST(slow_retention_scan_is_reported_and_followed_by_the_next_at_once)
{
    harness *r = fixture_ready();
    fixture_sleep(r, 2 * STORE_RETENTION_SCAN_FIRST_MS);
    assert_int_equal(scan_metric(r, "period"), 3600);
    assert_int_equal(scan_metric(r, "round"), 0);
    jump(r, 60 * MINUTE_MS); /* the first step */
    jump(r, 90 * MINUTE_MS);
    assert_int_equal(scan_metric(r, "round"), 5400);
    fixture_sleep(r, 2000);
    assert_int_equal(scan_metric(r, "round"), 0);
}

/* Opens a backup's session, or keeps it open. */
static void request_first_chunk(harness *r)
{
    Mesh__StateAsk ask = MESH__STATE_ASK__INIT;
    ask.cluster = (char *)(uintptr_t)mesh_conf_str(r->conf, "cluster.name");
    ask.chunk = 1;
    MESH_MSG(msg, STATE_ASK, state_ask, &ask);
    msg.corr = 1;
    fixture_inject(r, FIXTURE_OPERATOR, &msg);
}

/* The purge covers only the text that was deleted before it started, however long a backup pauses it. */
TEST(purge_that_a_backup_has_paused_counts_from_its_start)
{
    harness *r = fixture_ready();
    const store_purge_state *purge = &r->core->purge;
    r->core->forget_ms = MINUTE_MS;
    sim_disk_purge_for_ever(r->disk);
    while (!purge->merge_started) {
        jump(r, 1000);
    }
    const mesh_ms started_at = r->now.mono;
    for (int second = 0; second < 90; second++) {
        request_first_chunk(r);
        jump(r, 1000);
    }
    assert_int_equal(sim_disk_purges(r->disk), 0);
    for (int second = 0; sim_disk_purges(r->disk) == 0; second++) {
        assert_true(second < 20);
        jump(r, 1000);
    }
    assert_int_equal(purge->tables_clean_at, started_at);
    assert_true(store_purge_lag(purge, r->now.mono) > 90000);
    fixture_destroy(r);
}

TEST(only_a_due_purge_ends_an_idle_snapshot_early)
{
    harness *r = fixture_ready();
    request_first_chunk(r);
    jump(r, 2 * MINUTE_MS);
    assert_true(store_transfer_has_view(r->core->transfer));
    sim_disk_purge_for_ever(r->disk);
    while (!r->core->purge.merging) {
        request_first_chunk(r);
        jump(r, MINUTE_MS / 2);
    }
    request_first_chunk(r);
    fixture_run(r);
    jump(r, MINUTE_MS - 1000);
    assert_true(store_transfer_has_view(r->core->transfer));
    jump(r, 1000);
    assert_false(store_transfer_has_view(r->core->transfer));
    fixture_destroy(r);
}

TEST(retention_scan_follows_its_setting)
{
    harness *r = fixture_ready();
    assert_int_equal(mesh_conf_set(r->conf, "store.retention_scan_s", "14400"), MESH_OK);
    fixture_keep_days(r, "7");
    fixture_sleep(r, 2 * STORE_RETENTION_SCAN_FIRST_MS);
    assert_int_equal(scan_metric(r, "period"), 14400);
    for (int hour = 1; hour <= 5; hour++) {
        assert_int_equal(scan_metric(r, "round"), 0);
        jump(r, 60 * MINUTE_MS); /* a scan that starts at the fourth hour makes its second step at the fifth */
    }
    assert_int_equal(scan_metric(r, "round"), 3600);
}

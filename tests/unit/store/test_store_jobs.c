/* Tests the period of the retention scan, and its metrics. */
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

/* Tests the time zone reader against the C library, which reads the same files. */
#include <time.h>
#include <unistd.h>

#include "mesh/os/file.h"
#include "mesh/os/system.h"
#include "push/zone.h"
#include "push/zone_rule.h"
#include "tests/fixtures/fixture.h"

static void end_zones(void *object)
{
    push_zones *zones = object;
    push_zones_destroy(&zones);
}

TEST(offsets_match_the_c_library)
{
    static const char *const names[] = { "Europe/Berlin",
                                         "America/New_York",
                                         "Australia/Lord_Howe",
                                         "America/Santiago",
                                         "Asia/Kathmandu",
                                         "Africa/Casablanca",
                                         "Antarctica/Troll",
                                         "Asia/Jerusalem",
                                         "America/Nuuk",
                                         "Pacific/Apia",
                                         "Europe/Dublin",
                                         "Asia/Tehran",
                                         "America/Argentina/Buenos_Aires",
                                         "UTC",
                                         "Etc/GMT+5" };
    push_zones *zones = push_zones_new(MESH_SYSTEM_ZONE_DIR);
    fixture_keep(zones, end_zones);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const push_zone *zone = push_zones_get(zones, names[i]);
        assert_non_null(zone);
        assert_ptr_equal(push_zones_get(zones, names[i]), zone);
        setenv("TZ", names[i], 1);
        tzset();
        /* From 1970 to 2096, which covers both the transition table and the rule for later years. */
        for (time_t at = 0; at < 4000000000; at += 40009) {
            struct tm tm;
            localtime_r(&at, &tm);
            if (push_zone_offset(zone, at) != tm.tm_gmtoff) {
                fail_msg("%s at %lld: %d, not %ld", names[i], (long long)at, push_zone_offset(zone, at), tm.tm_gmtoff);
            }
        }
    }
    unsetenv("TZ");
    tzset();
}

TEST(tz_rules_are_parsed_or_rejected)
{
    static const char *const wrong[] = { "",
                                         "CET",
                                         "C-1",
                                         "CET-1CEST",
                                         "CET-1CEST,M3.5.0",
                                         "<C>1",
                                         "CET-200",
                                         "CET-1:60",
                                         "CET-1CEST,M13.1.0,M10.5.0",
                                         "<+03",
                                         "CET-1CEST,J0,J5",
                                         "CET-1CEST,M3.5.0,M10.5.0x" };
    push_zone_rule rule;
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        assert_false(push_zone_rule_parse(wrong[i], &rule));
    }
    assert_true(push_zone_rule_parse("<-03>3", &rule));
    assert_int_equal(push_zone_rule_offset(&rule, 1760000000), -3 * 3600);
    assert_true(push_zone_rule_parse("XST0XDT,J60,J300", &rule));      /* 1 March to 27 October, also in leap years */
    assert_int_equal(push_zone_rule_offset(&rule, 1709251200 - 1), 0); /* 29 February 2024 */
    assert_int_equal(push_zone_rule_offset(&rule, 1709251200 + 7200), 3600);
}

TEST(unknown_and_unsafe_zone_names_fall_back_to_utc)
{
    push_zones *zones = push_zones_new(MESH_SYSTEM_ZONE_DIR);
    fixture_keep(zones, end_zones);
    assert_null(push_zones_get(zones, ""));
    assert_null(push_zones_get(zones, "Europe/Atlantis"));
    assert_null(push_zones_get(zones, "../../../etc/passwd"));
    assert_null(push_zones_get(zones, "/etc/passwd"));
    assert_null(push_zones_get(zones, "Europe"));
    assert_int_equal(push_zone_offset(NULL, 1760000000), 0);
}

TEST(links_are_resolved_without_their_files_and_unknown_names_are_cached)
{
    static const char links[] = "Z Kolkata 5:30 - IST\nL Kolkata Asia/Calcutta\nL Asia/Calcutta Chain\nL Loop Loop\n";
    char dir[] = "/tmp/parley-zones-XXXXXX", index[64], zone[64], late[64];
    assert_non_null(mkdtemp(dir));
    snprintf(index, sizeof index, "%s/tzdata.zi", dir);
    snprintf(zone, sizeof zone, "%s/Kolkata", dir);
    snprintf(late, sizeof late, "%s/Late", dir);
    assert_int_equal(mesh_file_write(index, 0600, (mesh_slice){ (const uint8_t *)links, sizeof links - 1 }), MESH_OK);
    assert_int_equal(symlink(MESH_SYSTEM_ZONE_DIR "/Asia/Kolkata", zone), 0);
    push_zones *zones = push_zones_new(dir);
    fixture_keep(zones, end_zones);
    assert_int_equal(push_zone_offset(push_zones_get(zones, "Asia/Calcutta"), 1760000000), 19800);
    assert_int_equal(push_zone_offset(push_zones_get(zones, "Chain"), 1760000000), 19800);
    assert_null(push_zones_get(zones, "Calcutta"));
    assert_null(push_zones_get(zones, "Loop"));
    assert_null(push_zones_get(zones, "Late"));
    assert_int_equal(symlink(zone, late), 0);
    assert_null(push_zones_get(zones, "Late")); /* the directory is not read again */
    assert_int_equal(unlink(index) | unlink(zone) | unlink(late) | rmdir(dir), 0);
}

TEST(corrupted_zone_file_is_handled_safely)
{
    mesh_buf file = { 0 };
    push_zone *zone = NULL;
    assert_int_equal(mesh_file_read(MESH_SYSTEM_ZONE_DIR "/Europe/Berlin", PUSH_ZONE_FILE_MAX, &file), MESH_OK);
    for (size_t n = 0; n < file.size; n++) { /* truncate at every length */
        uint8_t *cut = malloc(n + 1);        /* exact size, so that the sanitizer detects an overread */
        memcpy(cut, file.data, n);
        assert_int_equal(push_zone_parse((mesh_slice){ cut, n }, &zone), MESH_MALFORMED);
        free(cut);
    }
    for (size_t i = 0; i < file.size; i++) { /* flip each byte: parsing may fail but must not crash */
        file.data[i] ^= 0xff;
        if (push_zone_parse(mesh_buf_slice(&file), &zone) == MESH_OK) {
            (void)push_zone_offset(zone, 1760000000);
            (void)push_zone_offset(zone, 4000000000);
            push_zone_destroy(&zone);
        }
        file.data[i] ^= 0xff;
    }
    mesh_buf_fini(&file);
}

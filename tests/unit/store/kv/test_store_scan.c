/* Tests scans: where they start and resume, and how they report unreadable rows. */
#include <string.h>

#include "store.pb-c.h"
#include "store/kv/scan.h"
#include "tests/fixtures/test.h"
#include "tests/simulator/kv_mem.h"

typedef struct database {
    sim_disk *disk;
    store_kv *kv;
} database;

static mesh_slice bytes(const char *s)
{
    return (mesh_slice){ (const uint8_t *)s, strlen(s) };
}

/* Table 'b' has the rows 1, 3, 5 and 7. No value is a valid message. */
static database open_database(void)
{
    static const char *const keys[] = { "a9", "b1", "b3", "b5", "b7", "c0" };
    char why[128];
    database db = { .disk = sim_disk_new("scan", 1) };
    assert_int_equal(store_kv_open("scan", &(store_kv_options){ 0 }, &db.kv, why, sizeof why), MESH_OK);
    store_kv_batch *batch = store_kv_batch_new();
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        store_kv_batch_put(batch, bytes(keys[i]), bytes("\xff"));
    }
    (void)store_kv_write(db.kv, batch, true);
    store_kv_batch_destroy(&batch);
    return db;
}

static void close_database(database *db)
{
    store_kv_close(&db->kv);
    sim_disk_destroy(&db->disk);
}

/* Runs the scan to its end and closes it. */
static void assert_rows(store_scan scan, const char *expected, mesh_err err)
{
    char rows[8] = "";
    for (size_t n = 0; store_scan_next(&scan); n++) {
        rows[n] = (char)scan.key.data[1];
    }
    assert_false(store_scan_next(&scan));
    assert_string_equal(rows, expected);
    assert_int_equal(store_scan_close(&scan, MESH_OK), err);
}

TEST(scan_starts_at_or_after_a_key)
{
    static const struct {
        const char *key, *from, *after;
    } cases[] = {
        { "", "1357", "1357" }, { "b3", "357", "57" }, { "b4", "57", "57" }, { "b7", "7", "" }, { "b8", "", "" }
    };
    database db = open_database();
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        store_scan from = store_scan_table(db.kv, 'b'), after = store_scan_table(db.kv, 'b');
        store_scan_from(&from, bytes(cases[i].key));
        store_scan_after(&after, bytes(cases[i].key));
        assert_rows(from, cases[i].from, MESH_OK);
        assert_rows(after, cases[i].after, MESH_OK);
    }
    close_database(&db);
}

TEST(resumed_scan_visits_each_row_once)
{
    database db = open_database();
    store_key cursor = { 0 };
    assert_rows(store_scan_resume(db.kv, 'b', &cursor, 2), "13", MESH_OK);
    assert_rows(store_scan_resume(db.kv, 'b', &cursor, 0), "", MESH_OK);
    assert_rows(store_scan_resume(db.kv, 'b', &cursor, 2), "57", MESH_OK);
    assert_int_equal(cursor.size, 0);
    close_database(&db);
}

TEST(read_error_is_reported_on_close)
{
    database db = open_database();
    sim_disk_flip_row(db.disk, bytes("b5"));
    assert_rows(store_scan_table(db.kv, 'b'), "13", MESH_CORRUPT);
    close_database(&db);
}

TEST(row_that_does_not_parse_ends_the_scan)
{
    database db = open_database();
    mesh_arena *arena = mesh_arena_new();
    store_scan scan = store_scan_table(db.kv, 'b');
    assert_true(store_scan_next(&scan));
    assert_null(store_scan_unpack(&scan, &store__user_row__descriptor, arena));
    assert_rows(scan, "", MESH_CORRUPT);
    mesh_arena_destroy(&arena);
    close_database(&db);
}

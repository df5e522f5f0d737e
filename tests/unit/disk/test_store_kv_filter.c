/* Tests the filter of absent keys: it must never hide a row, and it must spare a busy chat most LevelDB lookups. */
#include "mesh/base/rand.h"
#include "store/kv/leveldb/kv_leveldb.h"
#include "tests/fixtures/disk/kv_steps.h"

#define NEVER_WRITTEN 1000000

/* Returns a key in the format of store/kv/key.h, valid until the next call. Each chat is one range of the filter. */
static mesh_slice key_of(unsigned chat, unsigned n)
{
    static char key[32];
    int size = snprintf(key, sizeof key, "d%c%cchat%u%c%u", 0, 1, chat, 0, n);
    return (mesh_slice){ (const uint8_t *)key, (size_t)size };
}

static void write_row(store_kv *kv, mesh_slice key, bool exists)
{
    store_kv_batch *batch = store_kv_batch_new();
    if (exists) {
        store_kv_batch_put(batch, key, text("value"));
    } else {
        store_kv_batch_delete(batch, key);
    }
    (void)store_kv_write(kv, batch, false);
    store_kv_batch_destroy(&batch);
}

static void write_rows(store_kv *kv, unsigned chat, unsigned from, unsigned to)
{
    for (unsigned n = from; n < to; n++) {
        write_row(kv, key_of(chat, n), true);
    }
}

/* Moves all rows from the write buffers to LevelDB, so that lookups reach the filter. */
static void flush(store_kv *kv)
{
    assert_int_equal(store_kv_wait(kv, kv->next_ticket - 1), MESH_OK);
}

static bool has_row(store_kv *kv, mesh_slice key)
{
    mesh_buf value = { 0 };
    mesh_err err = store_kv_get(kv, key, &value);
    mesh_buf_fini(&value);
    assert_true(err == MESH_OK || err == MESH_NOT_FOUND);
    return err == MESH_OK;
}

static void miss(store_kv *kv, unsigned chat, unsigned times)
{
    for (unsigned n = 0; n < times; n++) {
        assert_false(has_row(kv, key_of(chat, NEVER_WRITTEN + n)));
    }
}

/* Returns how many of 100 absent keys of the chat the filter recognizes. */
static unsigned excluded(store_kv *kv, unsigned chat)
{
    unsigned count = 0;
    for (unsigned n = 0; n < 100; n++) {
        count += store_kv_filter_excludes(kv->filter, key_of(chat, NEVER_WRITTEN + n)) ? 1 : 0;
    }
    return count;
}

TEST(range_is_covered_once_its_misses_have_paid_for_the_scan)
{
    store_kv *kv = kv_steps_open_ok(kv_steps_dir_named("covered"));
    const unsigned rows = STORE_KV_FILTER_FIRST_STEP + 2 * STORE_KV_FILTER_STEP + 1;
    write_rows(kv, 1, 0, rows);
    write_rows(kv, 10, 0, 10);
    flush(kv);
    miss(kv, 1, 3 * STORE_KV_FILTER_MISSES - 1);
    assert_int_equal(excluded(kv, 1), 0);
    miss(kv, 1, 1);
    assert_in_range(excluded(kv, 1), 95, 100);
    assert_int_equal(excluded(kv, 10), 0);
    for (unsigned n = 0; n < rows; n++) {
        assert_true(has_row(kv, key_of(1, n)));
    }
    store_kv_close(&kv);
}

TEST(short_range_is_covered_after_its_first_misses)
{
    store_kv *kv = kv_steps_open_ok(kv_steps_dir_named("short"));
    write_rows(kv, 1, 0, STORE_KV_FILTER_FIRST_STEP);
    flush(kv);
    miss(kv, 1, STORE_KV_FILTER_FIRST_MISSES);
    assert_in_range(excluded(kv, 1), 95, 100);
    store_kv_close(&kv);
}

TEST(rows_written_before_during_and_after_the_scan_are_found)
{
    store_kv *kv = kv_steps_open_ok(kv_steps_dir_named("written"));
    write_rows(kv, 1, 2000, 2600); /* still in the write buffer during the first step */
    miss(kv, 1, STORE_KV_FILTER_MISSES);
    write_rows(kv, 1, 1000, 1010); /* behind the scan's position */
    miss(kv, 1, STORE_KV_FILTER_MISSES);
    assert_in_range(excluded(kv, 1), 95, 100);
    write_rows(kv, 1, 1010, 2000);
    flush(kv);
    for (unsigned n = 1000; n < 2600; n++) {
        assert_true(has_row(kv, key_of(1, n)));
    }
    store_kv_close(&kv);
}

TEST(large_range_is_not_scanned)
{
    static uint8_t value[STORE_KV_FILTER_RANGE_BYTES];
    mesh_rand rand = { 1 };
    for (size_t i = 0; i < sizeof value; i++) {
        value[i] = (uint8_t)(mesh_rand_next(&rand) >> 56);
    }
    store_kv *kv = kv_steps_open_ok(kv_steps_dir_named("large"));
    store_kv_batch *batch = store_kv_batch_new();
    store_kv_batch_put(batch, key_of(1, 0), (mesh_slice){ value, sizeof value });
    assert_int_equal(store_kv_wait(kv, store_kv_write(kv, batch, true)), MESH_OK);
    store_kv_batch_destroy(&batch);
    store_kv_compact_range(kv, 'z' << 16, 'z' << 16); /* the range is empty, so this only writes a new table */
    miss(kv, 1, STORE_KV_FILTER_MISSES);
    miss(kv, 2, STORE_KV_FILTER_MISSES);
    assert_int_equal(excluded(kv, 1), 0);
    assert_in_range(excluded(kv, 2), 95, 100);
    store_kv_close(&kv);
}

TEST(lookups_in_other_tables_are_not_tracked)
{
    static const char inbox[] = "i\0\1bob\0"
                                "12345678";
    const mesh_slice key = { (const uint8_t *)inbox, sizeof inbox - 1 };
    store_kv *kv = kv_steps_open_ok(kv_steps_dir_named("other"));
    for (unsigned n = 0; n < STORE_KV_FILTER_MISSES; n++) {
        assert_false(has_row(kv, key));
    }
    assert_false(store_kv_filter_excludes(kv->filter, key));
    store_kv_close(&kv);
}

TEST(least_recently_used_range_is_dropped)
{
    store_kv *kv = kv_steps_open_ok(kv_steps_dir_named("dropped"));
    miss(kv, 0, STORE_KV_FILTER_MISSES);
    miss(kv, 1, STORE_KV_FILTER_MISSES);
    for (unsigned chat = 2; chat <= STORE_KV_FILTER_RANGES; chat++) {
        miss(kv, chat, 1);
    }
    assert_int_equal(excluded(kv, 0), 0);
    assert_in_range(excluded(kv, 1), 95, 100);
    store_kv_close(&kv);
}

/* The filter is so small that it fills up and restarts many times, also in the middle of a scan. */
TEST(lookups_match_a_model_under_random_writes_and_deletions)
{
    enum { CHATS = 3, KEYS = 4000, WRITTEN = 1200, STEPS = 60000 };
    static bool exists[CHATS][KEYS];
    store_kv *kv = kv_steps_open_ok(kv_steps_dir_named("random"));
    store_kv_filter_destroy(&kv->filter);
    kv->filter = store_kv_filter_new(kv, 4096);
    mesh_rand rand = { 1 };
    unsigned answered = 0, restarts = 0;
    bool covered = false;
    for (unsigned step = 0; step < STEPS; step++) {
        unsigned chat = (unsigned)mesh_rand_below(&rand, CHATS), n = (unsigned)mesh_rand_below(&rand, KEYS);
        if (n < WRITTEN && mesh_rand_below(&rand, 2) == 0) {
            exists[chat][n] = mesh_rand_below(&rand, 3) != 0;
            write_row(kv, key_of(chat, n), exists[chat][n]);
        }
        answered += store_kv_filter_excludes(kv->filter, key_of(chat, n)) ? 1 : 0;
        assert_int_equal(has_row(kv, key_of(chat, n)), exists[chat][n]);
        if (step % 100 == 0) {
            flush(kv);
            bool was_covered = covered;
            covered = excluded(kv, 0) > 0;
            restarts += was_covered && !covered ? 1 : 0;
        }
    }
    assert_true(answered > STEPS / 20);
    assert_true(restarts >= 2);
    store_kv_close(&kv);
}

int main(void)
{
    return test_run(kv_steps_make_root, kv_steps_remove_root);
}

/* Tests when LevelDB compacts its SSTables, and how large the resulting tables are. */
#include <glob.h>
#include <sys/stat.h>

#include "mesh/base/num.h"
#include "mesh/base/rand.h"
#include "store/kv/kv_rows.h"
#include "store/kv/leveldb/kv_leveldb.h"
#include "tests/fixtures/disk/kv_steps.h"
#include "tests/fixtures/shell.h"

#define PREFIX(table) ((uint32_t)(table) << 16)

/* Writes `bytes` of text that cannot be compressed to each of the keys "X<first>" to "X<last>". */
static void fill(store_kv *kv, unsigned first, unsigned last, size_t bytes)
{
    char key[16], *value = calloc(1, bytes + 1);
    mesh_rand random = { first };
    for (unsigned n = first; n <= last; n++) {
        for (size_t i = 0; i < bytes; i++) {
            value[i] = (char)(mesh_rand_next(&random) >> 56 | 1);
        }
        snprintf(key, sizeof key, "X%02u", n);
        assert_int_equal(store_kv_wait(kv, kv_steps_put(kv, key, value, true)), MESH_OK);
    }
    free(value);
}

/* LevelDB may run an automatic compaction after the requested one. It would only move a file to the next, empty level
 * without rewriting it. The number and sizes of the files are therefore the same whether or not it has run. */
TEST(compactions_write_tables_of_32_mib_with_the_default_write_buffer)
{
    char why[256];
    store_kv *kv = NULL;
    const char *path = kv_steps_dir_named("table_size");
    store_kv_options options = kv_steps_options;
    options.write_buffer = 64u << 20;
    assert_int_equal(store_kv_open(path, &options, &kv, why, sizeof why), MESH_OK);
    fill(kv, 1, 36, 1u << 20);
    store_kv_compact_range(kv, PREFIX('X'), PREFIX('Y'));
    store_kv_close(&kv);
    shell("test $(find %s -name '*.ldb' | wc -l) = 2", path);
    shell("test $(find %s -name '*.ldb' -size +32M -size -35M | wc -l) = 1", path);
}

/* Reads must not trigger a compaction. By default, LevelDB merges two small overlapping tables after 100 reads that
 * consult both; store/kv/leveldb/kv_overrides.c disables that. */
TEST(reads_of_missing_keys_start_no_compaction)
{
    const char *path = kv_steps_dir_named("missing_keys");
    store_kv *kv = kv_steps_open_ok(path);
    for (unsigned table = 0; table < 2; table++) {
        fill(kv, 1, 9, 10);
        store_kv_compact_range(kv, PREFIX('Z'), PREFIX('Z')); /* the range is empty, so this only writes a new table */
    }
    for (unsigned i = 0; i < 1000; i++) {
        kv_steps_expect(kv, "X05-missing", NULL);
    }
    poll(NULL, 0, 200); /* gives a compaction time to run */
    store_kv_close(&kv);
    shell("test $(find %s -name '*.ldb' | wc -l) = 2", path);
}

/* An unmodified LevelDB would put these three tables at levels 2, 1 and 0. */
TEST(new_tables_wait_at_level_0_to_be_merged_together)
{
    store_kv *kv = kv_steps_open_ok(kv_steps_dir_named("level_0"));
    for (unsigned table = 0; table < 3; table++) {
        fill(kv, 1, 9, 10);
        /* Write a new table. LevelDB flushes its memtable before compacting, and this range has nothing to compact. */
        store_kv_compact_range(kv, PREFIX('Z'), PREFIX('Z'));
    }
    char *tables = leveldb_property_value(kv->base.db, "leveldb.num-files-at-level0");
    assert_string_equal(tables, "3");
    leveldb_free(tables);
    store_kv_close(&kv);
}

static uint64_t largest_log_bytes(const char *path)
{
    char pattern[STORE_KV_PATH];
    glob_t logs;
    uint64_t largest = 0;
    store_kv_path_concat(pattern, path, "/*.log");
    assert_int_equal(glob(pattern, 0, NULL, &logs), 0);
    for (size_t i = 0; i < logs.gl_pathc; i++) {
        struct stat st;
        if (stat(logs.gl_pathv[i], &st) == 0) { /* LevelDB may have deleted an old log in the meantime */
            largest = mesh_max(largest, (uint64_t)st.st_size);
        }
    }
    globfree(&logs);
    return largest;
}

/* Writes 6 MiB to a database that holds `stored_mib` and has a write buffer of 1 MiB. Returns the largest size that the
 * memtable reached, in whole MiB. Every row of the memtable is also in LevelDB's newest write-ahead log. */
static unsigned largest_memtable_mib(const char *name, unsigned stored_mib, uint64_t write_buffer_max)
{
    char why[256];
    store_kv *kv = NULL;
    store_kv_options options = kv_steps_options;
    options.write_buffer = 1u << 20;
    options.write_buffer_max = write_buffer_max;
    const char *path = kv_steps_dir_named(name);
    assert_int_equal(store_kv_open(path, &options, &kv, why, sizeof why), MESH_OK);
    fill(kv, 101, 100 + stored_mib, 1u << 20);
    store_kv_compact_range(kv, PREFIX('Z'), PREFIX('Z')); /* empties the memtable */
    uint64_t largest = 0;
    for (unsigned n = 1; n <= 24; n++) {
        fill(kv, n, n, 1u << 18);
        largest = mesh_max(largest, largest_log_bytes(path));
    }
    store_kv_close(&kv);
    return (unsigned)(largest >> 20);
}

TEST(memtable_grows_with_the_database_up_to_its_limit)
{
    assert_int_equal(largest_memtable_mib("small", 4, 3u << 20), 1);
    assert_int_equal(largest_memtable_mib("medium", 17, 3u << 20), 2);
    assert_int_equal(largest_memtable_mib("large", 40, 3u << 20), 3);
}

TEST(memtable_without_a_higher_limit_does_not_grow)
{
    assert_int_equal(largest_memtable_mib("fixed", 17, 0), 1);
}

TEST(memtable_shrinks_when_the_disk_fills_up)
{
    const uint64_t mib = 1u << 20;
    const kv_database base = { .write_buffer = 64 * mib, .write_buffer_max = 256 * mib };
    assert_int_equal(store_kv_memtable_factor(&base, 9000 * mib, 2048 * mib), 4);
    assert_int_equal(store_kv_memtable_factor(&base, 9000 * mib, 2047 * mib), 3);
    assert_int_equal(store_kv_memtable_factor(&base, 9000 * mib, 1023 * mib), 1);
    assert_int_equal(store_kv_memtable_factor(&base, 9000 * mib, 0), 1);
}

TEST(an_incoming_database_leaves_about_64_mib_to_replay_at_most)
{
    static uint8_t value[1u << 20];
    char why[256], key[16];
    store_kv_incoming *in = NULL;
    const char *path = kv_steps_dir_named("incoming");
    store_kv_options options = kv_steps_options;
    options.write_buffer = 256u << 20;
    assert_int_equal(store_kv_incoming_open(path, &options, &in, why, sizeof why), MESH_OK);
    for (unsigned n = 0; n < 72; n++) {
        mesh_buf rows = { 0 };
        int size = snprintf(key, sizeof key, "X%02u", n);
        mesh_slice name = { (const uint8_t *)key, (size_t)size };
        store_kv_rows_put(&rows, name, (mesh_slice){ value, sizeof value });
        assert_int_equal(store_kv_incoming_put(in, mesh_buf_slice(&rows), name), MESH_OK);
        mesh_buf_fini(&rows);
    }
    store_kv_incoming_close(&in);
    shell("test $(find %s -name '*.log' | wc -l) -gt 0", path);
    shell("test $(find %s -name '*.log' -size +66M | wc -l) = 0", path);
}

int main(void)
{
    return test_run(kv_steps_make_root, kv_steps_remove_root);
}

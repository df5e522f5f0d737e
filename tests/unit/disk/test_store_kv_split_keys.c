/* LevelDB loses a deletion if the key is split between two files of a level (store/kv/leveldb/kv_split_keys.c). Tests
 * that views cause no such splits, and that an open repairs those of earlier releases. */
#include <fcntl.h>
#include <glob.h>
#include <sys/stat.h>

#include "mesh/base/num.h"
#include "mesh/base/rand.h"
#include "store/kv/kv_rows.h"
#include "tests/fixtures/capture.h"
#include "tests/fixtures/disk/table_files.h"

/* Long keys with short values make it likely that a file ends after the first version of a key. The rows fill four
 * files, and stay in level 1. */
#define ROWS 18000u
#define KEY_WORDS 50

typedef struct row_key {
    uint64_t words[KEY_WORDS];
} row_key;

/* The keys ascend with i, and cannot be compressed. */
static row_key key_of(unsigned i)
{
    row_key key;
    mesh_rand rand = { i };
    for (size_t word = 0; word < KEY_WORDS; word++) {
        key.words[word] = mesh_rand_next(&rand);
    }
    mesh_put_u64be((uint8_t *)key.words, (uint64_t)'S' << 56 | (uint64_t)i << 32);
    return key;
}

static mesh_slice slice_of(const row_key *key)
{
    return (mesh_slice){ (const uint8_t *)key->words, sizeof key->words - key->words[1] % 64 }; /* varies the blocks */
}

/* Gives every row this value, or deletes it, and compacts the database. */
static void write_all(store_kv *kv, const char *value)
{
    store_kv_batch *batch = store_kv_batch_new();
    for (unsigned i = 0; i < ROWS; i++) {
        const row_key key = key_of(i);
        if (value != NULL) {
            store_kv_batch_put(batch, slice_of(&key), text(value));
        } else {
            store_kv_batch_delete(batch, slice_of(&key));
        }
    }
    assert_int_equal(store_kv_wait(kv, store_kv_write(kv, batch, true)), MESH_OK);
    store_kv_batch_destroy(&batch);
    store_kv_compact_range(kv, 0, KV_LAST_PREFIX);
}

static unsigned count_in_view(store_kv_view *view, const char *expected)
{
    mesh_buf rows = { 0 };
    bool is_end;
    unsigned n = 0;
    assert_int_equal(store_kv_view_read(view, text("S"), SIZE_MAX, &rows, &is_end), MESH_OK);
    mesh_slice rest = mesh_buf_slice(&rows), key, value;
    while (store_kv_rows_next(&rest, &key, &value) == MESH_OK) {
        n += store_omap_compare(value, text(expected)) == 0;
    }
    mesh_buf_fini(&rows);
    return n;
}

static unsigned count_rows(store_kv *kv, const char *expected)
{
    store_kv_view *view = store_kv_view_new(kv);
    const unsigned n = count_in_view(view, expected);
    store_kv_view_destroy(&view);
    return n;
}

/* Returns the number of file pairs from level 1 on that share a key. Sets *file_p to the last file that ends with such
 * a key. */
static unsigned count_splits(const char *path, uint64_t *file_p)
{
    store_kv_manifest manifest = table_files_list(path);
    unsigned n = 0;
    for (size_t i = 0; i < manifest.n; i++) {
        for (size_t j = i + 1; j < manifest.n; j++) {
            const store_kv_table_file *a = manifest.files[i], *b = manifest.files[j];
            if (a->level > 0 && a->level == b->level && store_omap_compare(a->last, b->first) >= 0) {
                *file_p = a->number;
                n++;
            }
        }
    }
    store_kv_manifest_fini(&manifest);
    return n;
}

/* Changes all rows under a snapshot, as release 1.4.0 did during a backup. Returns a file that ends with a split key.
 */
static uint64_t create_with_splits(const char *path, const char *value)
{
    uint64_t file = 0;
    store_kv *kv = kv_steps_open_ok(path);
    write_all(kv, "old");
    const leveldb_snapshot_t *snapshot = leveldb_create_snapshot(kv->base.db);
    write_all(kv, value);
    leveldb_release_snapshot(kv->base.db, snapshot);
    store_kv_close(&kv);
    assert_true(count_splits(path, &file) >= 2);
    return file;
}

/* Makes LevelDB compact the first file, and no other unless newer rows overlap it. */
static void compact_first_file(store_kv *kv)
{
    const row_key key = key_of(1);
    store_kv_batch *batch = store_kv_batch_new();
    store_kv_batch_delete(batch, (mesh_slice){ (const uint8_t *)key.words, 16 });
    assert_int_equal(store_kv_wait(kv, store_kv_write(kv, batch, true)), MESH_OK);
    store_kv_batch_destroy(&batch);
    store_kv_compact_range(kv, (uint32_t)'S' << 16, (uint32_t)'S' << 16);
}

static off_t wal_bytes(const char *path)
{
    char pattern[STORE_KV_PATH];
    glob_t names;
    struct stat st;
    store_kv_path_concat(pattern, path, "/*.log");
    assert_int_equal(glob(pattern, 0, NULL, &names), 0);
    assert_int_equal(names.gl_pathc, 1);
    assert_int_equal(stat(names.gl_pathv[0], &st), 0);
    globfree(&names);
    return st.st_size;
}

static store_kv *open_and_expect_event(const char *path, const char *event)
{
    char log[2048];
    capture c;
    capture_start(&c);
    store_kv *kv = kv_steps_open_ok(path);
    capture_stop(&c, log, sizeof log);
    assert_non_null(strstr(log, event));
    return kv;
}

TEST(changes_during_a_backup_split_no_key)
{
    const char *path = kv_steps_dir_named("backup");
    uint64_t file;
    store_kv *kv = kv_steps_open_ok(path);
    write_all(kv, "old");
    store_kv_view *view = store_kv_view_new(kv);
    write_all(kv, NULL);
    assert_int_equal(count_splits(path, &file), 0);
    write_all(kv, "new");
    assert_true(table_files_in_level(path, 1) > 2);
    assert_int_equal(count_splits(path, &file), 0);
    assert_int_equal(count_in_view(view, "old"), ROWS);
    store_kv_view_destroy(&view);
    assert_int_equal(count_rows(kv, "new"), ROWS);
    store_kv_close(&kv);
}

/* This also shows that the next test meets LevelDB's fault. */
TEST(read_only_open_repairs_nothing)
{
    const char *path = kv_steps_dir_named("unrepaired");
    char why[256];
    store_kv *kv;
    store_kv_options options = kv_steps_options;
    options.read_only = true;
    (void)create_with_splits(path, NULL);
    assert_int_equal(store_kv_open(path, &options, &kv, why, sizeof why), MESH_OK);
    assert_int_equal(wal_bytes(path), 0);
    assert_int_equal(count_rows(kv, "old"), 0);
    compact_first_file(kv);
    assert_int_equal(count_rows(kv, "old"), 1);
    store_kv_close(&kv);
}

TEST(store_with_split_keys_loses_no_deletion)
{
    const char *path = kv_steps_dir_named("deleted");
    (void)create_with_splits(path, NULL);
    store_kv *kv = open_and_expect_event(path, "event=split_keys_repaired");
    compact_first_file(kv);
    assert_int_equal(count_rows(kv, "old"), 0);
    store_kv_close(&kv);
}

TEST(repair_keeps_the_newest_value_of_a_live_key)
{
    const char *path = kv_steps_dir_named("live");
    uint64_t file;
    (void)create_with_splits(path, "new");
    store_kv *kv = open_and_expect_event(path, "event=split_keys_repaired");
    compact_first_file(kv);
    assert_int_equal(count_rows(kv, "new"), ROWS);
    assert_int_equal(count_splits(path, &file), 0);
    store_kv_close(&kv);
    kv = kv_steps_open_ok(path);
    assert_int_equal(wal_bytes(path), 0);
    store_kv_close(&kv);
}

/* Flips a byte in the last blocks of the file, where the split key has its newest value. */
static void toggle_damage(const char *path, uint64_t number)
{
    char name[STORE_KV_PATH];
    snprintf(name, sizeof name, "%s/%06llu.ldb", path, (unsigned long long)number);
    const int fd = open(name, O_RDWR | O_CLOEXEC);
    /* The blocks end shortly after table_bytes, and the filter and the index follow. */
    for (off_t offset = (2 << 20) - 8000; offset < (2 << 20) + 4000; offset += 500) {
        uint8_t byte;
        assert_int_equal(pread(fd, &byte, 1, offset), 1);
        byte ^= 0xff;
        assert_int_equal(pwrite(fd, &byte, 1, offset), 1);
    }
    close(fd);
}

TEST(repair_writes_nothing_beside_a_damaged_block)
{
    const char *path = kv_steps_dir_named("damaged");
    const uint64_t file = create_with_splits(path, "new");
    toggle_damage(path, file);
    store_kv *kv = open_and_expect_event(path, "event=split_keys_unreadable");
    assert_int_equal(store_kv_error(kv), MESH_OK);
    assert_int_equal(wal_bytes(path), 0);
    store_kv_close(&kv);

    toggle_damage(path, file);
    kv = open_and_expect_event(path, "event=split_keys_repaired");
    assert_int_equal(count_rows(kv, "new"), ROWS);
    store_kv_close(&kv);
}

static bool fail_read(off_t offset)
{
    (void)offset;
    return false;
}

TEST(read_error_during_the_repair_does_not_stop_the_store)
{
    const char *path = kv_steps_dir_named("unreadable");
    char why[256];
    table_files_intercept(create_with_splits(path, "new"), fail_read);
    store_kv *kv = open_and_expect_event(path, "event=split_keys_unreadable");
    table_files_intercept(0, NULL);
    assert_int_equal(wal_bytes(path), 0);
    assert_false(store_kv_unreadable(path, why, sizeof why));
    assert_int_equal(count_rows(kv, "new"), ROWS);
    store_kv_close(&kv);
}

int main(void)
{
    return test_run(kv_steps_make_root, kv_steps_remove_root);
}

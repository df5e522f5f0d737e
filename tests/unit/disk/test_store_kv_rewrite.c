/* Tests the forced rewrite of table files, and how a purge behaves beside views and write errors. */
#include "mesh/base/rand.h"
#include "mesh/os/file.h"
#include "store/kv/key.h"
#include "tests/fixtures/disk/table_files.h"
#include "tests/fixtures/files.h"

#define CANARY "kzqvxwjpfbymgcuhdnr" /* no repeated letters, so compression leaves it intact */
#define MIB (1024u * 1024)
#define ROW_BYTES (MIB / 8)
#define PREFIX(slot) ((uint32_t)STORE_TABLE_COPY << 16 | (slot)) /* a purge covers every slot of this table */

#define WAIT_UNTIL(condition)                                                                                          \
    for (const mesh_ms end_ = mesh_clock_now().mono + 60000; !(condition); usleep(1000)) {                             \
        assert_true(mesh_clock_now().mono < end_);                                                                     \
    }

static void write_row(store_kv *kv, unsigned slot, const mesh_slice *value)
{
    char key[] = "...row";
    store_kv_put_prefix(key, PREFIX(slot));
    const mesh_slice bytes = { (const uint8_t *)key, sizeof key };
    store_kv_batch *batch = store_kv_batch_new();
    if (value != NULL) {
        store_kv_batch_put(batch, bytes, *value);
    } else {
        store_kv_batch_delete(batch, bytes);
        store_kv_batch_needs_purge(batch);
    }
    assert_int_equal(store_kv_wait(kv, store_kv_write(kv, batch, true)), MESH_OK);
    store_kv_batch_destroy(&batch);
}

static void put_noise(store_kv *kv, unsigned slot, size_t size)
{
    uint64_t *words = malloc(size);
    mesh_rand rand = { (uint64_t)slot << 32 };
    for (size_t i = 0; i < size / sizeof *words; i++) {
        words[i] = mesh_rand_next(&rand);
    }
    write_row(kv, slot, &(mesh_slice){ (const uint8_t *)words, size });
    free(words);
}

/* Opens a database with one row in each slot from 1 on, and with the CANARY in slot 0. All files are in one level. */
static store_kv *open_filled(const char *path, unsigned mib)
{
    store_kv *kv = kv_steps_open_ok(path);
    const mesh_slice canary = text(CANARY);
    write_row(kv, 0, &canary);
    for (unsigned slot = 1; slot <= mib * MIB / ROW_BYTES; slot++) {
        put_noise(kv, slot, ROW_BYTES);
    }
    store_kv_compact_range(kv, 0, KV_LAST_PREFIX);
    if (mib > 10) { /* the capacity of level 1 */
        WAIT_UNTIL(table_files_in_level(path, 2) > 0);
        store_kv_compact_range(kv, 0, KV_LAST_PREFIX);
        assert_int_equal(table_files_in_level(path, 1), 0);
    }
    return kv;
}

/* Returns the number of the file that holds the slot's row, in a database whose files are in one level. */
static uint64_t file_of(const char *path, unsigned slot)
{
    char key[] = "...row";
    store_kv_put_prefix(key, PREFIX(slot));
    store_kv_manifest manifest = table_files_list(path);
    uint64_t number = 0;
    for (size_t i = 0; i < manifest.n; i++) {
        const store_kv_table_file *file = manifest.files[i];
        if (file->level > 0 && store_omap_compare(file->first, (mesh_slice){ (uint8_t *)key, sizeof key }) <= 0) {
            number = file->number;
        }
    }
    store_kv_manifest_fini(&manifest);
    return number;
}

/* A large new row fills a file of level 1, so the two ends of the range are in different files of that level. */
TEST(rewrite_replaces_the_files_between_two_upper_files)
{
    const char *path = kv_steps_dir_named("gap");
    store_kv *kv = open_filled(path, 14);
    store_kv_manifest old = table_files_list(path);
    assert_true(old.n >= 6);
    put_noise(kv, 2, 3 * MIB);
    assert_int_equal(store_kv_compact_rewrite(kv, PREFIX(1), PREFIX(14 * MIB / ROW_BYTES - 1)), MESH_OK);
    for (size_t i = 0; i < old.n; i++) {
        const store_kv_table_file *file = old.files[i];
        assert_true(!table_files_has(path, file->number) || store_omap_compare(file->first, file->last) == 0);
    }
    store_kv_manifest_fini(&old);
    store_kv_close(&kv);
}

TEST(rewrite_leaves_the_files_outside_its_range)
{
    const char *path = kv_steps_dir_named("outside");
    store_kv *kv = open_filled(path, 8);
    const uint64_t before = file_of(path, 1), inside = file_of(path, 24), after = file_of(path, 60);
    assert_int_equal(store_kv_compact_rewrite(kv, PREFIX(24), PREFIX(25)), MESH_OK);
    assert_true(table_files_has(path, before) && table_files_has(path, after));
    assert_false(table_files_has(path, inside));
    store_kv_close(&kv);
}

/* The manifest is read in pieces, which start in the middle of its blocks of 32 KiB. */
TEST(list_of_files_follows_a_growing_manifest)
{
    const char *path = kv_steps_dir_named("manifest");
    store_kv *kv = kv_steps_open_ok(path);
    for (unsigned slot = 0; kv->manifest.read_to < 3 * 32768; slot++) {
        assert_true(slot < 1000);
        put_noise(kv, slot, 8);
        assert_int_equal(store_kv_compact_rewrite(kv, PREFIX(slot), PREFIX(slot)), MESH_OK);
        store_kv_manifest whole = table_files_list(path);
        assert_int_equal(kv->manifest.read_to, whole.read_to);
        assert_int_equal(kv->manifest.n, whole.n);
        for (size_t i = 0; i < whole.n; i++) {
            assert_int_equal(kv->manifest.files[i]->number, whole.files[i]->number);
        }
        store_kv_manifest_fini(&whole);
    }
    store_kv_close(&kv);
}

static uint64_t bytes_written(void)
{
    mesh_buf io = { 0 };
    assert_int_equal(mesh_file_read("/proc/self/io", 4096, &io), MESH_OK);
    mesh_buf_put(&io, "", 1);
    const uint64_t bytes = strtoull(strstr((char *)io.data, "wchar:") + strlen("wchar:"), NULL, 10);
    mesh_buf_fini(&io);
    return bytes;
}

TEST(purge_rewrites_a_small_store_once)
{
    store_kv *kv = open_filled(kv_steps_dir_named("small"), 1);
    kv_steps_put(kv, "\1", "a row before the tables, like the applied index", true);
    write_row(kv, 0, NULL);
    const uint64_t before = bytes_written();
    WAIT_UNTIL(store_kv_purge(kv, 1));
    assert_in_range(bytes_written() - before, MIB, MIB * 3 / 2);
    store_kv_close(&kv);
}

/* ---- views ---- */

static atomic_bool is_compacting, may_compact;

/* Only a compaction reads the first block. */
static bool hold_compaction(off_t offset)
{
    if (offset != 0) {
        return true;
    }
    is_compacting = true;
    while (!may_compact) {
        usleep(1000);
    }
    return true;
}

/* Deletes the CANARY, starts a purge, and opens a view in the middle of its first step. */
static store_kv_view *view_during_purge(store_kv *kv, const char *path)
{
    is_compacting = may_compact = false;
    write_row(kv, 0, NULL);
    table_files_intercept(file_of(path, 0), hold_compaction);
    assert_false(store_kv_purge(kv, 1));
    WAIT_UNTIL(is_compacting);
    store_kv_view *view = store_kv_view_new(kv);
    may_compact = true;
    table_files_intercept(0, NULL);
    return view;
}

static void assert_purge_waits(store_kv *kv)
{
    for (unsigned i = 0; i < 30; i++) {
        assert_false(store_kv_purge(kv, 1));
        usleep(10000);
    }
}

TEST(running_purge_pauses_for_a_view_and_then_continues)
{
    const char *path = kv_steps_dir_named("pause");
    store_kv *kv = open_filled(path, 24);
    const uint64_t first = file_of(path, 0), last = file_of(path, 24 * MIB / ROW_BYTES - 1);
    store_kv_view *view = view_during_purge(kv, path);
    WAIT_UNTIL(!table_files_has(path, first));
    assert_purge_waits(kv);
    assert_true(table_files_has(path, last));
    const uint64_t rewritten = file_of(path, 1);

    store_kv_view_destroy(&view);
    WAIT_UNTIL(store_kv_purge(kv, 1));
    assert_false(table_files_has(path, last));
    assert_true(table_files_has(path, rewritten));
    assert_int_equal(files_with(path, CANARY), 0);
    store_kv_close(&kv);
}

static bool has_rewritten_all(store_kv *kv)
{
    pthread_mutex_lock(&kv->lock);
    const bool has = kv->view_epoch > 0;
    pthread_mutex_unlock(&kv->lock);
    return has;
}

TEST(purge_ends_once_the_views_of_the_old_files_are_closed)
{
    const char *path = kv_steps_dir_named("pinned");
    store_kv *kv = open_filled(path, 1);
    store_kv_view *older = view_during_purge(kv, path);
    WAIT_UNTIL(has_rewritten_all(kv));
    store_kv_view *newer = store_kv_view_new(kv);
    assert_purge_waits(kv);
    assert_int_equal(files_with(path, CANARY), 1);
    store_kv_view_destroy(&older);
    WAIT_UNTIL(store_kv_purge(kv, 1));
    assert_int_equal(files_with(path, CANARY), 0);
    store_kv_view_destroy(&newer);
    store_kv_close(&kv);
}

/* ---- write errors ---- */

/* A record that follows a torn one would make the next open reject the write-ahead log. */
TEST(rewrite_writes_nothing_after_a_failed_write)
{
    const char *path = kv_steps_dir_named("full");
    store_kv *kv = kv_steps_open_ok(path);
    assert_int_equal(store_kv_wait(kv, kv_steps_put(kv, "key", "value", true)), MESH_OK);
    struct rlimit unlimited;
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &unlimited), 0);
    signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){ 100, unlimited.rlim_max }), 0);
    const mesh_err err = store_kv_compact_rewrite(kv, PREFIX(1), PREFIX(2));
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &unlimited), 0);
    assert_int_equal(err, MESH_NO_SPACE);

    assert_int_equal(store_kv_compact_rewrite(kv, PREFIX(1), PREFIX(2)), MESH_NO_SPACE);
    assert_int_equal(store_kv_wait(kv, kv_steps_put(kv, "later", "lost", true)), MESH_NO_SPACE);
    store_kv_close(&kv);
    kv = kv_steps_open_ok(path);
    kv_steps_expect(kv, "key", "value");
    store_kv_close(&kv);
}

int main(void)
{
    return test_run(kv_steps_make_root, kv_steps_remove_root);
}

/* A purge removes replaced and deleted values from LevelDB's files and the Raft log. Tests that a batch marked with
 * store_kv_batch_needs_purge triggers one, even if nothing else is written, and that an ordinary overwrite does not. */
#include <dirent.h>
#include <poll.h>
#include <sys/stat.h>

#include "mesh/base/clock.h"
#include "store/kv/key.h"
#include "store/kv/leveldb/kv_leveldb.h"
#include "tests/fixtures/disk/kv_log_steps.h"
#include "tests/fixtures/files.h"

#define CANARY "kzqvxwjpfbymgcuhdnr" /* no repeated letters, so compression leaves it intact */
#define WAIT_MS 60000                /* generous, for busy machines */
#define SLOTS 4096

/* Writes a chat's row in the given slot, or deletes it if value is NULL. */
static void put(store_kv *kv, char table, unsigned slot, const char *value, bool forgets)
{
    uint8_t key[] = { (uint8_t)table, (uint8_t)(slot >> 8), (uint8_t)slot, 'c', 'h', 'a', 't' };
    store_kv_batch *batch = store_kv_batch_new();
    if (value != NULL) {
        store_kv_batch_put(batch, (mesh_slice){ key, sizeof key }, text(value));
    } else {
        store_kv_batch_delete(batch, (mesh_slice){ key, sizeof key });
    }
    if (forgets) {
        store_kv_batch_needs_purge(batch);
    }
    assert_int_equal(store_kv_wait(kv, store_kv_write(kv, batch, true)), MESH_OK);
    store_kv_batch_destroy(&batch);
}

static void run_purge(store_kv *kv)
{
    mesh_ms end = mesh_clock_now().mono + WAIT_MS;
    while (!store_kv_purge(kv, 1)) {
        assert_int_equal(store_kv_error(kv), MESH_OK);
        assert_true(mesh_clock_now().mono < end);
        usleep(1000);
    }
}

TEST(purge_removes_deleted_text_from_table_files)
{
    const char *path = kv_steps_dir_named("tables");
    store_kv *kv = kv_log_steps_new(path);
    put(kv, 'm', 7, CANARY " a message", false);
    put(kv, 'k', 7, CANARY " its draft", false);
    put(kv, 'i', SLOTS - 1, CANARY " in an inbox", false);
    put(kv, 'k', 7, "no draft", false); /* overwritten before the message is deleted */
    assert_false(store_kv_purge_pending(kv));
    assert_true(store_kv_purge(kv, 1)); /* no purge is pending, so it finishes at once */
    assert_true(files_with(path, CANARY) > 0);

    put(kv, 'm', 7, "deleted", true);
    put(kv, 'i', SLOTS - 1, NULL, true);
    store_kv_close(&kv);
    kv = kv_steps_open_ok(path); /* the pending purge is persisted */
    assert_true(store_kv_purge_pending(kv));
    store_kv_view *view = store_kv_view_new(kv);
    for (unsigned i = 0; i < 100; i++) { /* the purge waits while a view is open, because the view may need the data */
        assert_false(store_kv_purge(kv, 1));
    }
    store_kv_view_destroy(&view);
    assert_true(files_with(path, CANARY) > 0);
    assert_false(store_kv_purge(kv, 1)); /* starts the purge */
    view = store_kv_view_new(kv);        /* this view may pin the files that are being compacted */
    for (unsigned i = 0; i < 100; i++) {
        assert_false(store_kv_purge(kv, 1));
        usleep(1000);
    }
    store_kv_view_destroy(&view);
    run_purge(kv);
    assert_int_equal(files_with(path, CANARY), 0);
    assert_false(store_kv_purge_pending(kv));
    store_kv_close(&kv);
    kv = kv_steps_open_ok(path);
    assert_false(store_kv_purge_pending(kv));
    store_kv_close(&kv);
}

/* Writes `bytes` of data that cannot be compressed to each of the slots first..last of a table. */
static void fill(store_kv *kv, char table, unsigned first, unsigned last, size_t bytes)
{
    char *value = calloc(1, bytes + 1);
    uint64_t state = first;
    for (unsigned slot = first; slot <= last; slot++) {
        for (size_t i = 0; i < bytes; i++) {
            state = state * 6364136223846793005u + 1442695040888963407u;
            value[i] = (char)(state >> 56 | 1);
        }
        put(kv, table, slot, value, false);
    }
    free(value);
}

TEST(purge_removes_the_log_tail_of_a_rebuild)
{
    const char *path = kv_steps_dir_named("tail");
    store_kv *kv = kv_log_steps_new(path);
    put(kv, 0, STORE_KEY_TAIL << 8, CANARY, false);
    for (unsigned i = 0; i < 2; i++) { /* the second compaction splits the first file */
        fill(kv, 'A', 1, 6, KV_COMPACT_BYTES / 16);
        store_kv_compact_range(kv, 0, (uint32_t)'z' << 16);
    }
    put(kv, 0, STORE_KEY_TAIL << 8, NULL, false);
    /* The deleted row with the CANARY text held Raft log entries that were saved during a rebuild
     * (store/replica/tail.h). Filler rows sort between that row and the message rows, which puts them in different
     * LevelDB files. Purging only the files with messages would therefore miss the text. */
    fill(kv, 'A', 1, 6, KV_COMPACT_BYTES / 16);
    put(kv, 'm', 7, "deleted", true);
    assert_true(files_with(path, CANARY) > 0);
    run_purge(kv);
    assert_int_equal(files_with(path, CANARY), 0);
    store_kv_close(&kv);
}

/* A purge must erase deleted copies of chat entries in every slot. A copy is stored under its chat's slot, and trimming
 * an inbox deletes the copy without requesting a purge. Moving or expiring the inbox later does request one, but that
 * batch writes only to the user's slot. */
TEST(purge_removes_deleted_copies_of_any_slot)
{
    const char *path = kv_steps_dir_named("copies");
    store_kv *kv = kv_log_steps_new(path);
    /* Write the row with the CANARY text, and then delete it. The filler rows on both sides keep it out of the LevelDB
     * files that hold other tables. */
    for (unsigned deletes = 0; deletes < 2; deletes++) {
        fill(kv, 'X', 10, 25, KV_COMPACT_BYTES / 16);
        put(kv, 'X', 26, deletes ? NULL : CANARY, false);
        fill(kv, 'X', 27, 32, KV_COMPACT_BYTES / 16);
        if (!deletes) {
            store_kv_compact_range(kv, (uint32_t)'X' << 16, (uint32_t)'z' << 16);
        }
    }
    put(kv, 'i', 7, NULL, true);
    run_purge(kv);
    assert_int_equal(files_with(path, CANARY), 0);
    store_kv_close(&kv);
}

/* The purge is throttled to share the disk, but runs fast enough to meet its deadline. */
TEST(purge_rate_rises_to_meet_the_deadline)
{
    const uint64_t mib = 1024 * 1024, hour = 3600 * 1000;
    assert_int_equal(store_kv_purge_rate(1024 * mib, 2 * hour, 0), 4 * mib);
    assert_int_equal(store_kv_purge_rate(7200 * 50 * mib, 2 * hour, 0), 50 * mib);
    assert_int_equal(store_kv_purge_rate(7200 * 50 * mib, 0, 0), 4 * mib);
}

TEST(purge_rate_never_exceeds_the_limit)
{
    const uint64_t mib = 1024 * 1024, hour = 3600 * 1000;
    assert_int_equal(store_kv_purge_rate(7200 * 50 * mib, 2 * hour, 64 * mib), 50 * mib);
    assert_int_equal(store_kv_purge_rate(7200 * 500 * mib, 2 * hour, 64 * mib), 64 * mib);
    assert_int_equal(store_kv_purge_rate(mib, 2 * hour, mib), mib);
}

/* The purge's first compaction step covers 16 MiB. At the limit of 64 MiB/s, the purge therefore takes at least 250 ms,
 * although its deadline is 1 ms. */
TEST(rate_limit_takes_precedence_over_the_deadline)
{
    char why[256];
    store_kv *kv = NULL;
    store_kv_options options = kv_steps_options;
    options.purge_rate_max = 64u << 20;
    assert_int_equal(store_kv_open(kv_steps_dir_named("limit"), &options, &kv, why, sizeof why), MESH_OK);
    fill(kv, 'X', 1, 20, 1u << 20);
    put(kv, 'i', 7, NULL, true);
    mesh_ms begin = mesh_clock_now().mono;
    while (!store_kv_purge(kv, 1)) {
        assert_true(mesh_clock_now().mono < begin + WAIT_MS);
        poll(NULL, 0, 1);
    }
    assert_true(mesh_clock_now().mono - begin >= 250);
    assert_in_range(store_kv_purge_all_ms(kv), 450, 500); /* 1.5 times 20 MiB */
    store_kv_close(&kv);
}

/* Data that is deleted during a compaction is left for the next purge. */
TEST(deletion_during_a_purge_is_left_for_the_next_one)
{
    const char *path = kv_steps_dir_named("more");
    store_kv *kv = kv_log_steps_new(path);
    put(kv, 'm', 1, "one", false);
    put(kv, 'm', 1, "", true);
    assert_false(store_kv_purge(kv, 1)); /* starts the purge */
    put(kv, 'm', 2, CANARY, false);
    put(kv, 'm', 2, "", true);
    run_purge(kv);
    assert_true(store_kv_purge_pending(kv));
    store_kv_close(&kv);
    kv = kv_steps_open_ok(path);
    assert_true(store_kv_purge_pending(kv));
    run_purge(kv);
    assert_false(store_kv_purge_pending(kv));
    assert_int_equal(files_with(path, CANARY), 0);
    store_kv_close(&kv);
}

/* In a busy store, the latest deletion is never on disk yet. */
TEST(constant_deletions_do_not_hold_up_the_compaction)
{
    const char *path = kv_steps_dir_named("constant");
    const uint8_t key[] = { 'm', 0, 2, 'c' };
    store_kv *kv = kv_log_steps_new(path);
    store_kv_batch *batch = store_kv_batch_new();
    put(kv, 'm', 1, CANARY, false);
    put(kv, 'm', 1, "", true);
    bool is_done = false;
    for (mesh_ms end = mesh_clock_now().mono + WAIT_MS; !is_done && mesh_clock_now().mono < end; usleep(1000)) {
        store_kv_batch_delete(batch, (mesh_slice){ key, sizeof key });
        store_kv_batch_needs_purge(batch);
        (void)store_kv_write(kv, batch, false);
        is_done = store_kv_purge(kv, 1);
    }
    store_kv_batch_destroy(&batch);
    assert_true(is_done);
    assert_true(store_kv_purge_pending(kv));
    store_kv_close(&kv);
    assert_int_equal(files_with(path, CANARY), 0);
}

/* A purge starts a new Raft log file. The old file, which holds the deleted text, is removed once all of its entries
 * have been trimmed. */
TEST(purge_removes_deleted_text_from_the_log)
{
    const char *path = kv_steps_dir_named("log");
    store_kv *kv = kv_log_steps_new(path);
    (void)kv_log_steps_append(kv, 1, 3, CANARY);
    (void)kv_log_steps_append(kv, 4, 4, "nothing");
    store_kv_log_next_file(kv);
    assert_int_equal(store_kv_wait(kv, kv_log_steps_append(kv, 4, 4, "nothing")), MESH_OK);
    kv_log_steps_expect_range(kv, 1, 4);
    store_kv_close(&kv);
    /* A restart after starting the new file, but before trimming the old one, loses nothing. */
    kv = kv_steps_open_ok(path);
    kv_log_steps_expect_range(kv, 1, 4);
    assert_int_equal(files_with(path, CANARY), 1);
    assert_int_equal(store_kv_wait(kv, kv_log_steps_cut(kv, 1, 3, "snapshot")), MESH_OK);
    assert_int_equal(files_with(path, CANARY), 0);
    kv_log_steps_expect_range(kv, 4, 4);
    (void)kv_log_steps_append(kv, 5, 6, "later");
    store_kv_close(&kv);
    kv = kv_steps_open_ok(path);
    kv_log_steps_expect_range(kv, 4, 6);
    kv_log_steps_expect(kv, 4, "nothing");
    store_kv_close(&kv);
}

/* After a purge starts a new log file, the last entry is written again to that file. The power fails during this write,
 * but the previous file still has the entry. */
TEST(torn_new_log_file_loses_nothing)
{
    const char *path = kv_steps_dir_named("torn");
    char file[256];
    store_kv *kv = kv_log_steps_new(path);
    (void)kv_log_steps_append(kv, 1, 4, "entry");
    store_kv_log_next_file(kv);
    (void)kv_log_steps_append(kv, 4, 4, "entry");
    store_kv_close(&kv);
    snprintf(file, sizeof file, "%s/0000000000000002.raft", path);
    assert_int_equal(truncate(file, 20), 0);
    kv = kv_steps_open_ok(path);
    kv_log_steps_expect_range(kv, 1, 4);
    (void)kv_log_steps_append(kv, 5, 5, "next");
    store_kv_close(&kv);
    kv = kv_steps_open_ok(path);
    kv_log_steps_expect_range(kv, 1, 5);
    store_kv_close(&kv);
}

int main(void)
{
    return test_run(kv_steps_make_root, kv_steps_remove_root);
}

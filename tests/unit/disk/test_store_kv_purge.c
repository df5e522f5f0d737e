/* What a batch that forgets has replaced or deleted leaves LevelDB's files and the log's, in a store where nothing else
 * is written; and not what was only replaced. */
#include <dirent.h>
#include <sys/stat.h>

#include "store/kv/kv_leveldb.h"
#include "tests/fixtures/disk/kv_log_steps.h"
#include "tests/fixtures/files.h"

#define CANARY "kzqvxwjpfbymgcuhdnr" /* no letter twice: nothing for a compressor */
#define WAIT_MS 60000                /* the machine may have much to do */
#define SLOTS 4096

/* A row of a chat, in this slot. */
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
        store_kv_batch_forgets(batch);
    }
    assert_int_equal(store_kv_wait(kv, store_kv_write(kv, batch, true)), MESH_OK);
    store_kv_batch_destroy(&batch);
}

static void forget(store_kv *kv)
{
    mesh_ms end = mesh_clock_now().mono + WAIT_MS;
    while (!store_kv_purge(kv, 1)) {
        assert_int_equal(store_kv_error(kv), MESH_OK);
        assert_true(mesh_clock_now().mono < end);
        usleep(1000);
    }
}

TEST(the_tables_forget)
{
    const char *path = kv_steps_dir_named("tables");
    store_kv *kv = kv_log_steps_new(path);
    put(kv, 'm', 7, CANARY " a message", false);
    put(kv, 'k', 7, CANARY " its draft", false);
    put(kv, 'i', SLOTS - 1, CANARY " in an inbox", false);
    put(kv, 'k', 7, "no draft", false); /* before it was known that the message would be deleted */
    assert_false(store_kv_remembers(kv));
    assert_true(store_kv_purge(kv, 1)); /* nothing to do */
    assert_true(files_with(path, CANARY) > 0);

    put(kv, 'm', 7, "deleted", true);
    put(kv, 'i', SLOTS - 1, NULL, true);
    store_kv_close(&kv);
    kv = kv_steps_open_ok(path); /* it is on disk that something is to be forgotten */
    assert_true(store_kv_remembers(kv));
    store_kv_view *view = store_kv_view_new(kv);
    for (unsigned i = 0; i < 100; i++) { /* the view may need what is to go */
        assert_false(store_kv_purge(kv, 1));
    }
    store_kv_view_destroy(&view);
    assert_true(files_with(path, CANARY) > 0);
    assert_false(store_kv_purge(kv, 1)); /* it begins */
    view = store_kv_view_new(kv);        /* which may keep files that are merged now */
    for (unsigned i = 0; i < 100; i++) {
        assert_false(store_kv_purge(kv, 1));
        usleep(1000);
    }
    store_kv_view_destroy(&view);
    forget(kv);
    assert_int_equal(files_with(path, CANARY), 0);
    assert_false(store_kv_remembers(kv));
    store_kv_close(&kv);
    kv = kv_steps_open_ok(path);
    assert_false(store_kv_remembers(kv));
    store_kv_close(&kv);
}

/* Others have the disk, too, but not for so long that the promised time passes. */
TEST(much_is_merged_faster_if_it_must_be)
{
    const uint64_t mib = 1024 * 1024, hour = 3600 * 1000;
    assert_int_equal(store_kv_purge_rate(1024 * mib, 2 * hour), 4 * mib);
    assert_int_equal(store_kv_purge_rate(7200 * 50 * mib, 2 * hour), 50 * mib);
    assert_int_equal(store_kv_purge_rate(7200 * 50 * mib, 0), 4 * mib);
}

/* What is deleted while tables are merged is for the next time. */
TEST(more_comes_meanwhile)
{
    const char *path = kv_steps_dir_named("more");
    store_kv *kv = kv_log_steps_new(path);
    put(kv, 'm', 1, "one", false);
    put(kv, 'm', 1, "", true);
    assert_false(store_kv_purge(kv, 1)); /* it has begun */
    put(kv, 'm', 2, CANARY, false);
    put(kv, 'm', 2, "", true);
    forget(kv);
    assert_true(store_kv_remembers(kv));
    store_kv_close(&kv);
    kv = kv_steps_open_ok(path);
    assert_true(store_kv_remembers(kv));
    forget(kv);
    assert_false(store_kv_remembers(kv));
    assert_int_equal(files_with(path, CANARY), 0);
    store_kv_close(&kv);
}

/* The log goes on in a new file, and the old one is deleted when the log begins there. */
TEST(the_log_forgets)
{
    const char *path = kv_steps_dir_named("log");
    store_kv *kv = kv_log_steps_new(path);
    (void)kv_log_steps_append(kv, 1, 3, CANARY);
    (void)kv_log_steps_append(kv, 4, 4, "nothing");
    store_kv_log_next_file(kv);
    assert_int_equal(store_kv_wait(kv, kv_log_steps_append(kv, 4, 4, "nothing")), MESH_OK);
    kv_log_steps_expect_range(kv, 1, 4);
    store_kv_close(&kv);
    kv = kv_steps_open_ok(path); /* after a crash in between, all is there */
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

/* The last entry was being written once more when the power went: it is still in the file before. */
TEST(a_torn_new_file_loses_nothing)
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

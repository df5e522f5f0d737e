/* Tests when a database writes which format of table files, and the rewrite of the old ones. */
#include <glob.h>

#include "mesh/os/file.h"
#include "mesh/wire/wire_reader.h"
#include "store.pb-c.h"
#include "store/kv/files/kv_files.h"
#include "store/kv/key.h"
#include "store/kv/kv_rows.h"
#include "store/kv/leveldb/kv_format.h"
#include "store/kv/leveldb/kv_leveldb.h"
#include "tests/fixtures/disk/kv_steps.h"

#define PLENTY UINT64_MAX
#define HOUR_MS 3600000
#define FOOTER 48
#define BLOCK_TRAILER 5

typedef struct census {
    size_t v1, v2; /* files, by the format of their last filter */
    size_t index_bytes;
} census;

/* The footer locates the metaindex and the index. The filter block precedes the metaindex. It ends with the offsets of
 * its filters, the offset of that list (u32le), and one more byte. */
static void count_table(census *c, const mesh_buf *file)
{
    mesh_wire_reader footer = { file->data + file->size - FOOTER, file->data + file->size };
    uint64_t handles[4];
    for (size_t i = 0; i < 4; i++) {
        assert_true(mesh_wire_read_varint(&footer, &handles[i]));
    }
    c->index_bytes += handles[3];
    const uint8_t *offset = file->data + handles[0] - BLOCK_TRAILER - 5;
    while (mesh_get_u32le(offset) != 0) {
        offset -= 4;
    }
    c->v1 += offset[-1] == 6;
    c->v2 += offset[-1] == 64;
}

static census count_tables(const char *path)
{
    census c = { 0 };
    char pattern[STORE_KV_PATH];
    glob_t names;
    store_kv_path_concat(pattern, path, "/*.ldb");
    assert_int_equal(glob(pattern, 0, NULL, &names), 0);
    for (size_t i = 0; i < names.gl_pathc; i++) {
        mesh_buf file = { 0 };
        assert_int_equal(mesh_file_read(names.gl_pathv[i], SIZE_MAX, &file), MESH_OK);
        if (file.size > FOOTER && mesh_get_u32le(file.data + file.size - 4) == 0xdb477524) { /* not abandoned */
            count_table(&c, &file);
        }
        mesh_buf_fini(&file);
    }
    globfree(&names);
    return c;
}

/* Waits for the step that the tick may start, and returns the bytes that are left. */
static uint64_t tick(store_kv *kv, uint64_t spare_bytes, mesh_ms now)
{
    store_kv_format_tick(kv, spare_bytes, now);
    for (bool is_due = true; is_due; usleep(1000)) {
        pthread_mutex_lock(&kv->lock);
        is_due = kv->rewrite.is_due;
        pthread_mutex_unlock(&kv->lock);
    }
    assert_int_equal(store_kv_error(kv), MESH_OK);
    return store_kv_format_old_bytes(kv);
}

/* Writes 10 KiB per slot. Each slot also has a row whose key is only a prefix, like a fence. */
static store_kv *open_filled(const char *path, mesh_slot slots)
{
    store_kv *kv = kv_steps_open_ok(path);
    store_kv_batch *batch = store_kv_batch_new();
    mesh_rand r = { 1 };
    for (mesh_slot slot = 0; slot < slots; slot++) {
        store_key key;
        store_key_slot_rows(&key, STORE_TABLE_ENTRY, slot);
        store_kv_batch_put(batch, store_key_slice(&key), text("bare"));
        char chat[64];
        for (unsigned row = 0; row < 20; row++) {
            uint64_t value[64];
            for (size_t i = 0; i < sizeof value / sizeof *value; i++) {
                value[i] = mesh_rand_next(&r);
            }
            if (row % 5 == 0) {
                snprintf(chat, sizeof chat, "t/%llx%llx", (unsigned long long)value[0], (unsigned long long)value[1]);
            }
            store_key_entry(&key, slot, chat, row);
            store_kv_batch_put(batch, store_key_slice(&key), (mesh_slice){ (uint8_t *)value, sizeof value });
        }
    }
    assert_int_equal(store_kv_wait(kv, store_kv_write(kv, batch, true)), MESH_OK);
    store_kv_batch_destroy(&batch);
    store_kv_compact_range(kv, 0, KV_LAST_PREFIX);
    return kv;
}

static size_t count_rows(store_kv *kv)
{
    size_t rows = 0;
    store_kv_iter *it = store_kv_iter_new(kv, text("m"));
    for (store_kv_iter_first(it); store_kv_iter_valid(it); store_kv_iter_next(it)) {
        rows++;
    }
    store_kv_iter_destroy(&it);
    return rows;
}

/* Leaves a row in the write-ahead log, which the next open writes to a table. */
static census write_and_reopen(store_kv **kv_p, const char *path)
{
    kv_steps_put(*kv_p, "key", "value", true);
    store_kv_close(kv_p);
    *kv_p = kv_steps_open_ok(path);
    store_kv_close(kv_p);
    return count_tables(path);
}

TEST(format_2_survives_a_restart)
{
    const char *path = kv_steps_dir_named("restart");
    store_kv *kv = kv_steps_open_ok(path);
    (void)tick(kv, PLENTY, 0);
    const census c = write_and_reopen(&kv, path);
    assert_int_equal(c.v1, 0);
    assert_int_equal(c.v2, 1);
}

TEST(the_rewrite_is_paced_waits_for_space_and_views_resumes_and_keeps_every_row)
{
    const char *path = kv_steps_dir_named("rewrite");
    store_kv *kv = open_filled(path, 2000);
    store_kv_close(&kv);
    const census before = count_tables(path);
    kv = kv_steps_open_ok(path);
    const uint64_t total = tick(kv, PLENTY, 0);
    assert_true(total > KV_COMPACT_BYTES);
    assert_true(tick(kv, KV_COMPACT_BYTES, 0) > KV_COMPACT_BYTES);
    store_kv_view *view = store_kv_view_new(kv);
    assert_true(tick(kv, PLENTY, 0) > KV_COMPACT_BYTES);
    store_kv_view_destroy(&view);

    assert_in_range(tick(kv, PLENTY, 0), 1, total / 2);
    assert_in_range(tick(kv, PLENTY, 3000), 1, total / 2);
    store_kv_close(&kv);
    kv = kv_steps_open_ok(path);
    assert_in_range(store_kv_format_old_bytes(kv), 1, total / 2);
    const uint64_t memory = store_kv_format_memory(&kv->base, total);
    assert_int_equal(tick(kv, PLENTY, 0), 0);
    assert_true(store_kv_format_memory(&kv->base, total) < memory / 2);
    assert_int_equal(count_rows(kv), 2000 * 21);

    store_kv_format_tick(kv, PLENTY, HOUR_MS);
    assert_false(kv->rewrite.is_due);
    const census after = write_and_reopen(&kv, path);
    assert_int_equal(after.v1, 0);
    assert_in_range(after.index_bytes, 1, before.index_bytes / 5);
}

TEST(the_rewrite_advances_during_a_long_purge)
{
    store_kv *kv = open_filled(kv_steps_dir_named("purge"), 2000);
    const uint64_t total = tick(kv, PLENTY, 0);
    store_kv_batch *batch = store_kv_batch_new();
    for (mesh_slot slot = 0; slot < 2000; slot++) {
        store_key key;
        store_key_entry(&key, slot, "t/deleted", 1);
        store_kv_batch_delete(batch, store_key_slice(&key));
    }
    store_kv_batch_needs_purge(batch);
    assert_int_equal(store_kv_wait(kv, store_kv_write(kv, batch, true)), MESH_OK);
    store_kv_batch_destroy(&batch);
    kv->purge_rate_max = 1000; /* the first pause lasts for hours */
    for (bool runs = false; !runs; usleep(1000)) {
        assert_false(store_kv_purge(kv, 0));
        pthread_mutex_lock(&kv->lock);
        runs = kv->merge == KV_MERGE_RUNS;
        pthread_mutex_unlock(&kv->lock);
    }
    assert_in_range(tick(kv, PLENTY, 0), 1, total / 2);
    assert_false(store_kv_purge(kv, 0));
    store_kv_close(&kv);
}

TEST(a_damaged_format_file_restarts_the_rewrite)
{
    const char *path = kv_steps_dir_named("damaged");
    const char *const damaged[] = { "", "2 fff", "2 1000000\n", "3 ffffff\n", "a line that is far too long\n" };
    char file[STORE_KV_PATH];
    store_kv_path_concat(file, path, "/" STORE_KV_FILES_FORMAT);
    store_kv *kv = open_filled(path, 10);
    for (size_t i = 0; i < sizeof damaged / sizeof *damaged; i++) {
        store_kv_close(&kv);
        assert_int_equal(mesh_file_write(file, 0600, text(damaged[i])), MESH_OK);
        kv = kv_steps_open_ok(path);
        assert_true(tick(kv, PLENTY, 0) > 0);
        assert_int_equal(tick(kv, PLENTY, 0), 0);
    }
    assert_int_equal(count_rows(kv), 10 * 21);
    store_kv_close(&kv);
}

static void install_snapshot(const char *path)
{
    mesh_buf rows = { 0 };
    store_kv_rows_put(&rows, text("first"), text("row"));

    char why[256];
    store_kv_incoming *in;
    store_kv_batch *nothing = store_kv_batch_new();
    assert_int_equal(store_kv_incoming_open(path, &kv_steps_options, &in, why, sizeof why), MESH_OK);
    assert_int_equal(store_kv_incoming_put(in, mesh_buf_slice(&rows), text("note")), MESH_OK);
    assert_int_equal(store_kv_incoming_finish(&in, nothing), MESH_OK);
    assert_int_equal(store_kv_switch(path, why, sizeof why), MESH_OK);
    store_kv_batch_destroy(&nothing);
    mesh_buf_fini(&rows);
}

TEST(a_snapshot_gets_format_2_and_needs_no_rewrite)
{
    const char *path = kv_steps_dir_named("snapshot");
    install_snapshot(path);
    store_kv *kv = kv_steps_open_ok(path);
    assert_int_equal(store_kv_format_old_bytes(kv), 0);
    const census c = write_and_reopen(&kv, path);
    assert_int_equal(c.v1, 0);
    assert_true(c.v2 > 0);
}

int main(void)
{
    return test_run(kv_steps_make_root, kv_steps_remove_root);
}

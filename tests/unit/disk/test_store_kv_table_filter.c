/* Tests the filters in table files, alone and against reads that use no filter. */
#include <sodium.h>

#include "mesh/os/file.h"
#include "mesh/text/ulid.h"
#include "store/kv/files/kv_table_filter.h"
#include "store/kv/key.h"
#include "store/kv/leveldb/kv_leveldb.h"
#include "tests/fixtures/disk/kv_steps.h"

#define PAST_MS 1700000000000ull
#define FUTURE_MS (1ull << 47)
#define KEYS 6000

static store_key dedupe_key(const char *id)
{
    store_key key;
    store_key_dedupe(&key, 7, "t/chat", "t/ann", id);
    return key;
}

static store_key timed_key(uint64_t ms)
{
    char id[MESH_ULID_SIZE];
    mesh_ulid_format(ms, 1, 2, id);
    return dedupe_key(id);
}

static store_key entry_key(const char *chat, uint64_t seq)
{
    store_key key;
    store_key_entry(&key, 7, chat, seq);
    return key;
}

static mesh_buf filter_of(const store_key *keys, size_t n, uint64_t now_ms)
{
    static mesh_slice slices[KEYS];
    for (size_t i = 0; i < n; i++) {
        slices[i] = store_key_slice(&keys[i]);
    }
    mesh_buf filter = { 0 };
    store_kv_table_filter_put_v2(&filter, slices, n, now_ms);
    return filter;
}

static bool matches(const mesh_buf *filter, store_key key)
{
    return store_kv_table_filter_matches(mesh_buf_slice(filter), store_key_slice(&key));
}

TEST(a_new_id_is_excluded_even_after_an_id_from_the_future)
{
    const store_key keys[] = { timed_key(PAST_MS - 9), timed_key(PAST_MS), timed_key(FUTURE_MS), dedupe_key("plain") };
    mesh_buf filter = filter_of(keys, 4, PAST_MS);
    for (size_t i = 0; i < 4; i++) {
        assert_true(matches(&filter, keys[i]));
    }
    assert_false(matches(&filter, timed_key(PAST_MS + 1)));
    assert_false(matches(&filter, dedupe_key("another")));
    mesh_buf_fini(&filter);
}

TEST(entries_and_past_ids_take_less_than_a_bit_each)
{
    static store_key keys[KEYS];
    for (size_t i = 0; i < KEYS; i++) {
        keys[i] = i < KEYS / 2 ? timed_key(PAST_MS - i) : entry_key("t/chat", i);
    }
    mesh_buf filter = filter_of(keys, KEYS, PAST_MS);
    assert_in_range(filter.size, 1, KEYS / 16);
    unsigned false_positives = 0;
    for (uint64_t i = 0; i < 1000; i++) {
        false_positives += matches(&filter, entry_key("t/chat", 16 * (KEYS + i)));
        false_positives += matches(&filter, entry_key("t/other", 16 * i));
    }
    assert_in_range(false_positives, 0, 60);
    mesh_buf_fini(&filter);
}

/* ---- random keys ---- */

static void random_id(mesh_rand *r, char id[MESH_ID_MAX + 1])
{
    const uint64_t times[] = { 0, PAST_MS, FUTURE_MS };
    uint64_t ms = times[mesh_rand_below(r, 3)];
    ms += mesh_rand_below(r, 1000);
    const unsigned high = (unsigned)(ms >> 16), low = (unsigned)(ms & 0xffff);
    switch (mesh_rand_below(r, 4)) {
    case 0:
        mesh_ulid_format(ms, 0, mesh_rand_next(r), id);
        break;
    case 1:
        snprintf(id, MESH_ID_MAX + 1, "%08x-%04x-7abc-8def-0123456789ab", high, low);
        break;
    case 2:
        snprintf(id, MESH_ID_MAX + 1, "%08X%04X7ABC8DEF0123456789AB", high, low);
        break;
    default:
        snprintf(id, MESH_ID_MAX + 1, "%0*u", (int)mesh_rand_below(r, 60), low);
    }
}

/* Returns key number n. Two owners span many blocks, and some keys are truncated or have an arbitrary byte. */
static store_key key_number(uint64_t n)
{
    mesh_rand r = { n };
    store_key key;
    char owner[16], id[MESH_ID_MAX + 1];
    snprintf(owner, sizeof owner, "t/%u", 3 * (unsigned)mesh_rand_below(&r, n % 2 == 0 ? 2 : 300));
    if (n % 3 == 0) {
        random_id(&r, id);
        store_key_dedupe(&key, 7, owner, "t/ann", id);
    } else {
        key = entry_key(owner, mesh_rand_below(&r, 2000));
        key.data[0] = (uint8_t) "CD_ilmmmpuv"[mesh_rand_below(&r, 11)];
    }
    const size_t at = 1 + mesh_rand_below(&r, key.size - 1);
    if (n % 11 == 0) {
        key.size = at;
    } else if (n % 13 == 0) {
        key.data[at] = (uint8_t)mesh_rand_next(&r);
    }
    return key;
}

/* A change that fails this test would hide stored rows. Add a format instead of updating the digest. */
TEST(format_2_is_frozen)
{
    static store_key keys[KEYS];
    for (size_t i = 0; i < KEYS; i++) {
        keys[i] = key_number(i);
    }
    mesh_buf filter = filter_of(keys, KEYS, PAST_MS + 500);
    uint8_t digest[16];
    char hex[2 * sizeof digest + 1];
    crypto_generichash(digest, sizeof digest, filter.data, filter.size, NULL, 0);
    assert_string_equal(sodium_bin2hex(hex, sizeof hex, digest, sizeof digest), "e357988d9569f57ba318ebbf6749a005");
    mesh_buf_fini(&filter);
}

/* ---- a database ---- */

typedef enum writer { BUILT_IN_POLICY, FORMAT_1, FORMAT_2, WRITERS } writer;

static void open_as(kv_database *base, const char *path, writer as)
{
    char file[STORE_KV_PATH], why[256], *error = NULL;
    store_kv_path_concat(file, path, "/FORMAT");
    (void)unlink(file);
    if (as == FORMAT_2) {
        assert_int_equal(mesh_file_write(file, 0600, text("2 000000\n")), MESH_OK);
    }
    assert_int_equal(store_kv_database_open(base, path, &kv_steps_options, why, sizeof why), MESH_OK);
    if (as == BUILT_IN_POLICY) {
        leveldb_close(base->db);
        leveldb_filterpolicy_destroy(base->bloom);
        base->bloom = leveldb_filterpolicy_create_bloom(10);
        leveldb_options_set_filter_policy(base->options, base->bloom);
        base->db = leveldb_open(base->options, path, &error);
        assert_null(error);
    }
}

typedef struct load {
    kv_database base;
    mesh_rand rand;
    char *error;
} load;

static void *write_table(void *arg)
{
    load *l = arg;
    leveldb_writebatch_t *batch = leveldb_writebatch_create();
    for (size_t i = 0; i < KEYS / 3; i++) {
        const store_key key = key_number(mesh_rand_below(&l->rand, KEYS));
        uint64_t value[64];
        for (size_t j = 0; j < sizeof value / sizeof *value; j++) {
            value[j] = mesh_rand_next(&l->rand);
        }
        if (i % 4 == 0) {
            leveldb_writebatch_delete(batch, (const char *)key.data, key.size);
        } else {
            leveldb_writebatch_put(batch, (const char *)key.data, key.size, (const char *)value, 1 + i % sizeof value);
        }
    }
    leveldb_write(l->base.db, l->base.write, batch, &l->error);
    leveldb_writebatch_destroy(batch);
    leveldb_compact_range(l->base.db, "", 0, "", 0); /* only flushes the memtable */
    return NULL;
}

/* Returns the number of keys that exist. An iterator uses no filter. */
static size_t compare_with_iterator(const kv_database *base)
{
    size_t found = 0;
    const leveldb_snapshot_t *snapshot = leveldb_create_snapshot(base->db);
    leveldb_readoptions_set_snapshot(base->read, snapshot);
    leveldb_iterator_t *it = leveldb_create_iterator(base->db, base->read);
    for (size_t i = 0; i < KEYS; i++) {
        const store_key key = key_number(i);
        char *error = NULL;
        size_t size, expected_size;
        char *value = leveldb_get(base->db, base->read, (const char *)key.data, key.size, &size, &error);
        assert_null(error);
        store_kv_iter_seek_leveldb(it, store_key_slice(&key), false);
        const bool exists =
            leveldb_iter_valid(it) && store_omap_compare(store_kv_iter_key_leveldb(it), store_key_slice(&key)) == 0;
        assert_int_equal(value != NULL, exists);
        if (exists) {
            const char *expected = leveldb_iter_value(it, &expected_size);
            assert_int_equal(size, expected_size);
            assert_memory_equal(value, expected, size);
            found++;
        }
        leveldb_free(value);
    }
    leveldb_iter_destroy(it);
    leveldb_readoptions_set_snapshot(base->read, NULL);
    leveldb_release_snapshot(base->db, snapshot);
    return found;
}

TEST(filters_hide_no_row_and_no_tombstone_in_any_mix_of_formats)
{
    const char *path = kv_steps_dir_named("mixed");
    load l = { .rand = { 1 } };
    for (unsigned round = 0; round < 4 * WRITERS; round++) {
        pthread_t thread;
        open_as(&l.base, path, (writer)(round % WRITERS));
        assert_int_equal(pthread_create(&thread, NULL, write_table, &l), 0);
        (void)compare_with_iterator(&l.base);
        pthread_join(thread, NULL);
        assert_null(l.error);
        assert_in_range(compare_with_iterator(&l.base), KEYS / 8, KEYS * 7 / 8);
        store_kv_database_close(&l.base);
    }
}

int main(void)
{
    return test_run(kv_steps_make_root, kv_steps_remove_root);
}

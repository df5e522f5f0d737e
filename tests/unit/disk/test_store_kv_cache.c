/* Tests the cache of state feed rows: it must never return an outdated row, and it must spare receipts a LevelDB read.
 */
#include "mesh/base/rand.h"
#include "store/kv/leveldb/kv_leveldb.h"
#include "tests/fixtures/disk/kv_steps.h"

static store_kv *open_with_cache(const char *name, size_t rows)
{
    store_kv *kv = kv_steps_open_ok(kv_steps_dir_named(name));
    store_kv_cache_destroy(&kv->cache);
    kv->cache = store_kv_cache_new(rows);
    return kv;
}

static bool is_cached(const store_kv *kv, const char *key)
{
    mesh_buf value = { 0 };
    bool cached = store_kv_cache_get(kv->cache, text(key), &value);
    mesh_buf_fini(&value);
    return cached;
}

TEST(most_recently_written_state_rows_stay_cached_after_a_flush)
{
    store_kv *kv = open_with_cache("recent", 2);
    const char *keys[] = { "k1", "k2", "k1", "k3", "m1" };
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        assert_int_equal(store_kv_wait(kv, kv_steps_put(kv, keys[i], "value", true)), MESH_OK);
    }
    assert_true(is_cached(kv, "k1") && is_cached(kv, "k3"));
    assert_false(is_cached(kv, "k2") || is_cached(kv, "m1"));
    store_kv_close(&kv);
}

TEST(lookups_match_a_model_under_random_writes_and_deletions)
{
    const char *keys[] = { "k", "k1", "k12", "k2", "k3", "k4" };
    const size_t sizes[] = { 0, 1, 1, STORE_KV_CACHE_VALUE, STORE_KV_CACHE_VALUE + 1 };
    char values[6][STORE_KV_CACHE_VALUE + 2];
    const char *model[6] = { NULL };
    store_kv *kv = open_with_cache("model", 3);
    store_kv_batch *batch = store_kv_batch_new();
    mesh_rand rand = { 1 };
    for (unsigned step = 1; step <= 2000; step++) {
        size_t k = mesh_rand_below(&rand, 6), size = sizes[mesh_rand_below(&rand, 5)];
        memset(values[k], (int)('a' + step % 26), size);
        values[k][size] = '\0';
        model[k] = mesh_rand_below(&rand, 4) > 0 ? values[k] : NULL;
        if (model[k] != NULL) {
            store_kv_batch_put(batch, text(keys[k]), text(model[k]));
        } else {
            store_kv_batch_delete(batch, text(keys[k]));
        }
        (void)store_kv_write(kv, batch, step % 200 == 0);
        for (size_t i = 0; i < 6; i++) {
            kv_steps_expect(kv, keys[i], model[i]);
        }
    }
    store_kv_batch_destroy(&batch);
    store_kv_close(&kv);
}

TEST(busy_write_buffer_is_held_longer_but_only_once)
{
    static char value[STORE_KV_BUSY_BYTES + 1];
    memset(value, 'v', STORE_KV_BUSY_BYTES);
    store_kv *kv = kv_steps_open_ok(kv_steps_dir_named("busy"));
    (void)kv_steps_put(kv, "m1", "small", false);
    uint64_t queued = kv->held_until - STORE_KV_HOLD_MS * 1000;
    for (int i = 0; i < 2; i++) {
        (void)kv_steps_put(kv, "m2", value, false);
        assert_int_equal(kv->held_until, queued + STORE_KV_BUSY_HOLD_MS * 1000);
    }
    store_kv_close(&kv);
}

int main(void)
{
    return test_run(kv_steps_make_root, kv_steps_remove_root);
}

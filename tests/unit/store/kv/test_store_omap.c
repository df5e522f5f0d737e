/* Compares the ordered map with a sorted array under random operations. */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/rand.h"
#include "store/kv/omap.h"
#include "tests/fixtures/test.h"

#define KEYS 300

static char names[KEYS][12];

static mesh_slice key_of(size_t i)
{
    return (mesh_slice){ (const uint8_t *)names[i], strlen(names[i]) };
}

static void make_names(void)
{
    for (size_t i = 0; i < KEYS; i++) { /* sorted keys of different lengths; some are prefixes of others */
        snprintf(names[i], sizeof names[i], i % 3 == 0 ? "k%03zu" : "k%03zu%c", i / 3 * 3, (int)('a' + i % 3));
    }
}

TEST(keys_compare_like_memcmp)
{
    mesh_slice a = { (const uint8_t *)"a\xff", 2 }, b = { (const uint8_t *)"b", 1 }, none = { NULL, 0 };
    assert_true(store_omap_compare(a, b) < 0);
    assert_true(store_omap_compare(b, a) > 0);
    assert_true(store_omap_compare(none, b) < 0);
    assert_int_equal(store_omap_compare(none, none), 0);
    mesh_slice ab = { (const uint8_t *)"a\xff\0", 3 };
    assert_true(store_omap_compare(a, ab) < 0);
}

static void check_all(const store_omap *map, const bool *in)
{
    const store_omap_node *n = store_omap_first(map);
    size_t count = 0;
    for (size_t i = 0; i < KEYS; i++) {
        if (in[i]) {
            assert_non_null(n);
            assert_int_equal(store_omap_compare(n->key, key_of(i)), 0);
            assert_int_equal(n->tag, i);
            n = store_omap_next(n);
            count++;
        }
    }
    assert_null(n);
    assert_int_equal(store_omap_count(map), count);
    n = store_omap_last(map);
    for (size_t i = KEYS; i-- > 0;) {
        if (in[i]) {
            assert_int_equal(n->tag, i);
            n = store_omap_prev(n);
        }
    }
    assert_null(n);
}

TEST(random_operations_match_a_sorted_array)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        mesh_rand r = { seed };
        bool in[KEYS] = { false };
        store_omap *map = store_omap_new(seed);
        for (int i = 0; i < 3000; i++) {
            size_t k = mesh_rand_below(&r, KEYS);
            if (mesh_rand_below(&r, 5) < (seed % 2 == 0 ? 2u : 3u)) {
                bool added;
                store_omap_node *n = store_omap_put(map, key_of(k), &added);
                assert_int_equal(added, !in[k]);
                n->tag = k;
                in[k] = true;
            } else if (in[k]) {
                store_omap_delete(map, store_omap_get(map, key_of(k)));
                in[k] = false;
            }
            assert_int_equal(store_omap_get(map, key_of(k)) != NULL, in[k]);
            size_t lower = k, upper = k;
            while (lower < KEYS && !in[lower]) {
                lower++;
            }
            while (upper < KEYS && !in[upper]) {
                upper--; /* wraps around at 0 */
            }
            const store_omap_node *n = store_omap_lower_bound(map, key_of(k));
            assert_int_equal(n == NULL ? KEYS : n->tag, lower);
            n = store_omap_last_le(map, key_of(k));
            assert_int_equal(n == NULL ? SIZE_MAX : n->tag, upper < KEYS ? upper : SIZE_MAX);
            if (i % 100 == 0) {
                check_all(map, in);
            }
        }
        store_omap_destroy(&map);
        assert_null(map);
    }
}

/* The keys are long enough for the map to use its optimizations: the Bloom filter, the cache of insertion points and
 * the lookup of consecutive keys. */
TEST(numbered_keys_are_found_in_any_order)
{
    static uint8_t keys[KEYS][40];
    bool in[KEYS] = { false }, added;
    mesh_slice slices[KEYS];
    for (size_t i = 0; i < KEYS; i++) {
        slices[i] = (mesh_slice){ keys[i], 9 + i / 10 };
        memset(keys[i], 'm', slices[i].size);
        mesh_put_u64be(keys[i] + slices[i].size - 8, i % 10);
    }
    mesh_rand r = { 1 };
    store_omap *map = store_omap_new(1);
    for (size_t step = 1, k = 0; step <= 50000; step++) {
        k = mesh_rand_below(&r, 4) > 0 ? (k + 1) % KEYS : mesh_rand_below(&r, KEYS);
        store_omap_node *n = store_omap_get(map, slices[k]);
        assert_int_equal(n != NULL ? n->tag : KEYS, in[k] ? k : KEYS);
        if (step % 5000 == 0) {
            store_omap_clear(map);
            memset(in, 0, sizeof in);
        } else if (mesh_rand_below(&r, 2) == 0) {
            store_omap_put(map, slices[k], &added)->tag = k;
            assert_int_equal(added, !in[k]);
            in[k] = true;
        } else if (n != NULL && mesh_rand_below(&r, 4) == 0) {
            store_omap_delete(map, n);
            in[k] = false;
        }
    }
    store_omap_destroy(&map);
}

static int compare_slices(const void *a, const void *b)
{
    return store_omap_compare(*(const mesh_slice *)a, *(const mesh_slice *)b);
}

/* Checks both directions of iteration and of seeking. `keys` is sorted, and nodes[i] is NULL if key i is absent. */
static void check_order(store_omap *map, const mesh_slice *keys, store_omap_node *const *nodes, size_t n)
{
    const store_omap_node *before = NULL, *after = store_omap_first(map);
    for (size_t i = 0; i < n; i++) {
        assert_ptr_equal(store_omap_get(map, keys[i]), nodes[i]);
        assert_ptr_equal(store_omap_lower_bound(map, keys[i]), after);
        if (nodes[i] != NULL) {
            assert_ptr_equal(nodes[i], after);
            assert_ptr_equal(store_omap_prev(nodes[i]), before);
            before = nodes[i];
            after = store_omap_next(before);
        }
        assert_ptr_equal(store_omap_last_le(map, keys[i]), before);
    }
    assert_null(after);
    assert_ptr_equal(store_omap_last(map), before);
}

/* Includes keys that are too short for a slot, and keys whose slot is out of range. */
TEST(keys_are_ordered_across_tables_and_slots)
{
    enum { DRAWN = 20000 };
    static const uint8_t letters[] = { 0, 'k', 'l', 0xff };
    static uint8_t bytes[DRAWN][8];
    static mesh_slice keys[DRAWN];
    static store_omap_node *nodes[DRAWN];
    mesh_rand r = { 1 };
    for (size_t i = 0; i < DRAWN; i++) {
        mesh_put_u64be(bytes[i], mesh_rand_next(&r));
        bytes[i][0] = letters[i % 4];
        bytes[i][1] %= 18;
        keys[i] = (mesh_slice){ bytes[i], mesh_rand_below(&r, 9) };
    }
    qsort(keys, DRAWN, sizeof *keys, compare_slices);
    size_t n = 1;
    for (size_t i = 1; i < DRAWN; i++) {
        if (store_omap_compare(keys[i], keys[n - 1]) != 0) {
            keys[n++] = keys[i];
        }
    }
    store_omap *map = store_omap_new(1);
    for (uint64_t one_in = 1; one_in <= 10000; one_in *= 10) {
        for (size_t i = 0; i < n; i++) {
            bool added;
            store_omap_prefetch(map, keys + i / 2, 2);
            if (mesh_rand_below(&r, one_in) == 0) {
                nodes[i] = store_omap_put(map, keys[i], &added);
                assert_true(store_omap_prefetch_after(map, nodes[i]) >= nodes[i]->tree);
            } else if (nodes[i] != NULL) {
                store_omap_delete(map, nodes[i]);
                nodes[i] = NULL;
            }
        }
        check_order(map, keys, nodes, n);
    }
    store_omap_destroy(&map);
}

TEST(node_addresses_are_stable)
{
    store_omap *map = store_omap_new(7);
    bool added;
    store_omap_node *n = store_omap_put(map, key_of(100), &added);
    for (size_t i = 0; i < KEYS; i++) {
        store_omap_node *other = store_omap_put(map, key_of(i), &added);
        assert_int_equal(other == n, i == 100);
    }
    for (size_t i = 0; i < KEYS; i++) {
        if (i != 100) {
            store_omap_delete(map, store_omap_get(map, key_of(i)));
        }
    }
    assert_ptr_equal(store_omap_first(map), n);
    assert_ptr_equal(store_omap_last(map), n);
    store_omap_destroy(&map);
}

int main(void)
{
    make_names();
    return test_run(NULL, NULL);
}

/* The ordered map (a treap). store/kv/kv.c uses it to buffer rows that are not on disk yet, and the simulator uses it
 * for whole databases. */
#include "store/kv/omap.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/alloc.h"
#include "mesh/num.h"
#include "mesh/rand.h"

#define SLAB_NODES 256
/* Size of the cache that speeds up writes of consecutive keys; a power of two. For each series of keys (defined below),
 * the cache holds the most recently written node. */
#define SERIES 16384
/* Keys that differ only in this many trailing bytes form a series, such as the messages of one chat. */
#define NUMBER 8
#define FILTER_WORDS 16384 /* size of the Bloom filter; a power of two */

typedef struct slab {
    struct slab *next;
    store_omap_node nodes[SLAB_NODES];
} slab;

struct store_omap {
    store_omap_node *root;
    store_omap_node *free; /* free list, linked through `right` */
    slab *slabs, *slab;    /* the list of all slabs, and the one to allocate from when the free list is empty */
    size_t used;           /* nodes allocated from that slab */
    size_t count;
    mesh_rand rand;
    store_omap_node *found; /* the last result of store_omap_get, or NULL */
    /* Caches the last written node of each series of keys that differ only in their final NUMBER bytes. A cached node
     * may since have been deleted or reused. */
    store_omap_node *last[SERIES];
    uint64_t filter[FILTER_WORDS]; /* Bloom filter of the keys added since the last clear, with two bits per key */
};

store_omap *store_omap_new(uint64_t seed)
{
    store_omap *map = mesh_alloc(sizeof *map);
    map->rand.state = seed;
    return map;
}

void store_omap_destroy(store_omap **map_p)
{
    store_omap *map = *map_p;
    if (map == NULL) {
        return;
    }
    while (map->slabs != NULL) {
        slab *s = map->slabs;
        map->slabs = s->next;
        free(s);
    }
    free(map);
    *map_p = NULL;
}

size_t store_omap_count(const store_omap *map)
{
    return map->count;
}

int store_omap_compare(mesh_slice a, mesh_slice b)
{
    size_t n = mesh_min(a.size, b.size);
    int c = n > 0 ? memcmp(a.data, b.data, n) : 0;
    if (c != 0) {
        return c;
    }
    return a.size < b.size ? -1 : a.size > b.size;
}

/* Returns the first 8 bytes of key as a big-endian number. If two keys yield different numbers, comparing the numbers
 * gives the order of the keys. */
static uint64_t begin_of(mesh_slice key)
{
    uint8_t bytes[8] = { 0 };
    if (key.size >= sizeof bytes) {
        memcpy(bytes, key.data, sizeof bytes);
    } else if (key.size > 0) {
        memcpy(bytes, key.data, key.size);
    }
    return mesh_get_u64be(bytes);
}

/* Compares the node's key with `key`, like store_omap_compare. begin must be begin_of(key). */
static int compare_node(const store_omap_node *node, uint64_t begin, mesh_slice key)
{
    if (node->begin != begin) {
        return node->begin < begin ? -1 : 1;
    }
    return store_omap_compare(node->key, key);
}

static void next_slab(store_omap *map)
{
    slab **next = map->slab != NULL ? &map->slab->next : &map->slabs;
    if (*next == NULL) {
        *next = mesh_alloc(sizeof **next);
    }
    map->slab = *next;
    map->used = 0;
}

static store_omap_node *node_new(store_omap *map)
{
    store_omap_node *node = map->free;
    if (node != NULL) {
        map->free = node->right;
    } else {
        if (map->slab == NULL || map->used == SLAB_NODES) {
            next_slab(map);
        }
        node = &map->slab->nodes[map->used++];
    }
    *node = (store_omap_node){ .priority = (uint32_t)mesh_rand_next(&map->rand) };
    return node;
}

void store_omap_clear(store_omap *map)
{
    map->root = map->free = map->found = NULL;
    map->slab = NULL;
    map->count = 0;
    memset(map->last, 0, sizeof map->last);
    memset(map->filter, 0, sizeof map->filter);
}

/* ---- hashes (unkeyed, because a collision only costs a search of the tree) ---- */

static uint64_t mix(uint64_t hash, uint64_t part)
{
    hash = (hash ^ part) * 0x9e3779b97f4a7c15u;
    return hash ^ hash >> 32;
}

/* Returns the same hash for all keys of a series, which are the keys that differ only in their last NUMBER bytes. */
static uint64_t series_hash(mesh_slice key)
{
    uint64_t hash = key.size;
    for (size_t at = 0; at + NUMBER + sizeof hash <= key.size; at += sizeof hash) {
        hash = mix(hash, mesh_get_u64be(key.data + at));
    }
    return hash;
}

typedef struct filter_bits {
    size_t word;
    uint64_t mask;
} filter_bits;

/* Returns the key's bits in the Bloom filter. `hash` must be series_hash(key). That hash omits up to 15 trailing bytes
 * of the key, so they are mixed in here. */
static filter_bits filter_bits_of(uint64_t hash, mesh_slice key)
{
    for (size_t back = sizeof hash; back <= 2 * sizeof hash && back <= key.size; back += sizeof hash) {
        hash = mix(hash, mesh_get_u64be(key.data + key.size - back));
    }
    return (filter_bits){ hash % FILTER_WORDS, UINT64_C(1) << (hash >> 58) | UINT64_C(1) << (hash >> 52) % 64 };
}

/* ---- lookups ---- */

store_omap_node *store_omap_get(store_omap *map, mesh_slice key)
{
    filter_bits bits = filter_bits_of(series_hash(key), key);
    if ((map->filter[bits.word] & bits.mask) != bits.mask) {
        return NULL;
    }
    uint64_t begin = begin_of(key);
    /* Callers often read consecutive keys, so try the node after the previous result first. */
    store_omap_node *n = map->found != NULL && map->found->begin == begin ? store_omap_next(map->found) : NULL;
    if (n == NULL || compare_node(n, begin, key) != 0) {
        n = map->root;
        for (int c; n != NULL && (c = compare_node(n, begin, key)) != 0;) {
            n = c > 0 ? n->left : n->right;
        }
    }
    map->found = n;
    return n;
}

store_omap_node *store_omap_lower_bound(const store_omap *map, mesh_slice key)
{
    uint64_t begin = begin_of(key);
    store_omap_node *n = map->root;
    store_omap_node *best = NULL;
    while (n != NULL) {
        if (compare_node(n, begin, key) >= 0) {
            best = n;
            n = n->left;
        } else {
            n = n->right;
        }
    }
    return best;
}

store_omap_node *store_omap_last_le(const store_omap *map, mesh_slice key)
{
    uint64_t begin = begin_of(key);
    store_omap_node *n = map->root;
    store_omap_node *best = NULL;
    while (n != NULL) {
        if (compare_node(n, begin, key) <= 0) {
            best = n;
            n = n->right;
        } else {
            n = n->left;
        }
    }
    return best;
}

static store_omap_node *leftmost(store_omap_node *n)
{
    while (n != NULL && n->left != NULL) {
        n = n->left;
    }
    return n;
}

static store_omap_node *rightmost(store_omap_node *n)
{
    while (n != NULL && n->right != NULL) {
        n = n->right;
    }
    return n;
}

store_omap_node *store_omap_first(const store_omap *map)
{
    return leftmost(map->root);
}

store_omap_node *store_omap_last(const store_omap *map)
{
    return rightmost(map->root);
}

store_omap_node *store_omap_next(const store_omap_node *node)
{
    if (node->right != NULL) {
        return leftmost(node->right);
    }
    while (node->parent != NULL && node->parent->right == node) {
        node = node->parent;
    }
    return node->parent;
}

store_omap_node *store_omap_prev(const store_omap_node *node)
{
    if (node->left != NULL) {
        return rightmost(node->left);
    }
    while (node->parent != NULL && node->parent->left == node) {
        node = node->parent;
    }
    return node->parent;
}

/* ---- changes ---- */

/* Replaces node in its parent with `with`, which may be NULL. */
static void replace_child(store_omap *map, store_omap_node *node, store_omap_node *with)
{
    if (node->parent == NULL) {
        map->root = with;
    } else if (node->parent->left == node) {
        node->parent->left = with;
    } else {
        node->parent->right = with;
    }
    if (with != NULL) {
        with->parent = node->parent;
    }
}

/* Rotates child above its parent, preserving key order. */
static void rotate_up(store_omap *map, store_omap_node *child)
{
    store_omap_node *parent = child->parent;
    replace_child(map, parent, child);
    if (parent->left == child) {
        parent->left = child->right;
        if (child->right != NULL) {
            child->right->parent = parent;
        }
        child->right = parent;
    } else {
        parent->right = child->left;
        if (child->left != NULL) {
            child->left->parent = parent;
        }
        child->left = parent;
    }
    parent->parent = child;
}

typedef struct spot { /* the result of a key lookup: the key's node, or the place to insert it */
    /* The key's own node if the key exists. Otherwise the parent for the new node, and only then is `link` set. */
    store_omap_node *parent;
    store_omap_node **link; /* the empty child pointer or root pointer at which to insert the key */
} spot;

/* Tries to find the place of `key` without searching from the root. `last` is a recently written node, or NULL. If
 * `key` equals that node's key or sorts directly after it, fills *at and returns true. */
static bool find_behind(store_omap_node *last, uint64_t begin, mesh_slice key, spot *at)
{
    if (last == NULL || key.size <= NUMBER || last->key.size != key.size || last->begin != begin) {
        return false;
    }
    int c = memcmp(key.data, last->key.data, key.size);
    store_omap_node *next = c > 0 ? store_omap_next(last) : NULL;
    if (c < 0 || (next != NULL && compare_node(next, begin, key) <= 0)) {
        return false;
    }
    if (c == 0) {
        *at = (spot){ last, NULL };
    } else if (last->right == NULL) {
        *at = (spot){ last, &last->right };
    } else {
        *at = (spot){ next, &next->left };
    }
    return true;
}

static spot find_from_root(store_omap *map, uint64_t begin, mesh_slice key)
{
    spot at = { NULL, &map->root };
    while (*at.link != NULL) {
        at.parent = *at.link;
        int c = compare_node(at.parent, begin, key);
        if (c == 0) {
            return (spot){ at.parent, NULL };
        }
        at.link = c > 0 ? &at.parent->left : &at.parent->right;
    }
    return at;
}

static store_omap_node *insert(store_omap *map, spot at, uint64_t begin, mesh_slice key)
{
    store_omap_node *node = node_new(map);
    node->key = key;
    node->begin = begin;
    node->parent = at.parent;
    *at.link = node;
    while (node->parent != NULL && node->parent->priority < node->priority) {
        rotate_up(map, node);
    }
    map->count++;
    return node;
}

store_omap_node *store_omap_put(store_omap *map, mesh_slice key, bool *added_p)
{
    uint64_t begin = begin_of(key);
    uint64_t hash = series_hash(key);
    filter_bits bits = filter_bits_of(hash, key);
    map->filter[bits.word] |= bits.mask;
    store_omap_node **last = &map->last[hash % SERIES];
    spot at;
    if (!find_behind(*last, begin, key, &at)) {
        at = find_from_root(map, begin, key);
    }
    *added_p = at.link != NULL;
    if (at.link == NULL) {
        at.parent->key = key;
        *last = at.parent;
        return at.parent;
    }
    *last = insert(map, at, begin, key);
    return *last;
}

void store_omap_delete(store_omap *map, store_omap_node *node)
{
    assert(map->count > 0);
    map->found = NULL;
    while (node->left != NULL && node->right != NULL) {
        rotate_up(map, node->left->priority > node->right->priority ? node->left : node->right);
    }
    replace_child(map, node, node->left != NULL ? node->left : node->right);
    *node = (store_omap_node){ .right = map->free };
    map->free = node;
    map->count--;
}

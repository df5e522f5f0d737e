/* The ordered map (a forest of treaps). store/kv/leveldb/kv.c uses it to buffer rows that are not on disk yet, and the
 * simulator uses it for whole databases. */
#include "store/kv/omap.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/id.h"
#include "mesh/base/num.h"
#include "mesh/base/prefetch.h"
#include "mesh/base/rand.h"

#define SLAB_NODES 256
#define TABLES 256
#define TREES (TABLES * MESH_SLOTS)
#define CACHED_TREES 4096  /* with fewer trees, the nodes that writes visit tend to stay in the CPU's cache */
#define WALK_TREES 32      /* trees that store_omap_prefetch_after loads at a time */
#define WALK_NODES 2048    /* its limit on their nodes */
#define FILTER_WORDS 16384 /* size of the Bloom filter; a power of two */

typedef struct slab {
    struct slab *next;
    store_omap_node nodes[SLAB_NODES];
} slab;

typedef struct tree {
    store_omap_node *root;
    store_omap_node *written; /* the node of the last put, or NULL */
} tree;

typedef struct table {
    uint64_t occupied[MESH_SLOTS / 64]; /* one bit per tree that has nodes */
    tree trees[MESH_SLOTS];
} table;

struct store_omap {
    table *tables[TABLES]; /* each is NULL until its first put */
    size_t trees;          /* trees that have nodes */
    store_omap_node *free; /* free list, linked through `right` */
    slab *slabs, *slab;    /* the list of all slabs, and the one to allocate from when the free list is empty */
    size_t used;           /* nodes allocated from that slab */
    size_t count;
    mesh_rand rand;
    store_omap_node *found;        /* the last result of store_omap_get, or NULL */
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
    for (size_t i = 0; i < TABLES; i++) {
        free(map->tables[i]);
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
    *node = (store_omap_node){ .priority = (uint16_t)mesh_rand_next(&map->rand), .map = map };
    return node;
}

void store_omap_clear(store_omap *map)
{
    map->free = map->found = NULL;
    map->slab = NULL;
    map->count = map->trees = 0;
    for (size_t i = 0; i < TABLES; i++) {
        if (map->tables[i] != NULL) {
            memset(map->tables[i], 0, sizeof(table));
        }
    }
    memset(map->filter, 0, sizeof map->filter);
}

/* ---- hashes (unkeyed, because a collision only costs a search of the tree) ---- */

static uint64_t mix(uint64_t hash, uint64_t part)
{
    hash = (hash ^ part) * 0x9e3779b97f4a7c15u;
    return hash ^ hash >> 32;
}

typedef struct filter_bits {
    size_t word;
    uint64_t mask;
} filter_bits;

/* Returns the key's bits in the Bloom filter. */
static filter_bits filter_bits_of(mesh_slice key)
{
    uint64_t hash = key.size;
    for (size_t at = 0; at < key.size && key.size >= sizeof hash; at += sizeof hash) {
        hash = mix(hash, mesh_get_u64be(key.data + mesh_min(at, key.size - sizeof hash)));
    }
    return (filter_bits){ hash % FILTER_WORDS, UINT64_C(1) << (hash >> 58) | UINT64_C(1) << (hash >> 52) % 64 };
}

/* ---- trees ---- */

/* Returns the number of the key's tree. A greater key never has a lower number. */
static int32_t tree_number(mesh_slice key)
{
    int32_t letter = key.size > 0 ? key.data[0] : 0;
    int32_t slot = (key.size > 1 ? key.data[1] << 8 : 0) | (key.size > 2 ? key.data[2] : 0);
    return letter * MESH_SLOTS + (slot < MESH_SLOTS ? slot : MESH_SLOTS - 1);
}

static const tree *tree_at(const store_omap *map, int32_t number)
{
    static const tree empty = { NULL, NULL };
    const table *t = map->tables[number / MESH_SLOTS];
    return t != NULL ? &t->trees[number % MESH_SLOTS] : &empty;
}

static tree *tree_to_change(store_omap *map, int32_t number)
{
    table **t = &map->tables[number / MESH_SLOTS];
    if (*t == NULL) {
        *t = mesh_alloc(sizeof **t);
    }
    return &(*t)->trees[number % MESH_SLOTS];
}

static void toggle_occupied(store_omap *map, int32_t number)
{
    map->tables[number / MESH_SLOTS]->occupied[number % MESH_SLOTS / 64] ^= UINT64_C(1) << number % 64;
}

/* Returns the root of the nearest tree with nodes after `number` (step 1) or before it (step -1), or NULL. */
static store_omap_node *root_beside(const store_omap *map, int32_t number, int step)
{
    for (number += step; number >= 0 && number < TREES; number += step) {
        const table *t = map->tables[number / MESH_SLOTS];
        uint64_t word = t != NULL ? t->occupied[number % MESH_SLOTS / 64] : 0;
        if (word == 0) { /* skip the rest of the table or word */
            int32_t mask = t == NULL ? MESH_SLOTS - 1 : 63;
            number = step > 0 ? number | mask : number & ~mask;
        } else if ((word >> number % 64 & 1) != 0) {
            return tree_at(map, number)->root;
        }
    }
    return NULL;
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

static store_omap_node *next_in_tree(const store_omap_node *node)
{
    if (node->right != NULL) {
        return leftmost(node->right);
    }
    while (node->parent != NULL && node->parent->right == node) {
        node = node->parent;
    }
    return node->parent;
}

/* ---- lookups ---- */

static bool has_key(const store_omap_node *node, mesh_slice key)
{
    return node != NULL && node->key.size == key.size && store_omap_compare(node->key, key) == 0;
}

store_omap_node *store_omap_get(store_omap *map, mesh_slice key)
{
    filter_bits bits = filter_bits_of(key);
    if ((map->filter[bits.word] & bits.mask) != bits.mask) {
        return NULL;
    }
    int32_t number = tree_number(key);
    const tree *t = tree_at(map, number);
    /* Callers often read the newest row or consecutive keys, so try those first. */
    store_omap_node *n = t->written;
    if (has_key(n, key)) {
        return map->found = n;
    }
    n = map->found != NULL && map->found->tree == number ? next_in_tree(map->found) : NULL;
    if (!has_key(n, key)) {
        n = t->root;
        for (int c; n != NULL && (c = store_omap_compare(n->key, key)) != 0;) {
            n = c > 0 ? n->left : n->right;
        }
    }
    return map->found = n;
}

store_omap_node *store_omap_lower_bound(const store_omap *map, mesh_slice key)
{
    int32_t number = tree_number(key);
    store_omap_node *n = tree_at(map, number)->root;
    store_omap_node *best = NULL;
    while (n != NULL) {
        if (store_omap_compare(n->key, key) >= 0) {
            best = n;
            n = n->left;
        } else {
            n = n->right;
        }
    }
    return best != NULL ? best : leftmost(root_beside(map, number, 1));
}

store_omap_node *store_omap_last_le(const store_omap *map, mesh_slice key)
{
    int32_t number = tree_number(key);
    store_omap_node *n = tree_at(map, number)->root;
    store_omap_node *best = NULL;
    while (n != NULL) {
        if (store_omap_compare(n->key, key) <= 0) {
            best = n;
            n = n->right;
        } else {
            n = n->left;
        }
    }
    return best != NULL ? best : rightmost(root_beside(map, number, -1));
}

store_omap_node *store_omap_first(const store_omap *map)
{
    return leftmost(root_beside(map, -1, 1));
}

store_omap_node *store_omap_last(const store_omap *map)
{
    return rightmost(root_beside(map, TREES, -1));
}

store_omap_node *store_omap_next(const store_omap_node *node)
{
    store_omap_node *next = next_in_tree(node);
    return next != NULL ? next : leftmost(root_beside(node->map, node->tree, 1));
}

store_omap_node *store_omap_prev(const store_omap_node *node)
{
    if (node->left != NULL) {
        return rightmost(node->left);
    }
    while (node->parent != NULL && node->parent->left == node) {
        node = node->parent;
    }
    return node->parent != NULL ? node->parent : rightmost(root_beside(node->map, node->tree, -1));
}

/* ---- prefetching ---- */

typedef struct search {
    mesh_slice key;
    const store_omap_node *node;
} search;

/* Moves n searches one level down. Keeps those that have not ended, and returns their number. */
static size_t descend(search *searches, size_t n)
{
    size_t kept = 0;
    for (size_t i = 0; i < n; i++) {
        mesh_prefetch(searches[i].node->key.data, searches[i].node->key.size);
    }
    for (size_t i = 0; i < n; i++) {
        search s = searches[i];
        int c = store_omap_compare(s.node->key, s.key);
        s.node = c > 0 ? s.node->left : s.node->right;
        if (c != 0 && s.node != NULL) {
            mesh_prefetch(s.node, sizeof *s.node);
            searches[kept++] = s;
        }
    }
    return kept;
}

/* A single search waits for memory at every level. Searches that descend together wait at the same time. */
void store_omap_prefetch(const store_omap *map, const mesh_slice *keys, size_t n)
{
    search searches[STORE_OMAP_PREFETCH];
    size_t running = 0;
    assert(n <= STORE_OMAP_PREFETCH);
    if (map->trees < CACHED_TREES) {
        return;
    }
    for (size_t i = 0; i < n; i++) {
        mesh_prefetch(tree_at(map, tree_number(keys[i])), sizeof(tree));
    }
    for (size_t i = 0; i < n; i++) {
        const store_omap_node *root = tree_at(map, tree_number(keys[i]))->root;
        if (root != NULL) {
            mesh_prefetch(root, sizeof *root);
            searches[running++] = (search){ keys[i], root };
        }
    }
    while (running > 0) {
        running = descend(searches, running);
    }
}

/* Visits the trees level by level, so that their nodes wait for memory at the same time. */
int32_t store_omap_prefetch_after(const store_omap *map, const store_omap_node *node)
{
    const store_omap_node *queue[WALK_NODES];
    const int32_t last = node->tree + WALK_TREES < TREES ? node->tree + WALK_TREES : TREES - 1;
    size_t n = 0;
    for (int32_t number = node->tree; number <= last; number++) {
        queue[n] = tree_at(map, number)->root;
        if (queue[n] != NULL) {
            mesh_prefetch(queue[n++], sizeof *node);
        }
    }
    for (size_t i = 0; i < n && n + 2 <= WALK_NODES; i++) {
        const store_omap_node *children[] = { queue[i]->left, queue[i]->right };
        for (size_t c = 0; c < 2; c++) {
            if (children[c] != NULL) {
                queue[n++] = children[c];
                mesh_prefetch(children[c], sizeof *node);
            }
        }
    }
    return last;
}

/* ---- changes ---- */

/* Replaces node in its parent with `with`, which may be NULL. */
static void replace_child(store_omap *map, store_omap_node *node, store_omap_node *with)
{
    if (node->parent == NULL) {
        tree_to_change(map, node->tree)->root = with;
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
static bool find_behind(store_omap_node *last, mesh_slice key, spot *at)
{
    int c = last != NULL ? store_omap_compare(key, last->key) : -1;
    store_omap_node *next = c > 0 ? next_in_tree(last) : NULL;
    if (c < 0 || (next != NULL && store_omap_compare(next->key, key) <= 0)) {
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

static spot find_from_root(tree *t, mesh_slice key)
{
    spot at = { NULL, &t->root };
    while (*at.link != NULL) {
        at.parent = *at.link;
        int c = store_omap_compare(at.parent->key, key);
        if (c == 0) {
            return (spot){ at.parent, NULL };
        }
        at.link = c > 0 ? &at.parent->left : &at.parent->right;
    }
    return at;
}

static store_omap_node *insert(store_omap *map, spot at, int32_t number)
{
    store_omap_node *node = node_new(map);
    node->tree = number;
    node->parent = at.parent;
    *at.link = node;
    if (at.parent == NULL) {
        toggle_occupied(map, number);
        map->trees++;
    }
    while (node->parent != NULL && node->parent->priority < node->priority) {
        rotate_up(map, node);
    }
    map->count++;
    return node;
}

store_omap_node *store_omap_put(store_omap *map, mesh_slice key, bool *added_p)
{
    filter_bits bits = filter_bits_of(key);
    map->filter[bits.word] |= bits.mask;
    int32_t number = tree_number(key);
    tree *t = tree_to_change(map, number);
    spot at;
    /* Among many trees, the path from the root is short and prefetched, and the last written node is not. */
    if (map->trees >= CACHED_TREES || !find_behind(t->written, key, &at)) {
        at = find_from_root(t, key);
    }
    *added_p = at.link != NULL;
    t->written = at.link != NULL ? insert(map, at, number) : at.parent;
    t->written->key = key;
    return t->written;
}

void store_omap_delete(store_omap *map, store_omap_node *node)
{
    assert(map->count > 0);
    map->found = NULL;
    while (node->left != NULL && node->right != NULL) {
        rotate_up(map, node->left->priority > node->right->priority ? node->left : node->right);
    }
    replace_child(map, node, node->left != NULL ? node->left : node->right);
    tree *t = tree_to_change(map, node->tree);
    t->written = t->written != node ? t->written : NULL;
    if (t->root == NULL) {
        toggle_occupied(map, node->tree);
        map->trees--;
    }
    *node = (store_omap_node){ .right = map->free };
    map->free = node;
    map->count--;
}

/* An in-memory ordered map from byte strings to byte strings.
 *
 * The map has one treap for each table and slot, which are the first three bytes of a key (store/kv/key.h). The rows of
 * many users thus form many small trees, and a search visits few nodes. Any other keys work too.
 *
 * Priorities come from a seeded generator, so the same calls always build the same trees. The map borrows keys and
 * values: they must stay valid until the node is deleted or points to other bytes. Nodes never move in memory, so a
 * node pointer remains a valid cursor while other nodes are inserted and deleted.
 *
 * Most new keys differ from an earlier key only in their last 8 bytes, for example the next message of a chat or the
 * next entry of an inbox. Each tree remembers its last written node, so inserting the next key needs no search.
 *
 * Many lookups are for absent keys, such as the check for a duplicate message. A Bloom filter answers most of those.
 *
 * Source: Seidel, Aragon: Randomized Search Trees (1996). */
#ifndef STORE_OMAP_H
#define STORE_OMAP_H

#include <stdbool.h>

#include "mesh/base/buf.h"

#define STORE_OMAP_PREFETCH 32

typedef struct store_omap store_omap;

typedef struct store_omap_node {
    mesh_slice key; /* borrowed; the caller may point it at another copy of the same bytes */
    /* the caller sets the next four fields; the map does not read them */
    mesh_slice value; /* borrowed */
    uint64_t tag;
    bool tombstone;    /* the row is deleted; this node hides older rows with the same key */
    bool no_older_row; /* no older row with this key exists anywhere */
    /* private to the map */
    uint16_t priority;
    int32_t tree;
    const store_omap *map;
    struct store_omap_node *parent, *left, *right;
} store_omap_node;

store_omap *store_omap_new(uint64_t seed);
void store_omap_destroy(store_omap **map_p);
size_t store_omap_count(const store_omap *map); /* for tests */

/* Returns < 0, 0 or > 0, like memcmp. A key sorts before longer keys that start with it. */
int store_omap_compare(mesh_slice a, mesh_slice b);

/* All of these return NULL when there is no such node. */
store_omap_node *store_omap_get(store_omap *map, mesh_slice key);
store_omap_node *store_omap_lower_bound(const store_omap *map, mesh_slice key); /* first >= key */
store_omap_node *store_omap_last_le(const store_omap *map, mesh_slice key);     /* last <= key */
store_omap_node *store_omap_first(const store_omap *map);
store_omap_node *store_omap_last(const store_omap *map);
store_omap_node *store_omap_next(const store_omap_node *node);
store_omap_node *store_omap_prev(const store_omap_node *node);

/* Loads the nodes that store_omap_put will visit for n keys into the CPU's cache. n is at most STORE_OMAP_PREFETCH. */
void store_omap_prefetch(const store_omap *map, const mesh_slice *keys, size_t n);
/* Loads the nodes of the tree of `node` and of the next trees into the CPU's cache, for a walk in key order. Returns
 * the number of the last such tree, to be compared with store_omap_node.tree. */
int32_t store_omap_prefetch_after(const store_omap *map, const store_omap_node *node);
/* Returns the node for key, creating it with an empty value and tag 0 if needed. Sets *added_p if it was created. In
 * both cases the node now borrows its key from `key`. */
store_omap_node *store_omap_put(store_omap *map, mesh_slice key, bool *added_p);
void store_omap_delete(store_omap *map, store_omap_node *node);
void store_omap_clear(store_omap *map); /* deletes all nodes but keeps their memory for reuse */

#endif

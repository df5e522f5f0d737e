/* Compact index of records by ID, for tables with around a million records.
 *
 * A record begins with a presence_item and holds its ID at a fixed offset. Each item costs 8 bytes in the record and 4
 * to 8 bytes in the index. The general-purpose mesh/base/table.h costs 44 to 88 bytes per item, and also preserves
 * order. The index does not own the records. IDs are hashed with the cluster's key, which clients do not know. */
#ifndef PRESENCE_INDEX_H
#define PRESENCE_INDEX_H

#include <stddef.h>

#include "mesh/base/id.h"

#define PRESENCE_INDEX_FIRST 64 /* initial number of chains; doubles when the chains average two items */

typedef struct presence_item {
    struct presence_item *chained;
} presence_item;

typedef struct presence_index presence_index;

/* key is borrowed. id_at is the offset of the ID string in each record. */
presence_index *presence_index_new(const mesh_hash_key *key, size_t id_at);
void presence_index_destroy(presence_index **index_p);
presence_item *presence_index_get(const presence_index *index, const char *id); /* NULL if not found */
void presence_index_put(presence_index *index, presence_item *item);            /* the ID must not be present */
void presence_index_remove(presence_index *index, presence_item *item);
size_t presence_index_size(const presence_index *index);
/* Iterates over all items in no particular order. Pass NULL to get the first; returns NULL at the end. To remove an
 * item while iterating, get the next one first. Items must not be added during an iteration. */
presence_item *presence_index_next(const presence_index *index, const presence_item *after);
/* Returns the items of chain i, linked by `chained`. When the index grows, an item stays in its chain or moves to a
 * later one. A scan of all chains in order therefore visits every item that existed when it began. */
presence_item *presence_index_chain(const presence_index *index, size_t i);
size_t presence_index_chains(const presence_index *index);

#endif

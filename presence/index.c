/* Intrusive chained hash table with at most two records per chain on average. presence/core.c uses it to index a
 * router's users. edge/presence/watch.c uses it to index the users that clients watch. */
#include "presence/index.h"

#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"

struct presence_index {
    const mesh_hash_key *key;
    size_t id_at;
    presence_item **chains;
    size_t n_chains; /* a power of two */
    size_t count;
};

presence_index *presence_index_new(const mesh_hash_key *key, size_t id_at)
{
    presence_index *index = mesh_alloc(sizeof *index);
    index->key = key;
    index->id_at = id_at;
    index->n_chains = PRESENCE_INDEX_FIRST;
    index->chains = mesh_alloc(index->n_chains * sizeof(presence_item *));
    return index;
}

void presence_index_destroy(presence_index **index_p)
{
    free((*index_p)->chains);
    free(*index_p);
    *index_p = NULL;
}

static const char *id_of(const presence_index *index, const presence_item *item)
{
    return (const char *)item + index->id_at;
}

static presence_item **chain_of(const presence_index *index, const char *id)
{
    return &index->chains[mesh_id_hash(index->key, id) & (index->n_chains - 1)];
}

presence_item *presence_index_get(const presence_index *index, const char *id)
{
    presence_item *item = *chain_of(index, id);
    while (item != NULL && strcmp(id_of(index, item), id) != 0) {
        item = item->chained;
    }
    return item;
}

static void link_item(presence_index *index, presence_item *item)
{
    presence_item **chain = chain_of(index, id_of(index, item));
    item->chained = *chain;
    *chain = item;
}

static void grow(presence_index *index)
{
    presence_item **old = index->chains;
    size_t n_old = index->n_chains;
    index->n_chains *= 2;
    index->chains = mesh_alloc(index->n_chains * sizeof(presence_item *));
    for (size_t i = 0; i < n_old; i++) {
        for (presence_item *next, *item = old[i]; item != NULL; item = next) {
            next = item->chained;
            link_item(index, item);
        }
    }
    free(old);
}

void presence_index_put(presence_index *index, presence_item *item)
{
    if (index->count >= 2 * index->n_chains) {
        grow(index);
    }
    link_item(index, item);
    index->count++;
}

void presence_index_remove(presence_index *index, presence_item *item)
{
    presence_item **at = chain_of(index, id_of(index, item));
    while (*at != item) {
        assert(*at != NULL);
        at = &(*at)->chained;
    }
    *at = item->chained;
    index->count--;
}

size_t presence_index_size(const presence_index *index)
{
    return index->count;
}

presence_item *presence_index_next(const presence_index *index, const presence_item *after)
{
    if (after != NULL && after->chained != NULL) {
        return after->chained;
    }
    presence_item **chain = after != NULL ? chain_of(index, id_of(index, after)) + 1 : index->chains;
    while (chain < index->chains + index->n_chains && *chain == NULL) {
        chain++;
    }
    return chain < index->chains + index->n_chains ? *chain : NULL;
}

presence_item *presence_index_chain(const presence_index *index, size_t i)
{
    return index->chains[i];
}

size_t presence_index_chains(const presence_index *index)
{
    return index->n_chains;
}

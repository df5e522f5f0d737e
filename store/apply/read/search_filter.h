/* A Bloom filter of the words in one block of a chat. A search skips the block if the filter lacks a key of the query.
 * docs/internals/search-index.md explains the keys, and why no match is ever skipped. */
#ifndef STORE_SEARCH_FILTER_H
#define STORE_SEARCH_FILTER_H

#include "store/apply/read/search_text.h"
#include "store/apply/search/search_index.h"

#define STORE_SEARCH_FILTER_QUERY_KEYS 64 /* a query's further keys are not tested */

typedef struct store_search_filter { /* a filter that is being built; start with `bits` all zero */
    uint64_t first_seq;              /* identifies the block */
    uint8_t bits[STORE_SEARCH_INDEX_BYTES];
} store_search_filter;

typedef struct store_search_filter_query {
    uint64_t keys[STORE_SEARCH_FILTER_QUERY_KEYS];
    size_t n_keys; /* 0 if no filter can exclude the query */
} store_search_filter_query;

/* Identifies the hash function, the keys and the text folding of this process. Only a filter that was built with the
 * same value can be tested. Never 0. */
uint32_t store_search_filter_format(void);

/* Adds the keys of a text that mesh/text/text_fold.h has folded. */
void store_search_filter_add(store_search_filter *filter, mesh_slice text);
/* Shrinks a sparse filter, and returns its final bits. They borrow from `filter`. */
mesh_slice store_search_filter_finish(store_search_filter *filter);

void store_search_filter_query_init(store_search_filter_query *query, const store_search_text *search);
/* Returns true if no text in the filter of the block at first_seq matches the query. `bits` must not be empty. */
bool store_search_filter_excludes(const store_search_filter_query *query, uint64_t first_seq, mesh_slice bits);

#endif

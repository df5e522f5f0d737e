/* Fuzzes the parser and the matcher of search queries, and checks that the search index keeps every match. The first
 * line of the input is the query. */
#include <stdlib.h>
#include <string.h>

#include "mesh/num.h"
#include "store/apply/read/search_filter.h"
#include "tests/fuzz/fuzz.h"

static bool is_excluded(const store_search_text *search)
{
    store_search_filter_query query;
    store_search_filter filter = { .first_seq = 1 };
    store_search_filter_query_init(&query, search);
    store_search_filter_add(&filter, mesh_buf_slice(&search->text));
    return store_search_filter_excludes(&query, filter.first_seq, store_search_filter_finish(&filter));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char query[257] = "";
    for (size_t i = 0; i < mesh_min(size, sizeof query - 1) && data[i] != '\n'; i++) {
        query[i] = (char)data[i];
    }
    store_search_text search;
    if (store_search_text_init_name(&search, query)) {
        size_t at = strlen(query);
        store_search_text_add(&search, (mesh_slice){ data + at, size - at });
        if (store_search_text_matches(&search) && is_excluded(&search)) {
            abort();
        }
    }
    store_search_text_fini(&search);
    return 0;
}

/* Fuzzes the parser and the matcher of search queries, and checks that the search index keeps every match. The first
 * line of the input is the query. It also serves as the words to exclude, with the rest of the input as their query. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/read/search_filter.h"
#include "tests/fuzz/fuzz.h"

#define QUERY_MAX 256

static bool is_excluded(const store_search_text *search)
{
    store_search_filter_query query;
    store_search_filter filter = { .first_seq = 1 };
    store_search_filter_query_init(&query, search);
    store_search_filter_add(&filter, mesh_buf_slice(&search->text));
    return store_search_filter_excludes(&query, filter.first_seq, store_search_filter_finish(&filter));
}

/* Words must form the same terms as a query of their own, whichever query they follow. */
static void check_excluded_terms(const char *words, mesh_slice other)
{
    char query[QUERY_MAX + 1] = "";
    memcpy(query, other.data, mesh_min(other.size, sizeof query - 1));
    store_search_text alone, both;
    const bool is_valid = store_search_text_init(&alone, words) || alone.n_terms == 0;
    (void)store_search_text_init(&both, query);
    const bool is_accepted = store_search_text_exclude(&both, words);
    assert(is_accepted == is_valid && both.n_excluded == alone.n_terms);
    for (size_t i = 0; i < alone.n_terms; i++) {
        const struct store_search_term a = alone.terms[i], b = both.excluded[i];
        assert(a.size == b.size && a.phrase == b.phrase);
        assert(memcmp(alone.query.data + a.at, both.query.data + b.at, a.size) == 0);
    }
    store_search_text_fini(&alone);
    store_search_text_fini(&both);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char query[QUERY_MAX + 1] = "";
    for (size_t i = 0; i < mesh_min(size, sizeof query - 1) && data[i] != '\n'; i++) {
        query[i] = (char)data[i];
    }
    const size_t at = strlen(query);
    const mesh_slice text = { data + at, size - at };
    check_excluded_terms(query, text);
    store_search_text search;
    if (store_search_text_init_name(&search, query)) {
        store_search_text_add(&search, text);
        if (store_search_text_matches(&search) && is_excluded(&search)) {
            abort();
        }
    }
    store_search_text_fini(&search);
    return 0;
}

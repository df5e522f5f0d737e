/* Matches messages and names against a search query, by the rules of docs/guides/search.md. web/client/matching.js
 * implements the same rules, and both are tested against sdk/conformance/vectors/search.json.
 *
 * Danger: this module's results depend on the version of utf8proc, so replicas would diverge if it affected how a log
 * entry is applied. A rule that lets more texts match may also need other keys in store/apply/read/search_filter.c. */
#ifndef STORE_SEARCH_TEXT_H
#define STORE_SEARCH_TEXT_H

#include <stdbool.h>

#include "mesh.pb-c.h"
#include "mesh/base/buf.h"

#define STORE_SEARCH_TERMS_MAX 16 /* words, URLs and phrases per query */

typedef struct store_search_text {
    mesh_buf query, text; /* both normalized for matching (folded) by mesh/text/text_fold.h */
    mesh_buf points;      /* scratch space for folding */
    struct store_search_term {
        size_t at, size; /* location in `query` */
        bool phrase;
    } terms[STORE_SEARCH_TERMS_MAX], excluded[STORE_SEARCH_TERMS_MAX];
    size_t n_terms, n_excluded;
    size_t comparisons; /* the effort of matching, in all texts */
} store_search_text;

/* Returns false if the query has no terms, or more than STORE_SEARCH_TERMS_MAX. Call fini in either case. */
bool store_search_text_init(store_search_text *search, const char *query);
/* Like init, but a query that init rejects becomes one literal term, because a name may consist of punctuation. Returns
 * false if the query can match no name. */
bool store_search_text_init_name(store_search_text *search, const char *query);
/* Sets the terms that a matching text must not have. Returns false if there are more than STORE_SEARCH_TERMS_MAX. */
bool store_search_text_exclude(store_search_text *search, const char *words);
void store_search_text_fini(store_search_text *search);

void store_search_text_clear(store_search_text *search);                /* starts a new text */
void store_search_text_add(store_search_text *search, mesh_slice part); /* no term spans two parts */
bool store_search_text_is_searchable(const Mesh__Entry *entry);         /* false if no search can find the entry */
/* Starts a new text with the message's body and file names. Returns false if the entry is not searchable. */
bool store_search_text_set_entry(store_search_text *search, const Mesh__Entry *entry);
bool store_search_text_matches(store_search_text *search);

#endif

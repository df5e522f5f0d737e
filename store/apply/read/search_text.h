/* Matches texts against a search query, by the rules of web/client/search.js. Every word of the query must be a prefix
 * of a word of the text. In writing systems without spaces between words, a query word may occur anywhere. Case,
 * accents and character width are ignored.
 *
 * Danger: use this module only to serve reads. Its results depend on the version of utf8proc, so replicas would diverge
 * if it affected how a log entry is applied. */
#ifndef STORE_SEARCH_TEXT_H
#define STORE_SEARCH_TEXT_H

#include <stdbool.h>

#include "mesh/buf.h"

#define STORE_SEARCH_WORDS_MAX 16 /* words per query */

typedef struct store_search_text {
    mesh_buf query, text; /* both normalized for matching (folded) by mesh/text_fold.h */
    mesh_buf points;      /* scratch space for folding */
    struct store_search_word {
        size_t at, size; /* location in `query` */
        bool anywhere;
    } words[STORE_SEARCH_WORDS_MAX];
    size_t n_words;
    size_t comparisons; /* positions at which a word was compared, in all texts */
} store_search_text;

/* Returns false if the query has no words, or more than STORE_SEARCH_WORDS_MAX. Call fini in either case. */
bool store_search_text_init(store_search_text *search, const char *query);
void store_search_text_fini(store_search_text *search);

void store_search_text_clear(store_search_text *search);                /* starts a new text */
void store_search_text_add(store_search_text *search, mesh_slice part); /* no word spans two parts */
bool store_search_text_matches(store_search_text *search);

#endif

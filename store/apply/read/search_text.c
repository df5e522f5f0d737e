/* Splits a query into words and finds them in a text, ignoring case and accents (mesh/text_fold.h). */
#include "store/apply/read/search_text.h"

#include <string.h>

#include "mesh/text_fold.h"

bool store_search_text_init(store_search_text *search, const char *query)
{
    *search = (store_search_text){ 0 };
    mesh_text_fold_put((mesh_slice){ (const uint8_t *)query, strlen(query) }, &search->points, &search->query);
    struct store_search_word *word = NULL;
    for (size_t at = 0; at < search->query.size;) {
        size_t begin = at;
        int32_t point = mesh_text_fold_next(mesh_buf_slice(&search->query), &at);
        if (mesh_text_fold_is_separator(point)) {
            word = NULL;
        } else if (word != NULL) {
            word->size = at - word->at;
        } else if (search->n_words == STORE_SEARCH_WORDS_MAX) {
            return false;
        } else {
            word = &search->words[search->n_words++];
            *word = (struct store_search_word){ begin, at - begin, mesh_text_fold_has_no_spaces(point) };
        }
    }
    return search->n_words > 0;
}

void store_search_text_fini(store_search_text *search)
{
    mesh_buf_fini(&search->query);
    mesh_buf_fini(&search->text);
    mesh_buf_fini(&search->points);
}

void store_search_text_clear(store_search_text *search)
{
    mesh_buf_clear(&search->text);
}

void store_search_text_add(store_search_text *search, mesh_slice part)
{
    mesh_text_fold_put(part, &search->points, &search->text);
    mesh_buf_puts(&search->text, " ");
}

/* Returns true if the character before the offset `at` is a letter or digit. */
static bool is_inside(mesh_slice text, size_t at)
{
    uint8_t byte = text.data[--at];
    if (byte < 0x80) {
        return (byte >= 'a' && byte <= 'z') || (byte >= '0' && byte <= '9');
    }
    while (at > 0 && (text.data[at] & 0xc0) == 0x80) {
        at--;
    }
    return mesh_text_fold_is_alphanumeric(mesh_text_fold_next(text, &at));
}

static bool has_word(store_search_text *search, mesh_slice word, bool anywhere)
{
    mesh_slice text = mesh_buf_slice(&search->text);
    for (size_t at = 0; at + word.size <= text.size; at++) {
        const uint8_t *found = memchr(text.data + at, word.data[0], text.size - word.size - at + 1);
        if (found == NULL) {
            break;
        }
        at = (size_t)(found - text.data);
        search->comparisons++;
        if (memcmp(found, word.data, word.size) == 0 && (anywhere || at == 0 || !is_inside(text, at))) {
            return true;
        }
    }
    return false;
}

bool store_search_text_matches(store_search_text *search)
{
    for (size_t i = 0; i < search->n_words; i++) {
        const struct store_search_word *word = &search->words[i];
        if (!has_word(search, (mesh_slice){ search->query.data + word->at, word->size }, word->anywhere)) {
            return false;
        }
    }
    return true;
}

/* Text folding and word matching for search. This is the store's only use of utf8proc. */
#include "store/apply/read/search_text.h"

#include <string.h>
#include <utf8proc.h>

#define DECOMPOSED_MAX 32 /* the longest decomposition of one code point has 18 */
#define REORDER_MAX 30    /* how far a combining mark moves; the limit of stream-safe text in UAX #15 */

/* Han, Hiragana, Katakana, Hangul, Thai, Lao, Khmer, Myanmar and Tibetan. The ranges are exact only for code points
 * that can begin a folded word. */
static const int32_t NO_SPACES[][2] = { { 0xe01, 0xe3a }, { 0xe40, 0xfcf }, { 0x1000, 0x109f }, { 0x1100, 0x11ff }, { 0x1780, 0x17f9 }, { 0x19e0, 0x19ff }, { 0x2e80, 0x2ef2 }, { 0x3005, 0x3005 }, { 0x3007, 0x3007 }, { 0x3021, 0x3029 }, { 0x302e, 0x302f }, { 0x303b, 0x303b }, { 0x3041, 0x3096 }, { 0x309d, 0x30f6 }, { 0x30fd, 0x30fd }, { 0x31f0, 0x31ff }, { 0x3400, 0x4dbf }, { 0x4e00, 0x9fff }, { 0xa960, 0xa97c }, { 0xa9e0, 0xa9fe }, { 0xaa60, 0xaa7f }, { 0xd7b0, 0xfa29 }, { 0x116d0, 0x116e3 }, { 0x16fe3, 0x16fe3 }, { 0x16ff0, 0x16ff6 }, { 0x1aff0, 0x1b167 }, { 0x20000, 0x33479 } };

/* Decodes the code point at *at and moves past it. An invalid byte counts as U+FFFD. */
static int32_t next_point(mesh_slice text, size_t *at)
{
    int32_t point;
    utf8proc_ssize_t size = utf8proc_iterate(text.data + *at, (utf8proc_ssize_t)(text.size - *at), &point);
    *at += size > 0 ? (size_t)size : 1;
    return size > 0 ? point : 0xfffd;
}

/* Appends a code point, keeping combining marks in canonical order. */
static void put_ordered(mesh_buf *to, int32_t point)
{
    size_t n = to->size / sizeof point, at = n;
    mesh_buf_grow(to, sizeof point);
    int32_t *points = (int32_t *)(void *)to->data;
    int rank = utf8proc_get_property(point)->combining_class;
    for (; rank != 0 && at > 0 && n - at < REORDER_MAX && utf8proc_get_property(points[at - 1])->combining_class > rank;
         at--) {
        points[at] = points[at - 1];
    }
    points[at] = point;
}

static void put_folded(mesh_buf *to, int32_t point)
{
    uint8_t bytes[4];
    if (point == 0xdf) { /* sharp s */
        mesh_buf_puts(to, "ss");
    } else if (point < 0x300 || point > 0x36f) { /* not an accent */
        mesh_buf_put(to, bytes, (size_t)utf8proc_encode_char(point == 0x3c2 ? 0x3c3 : point, bytes)); /* final sigma */
    }
}

/* Converts to lower case and then to NFKD. */
static void fold_unicode(mesh_slice text, mesh_buf *points, mesh_buf *to)
{
    mesh_buf_clear(points);
    for (size_t at = 0; at < text.size;) {
        int32_t parts[DECOMPOSED_MAX];
        int unused = 0;
        utf8proc_ssize_t n = utf8proc_decompose_char(utf8proc_tolower(next_point(text, &at)), parts, DECOMPOSED_MAX,
                                                     UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT, &unused);
        for (utf8proc_ssize_t i = 0; i < n && i < DECOMPOSED_MAX; i++) {
            put_ordered(points, parts[i]);
        }
    }
    for (size_t i = 0; i < points->size / sizeof(int32_t); i++) {
        put_folded(to, ((const int32_t *)(const void *)points->data)[i]);
    }
}

/* Appends the folded text and a space. ASCII needs no tables, and no mark is reordered across it. */
static void fold(mesh_slice text, mesh_buf *points, mesh_buf *to)
{
    for (size_t at = 0, end = 0; at < text.size; at = end) {
        bool ascii = text.data[at] < 0x80;
        while (end < text.size && (text.data[end] < 0x80) == ascii) {
            end++;
        }
        if (!ascii) {
            fold_unicode((mesh_slice){ text.data + at, end - at }, points, to);
            continue;
        }
        for (uint8_t *out = mesh_buf_grow(to, end - at); at < end; at++) {
            *out++ = text.data[at] >= 'A' && text.data[at] <= 'Z' ? (uint8_t)(text.data[at] | 0x20) : text.data[at];
        }
    }
    mesh_buf_puts(to, " ");
}

/* True for spaces, punctuation, and control or unassigned code points. */
static bool is_separator(int32_t point)
{
    return strchr("ZPC", utf8proc_category_string(point)[0]) != NULL;
}

static bool has_no_spaces(int32_t point)
{
    for (size_t i = 0; i < sizeof NO_SPACES / sizeof *NO_SPACES; i++) {
        if (point >= NO_SPACES[i][0] && point <= NO_SPACES[i][1]) {
            return true;
        }
    }
    return false;
}

bool store_search_text_init(store_search_text *search, const char *query)
{
    *search = (store_search_text){ 0 };
    fold((mesh_slice){ (const uint8_t *)query, strlen(query) }, &search->points, &search->query);
    struct store_search_word *word = NULL;
    for (size_t at = 0; at < search->query.size;) {
        size_t begin = at;
        int32_t point = next_point(mesh_buf_slice(&search->query), &at);
        if (is_separator(point)) {
            word = NULL;
        } else if (word != NULL) {
            word->size = at - word->at;
        } else if (search->n_words == STORE_SEARCH_WORDS_MAX) {
            return false;
        } else {
            word = &search->words[search->n_words++];
            *word = (struct store_search_word){ begin, at - begin, has_no_spaces(point) };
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
    fold(part, &search->points, &search->text);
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
    return strchr("LN", utf8proc_category_string(next_point(text, &at))[0]) != NULL;
}

static bool has_word(mesh_slice text, mesh_slice word, bool anywhere)
{
    for (size_t at = 0; at + word.size <= text.size; at++) {
        const uint8_t *found = memchr(text.data + at, word.data[0], text.size - word.size - at + 1);
        if (found == NULL) {
            break;
        }
        at = (size_t)(found - text.data);
        if (memcmp(found, word.data, word.size) == 0 && (anywhere || at == 0 || !is_inside(text, at))) {
            return true;
        }
    }
    return false;
}

bool store_search_text_matches(const store_search_text *search)
{
    for (size_t i = 0; i < search->n_words; i++) {
        const struct store_search_word *word = &search->words[i];
        if (!has_word(mesh_buf_slice(&search->text), (mesh_slice){ search->query.data + word->at, word->size },
                      word->anywhere)) {
            return false;
        }
    }
    return true;
}

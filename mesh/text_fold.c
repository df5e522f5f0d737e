/* Folds and classifies text for searches. */
#include "mesh/text_fold.h"

#include <string.h>
#include <utf8proc.h>

#define DECOMPOSED_MAX 32 /* code points; the longest decomposition in Unicode has 18 */
/* Sorting moves a combining mark by at most this many positions. This is the limit for stream-safe text in UAX #15. */
#define REORDER_MAX 30
#define EXPANSION_MIN 4 /* code points */
#define EXPANSIONS 8

/* A character with a long decomposition, such as a ligature, and the location of its first occurrence in the folded
 * text. Later occurrences are copied from there. Of two characters with the same index, the higher one is kept,
 * because the longest decompositions are at U+FDFA and U+FDFB. */
typedef struct expansion {
    int32_t point;
    size_t at, size;
} expansion;

/* Code point ranges of the scripts that are written without spaces between words: Han, Hiragana, Katakana, Hangul,
 * Thai, Lao, Khmer, Myanmar and Tibetan. Searches look up only the first code point of a word, after mesh_text_fold has
 * normalized it. The ranges may be wrong for code points that cannot start such a word. */
static const int32_t NO_SPACES[][2] = {
    { 0xe01, 0xe3a },     { 0xe40, 0xfcf },    { 0x1000, 0x109f },   { 0x1100, 0x11ff },   { 0x1780, 0x17f9 },
    { 0x19e0, 0x19ff },   { 0x2e80, 0x2ef2 },  { 0x3005, 0x3005 },   { 0x3007, 0x3007 },   { 0x3021, 0x3029 },
    { 0x302e, 0x302f },   { 0x303b, 0x303b },  { 0x3041, 0x3096 },   { 0x309d, 0x30f6 },   { 0x30fd, 0x30fd },
    { 0x31f0, 0x31ff },   { 0x3400, 0x4dbf },  { 0x4e00, 0x9fff },   { 0xa960, 0xa97c },   { 0xa9e0, 0xa9fe },
    { 0xaa60, 0xaa7f },   { 0xd7b0, 0xfa29 },  { 0x116d0, 0x116e3 }, { 0x16fe3, 0x16fe3 }, { 0x16ff0, 0x16ff6 },
    { 0x1aff0, 0x1b167 }, { 0x20000, 0x33479 }
};

int32_t mesh_text_fold_next(mesh_slice text, size_t *at)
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
    } else if (point < 0x300 || point > 0x36f) {                                           /* not an accent */
        size_t size = (size_t)utf8proc_encode_char(point == 0x3c2 ? 0x3c3 : point, bytes); /* final sigma */
        mesh_buf_put(to, bytes, size);
    }
}

/* Moves the decomposed code points to the folded text. */
static void flush_points(mesh_buf *points, mesh_buf *to)
{
    for (size_t i = 0; i < points->size / sizeof(int32_t); i++) {
        put_folded(to, ((const int32_t *)(const void *)points->data)[i]);
    }
    mesh_buf_clear(points);
}

static bool is_starter(int32_t point)
{
    return utf8proc_get_property(point)->combining_class == 0;
}

/* Folds non-ASCII text: converts it to lower case, decomposes it (NFKD) and removes the accents. */
static void fold_unicode(mesh_slice text, expansion *known, mesh_buf *points, mesh_buf *to)
{
    mesh_buf_clear(points);
    for (size_t at = 0; at < text.size;) {
        int32_t point = mesh_text_fold_next(text, &at), parts[DECOMPOSED_MAX];
        expansion *e = &known[point % EXPANSIONS];
        if (e->point == point) {
            flush_points(points, to);
            uint8_t *copy = mesh_buf_grow(to, e->size);
            memcpy(copy, to->data + e->at, e->size);
            continue;
        }
        int unused = 0;
        utf8proc_ssize_t n = utf8proc_decompose_char(utf8proc_tolower(point), parts, DECOMPOSED_MAX,
                                                     UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT, &unused);
        /* No combining mark moves across a starter, so such an expansion does not depend on its neighbours. */
        bool keep = n >= EXPANSION_MIN && n <= DECOMPOSED_MAX && e->point < point && is_starter(parts[0]) &&
                    is_starter(parts[n - 1]);
        if (keep) {
            flush_points(points, to);
        }
        for (utf8proc_ssize_t i = 0; i < n && i < DECOMPOSED_MAX; i++) {
            put_ordered(points, parts[i]);
        }
        if (keep) {
            size_t begin = to->size;
            flush_points(points, to);
            *e = (expansion){ point, begin, to->size - begin };
        }
    }
    flush_points(points, to);
}

/* Runs of ASCII take a fast path that only converts them to lower case. The runs can be folded separately, because
 * normalization never moves a combining mark across an ASCII character. */
void mesh_text_fold_put(mesh_slice text, mesh_buf *points, mesh_buf *to)
{
    expansion known[EXPANSIONS] = { 0 };
    for (size_t at = 0, end = 0; at < text.size; at = end) {
        bool ascii = text.data[at] < 0x80;
        while (end < text.size && (text.data[end] < 0x80) == ascii) {
            end++;
        }
        if (!ascii) {
            fold_unicode((mesh_slice){ text.data + at, end - at }, known, points, to);
            continue;
        }
        for (uint8_t *out = mesh_buf_grow(to, end - at); at < end; at++) {
            *out++ = text.data[at] >= 'A' && text.data[at] <= 'Z' ? (uint8_t)(text.data[at] | 0x20) : text.data[at];
        }
    }
}

bool mesh_text_fold_is_separator(int32_t point)
{
    return strchr("ZPC", utf8proc_category_string(point)[0]) != NULL;
}

bool mesh_text_fold_has_no_spaces(int32_t point)
{
    for (size_t i = 0; i < sizeof NO_SPACES / sizeof *NO_SPACES; i++) {
        if (point >= NO_SPACES[i][0] && point <= NO_SPACES[i][1]) {
            return true;
        }
    }
    return false;
}

bool mesh_text_fold_is_alphanumeric(int32_t point)
{
    return strchr("LN", utf8proc_category_string(point)[0]) != NULL;
}

char *mesh_text_fold(const char *text)
{
    mesh_buf points = { 0 }, folded = { 0 };
    mesh_text_fold_put((mesh_slice){ (const uint8_t *)text, strlen(text) }, &points, &folded);
    mesh_buf_put(&folded, "", 1);
    mesh_buf_fini(&points);
    return (char *)folded.data;
}

/* Folds and classifies text for searches. */
#include "mesh/text/text_fold.h"

#include <stdlib.h>
#include <string.h>
#include <utf8proc.h>

#define RULES 1u /* raise this with any change to the tables or rules below, so that search indexes are rebuilt */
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
 * Thai, Lao, Khmer, Myanmar and Tibetan. The ranges may be wrong for code points that are not letters, or that folding
 * replaces. */
static const int32_t NO_SPACES[][2] = {
    { 0xe01, 0xe3a },     { 0xe40, 0xfcf },    { 0x1000, 0x109f },   { 0x1100, 0x11ff },   { 0x1780, 0x17f9 },
    { 0x19e0, 0x19ff },   { 0x2e80, 0x2ef2 },  { 0x3005, 0x3005 },   { 0x3007, 0x3007 },   { 0x3021, 0x3029 },
    { 0x302e, 0x302f },   { 0x303b, 0x303b },  { 0x3041, 0x3096 },   { 0x309d, 0x30f6 },   { 0x30fd, 0x30fd },
    { 0x31f0, 0x31ff },   { 0x3400, 0x4dbf },  { 0x4e00, 0x9fff },   { 0xa960, 0xa97c },   { 0xa9e0, 0xa9fe },
    { 0xaa60, 0xaa7f },   { 0xd7b0, 0xfa29 },  { 0x116d0, 0x116e3 }, { 0x16fe3, 0x16fe3 }, { 0x16ff0, 0x16ff6 },
    { 0x1aff0, 0x1b167 }, { 0x20000, 0x33479 }
};

/* Ranges that folding removes, in order: the soft hyphen, accents, Hebrew marks, Arabic marks and the tatweel, and then
 * variation selectors, joiners, direction marks and skin tones. */
static const int32_t IGNORED[][2] = {
    { 0xad, 0xad },     { 0x300, 0x36f },   { 0x591, 0x5bd },   { 0x5bf, 0x5bf },     { 0x5c1, 0x5c2 },
    { 0x5c4, 0x5c5 },   { 0x5c7, 0x5c7 },   { 0x610, 0x61a },   { 0x61c, 0x61c },     { 0x640, 0x640 },
    { 0x64b, 0x65f },   { 0x670, 0x670 },   { 0x6d6, 0x6ed },   { 0x8ca, 0x8ff },     { 0x180b, 0x180f },
    { 0x200d, 0x200f }, { 0x2060, 0x2060 }, { 0xfe00, 0xfe0f }, { 0x1f3fb, 0x1f3ff }, { 0xe0100, 0xe01ef }
};

/* Letters that users type as other letters, although Unicode does not decompose them. Sorted by code point. */
static const struct variant {
    int32_t point;
    char base[3];
} VARIANTS[] = { { 0xdf, "ss" }, { 0xe6, "ae" },  { 0xf0, "d" },   { 0xf8, "o" },  { 0x111, "d" }, { 0x127, "h" },
                 { 0x131, "i" }, { 0x142, "l" },  { 0x153, "oe" }, { 0x167, "t" }, { 0x180, "b" }, { 0x19a, "l" },
                 { 0x1b6, "z" }, { 0x1e5, "g" },  { 0x23c, "c" },  { 0x247, "e" }, { 0x249, "j" }, { 0x24d, "r" },
                 { 0x24f, "y" }, { 0x268, "i" },  { 0x289, "u" },  { 0x2bb, "'" }, { 0x2bc, "'" }, { 0x3c2, "σ" },
                 { 0x493, "г" }, { 0x4b1, "ү" },  { 0x629, "ه" },  { 0x649, "ي" }, { 0x671, "ا" }, { 0x6a9, "ك" },
                 { 0x6cc, "ي" }, { 0x1d7d, "p" }, { 0x2c65, "a" }, { 0x2c66, "t" } };

/* The first code points of Greek, Cyrillic, Armenian, Hebrew, Arabic, the ten scripts from Devanagari to Sinhala, Thai,
 * Georgian, Ethiopic and all later scripts. Latin and the digits come before them. */
static const int32_t SCRIPTS[] = { 0x370, 0x400, 0x530, 0x590, 0x600, 0x900, 0x980,  0xa00,  0xa80, 0xb00,
                                   0xb80, 0xc00, 0xc80, 0xd00, 0xd80, 0xe00, 0x10a0, 0x1200, 0x13a0 };

static int compare_range(const void *key, const void *element)
{
    const int32_t *point = key, *range = element;
    return (*point > range[1]) - (*point < range[0]);
}

static int compare_variant(const void *key, const void *element)
{
    return *(const int32_t *)key - ((const struct variant *)element)->point;
}

#define LOOK_UP(point, table, compare)                                                                                 \
    bsearch(&(point), table, sizeof(table) / sizeof *(table), sizeof *(table), compare)

uint32_t mesh_text_fold_version(void)
{
    char *rest;
    unsigned long major = strtoul(utf8proc_unicode_version(), &rest, 10), minor = strtoul(rest + 1, NULL, 10);
    return RULES << 16 | (uint32_t)(major << 8 | minor);
}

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
    const struct variant *variant = LOOK_UP(point, VARIANTS, compare_variant);
    if (variant != NULL) {
        mesh_buf_puts(to, variant->base);
    } else if ((point >= 0x660 && point <= 0x669) || (point >= 0x6f0 && point <= 0x6f9)) { /* Arabic, Persian digits */
        *mesh_buf_grow(to, 1) = (uint8_t)('0' + point % 16);
    } else if (LOOK_UP(point, IGNORED, compare_range) == NULL) {
        size_t size = (size_t)utf8proc_encode_char(point, bytes);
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

/* Folds non-ASCII text: decomposes it (NFKD), converts it to lower case and applies the tables above. */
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
        utf8proc_ssize_t n =
            utf8proc_decompose_char(point, parts, DECOMPOSED_MAX, UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT, &unused);
        /* No combining mark moves across a starter, so such an expansion does not depend on its neighbours. */
        bool keep = n >= EXPANSION_MIN && n <= DECOMPOSED_MAX && e->point < point && is_starter(parts[0]) &&
                    is_starter(parts[n - 1]);
        if (keep) {
            flush_points(points, to);
        }
        for (utf8proc_ssize_t i = 0; i < n && i < DECOMPOSED_MAX; i++) {
            put_ordered(points, utf8proc_tolower(parts[i]));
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

/* `classes` lists the first letters of Unicode general categories. */
static bool is_in(int32_t point, const char *classes)
{
    return strchr(classes, utf8proc_category_string(point)[0]) != NULL;
}

bool mesh_text_fold_is_separator(int32_t point)
{
    /* An emoji that is newer than the library is unassigned, but must be searchable. */
    return is_in(point, "ZPC") && utf8proc_category(point) != UTF8PROC_CATEGORY_CN;
}

bool mesh_text_fold_is_unspaced(int32_t point)
{
    return LOOK_UP(point, NO_SPACES, compare_range) != NULL;
}

static size_t script_of(int32_t point)
{
    size_t script = 0;
    while (script < sizeof SCRIPTS / sizeof *SCRIPTS && SCRIPTS[script] <= point) {
        script++;
    }
    return script;
}

static bool is_ascii_alphanumeric(int32_t point)
{
    return (point >= 'a' && point <= 'z') || (point >= '0' && point <= '9');
}

bool mesh_text_fold_is_boundary(int32_t before, int32_t after)
{
    if (before < 0x80 && after < 0x80) {
        return !is_ascii_alphanumeric(before) || !is_ascii_alphanumeric(after);
    }
    return !is_in(before, "LNM") || !is_in(after, "LNM") || script_of(before) != script_of(after) ||
           mesh_text_fold_is_unspaced(before) || mesh_text_fold_is_unspaced(after);
}

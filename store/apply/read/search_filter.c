/* Derives keys from texts and from queries, and sets or tests their bits. */
#include "store/apply/read/search_filter.h"

#include "mesh/text/text_fold.h"

/* Danger: filters are stored. Raise this number with any change to the keys or their bits. */
#define LAYOUT 1u

#define PREFIX_LENGTHS (1u << 1 | 1u << 2 | 1u << 3 | 1u << 4 | 1u << 5 | 1u << 6 | 1u << 8 | 1u << 12)
#define PREFIX_MAX 12
#define GRAM_WEIGHT 12 /* an n-gram ends when the weights of its characters reach this sum */
#define PREFIX_SEED UINT64_C(0xcbf29ce484222325)
#define GRAM_SEED UINT64_C(0x84222325cbf29ce4)
#define PROBES 3      /* bits per key */
#define PROBE_BITS 21 /* hash bits per probe */
#define SPARSE_PERCENT 40

typedef void key_sink(void *arg, uint64_t key);

uint32_t store_search_filter_format(void)
{
    return LAYOUT << 24 | mesh_text_fold_version();
}

/* ---- keys ---- */

static int32_t next_point(mesh_slice text, size_t *at)
{
    return text.data[*at] < 0x80 ? text.data[(*at)++] : mesh_text_fold_next(text, at);
}

static uint64_t extend(uint64_t key, int32_t point)
{
    return (key ^ (uint32_t)point) * UINT64_C(0x9e3779b97f4a7c15);
}

static bool is_word_part(int32_t point)
{
    return point < 0x80 ? (point >= 'a' && point <= 'z') || (point >= '0' && point <= '9')
                        : !mesh_text_fold_is_separator(point);
}

/* Returns how much a character narrows down an n-gram, which takes 2 Han characters, 4 Hangul letters or 3 others.
 * Returns 0 in a script with spaces. */
static int gram_weight(int32_t point)
{
    bool is_kana = point >= 0x3041 && point <= 0x30ff; /* includes the marks for voicing and long vowels */
    if (point < 0x80 || !(is_kana || mesh_text_fold_is_unspaced(point))) {
        return 0;
    }
    return point >= 0x3400 ? 6 : point >= 0x1100 && point <= 0x11ff ? 3 : 4;
}

static void emit_prefixes(mesh_slice text, size_t at, key_sink *sink, void *arg)
{
    uint64_t key = PREFIX_SEED;
    int32_t last = 0;
    for (unsigned length = 0; at < text.size && length < PREFIX_MAX;) {
        int32_t point = next_point(text, &at);
        if (point == MESH_TEXT_FOLD_NON_JOINER) {
            continue;
        }
        if (length > 0 && mesh_text_fold_is_boundary(last, point)) {
            return;
        }
        key = extend(key, last = point);
        if ((PREFIX_LENGTHS >> ++length & 1) != 0) {
            sink(arg, key);
        }
    }
}

static void emit_gram(mesh_slice text, size_t at, key_sink *sink, void *arg)
{
    uint64_t key = GRAM_SEED;
    for (int sum = 0; sum < GRAM_WEIGHT;) {
        if (at == text.size) {
            return;
        }
        int32_t point = next_point(text, &at);
        if (!is_word_part(point)) {
            continue;
        }
        int weight = gram_weight(point);
        if (weight == 0) {
            return;
        }
        key = extend(key, point);
        sum += weight;
    }
    sink(arg, key);
}

/* A word starts after a non-joiner only in a text, because a term that has one also matches a text without it. */
static void emit_keys(mesh_slice text, bool is_term, key_sink *sink, void *arg)
{
    int32_t before = ' ';
    for (size_t at = 0; at < text.size;) {
        size_t begin = at;
        int32_t point = next_point(text, &at);
        if (is_word_part(point)) {
            if (mesh_text_fold_is_boundary(before, point) && !(is_term && before == MESH_TEXT_FOLD_NON_JOINER)) {
                emit_prefixes(text, begin, sink, arg);
            }
            if (gram_weight(point) != 0) {
                emit_gram(text, begin, sink, arg);
            }
        }
        before = point;
    }
}

/* ---- bits ---- */

/* The hash depends on the block. Otherwise a key that collides with common words would do so in every block. */
static uint64_t hash_of(uint64_t key, uint64_t first_seq)
{
    uint64_t hash = key + first_seq;
    hash = (hash ^ hash >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    hash = (hash ^ hash >> 27) * UINT64_C(0x94d049bb133111eb);
    return hash ^ hash >> 31;
}

static uint32_t bit_of(uint64_t hash, unsigned probe, size_t size)
{
    return ((uint32_t)(hash >> probe * PROBE_BITS) & ((1u << PROBE_BITS) - 1)) % (uint32_t)(8 * size);
}

static void set_key(void *arg, uint64_t key)
{
    store_search_filter *filter = arg;
    uint64_t hash = hash_of(key, filter->first_seq);
    for (unsigned probe = 0; probe < PROBES; probe++) {
        uint32_t bit = bit_of(hash, probe, sizeof filter->bits);
        filter->bits[bit / 8] |= (uint8_t)(1u << bit % 8);
    }
}

void store_search_filter_add(store_search_filter *filter, mesh_slice text)
{
    emit_keys(text, false, set_key, filter);
}

static bool is_sparse(const uint8_t *bits, size_t size)
{
    size_t set = 0;
    for (size_t i = 0; i < size; i++) {
        set += (size_t)__builtin_popcount(bits[i]);
    }
    return 100 * set < SPARSE_PERCENT * 8 * size;
}

/* A bit's position is a remainder of the size, so laying one half over the other keeps every key. */
mesh_slice store_search_filter_finish(store_search_filter *filter)
{
    size_t size = sizeof filter->bits;
    while (size % 2 == 0 && is_sparse(filter->bits, size)) {
        size /= 2;
        for (size_t i = 0; i < size; i++) {
            filter->bits[i] |= filter->bits[size + i];
        }
    }
    return (mesh_slice){ filter->bits, size };
}

/* ---- queries ---- */

static void require_key(void *arg, uint64_t key)
{
    store_search_filter_query *query = arg;
    if (query->n_keys < STORE_SEARCH_FILTER_QUERY_KEYS) {
        query->keys[query->n_keys++] = key;
    }
}

void store_search_filter_query_init(store_search_filter_query *query, const store_search_text *search)
{
    query->n_keys = 0;
    for (const struct store_search_term *term = search->terms; term < search->terms + search->n_terms; term++) {
        emit_keys((mesh_slice){ search->query.data + term->at, term->size }, true, require_key, query);
    }
}

bool store_search_filter_excludes(const store_search_filter_query *query, uint64_t first_seq, mesh_slice bits)
{
    for (size_t i = 0; i < query->n_keys; i++) {
        uint64_t hash = hash_of(query->keys[i], first_seq);
        for (unsigned probe = 0; probe < PROBES; probe++) {
            uint32_t bit = bit_of(hash, probe, bits.size);
            if ((bits.data[bit / 8] >> bit % 8 & 1) == 0) {
                return true;
            }
        }
    }
    return false;
}

/* Tests the Bloom filters of the search index against the matcher. */
#include <stdio.h>
#include <string.h>

#include "mesh/base/rand.h"
#include "mesh/text/text_fold.h"
#include "store/apply/read/search_filter.h"
#include "tests/fixtures/test.h"

#define COUNT(array) (sizeof(array) / sizeof *(array))
#define PARTS_MAX 12

/* Whatever the matcher or the folding treats specially. */
static const char *const LETTERS[] = { "a",  "B",  "c", "longerword", "é",  "ß",  "ı",  "я",  "λ",  "ك",  "ه",
                                       "1",  "2",  "٣", "山",         "田", "年", "月", "分", "ガ", "ー", "の",
                                       "한", "글", "ก", "ิ",           "ข",  "क",  "👍",  "$",  "ﬁ",  "ﷺ",  "www." };
static const char *const GAPS[] = { " ", "  ", "\u200c", "\u200d", "\u00ad", "·", "・", "-",  "/",
                                    ":", ".",  "#",      "~",      "_",      "–", "、", "\"", "\u0301" };

static const char *pick(mesh_rand *rand, bool gap)
{
    return gap ? GAPS[mesh_rand_below(rand, COUNT(GAPS))] : LETTERS[mesh_rand_below(rand, COUNT(LETTERS))];
}

static mesh_slice slice_of(const char *text)
{
    return (mesh_slice){ (const uint8_t *)text, strlen(text) };
}

static void add_text(store_search_filter *filter, const char *text)
{
    mesh_buf points = { 0 }, folded = { 0 };
    mesh_text_fold_put(slice_of(text), &points, &folded);
    store_search_filter_add(filter, mesh_buf_slice(&folded));
    mesh_buf_fini(&points);
    mesh_buf_fini(&folded);
}

static bool matches(const char *query, const char *text)
{
    store_search_text search;
    bool valid = store_search_text_init(&search, query);
    store_search_text_add(&search, slice_of(text));
    bool found = valid && store_search_text_matches(&search);
    store_search_text_fini(&search);
    return found;
}

static bool excludes(const char *query, const char *text)
{
    store_search_text search;
    store_search_filter_query keys;
    store_search_filter filter = { .first_seq = 129 };
    add_text(&filter, text);
    assert_true(store_search_text_init(&search, query));
    store_search_filter_query_init(&keys, &search);
    store_search_text_fini(&search);
    return store_search_filter_excludes(&keys, filter.first_seq, store_search_filter_finish(&filter));
}

/* Builds a text, and a query from a stretch of it in which some gaps are left out, replaced or added. */
static void make_pair(mesh_rand *rand, mesh_buf *text, mesh_buf *query)
{
    const char *quote = mesh_rand_below(rand, 3) == 0 ? "\"" : "";
    size_t from = mesh_rand_below(rand, PARTS_MAX), to = from + 1 + mesh_rand_below(rand, 6);
    mesh_buf_puts(query, quote);
    for (size_t i = 0; i < PARTS_MAX; i++) {
        bool gap = mesh_rand_below(rand, 3) == 0;
        const char *part = pick(rand, gap);
        mesh_buf_puts(text, part);
        uint64_t change = mesh_rand_below(rand, gap ? 3 : 12);
        if (i >= from && i < to) {
            mesh_buf_puts(query, change == 0 ? pick(rand, true) : "");
            mesh_buf_puts(query, change > 1 || (!gap && i % 4 != 0) ? part : "");
        }
    }
    mesh_buf_puts(query, quote);
    mesh_buf_put(text, "", 1);
    mesh_buf_put(query, "", 1);
}

TEST(filter_never_excludes_a_text_that_matches)
{
    mesh_rand rand = { 1 };
    mesh_buf text = { 0 }, query = { 0 };
    unsigned matched = 0;
    for (unsigned i = 0; i < 60000; i++) {
        mesh_buf_clear(&text);
        mesh_buf_clear(&query);
        make_pair(&rand, &text, &query);
        if (matches((const char *)query.data, (const char *)text.data)) {
            matched++;
            if (excludes((const char *)query.data, (const char *)text.data)) {
                fail_msg("'%s' matches '%s'", query.data, text.data);
            }
        }
    }
    assert_true(matched > 20000);
    mesh_buf_fini(&text);
    mesh_buf_fini(&query);
}

TEST(filter_keeps_matches_that_skip_characters)
{
    static const char *const pairs[][2] = {
        { "山田太郎", "山田・太郎" },       { "会议3-4见", "会议3月4见" },    { "ab\u200ccd", "abcd" },
        { "abcd", "ab\u200ccd" },           { "cd", "ab\u200ccd" },           { "\"new york\"", "New--York" },
        { "2026-03-04", "2026年03月04日" }, { "zoom", "我们明天用Zoom开会" },
    };
    for (size_t i = 0; i < COUNT(pairs); i++) {
        assert_true(matches(pairs[i][0], pairs[i][1]));
        assert_false(excludes(pairs[i][0], pairs[i][1]));
    }
}

TEST(filter_excludes_other_words_with_the_same_characters)
{
    static const char *const pairs[][2] = {
        { "listen", "silent lists" },
        { "word", "sword" },
        { "нос", "сон" },
        { "田山", "山田" },
        { "ヒーコー", "コーヒー" },
        { "글한", "한글" },
        { "นางาก", "กางนา" },
        { "👎", "👍" },
        { "one three", "one two" },
        { "1.2.4", "1.2.3" },
        { "example.com/b", "example.com/a" },
    };
    for (size_t i = 0; i < COUNT(pairs); i++) {
        if (!excludes(pairs[i][0], pairs[i][1])) {
            fail_msg("'%s' is not excluded from '%s'", pairs[i][0], pairs[i][1]);
        }
    }
}

TEST(filter_shrinks_when_sparse_and_never_exceeds_its_limit)
{
    store_search_filter empty = { .first_seq = 1 }, full = empty;
    for (unsigned i = 0; i < 5000; i++) {
        char word[16];
        snprintf(word, sizeof word, "%x", i * 2654435761u);
        add_text(&full, word);
    }
    assert_int_equal(store_search_filter_finish(&empty).size, 13);
    assert_int_equal(store_search_filter_finish(&full).size, STORE_SEARCH_INDEX_BYTES);
}

/* Stored filters become wrong if this fails. Raise LAYOUT or RULES, and then update the numbers. */
TEST(bits_stay_the_same_within_one_format)
{
    enum { SIZE = 104 }; /* a filter is valid at any of its sizes, so how often it is halved may change */
    store_search_filter filter = { .first_seq = 129 };
    for (size_t i = 0; i < COUNT(LETTERS); i++) {
        add_text(&filter, LETTERS[i]);
    }
    add_text(&filter, "Internationalization: 山田 太郎, コーヒー, 한글, ภาษาไทย");
    uint8_t bits[SIZE] = { 0 };
    for (size_t i = 0; i < sizeof filter.bits; i++) {
        bits[i % SIZE] |= filter.bits[i];
    }
    uint32_t sum = 0;
    for (size_t i = 0; i < SIZE; i++) {
        sum = sum * 31 + bits[i];
    }
    assert_int_equal(store_search_filter_format() >> 16, 0x0101);
    assert_int_equal(sum, 0x55dfc142);
}

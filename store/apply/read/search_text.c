/* Splits a query into terms and finds them in a text, ignoring case and accents (mesh/text/text_fold.h). */
#include "store/apply/read/search_text.h"

#include <string.h>

#include "mesh/msg/content_check.h"
#include "mesh/text/text_fold.h"

#define NON_JOINER MESH_TEXT_FOLD_NON_JOINER
#define QUICK_BYTES 8
#define PART_END "\xff" /* not UTF-8, so no term matches it */

typedef struct store_search_term term;

/* ---- characters ---- */

static int32_t point_at(mesh_slice text, size_t at)
{
    return at < text.size ? mesh_text_fold_next(text, &at) : ' ';
}

/* Returns the offset of the code point before `at`, which must not be 0. */
static size_t previous(mesh_slice text, size_t at)
{
    do {
        at--;
    } while (at > 0 && (text.data[at] & 0xc0) == 0x80);
    return at;
}

static bool is_boundary(mesh_slice text, size_t at)
{
    return at == 0 || mesh_text_fold_is_boundary(point_at(text, previous(text, at)), point_at(text, at));
}

static bool is_quote(int32_t point)
{
    return point == '"' || point == 0xab || point == 0xbb || (point >= 0x201c && point <= 0x201e);
}

static bool is_quotable(int32_t point)
{
    return !is_quote(point);
}

static bool is_url_part(int32_t point)
{
    return point > ' ' && !is_quote(point);
}

static bool is_non_joiner(int32_t point)
{
    return point == NON_JOINER;
}

static bool is_digit(int32_t point)
{
    return point >= '0' && point <= '9';
}

/* A space or a middle dot, as between the parts of a Chinese or Japanese name. */
static bool is_gap(int32_t point)
{
    return point == ' ' || point == 0xb7 || point == 0x30fb || point == NON_JOINER;
}

static bool is_number_link(int32_t point)
{
    return point == '-' || point == '/' || point == ':' || (point >= 0x2010 && point <= 0x2013);
}

/* In a text, linked numbers may also have a tilde or one of the units 年月時时点分 between them. */
static bool separates_numbers(int32_t point)
{
    return mesh_text_fold_is_separator(point) || point == '~' || point == 0x5e74 || point == 0x6708 ||
           point == 0x6642 || point == 0x65f6 || point == 0x70b9 || point == 0x5206;
}

/* Returns the first offset from `at` whose code point fails the test. */
static size_t skip(mesh_slice text, size_t at, bool (*test)(int32_t))
{
    for (size_t next = at; at < text.size && test(mesh_text_fold_next(text, &next));) {
        at = next;
    }
    return at;
}

/* ---- the query ---- */

/* Returns true for the punctuation inside 2026-03-04 or 10:30, which keeps the numbers in order. */
static bool links_numbers(mesh_slice query, size_t at)
{
    return at > 0 && at < query.size && is_digit(query.data[at - 1]) &&
           is_number_link(mesh_text_fold_next(query, &at)) && is_digit(point_at(query, at));
}

/* Returns true for a # after a single letter, as in C#. */
static bool is_sharp(mesh_slice query, size_t at)
{
    return at > 0 && point_at(query, at) == '#' && query.data[at - 1] >= 'a' && query.data[at - 1] <= 'z' &&
           (at == 1 || strchr("abcdefghijklmnopqrstuvwxyz0123456789_", query.data[at - 2]) == NULL);
}

/* Returns true if the character at `at` ends a word of the query. The dots of 1.2.3 do not. */
static bool ends_word(mesh_slice query, size_t at)
{
    int32_t point = point_at(query, at);
    bool in_number = point == '.' && at > 0 && is_digit(query.data[at - 1]) && is_digit(point_at(query, at + 1));
    return mesh_text_fold_is_separator(point) && point != NON_JOINER && !in_number && !is_sharp(query, at);
}

/* A URL starts with "www.", or has a slash somewhere after a dot or colon. */
static bool is_url(mesh_slice text)
{
    bool has_host = false;
    for (size_t i = 0; i < text.size; i++) {
        if (has_host && text.data[i] == '/') {
            return true;
        }
        has_host = has_host || text.data[i] == '.' || text.data[i] == ':';
    }
    return text.size >= 4 && memcmp(text.data, "www.", 4) == 0;
}

/* Returns the term between two offsets, without the separators around it. */
static term trim(mesh_slice query, size_t begin, size_t end, bool phrase)
{
    begin = skip((mesh_slice){ query.data, end }, begin, mesh_text_fold_is_separator);
    while (end > begin && mesh_text_fold_is_separator(point_at(query, previous(query, end))) &&
           !is_sharp(query, previous(query, end))) {
        end = previous(query, end);
    }
    return (term){ begin, end - begin, phrase };
}

/* Reads the term at *at and moves past it. A separator, including a quote that is never closed, is an empty term. */
static term read_term(mesh_slice query, size_t *at)
{
    size_t begin = *at;
    int32_t first = mesh_text_fold_next(query, at);
    size_t close = is_quote(first) ? skip(query, *at, is_quotable) : query.size;
    if (close < query.size) {
        *at = close;
        mesh_text_fold_next(query, at);
        return trim(query, begin, close, true);
    }
    if (mesh_text_fold_is_separator(first)) {
        return (term){ 0 };
    }
    size_t url_end = skip(query, begin, is_url_part);
    if (is_url((mesh_slice){ query.data + begin, url_end - begin })) {
        *at = url_end;
    }
    while (!ends_word(query, *at) || links_numbers(query, *at)) {
        mesh_text_fold_next(query, at);
    }
    return trim(query, begin, *at, false);
}

/* Appends the words to search->query, and their terms to `terms`. Returns false if there are too many. */
static bool add_terms(store_search_text *search, const char *words, term terms[STORE_SEARCH_TERMS_MAX], size_t *n_p)
{
    size_t at = search->query.size;
    mesh_text_fold_put((mesh_slice){ (const uint8_t *)words, strlen(words) }, &search->points, &search->query);
    while (at < search->query.size) {
        term next = read_term(mesh_buf_slice(&search->query), &at);
        if (next.size == 0) {
            continue;
        }
        if (*n_p == STORE_SEARCH_TERMS_MAX) {
            return false;
        }
        terms[(*n_p)++] = next;
    }
    return true;
}

bool store_search_text_init(store_search_text *search, const char *query)
{
    *search = (store_search_text){ 0 };
    return add_terms(search, query, search->terms, &search->n_terms) && search->n_terms > 0;
}

bool store_search_text_exclude(store_search_text *search, const char *words)
{
    mesh_buf_puts(&search->query, " "); /* the parser looks at the character before a term */
    return add_terms(search, words, search->excluded, &search->n_excluded);
}

bool store_search_text_init_name(store_search_text *search, const char *query)
{
    if (store_search_text_init(search, query)) {
        return true;
    }
    search->terms[0] = (term){ 0, search->query.size, false };
    search->n_terms = 1;
    int32_t first = point_at(mesh_buf_slice(&search->query), 0);
    return first != ' ' && first != NON_JOINER;
}

void store_search_text_fini(store_search_text *search)
{
    mesh_buf_fini(&search->query);
    mesh_buf_fini(&search->text);
    mesh_buf_fini(&search->points);
}

/* ---- the text ---- */

void store_search_text_clear(store_search_text *search)
{
    mesh_buf_clear(&search->text);
}

void store_search_text_add(store_search_text *search, mesh_slice part)
{
    mesh_text_fold_put(part, &search->points, &search->text);
    mesh_buf_puts(&search->text, PART_END);
}

bool store_search_text_is_searchable(const Mesh__Entry *entry)
{
    return entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT && !entry->deleted && !entry->hidden && !entry->withheld &&
           !mesh_content_is_ciphertext(entry);
}

bool store_search_text_set_entry(store_search_text *search, const Mesh__Entry *entry)
{
    if (!store_search_text_is_searchable(entry)) {
        return false;
    }
    store_search_text_clear(search);
    store_search_text_add(search, (mesh_slice){ entry->body.data, entry->body.len });
    for (size_t i = 0; i < entry->n_attachments; i++) {
        const char *name = entry->attachments[i]->name;
        store_search_text_add(search, (mesh_slice){ (const uint8_t *)name, strlen(name) });
    }
    return true;
}

/* Returns true if the text continues with `wanted` at *at. Moves *at past the part that it has compared. */
static bool continues_with(mesh_slice text, size_t *at, mesh_slice wanted, bool phrase)
{
    int32_t last = 0;
    for (size_t i = 0; i < wanted.size; i = skip(wanted, i, is_non_joiner)) {
        if (phrase ? ends_word(wanted, i) : links_numbers(wanted, i)) {
            i = skip(wanted, i, mesh_text_fold_is_separator);
            *at = skip(text, *at, phrase ? mesh_text_fold_is_separator : separates_numbers);
            if (!is_boundary(text, *at)) {
                return false;
            }
        }
        uint8_t lead = wanted.data[i];
        int32_t point = mesh_text_fold_next(wanted, &i);
        bool skips_gap = !phrase && ((last | point) >= 0x80 || last == '#') && is_gap(point_at(text, *at)) &&
                         !is_gap(point) && last != 0 && mesh_text_fold_is_boundary(last, point);
        *at = skip(text, *at, skips_gap ? is_gap : is_non_joiner);
        last = point;
        if (*at == text.size || text.data[*at] != lead || mesh_text_fold_next(text, at) != point) {
            return false;
        }
    }
    return !phrase || is_boundary(text, *at);
}

/* Compares the first bytes, which rules out most positions much faster than continues_with. */
static bool may_continue_with(mesh_slice text, size_t at, mesh_slice wanted)
{
    const uint8_t non_joiner_lead = 0xe2;
    for (size_t i = 0; i < wanted.size && i < QUICK_BYTES && at + i < text.size; i++) {
        if (text.data[at + i] == non_joiner_lead || wanted.data[i] == non_joiner_lead ||
            is_number_link(wanted.data[i])) {
            break;
        }
        uint8_t byte = text.data[at + i];
        if (byte != wanted.data[i]) { /* a match is still possible if the byte may be part of a gap */
            return byte == ' ' || byte == 0xc2 || byte == 0xb7 || byte == 0xe3 || byte == 0x83 || byte == 0xbb;
        }
    }
    return true;
}

static bool has_term(store_search_text *search, const term *t)
{
    mesh_slice text = mesh_buf_slice(&search->text), wanted = { search->query.data + t->at, t->size };
    for (size_t at = 0; at < text.size; at++) {
        const uint8_t *found = memchr(text.data + at, wanted.data[0], text.size - at);
        if (found == NULL) {
            break;
        }
        size_t end = at = (size_t)(found - text.data);
        bool matches = (t->phrase || may_continue_with(text, at, wanted)) && is_boundary(text, at) &&
                       continues_with(text, &end, wanted, t->phrase);
        search->comparisons += 1 + end - at;
        if (matches) {
            return true;
        }
    }
    return false;
}

bool store_search_text_matches(store_search_text *search)
{
    for (size_t i = 0; i < search->n_terms; i++) {
        if (!has_term(search, &search->terms[i])) {
            return false;
        }
    }
    for (size_t i = 0; i < search->n_excluded; i++) {
        if (has_term(search, &search->excluded[i])) {
            return false;
        }
    }
    return true;
}

/* Splits JSON objects into their top-level members, and compares and merges these. Malformed text from another node
 * gives a meaningless result, but the same one on every replica. */
#include "mesh/msg/metadata_patch.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/buf.h"
#include "mesh/base/num.h"

#define INTEGER "-0123456789"

typedef enum source { CURRENT, EXPECTED, PATCH, SOURCES } source;

typedef struct member {
    const char *key, *value, *end; /* `key` points to its opening quote, and `value` follows the colon */
    source source;
} member;

/* A token is a string, a number, or any other single character. */
static size_t token_size(const char *at)
{
    if (*at != '"') {
        return strspn(at, INTEGER) > 0 ? strspn(at, INTEGER "+.eE") : 1;
    }
    size_t n = 1;
    while (at[n] != '\0' && at[n] != '"') {
        n += at[n] == '\\' && at[n + 1] != '\0' ? 2 : 1;
    }
    return n + (at[n] == '"');
}

/* Returns the number of members. Each takes at least 4 bytes of `text`, including the character before it. */
static size_t split(const char *text, source from, member *out)
{
    size_t n = 0;
    for (const char *at = text; at[0] != '\0' && at[1] == '"' && at[1 + token_size(at + 1)] == ':'; n++) {
        out[n] = (member){ .key = at + 1, .value = at + 2 + token_size(at + 1), .source = from };
        at = out[n].value;
        for (int depth = 0; *at != '\0' && (depth > 0 || (*at != ',' && *at != '}')); at += token_size(at)) {
            depth += (*at == '{' || *at == '[') - (*at == '}' || *at == ']');
        }
        out[n].end = at;
    }
    return n;
}

static int compare_keys(const member *a, const member *b)
{
    size_t a_size = (size_t)(a->value - a->key), b_size = (size_t)(b->value - b->key);
    int order = memcmp(a->key, b->key, mesh_min(a_size, b_size) - strlen("\":"));
    return order != 0 ? order : (int)a_size - (int)b_size;
}

/* A total order, because qsort is not stable. */
static int compare(const void *left, const void *right)
{
    const member *a = left, *b = right;
    int order = compare_keys(a, b);
    return order != 0 ? order : a->source != b->source ? (int)a->source - (int)b->source : (int)(a->key - b->key);
}

/* A real number has several spellings, such as 1.0 and 1, or 19.99 and 19.989999999999998. Integers must be exact. */
static bool is_same_token(const char *a, const char *b)
{
    size_t a_size = token_size(a), b_size = token_size(b), a_whole = strspn(a, INTEGER), b_whole = strspn(b, INTEGER);
    if (a_whole > 0 && b_whole > 0 && (a_whole < a_size || b_whole < b_size)) {
        return strtod(a, NULL) == strtod(b, NULL);
    }
    return a_size == b_size && memcmp(a, b, a_size) == 0;
}

static bool is_null(const member *m)
{
    return m->value[0] == 'n';
}

static bool matches(const member *current, const member *expected)
{
    if (current == NULL) {
        return is_null(expected);
    }
    const char *a = current->value, *b = expected->value;
    while (a < current->end && b < expected->end && is_same_token(a, b)) {
        a += token_size(a);
        b += token_size(b);
    }
    return a == current->end && b == expected->end;
}

mesh_fault mesh_metadata_patch_apply(mesh_arena *arena, char **metadata_p, const char *patch, const char *expected,
                                     size_t max)
{
    size_t room = strlen(*metadata_p) + strlen(patch) + strlen(expected) + sizeof "{}", size = 0;
    member *all = mesh_alloc((room / 4 + 1) * sizeof *all);
    size_t n = split(*metadata_p, CURRENT, all);
    n += split(expected, EXPECTED, all + n);
    n += split(patch, PATCH, all + n);
    qsort(all, n, sizeof *all, compare);

    char *result = mesh_arena_alloc(arena, room);
    bool as_expected = true;
    for (size_t i = 0; i < n && as_expected;) {
        const member *of[SOURCES] = { NULL };
        for (size_t first = i; i < n && compare_keys(&all[first], &all[i]) == 0; i++) {
            of[all[i].source] = &all[i];
        }
        as_expected = of[EXPECTED] == NULL || matches(of[CURRENT], of[EXPECTED]);
        const member *kept = of[PATCH] == NULL ? of[CURRENT] : is_null(of[PATCH]) ? NULL : of[PATCH];
        if (kept != NULL) {
            result[size++] = ',';
            memcpy(result + size, kept->key, (size_t)(kept->end - kept->key));
            size += (size_t)(kept->end - kept->key);
        }
    }
    free(all);
    if (!as_expected || size >= max) {
        return as_expected ? FAULT_INVALID : FAULT_CONFLICT;
    }
    result[0] = '{';
    result[mesh_max(size, 1)] = '}';
    *metadata_p = result;
    return FAULT_NONE;
}

size_t mesh_metadata_patch_keys(mesh_arena *arena, const char *before, const char *patch, char ***keys_p)
{
    member *all = mesh_alloc(((strlen(before) + strlen(patch)) / 4 + 1) * sizeof *all);
    size_t n = split(before, CURRENT, all), n_keys = 0;
    n += split(patch, PATCH, all + n);
    qsort(all, n, sizeof *all, compare);
    char **keys = *keys_p = mesh_arena_alloc(arena, (n + 1) * sizeof *keys);
    for (size_t i = 0; i < n; i++) {
        const bool is_last = i + 1 == n || compare_keys(&all[i], &all[i + 1]) != 0;
        if (is_last && (all[i].source == CURRENT || !is_null(&all[i]))) {
            const size_t size = (size_t)(all[i].value - all[i].key) - strlen(":");
            keys[n_keys] = mesh_arena_alloc(arena, size + 1);
            memcpy(keys[n_keys++], all[i].key, size);
        }
    }
    free(all);
    return n_keys;
}

char *mesh_metadata_patch_removal(mesh_arena *arena, char *const *keys, size_t n_keys)
{
    mesh_buf text = { 0 };
    mesh_buf_puts(&text, "{");
    for (size_t i = 0; i < n_keys; i++) {
        mesh_buf_printf(&text, "%s%s:null", i > 0 ? "," : "", keys[i]);
    }
    mesh_buf_put(&text, "}", sizeof "}");
    char *patch = mesh_arena_strdup(arena, (const char *)text.data);
    mesh_buf_fini(&text);
    return patch;
}

char *mesh_metadata_patch_without(mesh_arena *arena, char *metadata, char *const *keys, size_t n_keys)
{
    const char *removal = mesh_metadata_patch_removal(arena, keys, n_keys);
    (void)mesh_metadata_patch_apply(arena, &metadata, removal, "", SIZE_MAX); /* it has no condition and no limit */
    return metadata;
}

char *mesh_metadata_patch_detail(mesh_fault fault)
{
    static char expected[] = FAULT_DETAIL_EXPECTED, patched[] = FAULT_DETAIL_PATCHED, none[] = "";
    return fault == FAULT_CONFLICT ? expected : fault == FAULT_INVALID ? patched : none;
}

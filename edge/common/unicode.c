/* Wrapper for utf8proc. */
#include "edge/common/unicode.h"

#include <sodium.h>
#include <stdlib.h>
#include <utf8proc.h>

#include "mesh/alloc.h"
#include "mesh/msg/content_check.h"

char *edge_unicode_normalize(const char *text, edge_unicode_form form)
{
    const utf8proc_uint8_t *bytes = (const utf8proc_uint8_t *)text;
    utf8proc_option_t options = form == EDGE_UNICODE_NFC ? UTF8PROC_COMPOSE : UTF8PROC_DECOMPOSE;
    options |= UTF8PROC_NULLTERM | UTF8PROC_STABLE;
    utf8proc_ssize_t n = utf8proc_decompose(bytes, 0, NULL, 0, options);
    if (n < 0) {
        return mesh_strdup(text);
    }
    size_t size = ((size_t)n + 1) * sizeof(utf8proc_int32_t); /* utf8proc_reencode appends a NUL */
    utf8proc_int32_t *points = mesh_alloc(size);
    bool ok = utf8proc_decompose(bytes, 0, points, n, options) == n && utf8proc_reencode(points, n, options) >= 0;
    char *result = mesh_strdup(ok ? (const char *)points : text);
    sodium_memzero(points, size);
    free(points);
    return result;
}

size_t edge_unicode_characters(const char *text)
{
    const utf8proc_uint8_t *at = (const utf8proc_uint8_t *)text;
    utf8proc_int32_t previous = 0, point = 0, state = 0;
    utf8proc_ssize_t size = 0;
    size_t n = 0;
    for (; *at != '\0' && (size = utf8proc_iterate(at, -1, &point)) > 0; at += size) {
        n += n == 0 || utf8proc_grapheme_break_stateful(previous, point, &state) ? 1 : 0;
        previous = point;
    }
    return n;
}

bool edge_unicode_is_name(const char *name, size_t max)
{
    return mesh_content_name(name, max) && edge_unicode_characters(name) <= max;
}

/* UTF-8 validation according to RFC 3629: shortest form only, no surrogates, nothing above U+10FFFF. NUL counts as
 * valid, so callers that forbid it must check separately. */
#ifndef MESH_UTF8_H
#define MESH_UTF8_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "mesh/base/buf.h"

/* Returns true if the n bytes are valid UTF-8. In that case, stores the number of code points in *code_points, unless
 * that pointer is NULL. */
bool mesh_utf8_valid(const uint8_t *bytes, size_t n, size_t *code_points);
/* Returns true if all n bytes are ASCII and none is a control character below the space. Such text is valid UTF-8
 * without NUL, and this check is several times as fast as mesh_utf8_valid. */
bool mesh_utf8_is_plain(const uint8_t *bytes, size_t n);
/* Copies up to max code points, replacing each invalid byte and each NUL with U+FFFD. `to` must hold
 * MESH_UTF8_REPAIRED_MAX(n) bytes. Returns the number of bytes written. */
size_t mesh_utf8_repair(const uint8_t *bytes, size_t n, size_t max, uint8_t *to);
#define MESH_UTF8_REPAIRED_MAX(n) (3 * (n))

void mesh_utf8_put(mesh_buf *out, uint32_t c); /* appends the code point c */

/* Returns n, minus the bytes of an incomplete character at the end of the text. Call it after truncating text. */
size_t mesh_utf8_whole(const char *text, size_t n);
/* Like snprintf, but never truncates inside a character. `size` must not be 0. */
void mesh_utf8_format(char *to, size_t size, const char *format, ...) __attribute__((format(printf, 3, 4)));

#endif

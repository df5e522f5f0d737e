/* Percent-encoding of URL components (RFC 3986, 2.1). */
#ifndef MESH_PERCENT_H
#define MESH_PERCENT_H

#include <stdbool.h>

#include "mesh/base/buf.h"

typedef enum mesh_percent_mode {
    MESH_PERCENT_URL,  /* "+" is a plus sign */
    MESH_PERCENT_FORM, /* "+" is a space, as in application/x-www-form-urlencoded */
} mesh_percent_mode;

/* Decodes `from` into a NUL-terminated string. `size` is the size of `to`, at least 1; from.size + 1 is always enough.
 * Returns false for an invalid escape, a NUL, or a result that does not fit. */
bool mesh_percent_decode(mesh_slice from, mesh_percent_mode mode, char *to, size_t size);

/* Percent-encodes everything except A-Z a-z 0-9 - . _ ~ (RFC 3986), as AWS Signature V4 and RFC 8187 require. */
void mesh_percent_encode(const char *text, mesh_buf *out);
/* Like mesh_percent_encode, but keeps slashes. */
void mesh_percent_encode_path(const char *path, mesh_buf *out);

#endif

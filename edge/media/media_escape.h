/* Percent-encoding and HMAC helpers for signed URLs. Does no I/O. */
#ifndef EDGE_MEDIA_ESCAPE_H
#define EDGE_MEDIA_ESCAPE_H

#include <stdbool.h>

#include "mesh/buf.h"

#define EDGE_MEDIA_MAC 32 /* bytes of an HMAC-SHA256 */

void edge_media_mac(mesh_slice key, const void *text, size_t size, uint8_t mac[EDGE_MEDIA_MAC]);
void edge_media_put_hex(const uint8_t *bytes, size_t n, mesh_buf *out);

/* Percent-encodes everything except A-Z a-z 0-9 - . _ ~ (RFC 3986), as AWS Signature V4 and RFC 8187 require. */
void edge_media_put_escaped(const char *text, mesh_buf *out);
/* Like edge_media_put_escaped, but keeps slashes. */
void edge_media_put_escaped_path(const char *path, mesh_buf *out);

#endif

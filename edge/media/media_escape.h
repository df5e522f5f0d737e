/* edge/media/media_escape.h: what links to files are made of: percent escapes and signatures. Pure. */
#ifndef EDGE_MEDIA_ESCAPE_H
#define EDGE_MEDIA_ESCAPE_H

#include <stdbool.h>

#include "mesh/buf.h"

#define EDGE_MEDIA_MAC 32 /* bytes of an HMAC-SHA256 */

void edge_media_mac(mesh_slice key, const void *text, size_t size, uint8_t mac[EDGE_MEDIA_MAC]);
void edge_media_put_hex(const uint8_t *bytes, size_t n, mesh_buf *out);

/* Everything but A-Z a-z 0-9 - . _ ~ becomes %XX (RFC 3986), in the way that Signature V4 and RFC 8187 want it. */
void edge_media_put_escaped(const char *text, mesh_buf *out);
/* The reverse, as a string. False: a broken escape, a NUL, or more than size - 1 bytes. */
bool edge_media_unescape(mesh_slice from, char *to, size_t size);

#endif

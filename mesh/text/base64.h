/* Base64 decoding for keys and secrets that other software produces. */
#ifndef MESH_BASE64_H
#define MESH_BASE64_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Decodes n characters in the standard or the URL-safe alphabet (RFC 4648), with or without padding. Sets *size_p to
 * the number of bytes. Returns false if the text is invalid or decodes to more than `max` bytes. */
bool mesh_base64_decode(const char *text, size_t n, uint8_t *to, size_t max, size_t *size_p);

#endif

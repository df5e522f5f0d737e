/* Unicode normalization and segmentation, using utf8proc. A store must not use utf8proc to apply a log entry. The
 * results depend on the library version, so replicas with different versions would diverge. */
#ifndef EDGE_UNICODE_H
#define EDGE_UNICODE_H

#include <stdbool.h>
#include <stddef.h>

typedef enum edge_unicode_form { EDGE_UNICODE_NFC, EDGE_UNICODE_NFD } edge_unicode_form;

/* Returns a copy of the text in the given normalization form, or an unchanged copy if the text is not valid UTF-8. The
 * caller frees the result. Temporary buffers are wiped, so the text may be a secret. */
char *edge_unicode_normalize(const char *text, edge_unicode_form form);

/* Counts the characters that a user sees: grapheme clusters (UAX #29). The text must be valid UTF-8. */
size_t edge_unicode_characters(const char *text);
/* Returns true if mesh_content_name accepts the name, and the name has at most max grapheme clusters. */
bool edge_unicode_is_name(const char *name, size_t max);
/* Returns true if the text is exactly one emoji (UTS #51): a flag, a keycap, or pictographs that are joined by ZWJ,
 * each with an optional skin tone or variation selector. */
bool edge_unicode_is_emoji(const char *text);

#endif

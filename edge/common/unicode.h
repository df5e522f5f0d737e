/* Unicode normalization and segmentation, by utf8proc. A store must not use that library to apply a log entry,
 * because its results depend on its version, and replicas with different versions would diverge. */
#ifndef EDGE_UNICODE_H
#define EDGE_UNICODE_H

#include <stdbool.h>
#include <stddef.h>

typedef enum edge_unicode_form { EDGE_UNICODE_NFC, EDGE_UNICODE_NFD } edge_unicode_form;

/* Returns the text in the given form, or an unchanged copy if it is not valid UTF-8. The caller frees the result. No
 * other copy remains in memory, so the text may be a secret. */
char *edge_unicode_normalize(const char *text, edge_unicode_form form);

/* Counts the characters that a user sees: grapheme clusters (UAX #29). The text must be valid UTF-8. */
size_t edge_unicode_characters(const char *text);
/* Returns true if mesh_content_name accepts the name, and the name has at most max grapheme clusters. */
bool edge_unicode_is_name(const char *name, size_t max);
/* Returns true if the text is exactly one emoji (UTS #51): a flag, a keycap, or pictographs that are joined by ZWJ,
 * each with an optional skin tone or variation selector. */
bool edge_unicode_is_emoji(const char *text);

#endif

/* Unicode normalization (UAX #15), with utf8proc. Only edges use it. Stores must not, because its results depend on
 * the library's version, and replicas with different versions would apply the same log entry differently. */
#ifndef EDGE_UNICODE_H
#define EDGE_UNICODE_H

typedef enum edge_unicode_form { EDGE_UNICODE_NFC, EDGE_UNICODE_NFD } edge_unicode_form;

/* Returns the text in the given form, or an unchanged copy if it is not valid UTF-8. The caller frees the result. No
 * other copy remains in memory, so the text may be a secret. */
char *edge_unicode_normalize(const char *text, edge_unicode_form form);

#endif

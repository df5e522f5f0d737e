/* Normalizes (folds) text so that searches ignore case, accents and character width, exactly as web/client/search.js
 * does. The results depend on the version of the utf8proc library, so they must never be stored or affect how a Raft
 * log entry is applied. */
#ifndef MESH_TEXT_FOLD_H
#define MESH_TEXT_FOLD_H

#include <stdbool.h>

#include "mesh/buf.h"

/* Returns the text in lower case and without accents. An invalid byte becomes U+FFFD. The caller frees the result. */
char *mesh_text_fold(const char *text);
/* Appends the folded text to `to`. `points` is scratch space, which the caller can reuse and must free. */
void mesh_text_fold_put(mesh_slice text, mesh_buf *points, mesh_buf *to);

/* Decodes the code point at the offset *at and moves past it. An invalid byte counts as U+FFFD. */
int32_t mesh_text_fold_next(mesh_slice text, size_t *at);
bool mesh_text_fold_is_separator(int32_t point); /* a space, punctuation, or a control or unassigned code point */
bool mesh_text_fold_is_alphanumeric(int32_t point);
bool mesh_text_fold_has_no_spaces(int32_t point); /* its script is written without spaces between words */

#endif

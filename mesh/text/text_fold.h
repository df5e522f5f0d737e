/* Normalizes (folds) text so that searches ignore case, accents and character width, exactly as web/client/matching.js
 * does. The results depend on the version of the utf8proc library, so they must never affect how a Raft log entry is
 * applied. Store whatever is derived from them together with mesh_text_fold_version. */
#ifndef MESH_TEXT_FOLD_H
#define MESH_TEXT_FOLD_H

#include <stdbool.h>

#include "mesh/base/buf.h"

/* The zero-width non-joiner separates the parts of a Persian word, but users often leave it out. */
#define MESH_TEXT_FOLD_NON_JOINER 0x200c

/* Returns a 24-bit number that changes with the results of this module's functions. */
uint32_t mesh_text_fold_version(void);

/* Appends the folded text to `to`. An invalid byte becomes U+FFFD. `points` is scratch space, which the caller can
 * reuse and must free. */
void mesh_text_fold_put(mesh_slice text, mesh_buf *points, mesh_buf *to);

/* Decodes the code point at the offset *at and moves past it. An invalid byte counts as U+FFFD. */
int32_t mesh_text_fold_next(mesh_slice text, size_t *at);
bool mesh_text_fold_is_separator(int32_t point); /* a space, punctuation or a control character */
bool mesh_text_fold_is_unspaced(int32_t point);  /* a letter of a script that is written without spaces */
/* Returns true if a word can start or end between two code points of a folded text: next to anything but a letter or
 * digit, where the script changes, and anywhere in a script that is written without spaces. */
bool mesh_text_fold_is_boundary(int32_t before, int32_t after);

#endif

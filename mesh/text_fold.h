/* Folds case and accents for searches, by utf8proc. The result depends on the library's version, so it must never be
 * stored or affect how a log entry is applied. */
#ifndef MESH_TEXT_FOLD_H
#define MESH_TEXT_FOLD_H

/* Returns the text in lower case and without accents, or an unchanged copy if it is not valid UTF-8. The caller frees
 * the result. */
char *mesh_text_fold(const char *text);

#endif

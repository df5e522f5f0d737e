/* Reads the text files that an operator supplies, however an editor has saved them. Parsers then see only UTF-8 with LF
 * line endings.
 *
 * Do not use it for a secret whose exact bytes are the key, such as token.key: the conversion would change the key. */
#ifndef MESH_TEXT_FILE_H
#define MESH_TEXT_FILE_H

#include "mesh/os/file.h"

/* Appends the normalized text of a file of at most max bytes to out. Errors: as mesh_file_read, and
 * MESH_MALFORMED with errno EILSEQ for UTF-16 without a byte order mark, which is also logged. */
mesh_err mesh_text_file_read(const char *path, size_t max, mesh_buf *out);
/* Like mesh_text_file_decode, but also converts CRLF and CR to LF. Removes a byte order mark from the start of every
 * line, because concatenated files have several. */
void mesh_text_file_normalize(mesh_slice bytes, mesh_buf *out);
/* Appends the bytes to out without their byte order mark, and converts them to UTF-8 if it is that of UTF-16.
 * Does not validate UTF-8. */
void mesh_text_file_decode(mesh_slice bytes, mesh_buf *out);

/* For error messages: returns true if the bytes start with two Latin-1 characters in UTF-16 and no byte order mark. */
bool mesh_text_file_is_unmarked_utf16(mesh_slice bytes);
bool mesh_text_file_is_utf16(mesh_slice bytes);  /* with or without a byte order mark */
bool mesh_text_file_has_bom(mesh_slice bytes);   /* true if the bytes start with the byte order mark of UTF-8 */
mesh_slice mesh_text_file_trim(mesh_slice text); /* removes ASCII whitespace from both ends */

#endif

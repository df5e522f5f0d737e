/* Encoding detection for IRC logs: converts a file's text to UTF-8 with LF line endings. */
#ifndef COMMAND_IRC_TEXT_H
#define COMMAND_IRC_TEXT_H

#include "mesh/buf.h"
#include "mesh/err.h"

/* Appends the text to out. Removes byte order marks and the \r of line endings, and converts UTF-16 and Latin-1.
 *
 * Latin-1 has no byte order mark, and its bytes are different letters in other encodings. A line that is not UTF-8 is
 * therefore treated as Latin-1 only if all such lines in the file look like Western European text. Otherwise it is left
 * unchanged for the caller to reject.
 *
 * Returns the source encoding, "UTF-16" or "Latin-1", or NULL if nothing was converted. */
const char *talk_irc_text(mesh_slice bytes, mesh_buf *out);

#endif

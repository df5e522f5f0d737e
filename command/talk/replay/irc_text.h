/* command/talk/replay/irc_text.h: the text of a file as UTF-8 with newlines, whatever program saved it. */
#ifndef COMMAND_IRC_TEXT_H
#define COMMAND_IRC_TEXT_H

#include "mesh/buf.h"
#include "mesh/err.h"

/* Append the text to out. Byte order marks and the \r of line ends are left out, UTF-16 and Latin-1 are converted.
 *
 * Latin-1 has no mark, and its bytes mean other letters in other encodings. So a line that is not UTF-8 is taken for
 * Latin-1 only if all such lines of the file look like words of western Europe. Else it stays as it is, for the caller
 * to refuse it.
 *
 * Returns what was converted, "UTF-16" or "Latin-1"; NULL: nothing. */
const char *talk_irc_text(mesh_slice bytes, mesh_buf *out);

#endif

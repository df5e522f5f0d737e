/* Encoding detection for IRC logs: converts a file's text to UTF-8 with LF line endings. */
#ifndef COMMAND_IRC_TEXT_H
#define COMMAND_IRC_TEXT_H

#include "mesh/base/buf.h"
#include "mesh/base/err.h"

/* Appends the text to `out` as UTF-8, without byte order marks and without the \r of line endings. Returns the
 * source encoding, "UTF-16" or "Latin-1", or NULL if nothing was converted.
 *
 * Latin-1 cannot be detected reliably, because other 8-bit encodings use the same bytes for different letters. Lines
 * that are not valid UTF-8 are therefore converted only if all of them look like Western European text. Otherwise
 * they are left unchanged, and the caller rejects them. */
const char *talk_irc_text(mesh_slice bytes, mesh_buf *out);

#endif

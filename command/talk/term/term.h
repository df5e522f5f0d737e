/* Sanitizes untrusted text for display on a terminal, and formats timestamps. */
#ifndef COMMAND_TERM_H
#define COMMAND_TERM_H

#include <stdbool.h>

#include "mesh/base/buf.h"

#define TALK_TERM_DAY 32

/* Appends text, replacing unsafe characters with "·". A character is unsafe if it could move the cursor, alter the
 * screen or change the text direction: C0 and C1 controls, DEL, bidi controls, zero-width characters, line separators
 * and invalid UTF-8. Joiners between non-ASCII characters are kept, as in a family emoji. Newlines are replaced if
 * `indent` is NULL. Otherwise each is kept and followed by `indent`. */
void talk_term_sanitize(const char *text, const char *indent, mesh_buf *out);

/* Appends at most max bytes of sanitized text, truncated at a character boundary and followed by "..." if truncated. */
void talk_term_truncate(const char *text, size_t max, mesh_buf *out);

/* Formats the local time as "HH:MM". */
void talk_term_time(uint64_t ts_ms, char out[6]);
/* Formats the local date, such as "Wednesday, 23 December 2026". */
void talk_term_day(uint64_t ts_ms, char out[TALK_TERM_DAY]);
/* Formats the time if ts_ms is on the same day as now_ms, and otherwise a short date such as "23 Dec". */
void talk_term_when(uint64_t ts_ms, uint64_t now_ms, char out[7]);

#endif

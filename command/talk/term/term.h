/* command/talk/term/term.h: text from others, made fit for a terminal. */
#ifndef COMMAND_TERM_H
#define COMMAND_TERM_H

#include <stdbool.h>

#include "mesh/buf.h"

#define TALK_TERM_DAY 32

/* Append text with every character that could move the cursor, change the screen or turn the writing direction shown as
 * "·": C0 and C1 controls, DEL, bidi controls, zero-width and line separators, broken UTF-8. Joiners stay between
 * characters beyond ASCII, as in a family emoji. With indent not NULL a
 * newline stays one, followed by indent; else it is "·" as well. */
void talk_term_clean(const char *text, const char *indent, mesh_buf *out);

/* Append the beginning of text: at most max bytes, cut between characters, and "..." if more follows. */
void talk_term_short(const char *text, size_t max, mesh_buf *out);

/* "HH:MM" local time. */
void talk_term_time(uint64_t ts_ms, char out[6]);
/* "Wednesday, 23 December 2026". */
void talk_term_day(uint64_t ts_ms, char out[TALK_TERM_DAY]);
/* The time if it was on the day of now_ms, else "23 Dec". */
void talk_term_when(uint64_t ts_ms, uint64_t now_ms, char out[7]);

#endif

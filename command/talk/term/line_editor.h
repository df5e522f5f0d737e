/* command/talk/term/line_editor.h: the line that a person is typing in a terminal, with cursor keys and a history. Text
 * can be printed above it at any time. The one user of libedit. */
#ifndef COMMAND_LINE_EDITOR_H
#define COMMAND_LINE_EDITOR_H

#include <stdbool.h>

#include "mesh/buf.h"

#define TALK_LINE_EDITOR_HISTORY 500 /* lines that the cursor keys bring back */

typedef struct talk_line_editor talk_line_editor;

/* Append what Tab adds to the text, which stands before the cursor. choices: lines to show if that is nothing. */
typedef void talk_line_editor_complete(void *arg, const char *text, mesh_buf *out, mesh_buf *choices);

/* Takes over standard input and output, which must be a terminal. NULL: there is no /dev/null. page_up: the line that
 * this key stands for, whatever is half typed; borrowed. */
talk_line_editor *talk_line_editor_new(talk_line_editor_complete *complete, const char *page_up, void *arg);
void talk_line_editor_destroy(talk_line_editor **edit_p); /* leaves the terminal as it was */

/* Take what has been typed, without waiting for more. Appends each finished line with its newline to lines;
 * TALK_DRAW_BREAK (draw.h) stands in it where pasted text begins a new line. False: the
 * person has ended the input, or the terminal is gone. Ctrl+C gives up a line, and where there is none ends the input.
 */
bool talk_line_editor_read(talk_line_editor *edit, mesh_buf *lines);
/* The line that is being typed: its first character, or NUL if it is empty. */
char talk_line_editor_first(const talk_line_editor *edit);
/* Does the terminal say that another window is used? Many never say so. */
bool talk_line_editor_is_left(const talk_line_editor *edit);
/* Print whole lines above the one that is being typed. */
void talk_line_editor_print(talk_line_editor *edit, const char *text);
/* What stands before the line, and in a line of its own above it, cut to the terminal's width; nothing is drawn for "".
 * Harmless text, copied. */
void talk_line_editor_set_prompt(talk_line_editor *edit, const char *prompt, const char *above);
void talk_line_editor_resized(talk_line_editor *edit); /* after SIGWINCH */
void talk_line_editor_resumed(talk_line_editor *edit); /* after SIGCONT: other programs had the terminal */
void talk_line_editor_finish(talk_line_editor *edit);  /* nothing more is read: Ctrl+C ends the program at once */

#endif

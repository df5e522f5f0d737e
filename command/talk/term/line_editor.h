/* Non-blocking line editor with cursor keys and history. Output can be printed above the input line at any time. This
 * is the only module that uses libedit. */
#ifndef COMMAND_LINE_EDITOR_H
#define COMMAND_LINE_EDITOR_H

#include <stdbool.h>

#include "mesh/base/buf.h"

#define TALK_LINE_EDITOR_HISTORY 500 /* number of lines kept in the history */

typedef struct talk_line_editor talk_line_editor;

/* Tab completion callback. `text` is the input before the cursor. The callback appends the completion to `out`. If
 * there is no unique completion, it appends lines that list the candidates to `choices`. */
typedef void talk_line_editor_complete(void *arg, const char *text, mesh_buf *out, mesh_buf *choices);

/* Creates the editor and takes over stdin and stdout, which must be a terminal. Pressing Page Up submits the borrowed
 * string `page_up` as an input line, without affecting the line being typed. Returns NULL if /dev/null, where libedit's
 * output is discarded, cannot be opened. */
talk_line_editor *talk_line_editor_new(talk_line_editor_complete *complete, const char *page_up, void *arg);
void talk_line_editor_destroy(talk_line_editor **edit_p); /* restores the terminal */

/* Processes the available input without blocking and appends each completed line, with its newline, to lines. Line
 * breaks in pasted text appear as TALK_DRAW_BREAK (draw.h). Ctrl+C discards the current line, or ends the input if the
 * line is empty. Returns false if the user ended the input or the terminal was closed. */
bool talk_line_editor_read(talk_line_editor *edit, mesh_buf *lines);
/* Returns the first character of the line being typed, or NUL if it is empty. */
char talk_line_editor_first(const talk_line_editor *edit);
/* Returns true if the terminal has reported losing focus. Many terminals never report it. */
bool talk_line_editor_lost_focus(const talk_line_editor *edit);
/* Prints complete lines above the input line. */
void talk_line_editor_print(talk_line_editor *edit, const char *text);
/* Sets the prompt and the status line above it. The status line is truncated to the terminal's width and omitted if it
 * is "". Both strings are copied and must already be sanitized. */
void talk_line_editor_set_prompt(talk_line_editor *edit, const char *prompt, const char *above);
void talk_line_editor_resized(talk_line_editor *edit); /* call after SIGWINCH */
/* restores the terminal mode after SIGCONT; call it when the process resumes */
void talk_line_editor_resumed(talk_line_editor *edit);
void talk_line_editor_finish(talk_line_editor *edit); /* call when input has ended; Ctrl+C then exits immediately */

#endif

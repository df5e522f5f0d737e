/* Renders the input line (prompt, text and cursor) and a dimmed status line above it. The functions append terminal
 * output to a buffer and perform no I/O. */
#ifndef COMMAND_DRAW_H
#define COMMAND_DRAW_H

#include <stdbool.h>

#include "mesh/base/buf.h"

/* Marks a line break in the text. It is drawn as a symbol, because the input stays on one line. */
#define TALK_DRAW_BREAK '\v'

typedef struct talk_view { /* all strings are borrowed; the text and the locale are UTF-8 */
    const char *above;     /* status line; "" for none */
    const char *prompt;
    const char *text;
    size_t size, cursor; /* text length and cursor offset, in bytes */
} talk_view;

typedef struct talk_draw { /* state of the screen; zero-initialize it */
    int above_columns;
    unsigned row; /* cursor row, relative to the first row drawn */
} talk_draw;

/* Erases what was drawn last and moves the cursor to where it began. */
void talk_draw_erase(talk_draw *d, mesh_buf *out);
/* Draws the view at the cursor, on a terminal that is `width` columns wide. */
void talk_draw_put(talk_draw *d, const talk_view *view, int width, mesh_buf *out);
/* Updates the screen state after the terminal was resized and has reflowed its contents. */
void talk_draw_resized(talk_draw *d, const talk_view *view, int width);
/* Writes the prompt and text as permanent output and moves the cursor to the next line. */
void talk_draw_finished(const talk_view *view, int width, mesh_buf *out);

/* Returns true if a new glyph starts at byte `at`, so that no terminal combines it with the preceding character. */
bool talk_draw_is_glyph_start(const char *text, size_t size, size_t at);

#endif

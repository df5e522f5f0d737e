/* command/talk/term/draw.h: how the line that a person types looks on a terminal: prompt, text and cursor, and a dim
 * line above them. Appends what has to be written to get there; calls no terminal. */
#ifndef COMMAND_DRAW_H
#define COMMAND_DRAW_H

#include <stdbool.h>

#include "mesh/buf.h"

#define TALK_DRAW_BREAK '\v' /* in a text: here a new line begins; shown as a sign, because the text stays one line */

typedef struct talk_view { /* borrowed; the text is UTF-8, as is the locale */
    const char *above;     /* "": nothing stands there */
    const char *prompt;
    const char *text;
    size_t size, cursor; /* bytes of the text, and before the cursor */
} talk_view;

typedef struct talk_draw { /* what is on the screen; zero-initialise */
    int above_columns;
    unsigned row; /* of the cursor, counted from the first one that was drawn */
} talk_draw;

/* Take off the screen what was drawn last. The cursor is where that began. */
void talk_draw_wipe(talk_draw *d, mesh_buf *out);
/* Draw the view from the cursor on, on a terminal of so many columns. */
void talk_draw_put(talk_draw *d, const talk_view *view, int width, mesh_buf *out);
/* The terminal has another width now, and has let everything flow anew. */
void talk_draw_resized(talk_draw *d, const talk_view *view, int width);
/* Write prompt and text for good; the cursor is below them. */
void talk_draw_finished(const talk_view *view, int width, mesh_buf *out);

/* Does something new begin at this byte, that no terminal joins to what is before? */
bool talk_draw_begins(const char *text, size_t size, size_t at);

#endif

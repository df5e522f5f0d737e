/* Renders the input line of `parley chat` as terminal output. line_editor.c calls it after each change.
 *
 * Terminals disagree on the width of combined characters, so the cursor cannot always be moved by a column count. When
 * the width is uncertain, this module reprints the line up to the editing position, which leaves the cursor there. */
#define _XOPEN_SOURCE 700 /* wcwidth */
#include "command/talk/term/draw.h"

#include <limits.h>
#include <string.h>
#include <wchar.h>

#define JOINER 0x200d
#define JOINER_UTF8 "\xe2\x80\x8d"
#define BREAK_SIGN "\xe2\x86\xb5" /* ↵ */

typedef struct place {
    unsigned row;
    int column;
} place;

bool talk_draw_is_glyph_start(const char *text, size_t size, size_t at)
{
    static const char joiner[] = JOINER_UTF8;
    size_t n = sizeof joiner - 1;
    mbstate_t state = { 0 };
    wchar_t c = 0;
    if (at == 0 || at >= size) {
        return true;
    }
    bool joined = at >= n && memcmp(text + at - n, joiner, n) == 0;
    bool whole = ((unsigned char)text[at] & 0xc0) != 0x80;
    return whole && !joined && mbrtowc(&c, text + at, size - at, &state) <= size - at && wcwidth(c) != 0;
}

/* Returns the width in columns of character c when it follows the character `before`. Emoji linked by a zero-width
 * joiner count as one glyph, which underestimates the width on terminals that draw them separately. That is the safer
 * error: a redraw may leave an old row on the screen, whereas an overestimate could erase other output. */
static int width_after(wchar_t before, wchar_t c)
{
    return before == JOINER || wcwidth(c) < 0 ? 0 : wcwidth(c);
}

/* Appends text to out, with control characters shown as ^X, until `max_rows` rows are full. Returns the resulting
 * cursor position. */
static place put(mesh_buf *out, place at, const char *text, size_t size, int width, unsigned max_rows)
{
    mbstate_t state = { 0 };
    wchar_t c, before = 0;
    for (size_t n; size > 0 && (n = mbrtowc(&c, text, size, &state)) > 0 && n <= size; text += n, size -= n) {
        bool breaks = c == TALK_DRAW_BREAK;
        bool control = (c < ' ' && !breaks) || c == 0x7f;
        int w = control ? 2 : breaks ? 1 : width_after(before, c);
        bool wraps = at.column + w > width;
        if (at.row + wraps >= max_rows) {
            break;
        }
        at = (place){ at.row + wraps, wraps ? w : at.column + w };
        if (control) {
            mesh_buf_printf(out, "^%c", (char)(c ^ 0x40));
        } else {
            mesh_buf_put(out, breaks ? BREAK_SIGN : text, breaks ? sizeof BREAK_SIGN - 1 : n);
        }
        before = c;
    }
    return at;
}

/* If the row is full, moves the cursor to the start of the next row. This is needed because a terminal leaves the
 * cursor in the last column after filling a row. */
static place settle(mesh_buf *out, place at, int width)
{
    if (at.column < width) {
        return at;
    }
    mesh_buf_puts(out, " \r");
    return (place){ at.row + 1, 0 };
}

/* Appends the prompt and the first `size` bytes of the text. */
static place put_line(const talk_view *view, size_t size, int width, mesh_buf *out)
{
    place at = put(out, (place){ 0, 0 }, view->prompt, strlen(view->prompt), width, UINT_MAX);
    return put(out, at, view->text, size, width, UINT_MAX);
}

static void up(unsigned rows, mesh_buf *out)
{
    if (rows > 0) {
        mesh_buf_printf(out, "\x1b[%uA", rows);
    }
}

/* Returns the width of the text in columns if it is all printable ASCII, or -1 if the width depends on the terminal. */
static int sure_width(const char *text, size_t size)
{
    size_t n = 0;
    while (n < size && text[n] >= ' ' && text[n] < 0x7f) {
        n++;
    }
    return n == size && n < INT_MAX ? (int)n : -1;
}

/* Moves the cursor from the end of the line back to the editing position. */
static place put_cursor(const talk_view *view, place end, int width, mesh_buf *out)
{
    size_t at = view->cursor;
    int rest = sure_width(view->text + at, view->size - at);
    if (rest == 0) {
        return end;
    }
    if (rest > 0 && rest <= end.column) {
        mesh_buf_printf(out, "\x1b[%dD", rest);
        return (place){ end.row, end.column - rest };
    }
    while (!talk_draw_is_glyph_start(view->text, view->size, at)) {
        /* Move back to the start of the glyph. The code below reprints the text up to `at`. If `at` were inside a
         * joined emoji, the printed part would replace the whole glyph on the screen. */
        at--;
    }
    up(end.row, out);
    mesh_buf_puts(out, "\r");
    return settle(out, put_line(view, at, width, out), width);
}

void talk_draw_erase(talk_draw *d, mesh_buf *out)
{
    up(d->row, out);
    mesh_buf_puts(out, "\r\x1b[J");
    *d = (talk_draw){ 0 };
}

void talk_draw_put(talk_draw *d, const talk_view *view, int width, mesh_buf *out)
{
    bool has_above = view->above[0] != '\0';
    *d = (talk_draw){ 0 };
    if (has_above) {
        mesh_buf_puts(out, "\x1b[2m"); /* dim */
        d->above_columns = put(out, (place){ 0, 0 }, view->above, strlen(view->above), width - 1, 1).column;
        mesh_buf_puts(out, "\x1b[0m\r\n");
    }
    place end = settle(out, put_line(view, view->size, width, out), width);
    d->row = has_above + put_cursor(view, end, width, out).row;
}

void talk_draw_resized(talk_draw *d, const talk_view *view, int width)
{
    mesh_buf ignored = { 0 };
    d->row = (unsigned)((d->above_columns + width - 1) / width) + put_line(view, view->cursor, width, &ignored).row;
    mesh_buf_fini(&ignored);
}

void talk_draw_finished(const talk_view *view, int width, mesh_buf *out)
{
    (void)put_line(view, view->size, width, out);
    mesh_buf_puts(out, "\r\n");
}

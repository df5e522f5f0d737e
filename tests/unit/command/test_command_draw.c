/* Tests the terminal output that draws and erases the input line. */
#include <locale.h>

#include "command/talk/term/draw.h"
#include "tests/fixtures/fixture.h"

#define FAMILY "\xf0\x9f\x91\xa8\xe2\x80\x8d\xf0\x9f\x91\xa9" /* man, joiner, woman */

static talk_draw drawn;

/* Erases the previous drawing, then draws the line `above` and an input line with `text`. Asserts that the terminal
 * output equals `want`. */
static void draws(const char *above, const char *text, size_t cursor, int width, const char *want)
{
    mesh_buf out = { 0 };
    talk_view view = { .above = above, .prompt = "> ", .text = text, .size = strlen(text), .cursor = cursor };
    talk_draw_erase(&drawn, &out);
    talk_draw_put(&drawn, &view, width, &out);
    mesh_buf_put(&out, "", 1);
    assert_string_equal((const char *)out.data, want);
    mesh_buf_fini(&out);
}

TEST(wrapped_lines_are_drawn_and_erased)
{
    drawn = (talk_draw){ 0 };
    draws("", "abcd", 4, 10, "\r\x1b[J> abcd");
    draws("", "abcdefghijklmn", 14, 10, "\r\x1b[J> abcdefghijklmn");                       /* two rows */
    draws("", "abcdefgh", 8, 10, "\x1b[1A\r\x1b[J> abcdefgh \r");                          /* exactly one row */
    draws("news", "ab", 2, 10, "\x1b[1A\r\x1b[J\x1b[2mnews\x1b[0m\r\n> ab");               /* with a line above */
    draws("news of today", "ab", 2, 10, "\x1b[1A\r\x1b[J\x1b[2mnews of t\x1b[0m\r\n> ab"); /* truncated */
    draws("", "a\x01\v\x7f", 4, 10, "\x1b[1A\r\x1b[J> a^A\xe2\x86\xb5^?");                 /* control characters */
}

TEST(cursor_is_positioned_correctly)
{
    drawn = (talk_draw){ 0 };
    draws("", "abcd", 1, 10, "\r\x1b[J> abcd\x1b[3D");
    draws("", "abcdefghijkl", 1, 10, "\r\x1b[J> abcdefghijkl\x1b[1A\r> a"); /* the cursor is in the upper of two rows */
    assert_int_equal(drawn.row, 0);
    draws("", FAMILY "!", 4, 10, "\r\x1b[J> " FAMILY "!\r> "); /* the cursor is never placed inside an emoji */
    draws("", FAMILY "!", strlen(FAMILY), 10, "\r\x1b[J> " FAMILY "!\x1b[1D");
}

TEST(resize_reflows_the_rows)
{
    talk_view view = { .above = "news of today", .prompt = "> ", .text = "abcdefgh", .size = 8, .cursor = 8 };
    mesh_buf out = { 0 };
    drawn = (talk_draw){ 0 };
    talk_draw_put(&drawn, &view, 40, &out);
    assert_int_equal(drawn.row, 1);
    /* At width 6, the line above (13 columns) needs three rows and the input (10 columns) needs two. */
    talk_draw_resized(&drawn, &view, 6);
    assert_int_equal(drawn.row, 4);
    mesh_buf_fini(&out);
}

TEST(grapheme_cluster_boundaries_are_found)
{
    static const char text[] = "e\xcc\x81" FAMILY "x";
    static const bool begin[] = { true,  false, false, true,  false, false, false, false,
                                  false, false, false, false, false, false, true,  true };
    for (size_t at = 0; at < sizeof begin; at++) {
        assert_int_equal(talk_draw_is_glyph_start(text, sizeof text - 1, at), begin[at]);
    }
}

int main(void)
{
    setlocale(LC_CTYPE, "C.UTF-8");
    return test_run(NULL, NULL);
}

/* Tests the check for plain text, and that truncated text ends at a character boundary. */
#include "mesh/text/utf8.h"
#include "tests/fixtures/fixture.h"

TEST(plain_text_check_sees_every_byte_at_every_position)
{
    uint8_t text[25];
    for (size_t n = 1; n <= sizeof text; n++) {
        for (size_t i = 0; i < n * 256; i++) {
            uint8_t byte = (uint8_t)i;
            memset(text, n % 2 == 0 ? ' ' : 127, n);
            text[i / 256] = byte;
            assert_int_equal(mesh_utf8_is_plain(text, n), byte >= ' ' && byte <= 127);
        }
    }
}

TEST(formatting_truncates_between_characters)
{
    static const char mixed[] = "a\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80z"; /* characters of 1, 2, 3, 4 and 1 bytes */
    static const size_t kept[] = { 0, 1, 1, 3, 3, 3, 6, 6, 6, 6, 10, 11 };
    for (size_t fits = 0; fits < sizeof kept / sizeof *kept; fits++) {
        char to[sizeof mixed];
        mesh_utf8_format(to, fits + 1, "%s", mixed);
        assert_int_equal(strlen(to), kept[fits]);
    }
}

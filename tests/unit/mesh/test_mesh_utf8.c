/* Tests that truncated text ends at a character boundary. */
#include "mesh/utf8.h"
#include "tests/fixtures/fixture.h"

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

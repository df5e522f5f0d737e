/* Tests percent-decoding. */
#include <string.h>

#include "mesh/text/percent.h"
#include "tests/fixtures/test.h"

static char decoded[16];

static bool decode(const char *text, mesh_percent_mode mode, size_t size)
{
    return mesh_percent_decode((mesh_slice){ (const uint8_t *)text, strlen(text) }, mode, decoded, size);
}

TEST(escapes_are_decoded_once_in_either_case)
{
    assert_true(decode("a%2Fb%2f%2541%c3%A9", MESH_PERCENT_URL, sizeof decoded));
    assert_string_equal(decoded, "a/b/%41\xc3\xa9");
}

TEST(plus_is_a_space_only_in_a_form)
{
    assert_true(decode("a+b%2B", MESH_PERCENT_URL, sizeof decoded));
    assert_string_equal(decoded, "a+b+");
    assert_true(decode("a+b%2B", MESH_PERCENT_FORM, sizeof decoded));
    assert_string_equal(decoded, "a b+");
}

TEST(invalid_escape_is_rejected)
{
    static const char *const invalid[] = { "%", "a%4", "%4g", "%g4", "%gg", "%%41", "% 1", "%+1", "%\xc3\xa9" };
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++) {
        assert_false(decode(invalid[i], MESH_PERCENT_FORM, sizeof decoded));
    }
    /* The second digit is outside the slice. */
    assert_false(mesh_percent_decode((mesh_slice){ (const uint8_t *)"%41", 2 }, MESH_PERCENT_URL, decoded, 4));
}

TEST(nul_is_rejected)
{
    assert_false(decode("a%00", MESH_PERCENT_URL, sizeof decoded));
    assert_false(mesh_percent_decode((mesh_slice){ (const uint8_t *)"a\0b", 3 }, MESH_PERCENT_URL, decoded, 4));
}

TEST(result_must_fit_with_its_terminator)
{
    assert_true(decode("a%62c", MESH_PERCENT_URL, 4));
    assert_string_equal(decoded, "abc");
    assert_false(decode("a%62c", MESH_PERCENT_URL, 3));
    assert_true(decode("", MESH_PERCENT_URL, 1));
    assert_string_equal(decoded, "");
}

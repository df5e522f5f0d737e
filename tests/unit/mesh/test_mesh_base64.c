/* Tests that base64 is decoded in both alphabets, with or without padding. */
#include "mesh/text/base64.h"
#include "tests/fixtures/fixture.h"

TEST(every_variant_decodes_to_the_same_bytes)
{
    static const char *const variants[] = { "+/8=", "+/8", "-_8=", "-_8" };
    for (size_t i = 0; i < sizeof variants / sizeof *variants; i++) {
        uint8_t bytes[2];
        size_t n = 0;
        assert_true(mesh_base64_decode(variants[i], strlen(variants[i]), bytes, sizeof bytes, &n));
        assert_int_equal(n, 2);
        assert_memory_equal(bytes, "\xfb\xff", 2);
    }
}

TEST(invalid_or_oversized_text_is_rejected)
{
    static const char *const invalid[] = { "A", "AA=A", "A!AA", "AAAAAA" };
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++) {
        uint8_t bytes[3];
        size_t n;
        assert_false(mesh_base64_decode(invalid[i], strlen(invalid[i]), bytes, sizeof bytes, &n));
    }
}

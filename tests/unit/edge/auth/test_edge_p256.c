/* Tests the validation of P-256 public keys. */
#include <openssl/err.h>
#include <sodium.h>
#include <string.h>

#include "edge/auth/p256.h"
#include "tests/fixtures/test.h"

/* The base point and the prime of the curve (FIPS 186-4, D.1.2.3). */
#define X "6b17d1f2e12c4247f8bce6e563a440f277037d812deb33a0f4a13945d898c296"
#define Y "4fe342e2fe1a7f9b8ee7eb4a7c0f9e162bce33576b315ececbb6406837bf51f5"
#define PRIME "ffffffff00000001000000000000000000000000ffffffffffffffffffffffff"
#define ZERO "0000000000000000000000000000000000000000000000000000000000000000"
#define Y_AT_ZERO "66485c780e2f83d72433bd5d84a06bb6541c2af31dae871728bf856a174f93f4"

static bool is_point(const char *hex)
{
    uint8_t bytes[EDGE_P256_POINT + 1];
    size_t size;
    assert_int_equal(sodium_hex2bin(bytes, sizeof bytes, hex, strlen(hex), NULL, &size, NULL), 0);
    return edge_p256_is_point((mesh_slice){ bytes, size });
}

TEST(point_on_the_curve_is_accepted)
{
    assert_true(is_point("04" X Y));
    assert_true(is_point("04" ZERO Y_AT_ZERO));
}

TEST(point_off_the_curve_is_rejected_and_leaves_no_openssl_error)
{
    assert_false(is_point("04" Y X));
    assert_false(is_point("04" ZERO ZERO));
    assert_int_equal(ERR_peek_error(), 0);
}

TEST(coordinate_that_is_not_reduced_is_rejected)
{
    assert_false(is_point("04" PRIME Y_AT_ZERO));
}

TEST(other_encodings_are_rejected)
{
    assert_false(is_point(""));
    assert_false(is_point("00"));     /* infinity */
    assert_false(is_point("03" X));   /* compressed */
    assert_false(is_point("07" X Y)); /* hybrid */
    assert_false(is_point("04" X));
    assert_false(is_point("04" X Y "00"));
}

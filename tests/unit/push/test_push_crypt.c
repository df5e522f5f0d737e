/* Tests Web Push encryption against the example in RFC 8291. tests/push/web.test.mjs decrypts the output with another
 * library. */
#include <sodium.h>

#include "push/crypt.h"
#include "tests/fixtures/fixture.h"

static size_t decode(const char *from, uint8_t *to, size_t size)
{
    size_t n;
    assert_int_equal(
        sodium_base642bin(to, size, from, strlen(from), NULL, &n, NULL, sodium_base64_VARIANT_URLSAFE_NO_PADDING), 0);
    return n;
}

/* RFC 8291, section 5 and appendix A. */
TEST(encryption_matches_the_rfc_example)
{
    uint8_t receiver[PUSH_POINT], auth[PUSH_AUTH], salt[PUSH_SALT], secret[PUSH_SECRET], point[PUSH_POINT];
    uint8_t expected[200];
    push_pair *own;
    mesh_buf out = { 0 };
    (void)state;
    decode("BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4", receiver,
           sizeof receiver);
    decode("BTBZMqHH6r4Tts7J_aSIgg", auth, sizeof auth);
    decode("DGv6ra1nlYgDCS1FRnbzlw", salt, sizeof salt);
    decode("yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw", secret, sizeof secret);
    decode("BP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A8", point,
           sizeof point);
    size_t n = decode("DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27ml"
                      "mlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A_yl95bQpu6cVPT"
                      "pK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN",
                      expected, sizeof expected);
    assert_int_equal(push_crypt_pair_load(secret, point, &own), MESH_OK);
    const push_seal seal = { receiver, auth, own, salt };
    mesh_slice message = text("When I grow up, I want to be a watermelon");
    assert_int_equal(push_crypt_seal(&seal, message, message.size, &out), MESH_OK);
    assert_int_equal(out.size, n);
    assert_memory_equal(out.data, expected, n);
    push_crypt_pair_destroy(&own);
    mesh_buf_fini(&out);
}

TEST(oversized_message_and_invalid_key_are_rejected)
{
    uint8_t point[PUSH_POINT], auth[PUSH_AUTH] = { 0 }, salt[PUSH_SALT] = { 0 };
    mesh_buf out = { 0 };
    push_pair *own = push_crypt_pair_new();
    push_crypt_pair_point(own, point);
    const push_seal seal = { point, auth, own, salt };
    assert_int_equal(push_crypt_seal(&seal, text("abc"), 2, &out), MESH_TOO_BIG);
    assert_int_equal(push_crypt_seal(&seal, text("abc"), PUSH_RECORD - PUSH_SEAL_OVERHEAD + 1, &out), MESH_TOO_BIG);
    assert_int_equal(push_crypt_seal(&seal, text("abc"), PUSH_RECORD - PUSH_SEAL_OVERHEAD, &out), MESH_OK);
    assert_int_equal(out.size, PUSH_RECORD);
    point[40] ^= 1; /* not on the curve */
    assert_int_equal(push_crypt_seal(&seal, text("abc"), 100, &out), MESH_MALFORMED);
    memset(point, 0, sizeof point);
    assert_int_equal(push_crypt_seal(&seal, text("abc"), 100, &out), MESH_MALFORMED);
    assert_int_equal(out.size, PUSH_RECORD);
    push_crypt_pair_destroy(&own);
    mesh_buf_fini(&out);
}

TEST(key_pair_round_trips_through_pem)
{
    uint8_t written[PUSH_POINT], read[PUSH_POINT];
    mesh_buf pem = { 0 };
    push_pair *pair = push_crypt_pair_new(), *again;
    push_crypt_pair_write(pair, &pem);
    push_crypt_pair_point(pair, written);
    push_crypt_pair_destroy(&pair);
    assert_int_equal(push_crypt_pair_read(mesh_buf_slice(&pem), &again), MESH_OK);
    push_crypt_pair_point(again, read);
    assert_memory_equal(written, read, PUSH_POINT);
    push_crypt_pair_destroy(&again);
    assert_int_equal(push_crypt_pair_read((mesh_slice){ pem.data, 60 }, &again), MESH_MALFORMED);
    mesh_buf_fini(&pem);
}

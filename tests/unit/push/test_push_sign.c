/* Tests the format of the JWTs for push services. The mock services of tests/push verify their signatures. */
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>
#include <stdlib.h>

#include "mesh/text/base64.h"
#include "push/crypt.h"
#include "push/sign.h"
#include "tests/fixtures/test.h"

static mesh_err sign(push_sign_algorithm algorithm, const EVP_PKEY *key, const push_claims *claims, char **token_p)
{
    mesh_buf pem = { 0 };
    push_crypt_pair_write(key, &pem);
    mesh_buf_put(&pem, "", 1);
    const mesh_err err = push_sign(algorithm, (const char *)pem.data, claims, token_p);
    mesh_buf_fini(&pem);
    return err;
}

static void expect_part(const char *part, const char *json)
{
    char text[128] = "";
    size_t size;
    assert_true(mesh_base64_decode(part, strcspn(part, "."), (uint8_t *)text, sizeof text - 1, &size));
    assert_string_equal(text, json);
}

TEST(absent_claims_are_omitted)
{
    EVP_PKEY *key = push_crypt_pair_new();
    char *token;
    assert_int_equal(sign(PUSH_ES256, key, &(push_claims){ .kid = "K", .iss = "team", .iat = 7 }, &token), MESH_OK);
    expect_part(token, "{\"alg\":\"ES256\",\"kid\":\"K\",\"typ\":\"JWT\"}");
    expect_part(strchr(token, '.') + 1, "{\"iat\":7,\"iss\":\"team\"}");
    free(token);
    EVP_PKEY_free(key);
}

/* In one of 128 signatures, one of the two numbers starts with a zero byte, which DER omits. */
TEST(es256_signature_keeps_leading_zeros)
{
    EVP_PKEY *key = push_crypt_pair_new();
    uint8_t signature[64];
    do {
        char *token;
        size_t size;
        assert_int_equal(sign(PUSH_ES256, key, &(push_claims){ .iat = 1 }, &token), MESH_OK);
        const char *text = strrchr(token, '.') + 1;
        assert_true(mesh_base64_decode(text, strlen(text), signature, sizeof signature, &size));
        assert_int_equal(size, sizeof signature);
        free(token);
    } while (signature[0] != 0 && signature[32] != 0);
    EVP_PKEY_free(key);
}

TEST(unsuitable_keys_and_invalid_text_are_rejected)
{
    EVP_PKEY *p256 = push_crypt_pair_new(), *p384 = EVP_EC_gen("P-384"), *rsa = EVP_RSA_gen(1024);
    const push_claims claims = { .iat = 1 };
    char *token = NULL;
    assert_int_equal(sign(PUSH_ES256, p384, &claims, &token), MESH_MALFORMED);
    assert_int_equal(sign(PUSH_ES256, rsa, &claims, &token), MESH_MALFORMED);
    assert_int_equal(sign(PUSH_RS256, p256, &claims, &token), MESH_MALFORMED);
    assert_int_equal(push_sign(PUSH_RS256, "no key", &claims, &token), MESH_MALFORMED);
    assert_int_equal(sign(PUSH_ES256, p256, &(push_claims){ .kid = "\xff" }, &token), MESH_MALFORMED);
    assert_int_equal(sign(PUSH_ES256, p256, &(push_claims){ .iss = "\xff", .iat = 1 }, &token), MESH_MALFORMED);
    assert_null(token);
    EVP_PKEY_free(p256);
    EVP_PKEY_free(p384);
    EVP_PKEY_free(rsa);
}

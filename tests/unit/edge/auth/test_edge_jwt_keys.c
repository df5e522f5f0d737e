/* Tests JWT keys: JWKS parsing, each algorithm, and the selection of the key for a token. */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>
#include <unistd.h>

#include "edge/auth/jwks.h"
#include "edge/auth/jwt.h"
#include "tests/fixtures/test.h"

#define NOW INT64_C(1800000000)

/* ---- a public key of each type and a token for ann, generated with jose 6.2.1 ---- */

#define RSA                                                                                                            \
    "{\"kty\":\"RSA\",\"n\":\"36HTkZo1vH7kLk3eaIYkoizOektZDWOcoA75QxGEMttsgcS4eqSXgt6q6LlaaN_nAIesL0LPkD4xD_9Xgh"      \
    "AZdWihif9gRxiQKYjLdWaBDVW9-v12v7Cok0EptAbuBMpOzIvj4Q1HfA4Z4DrNBiuwWohUgCW9HRdhkNH_AnxD1sTo8k672QNDkl"             \
    "RVMprTnZJGi_Omu1RrySw3Aqht1kyPOtg32KsiDwJgod7VhjW4dC_jnnS1jnP_KAg8i4TUBHUWDr5SKsGnmFIlxqrCH0b_3BCIsO"             \
    "aPpnM3A3O6hMuGfE8siE2na0L1QNGSYBYk_PlD8NINfBoUA20eMKwffDv2-Q\",\"e\":\"AQAB\",\"kid\":\"RS256-1\"}"
#define P256                                                                                                           \
    "{\"kty\":\"EC\",\"x\":\"eWA6x5zlKm1uBxgK7lZAFx4nmwd2H8wlc-LuSW0uuFA\",\"y\":\"x5lIj613_EB5utjJYbckCMUbS3LH-XpIY"  \
    "pd7AObagnE\",\"crv\":\"P-256\",\"kid\":\"ES256-1\"}"
#define ED25519                                                                                                        \
    "{\"crv\":\"Ed25519\",\"x\":\"eAPHGs5ZvQ8aaz0xjQtCdDaHbg0mk7uOdj5jH4RdGVI\",\"kty\":\"OKP\",\"kid\":\"EdDSA-1\"}"
static const char rsa_token[] =
    "eyJhbGciOiJSUzI1NiIsImtpZCI6IlJTMjU2LTEifQ.eyJzdWIiOiJhbm4iLCJleHAiOjE4MDAwMDM2MDB9.bdMpNnBUQaia6GHt"
    "aShwOUum92nYw2lKOUbeGObX1RB-534Qsqku4es96qcOudOck7eC-v1hENFHh6KopFP5rmJ1YDLwboA5YvUXiCiIMp7SjP_2Mzeb"
    "BUmN60utSolyTuOnuN30qpqoyv3glBtA_LlEsbEHFAOFY5urmGuhHmsOi7xCwtha4s2gMk1Ws2His1ToFd3vu9BvxbcRW0yWdtfv"
    "3odVH3w4DxlLv4dSNqeyYaLoeGoNU-vAWhPW8OKSaE--KGPj8IX7WsAsQhiiIB7AzpjMVueo5mekQOqhAq6dj098dwkBRCBD7Xhk"
    "t79EKNB6kIAa3iYOewS9Kie__w";
static const char p256_token[] =
    "eyJhbGciOiJFUzI1NiIsImtpZCI6IkVTMjU2LTEifQ.eyJzdWIiOiJhbm4iLCJleHAiOjE4MDAwMDM2MDB9.Jf0Xbhteq0Bp_ZPy"
    "tHI8DGe-8-It1wZMcG6wQ1Z_ACqvE_MS6OhFDEveBMbYfkVNVjY_OZrTgx8WpJNWSofSKg";
static const char ed25519_token[] =
    "eyJhbGciOiJFZERTQSIsImtpZCI6IkVkRFNBLTEifQ.eyJzdWIiOiJhbm4iLCJleHAiOjE4MDAwMDM2MDB9.eZD9X2WEmXuw_O2C"
    "7d0zInRgpgSchAw8VMM84STBHWsPOC_rI1VO6ykZd9aaLxgFvOlDRP-xjfBIXr1Xj5SlDw";

static const char secret[] = "0123456789abcdef0123456789abcdef"; /* SECRET is its base64url form */
#define SECRET "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY"
static const char other_secret[] = "fedcba9876543210fedcba9876543210";
#define OTHER_SECRET "ZmVkY2JhOTg3NjU0MzIxMGZlZGNiYTk4NzY1NDMyMTA"

static edge_jwt_keys *read_set(const char *text)
{
    edge_jwt_keys *keys = edge_jwt_keys_new();
    edge_jwks_found found;
    mesh_err err = edge_jwks_read((mesh_slice){ (const uint8_t *)text, strlen(text) }, keys, &found);
    assert_int_equal(err, MESH_OK);
    assert_int_equal(found.added, edge_jwt_keys_count(keys));
    return keys;
}

static const char *issuer = "", *user_claim = "sub";

static const char *reason_of(const edge_jwt_keys *keys, const char *token)
{
    const edge_jwt_rules rules = { keys, "*", 60, false, issuer, user_claim, "name", "rights" };
    edge_jwt_claims found;
    edge_jwt_reason reason;
    if (edge_jwt_check(&rules, token, NOW * 1000, &found, &reason) == MESH_OK) {
        assert_string_equal(found.user, "ann");
        return "good";
    }
    return edge_jwt_refusal_get(reason)->name;
}

/* The claims that sign() uses. */
static const char *claims = "{\"sub\":\"ann\",\"exp\":1800000100}";

static char *sign(const char *header, const void *key, size_t size)
{
    enum { PLAIN = sodium_base64_VARIANT_URLSAFE_NO_PADDING };
    char *token = calloc(1, 1024);
    assert_non_null(token);
    sodium_bin2base64(token, 400, (const uint8_t *)header, strlen(header), PLAIN);
    strcat(token, ".");
    size_t n = strlen(token);
    sodium_bin2base64(token + n, 400, (const uint8_t *)claims, strlen(claims), PLAIN);
    crypto_auth_hmacsha256_state state;
    uint8_t mac[crypto_auth_hmacsha256_BYTES];
    crypto_auth_hmacsha256_init(&state, key, size);
    crypto_auth_hmacsha256_update(&state, (const uint8_t *)token, strlen(token));
    crypto_auth_hmacsha256_final(&state, mac);
    strcat(token, ".");
    n = strlen(token);
    sodium_bin2base64(token + n, 100, mac, sizeof mac, PLAIN);
    return token;
}

static void assert_signed(const edge_jwt_keys *keys, const char *header, const char *key, const char *reason)
{
    char *token = sign(header, key, strlen(key));
    print_message("%s\n", header);
    assert_string_equal(reason_of(keys, token), reason);
    free(token);
}

TEST(each_algorithm_verifies_only_its_own_tokens)
{
    static const struct {
        const char *set;
        const char *token;
        const char *others[2];
    } rows[] = {
        { "{\"keys\":[" RSA "]}", rsa_token, { p256_token, ed25519_token } },
        { "{\"keys\":[" P256 "]}", p256_token, { rsa_token, ed25519_token } },
        { "{\"keys\":[" ED25519 "]}", ed25519_token, { rsa_token, p256_token } },
    };
    edge_jwt_keys *all = read_set("{\"keys\":[" ED25519 "," RSA "," P256 "]}");
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        edge_jwt_keys *one = read_set(rows[i].set);
        assert_string_equal(reason_of(all, rows[i].token), "good");
        assert_string_equal(reason_of(one, rows[i].token), "good");
        assert_string_equal(reason_of(one, rows[i].others[0]), "algorithm");
        assert_string_equal(reason_of(one, rows[i].others[1]), "algorithm");
        char *forged = strdup(rows[i].token); /* tamper with the subject */
        char *claim = strchr(forged, '.') + 12;
        *claim = *claim == 'A' ? 'B' : 'A';
        assert_string_not_equal(reason_of(one, forged), "good");
        strcpy(strrchr(forged, '.'), ".AAAA");
        assert_string_equal(reason_of(one, forged), "signature");
        free(forged);
        edge_jwt_keys_destroy(&one);
    }
    edge_jwt_keys_destroy(&all);
}

/* RFC 8725, section 2.1: a verifier that trusts the algorithm named in the token can be tricked into using a public key
 * as an HMAC secret, or into accepting an unsigned token. */
TEST(algorithm_confusion_is_rejected)
{
    edge_jwt_keys *keys = read_set("{\"keys\":[" RSA "," P256 "," ED25519 "]}");
    static const char *headers[] = { "{\"alg\":\"HS256\"}", "{\"alg\":\"HS256\",\"kid\":\"RS256-1\"}",
                                     "{\"alg\":\"none\"}",  "{\"alg\":\"\"}",
                                     "{\"alg\":\"hs256\"}", "{\"alg\":\"PS256\"}",
                                     "{\"alg\":5}",         "{}" };
    static const char *public[] = { RSA, P256, ED25519, "" };
    for (size_t i = 0; i < sizeof headers / sizeof *headers; i++) {
        for (size_t j = 0; j < sizeof public / sizeof *public; j++) {
            assert_signed(keys, headers[i], public[j], "algorithm");
        }
    }
    assert_signed(keys, "{\"alg\":\"RS256\"}", RSA, "signature");
    edge_jwt_keys_destroy(&keys);
}

TEST(kid_selects_the_key)
{
    edge_jwt_keys *keys = read_set("{\"keys\":[{\"kty\":\"oct\",\"kid\":\"new\",\"k\":\"" SECRET "\"},"
                                   "{\"kty\":\"oct\",\"kid\":\"old\",\"alg\":\"HS256\",\"k\":\"" OTHER_SECRET "\"}]}");
    assert_signed(keys, "{\"alg\":\"HS256\",\"kid\":\"new\"}", secret, "good");
    assert_signed(keys, "{\"alg\":\"HS256\",\"kid\":\"old\"}", other_secret, "good");
    assert_signed(keys, "{\"alg\":\"HS256\"}", secret, "good"); /* without a kid, every key is tried */
    assert_signed(keys, "{\"alg\":\"HS256\"}", other_secret, "good");
    assert_signed(keys, "{\"alg\":\"HS256\",\"kid\":\"old\"}", secret, "signature"); /* the kid of another key */
    assert_signed(keys, "{\"alg\":\"HS256\",\"kid\":\"older\"}", secret, "kid");
    assert_signed(keys, "{\"alg\":\"HS256\",\"kid\":7}", secret, "kid");
    assert_signed(keys, "{\"alg\":\"HS256\",\"kid\":\"new\"}", "", "signature");
    edge_jwt_keys_destroy(&keys);
    /* The key from token.key has no kid and matches every kid. */
    keys = edge_jwt_keys_of_text((mesh_slice){ (const uint8_t *)secret, strlen(secret) });
    assert_signed(keys, "{\"alg\":\"HS256\",\"kid\":\"any\"}", secret, "good");
    assert_signed(keys, "{\"alg\":\"HS256\",\"kid\":\"any\"}", other_secret, "signature");
    edge_jwt_keys_destroy(&keys);
}

TEST(typ_must_be_a_login_token_type)
{
    edge_jwt_keys *keys = edge_jwt_keys_of_text((mesh_slice){ (const uint8_t *)secret, strlen(secret) });
    static const char *good[] = { "JWT", "jwt", "at+jwt", "application/at+JWT" };
    static const char *bad[] = { "logout+jwt", "dpop+jwt", "", "application/", "JWTs" };
    char header[80];
    for (size_t i = 0; i < sizeof good / sizeof *good; i++) {
        snprintf(header, sizeof header, "{\"alg\":\"HS256\",\"typ\":\"%s\"}", good[i]);
        assert_signed(keys, header, secret, "good");
    }
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        snprintf(header, sizeof header, "{\"alg\":\"HS256\",\"typ\":\"%s\"}", bad[i]);
        assert_signed(keys, header, secret, "typ");
    }
    assert_signed(keys, "{\"alg\":\"HS256\",\"typ\":1}", secret, "typ");
    edge_jwt_keys_destroy(&keys);
}

/* The settings edge.token_issuer and edge.token_user_claim apply only to JWKS keys, so tokens signed with the server's
 * own key stay valid. */
TEST(issuer_and_user_claim_apply_only_to_jwks_keys)
{
    edge_jwt_keys *set = read_set("{\"keys\":[{\"kty\":\"oct\",\"k\":\"" SECRET "\"}]}");
    edge_jwt_keys *text = edge_jwt_keys_of_text((mesh_slice){ (const uint8_t *)secret, strlen(secret) });
    static const struct {
        const char *claims;
        const char *of_set, *of_text;
    } rows[] = {
        { "{\"iss\":\"id.example\",\"uid\":\"ann\",\"exp\":1800000100}", "good", "sub" },
        { "{\"iss\":\"other\",\"uid\":\"ann\",\"sub\":\"ann\",\"exp\":1800000100}", "good", "good" },
        { "{\"iss\":\"else\",\"uid\":\"ann\",\"sub\":\"ann\",\"exp\":1800000100}", "iss", "good" },
        { "{\"iss\":[\"other\"],\"uid\":\"ann\",\"sub\":\"ann\",\"exp\":1800000100}", "iss", "good" },
        { "{\"iss\":\"\",\"uid\":\"ann\",\"sub\":\"ann\",\"exp\":1800000100}", "iss", "good" },
        { "{\"uid\":\"ann\",\"sub\":\"ann\",\"exp\":1800000100}", "iss", "good" },
        { "{\"iss\":\"other\",\"sub\":\"ann\",\"exp\":1800000100}", "sub", "good" },
    };
    issuer = "id.example other";
    user_claim = "uid";
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        claims = rows[i].claims;
        print_message("%s\n", claims);
        assert_signed(set, "{\"alg\":\"HS256\"}", secret, rows[i].of_set);
        assert_signed(text, "{\"alg\":\"HS256\"}", secret, rows[i].of_text);
    }
    issuer = "";
    user_claim = "sub";
    claims = "{\"sub\":\"ann\",\"exp\":1800000100}";
    edge_jwt_keys_destroy(&set);
    edge_jwt_keys_destroy(&text);
}

TEST(invalid_key_sets_are_rejected)
{
    static const struct {
        const char *text;
        const char *why;
    } rows[] = {
        { "", "invalid JSON at line 1, column 0" },
        { "-----BEGIN PUBLIC KEY-----", "invalid JSON at line 1, column 1" },
        { "{\"keys\":[],\"keys\":[]}", "invalid JSON at line 1, column 17" },
        { "[]", "the key list is missing: expected {\"keys\":[...]}" },
        { "{\"kty\":\"oct\",\"k\":\"" SECRET "\"}", "the key list is missing: expected {\"keys\":[...]}" },
        { "{\"keys\":{}}", "the key list is missing: expected {\"keys\":[...]}" },
        { "{\"keys\":[]}", "the list of keys is empty" },
        { "{\"keys\":[null]}", "key 1: not for RS256, ES256, EdDSA or HS256" },
        { "{\"keys\":[{\"kty\":\"oct\",\"k\":\"\"}]}", "key 1: invalid or too short" },
        { "{\"keys\":[{\"kty\":\"oct\"}]}", "key 1: invalid or too short" },
        { "{\"keys\":[{\"kty\":\"oct\",\"k\":\"c2hvcnQ\"}]}", "key 1: invalid or too short" },
        { "{\"keys\":[{\"kty\":\"oct\",\"k\":\"" SECRET "!\"}]}", "key 1: invalid or too short" },
        { "{\"keys\":[{\"kty\":\"oct\",\"alg\":\"HS512\",\"k\":\"" SECRET "\"}]}",
          "key 1: not for RS256, ES256, EdDSA or HS256" },
        { "{\"keys\":[{\"kty\":\"oct\",\"use\":\"enc\",\"k\":\"" SECRET "\"}]}",
          "key 1: not for RS256, ES256, EdDSA or HS256" },
        { "{\"keys\":[{\"kty\":\"RSA\",\"e\":\"AQAB\",\"n\":\"" SECRET "\"}]}", "key 1: invalid or too short" },
        { "{\"keys\":[{\"kty\":\"EC\",\"crv\":\"P-384\",\"x\":\"AA\",\"y\":\"AA\"}]}",
          "key 1: not for RS256, ES256, EdDSA or HS256" },
        { "{\"keys\":[{\"kty\":\"EC\",\"crv\":\"P-256\",\"x\":\"" SECRET "\",\"y\":\"" SECRET
          "\"}]}", /* off the curve */
          "key 1: invalid or too short" },
        { "{\"keys\":[{\"kty\":\"OKP\",\"crv\":\"Ed25519\",\"x\":\"AA\"}]}", "key 1: invalid or too short" },
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        edge_jwt_keys *keys = edge_jwt_keys_new();
        edge_jwks_found found;
        print_message("%s\n", rows[i].text);
        mesh_slice text = { (const uint8_t *)rows[i].text, strlen(rows[i].text) };
        assert_int_equal(edge_jwks_read(text, keys, &found), MESH_MALFORMED);
        assert_string_equal(found.why, rows[i].why);
        assert_int_equal(edge_jwt_keys_count(keys), 0);
        edge_jwt_keys_destroy(&keys);
    }
}

TEST(unsupported_keys_are_skipped)
{
    static const char text[] = "{\"keys\":[{\"kty\":\"AKP\",\"alg\":\"ML-DSA-44\"}," P256 ",{\"kty\":\"oct\"}]}";
    edge_jwt_keys *keys = edge_jwt_keys_new();
    edge_jwks_found found;
    assert_int_equal(edge_jwks_read((mesh_slice){ (const uint8_t *)text, sizeof text - 1 }, keys, &found), MESH_OK);
    assert_int_equal(found.added, 1);
    assert_int_equal(found.skipped, 2);
    assert_false(found.secret);
    assert_string_equal(found.why, "key 3: invalid or too short");
    assert_string_equal(reason_of(keys, p256_token), "good");
    edge_jwt_keys_destroy(&keys);
}

TEST(key_count_and_sizes_are_limited)
{
    for (int n = EDGE_JWT_KEYS_MAX; n <= EDGE_JWT_KEYS_MAX + 1; n++) {
        mesh_buf text = { 0 };
        mesh_buf_puts(&text, "{\"keys\":[" P256);
        for (int i = 1; i < n; i++) {
            mesh_buf_puts(&text, "," P256);
        }
        mesh_buf_puts(&text, "]}");
        edge_jwt_keys *keys = edge_jwt_keys_new();
        edge_jwks_found found;
        assert_int_equal(edge_jwks_read(mesh_buf_slice(&text), keys, &found),
                         n > EDGE_JWT_KEYS_MAX ? MESH_FULL : MESH_OK);
        edge_jwt_keys_destroy(&keys);
        mesh_buf_fini(&text);
    }
    char kid[EDGE_JWT_KEYS_KID_MAX + 2];
    memset(kid, 'k', sizeof kid);
    kid[EDGE_JWT_KEYS_KID_MAX + 1] = '\0';
    edge_jwt_keys *keys = edge_jwt_keys_new();
    mesh_slice bytes = { (const uint8_t *)secret, EDGE_JWT_KEYS_SECRET_MIN };
    assert_int_equal(edge_jwt_keys_add_secret(keys, kid, bytes), MESH_MALFORMED);
    assert_int_equal(edge_jwt_keys_add_secret(keys, kid + 1, bytes), MESH_OK);
    bytes.size--;
    assert_int_equal(edge_jwt_keys_add_secret(keys, kid + 1, bytes), MESH_MALFORMED);
    edge_jwt_keys_destroy(&keys);
}

/* If token.key held a public key, the edge would use it as an HMAC secret, and anyone could sign valid tokens. */
TEST(token_key_file_must_hold_a_secret)
{
    static const struct {
        const char *text;
        mesh_err err;
    } rows[] = {
        { "0123456789abcdef0123456789abcdef\n", MESH_OK },
        { "0123456789abcdef0123456789abcde\n", MESH_MALFORMED },
        { "", MESH_MALFORMED },
        { "-----BEGIN PUBLIC KEY-----\nMCowBQYDK2VwAyEA\n-----END PUBLIC KEY-----\n", MESH_UNSUPPORTED },
        { "-----BEGIN CERTIFICATE-----\nMCowBQYDK2VwAyEA\n-----END CERTIFICATE-----\n", MESH_UNSUPPORTED },
        { "{\"keys\":[" ED25519 "]}", MESH_UNSUPPORTED },
    };
    char path[] = "/tmp/parley-key-XXXXXX";
    int fd = mkstemp(path);
    assert_true(fd >= 0);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        mesh_buf key = { 0 };
        assert_int_equal(ftruncate(fd, 0), 0);
        assert_int_equal(pwrite(fd, rows[i].text, strlen(rows[i].text), 0), strlen(rows[i].text));
        print_message("%s\n", rows[i].text);
        assert_int_equal(edge_jwt_read_key(path, &key), rows[i].err);
        assert_int_equal(key.size, rows[i].err == MESH_OK ? 32 : 0);
        mesh_buf_fini(&key);
    }
    close(fd);
    unlink(path);
}

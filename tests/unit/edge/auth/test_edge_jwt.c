/* Tests JWT validation: accepted tokens and all the reasons for rejection. */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/hmac.h>
#include <sodium.h>

#include "edge/auth/jwt.h"
#include "edge/common/unicode.h"
#include "mesh/text/jwt.h"
#include "mesh/wire/fault.h"
#include "tests/fixtures/test.h"

static const mesh_slice key = { (const uint8_t *)"0123456789abcdef0123456789abcdef", 32 };
#define NOW INT64_C(1800000000)

/* Signs arbitrary claims. `digest` is NULL for an empty signature. The caller frees the token. */
static char *sign_as(const char *alg, const EVP_MD *digest, const char *claims)
{
    json_t *header = json_pack("{s:s, s:s}", "alg", alg, "typ", "JWT"), *body = json_loads(claims, 0, NULL);
    assert_non_null(body);
    mesh_buf token = { 0 };
    mesh_jwt_begin(header, body, &token);
    json_decref(header);
    json_decref(body);
    uint8_t mac[EVP_MAX_MD_SIZE] = { 0 };
    unsigned size = 0;
    if (digest != NULL) {
        assert_non_null(HMAC(digest, key.data, (int)key.size, token.data, token.size, mac, &size));
    }
    return mesh_jwt_finish(&token, (mesh_slice){ mac, size });
}

static char *sign(const char *claims)
{
    return sign_as("HS256", EVP_sha256(), claims);
}

static const char *audience = "parley chat.example";

static edge_jwt_reason reason_of(const char *token, int64_t now, edge_jwt_claims *out)
{
    edge_jwt_keys *keys = edge_jwt_keys_of_text(key);
    const edge_jwt_rules rules = { .keys = keys, .audience = audience, .skew_s = 60 };
    edge_jwt_reason reason = EDGE_JWT_REASONS;
    edge_jwt_claims before;
    memset(out, 0x5a, sizeof *out);
    before = *out;
    mesh_err err = edge_jwt_check(&rules, token, now * 1000, out, &reason);
    assert_int_equal(err, reason == EDGE_JWT_GOOD ? MESH_OK : MESH_DENIED);
    if (err != MESH_OK) {
        assert_memory_equal(&before, out, sizeof before);
    }
    edge_jwt_keys_destroy(&keys);
    return reason;
}

static uint32_t check(const char *token, int64_t now, edge_jwt_claims *out)
{
    edge_jwt_reason reason = reason_of(token, now, out);
    return reason == EDGE_JWT_GOOD ? FAULT_NONE : edge_jwt_refusal_get(reason)->fault;
}

static uint32_t check_claims(const char *claims, edge_jwt_claims *out)
{
    char *token = sign(claims);
    uint32_t fault = check(token, NOW, out);
    free(token);
    return fault;
}

TEST(created_tokens_are_valid)
{
    edge_jwt_claims c;
    char *token = edge_jwt_create(key, "alice", NULL, NULL, NOW, 3600);
    assert_int_equal(check(token, NOW, &c), FAULT_NONE);
    assert_string_equal(c.user, "alice");
    assert_string_equal(c.tenant, "default");
    assert_string_equal(c.name, "");
    assert_int_equal(c.exp_ms, (NOW + 3600) * 1000);
    free(token);
    token = edge_jwt_create(key, "bob", "acme",
                            "B\xc3\xb6"
                            "b",
                            NOW, 60);
    assert_int_equal(check(token, NOW, &c), FAULT_NONE);
    assert_string_equal(c.tenant, "acme");
    assert_string_equal(c.name, "B\xc3\xb6"
                                "b");
    free(token);
}

TEST(whitespace_around_a_token_is_ignored)
{
    edge_jwt_claims c;
    char copied[512];
    char *token = edge_jwt_create(key, "alice", NULL, NULL, NOW, 3600);
    snprintf(copied, sizeof copied, " %s\r\n", token);
    assert_int_equal(reason_of(copied, NOW, &c), EDGE_JWT_GOOD);
    snprintf(copied, sizeof copied, "%s x", token);
    assert_int_equal(reason_of(copied, NOW, &c), EDGE_JWT_MALFORMED);
    assert_int_equal(reason_of(" \n", NOW, &c), EDGE_JWT_MALFORMED);
    free(token);
}

TEST(exp_and_nbf_are_enforced_with_clock_skew)
{
    edge_jwt_claims c;
    char *token = edge_jwt_create(key, "alice", NULL, NULL, NOW, 100);
    assert_int_equal(check(token, NOW + 159, &c), FAULT_NONE);
    assert_int_equal(check(token, NOW + 160, &c), FAULT_TOKEN_EXPIRED);
    free(token);
    assert_int_equal(check_claims("{\"sub\":\"a\",\"exp\":1800000100,\"nbf\":1800000060}", &c), FAULT_NONE);
    assert_int_equal(check_claims("{\"sub\":\"a\",\"exp\":1800000100,\"nbf\":1800000061}", &c), FAULT_UNAUTHORIZED);
}

TEST(invalid_claims_are_rejected)
{
    static const char *bad[] = {
        "{\"exp\":1800000100}",                               /* no sub */
        "{\"sub\":\"\",\"exp\":1800000100}",                  /* empty */
        "{\"sub\":\"a b\",\"exp\":1800000100}",               /* invalid ID */
        "{\"sub\":7.5,\"exp\":1800000100}",                   /* neither a string nor an integer */
        "{\"sub\":\"a\"}",                                    /* no exp */
        "{\"sub\":\"a\",\"exp\":\"1800000100\"}",             /* a string */
        "{\"sub\":\"a\",\"exp\":-1}",                         /* negative */
        "{\"sub\":\"a\",\"exp\":9223372036854775807}",        /* would overflow */
        "{\"sub\":\"a\",\"exp\":null}",                       /* null */
        "{\"sub\":\"a\",\"exp\":1800000100,\"nbf\":\"x\"}",   /* nbf of another type */
        "{\"sub\":\"a\",\"exp\":1800000100,\"tenant\":\"\"}", /* invalid tenant */
        "{\"sub\":\"a\",\"exp\":1800000100,\"tenant\":\"a/b\"}",
        "{\"sub\":\"a\",\"exp\":1800000100,\"tenant\":5}",
    };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        edge_jwt_claims c;
        print_message("%s\n", bad[i]);
        assert_int_equal(check_claims(bad[i], &c), FAULT_UNAUTHORIZED);
    }
    /* An invalid name is ignored. */
    edge_jwt_claims c;
    assert_int_equal(check_claims("{\"sub\":\"a\",\"exp\":1800000100,\"name\":\"a\\nb\"}", &c), FAULT_NONE);
    assert_string_equal(c.name, "");
}

/* Timestamps such as Python's `time.time() + 3600` have fractions of a second. The edge keeps them to the
 * millisecond. */
TEST(times_may_have_fractions)
{
    edge_jwt_claims c;
    assert_int_equal(check_claims("{\"sub\":\"a\",\"exp\":1800000100.25,\"nbf\":1800000060.0}", &c), FAULT_NONE);
    assert_int_equal(c.exp_ms, INT64_C(1800000100250));
    assert_int_equal(check_claims("{\"sub\":\"a\",\"exp\":1.8000001e9}", &c), FAULT_NONE);
    assert_int_equal(c.exp_ms, INT64_C(1800000100000));
    assert_int_equal(check_claims("{\"sub\":\"a\",\"exp\":1799999940.5}", &c), FAULT_NONE);
    assert_int_equal(check_claims("{\"sub\":\"a\",\"exp\":1799999939.5}", &c), FAULT_TOKEN_EXPIRED);
    assert_int_equal(check_claims("{\"sub\":\"a\",\"exp\":1800000100,\"nbf\":1800000060.5}", &c), FAULT_UNAUTHORIZED);
}

TEST(each_rejection_has_a_reason)
{
    static const struct {
        const char *claims;
        const char *name;
    } rows[] = {
        { "{\"exp\":1800000100}", "sub" },
        { "{\"sub\":\"ann example\",\"exp\":1800000100}", "sub" },
        { "{\"sub\":\"a\"}", "exp_missing" },
        { "{\"sub\":\"a\",\"exp\":\"1800000100\"}", "exp" },
        { "{\"sub\":\"a\",\"exp\":1800000100000}", "exp" }, /* exp in milliseconds instead of seconds */
        { "{\"sub\":\"a\",\"exp\":1700000000}", "expired" },
        { "{\"sub\":\"a\",\"exp\":1800000100,\"nbf\":\"x\"}", "nbf" },
        { "{\"sub\":\"a\",\"exp\":1800000100,\"nbf\":1800000099}", "too_early" },
        { "{\"sub\":\"a\",\"exp\":1800000100,\"tenant\":\"A\"}", "tenant" },
        { "{\"sub\":\"a\",\"exp\":1800000100,\"aud\":\"password-reset\"}", "aud" },
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        edge_jwt_claims c;
        char *token = sign(rows[i].claims);
        assert_string_equal(edge_jwt_refusal_get(reason_of(token, NOW, &c))->name, rows[i].name);
        free(token);
    }
    for (int i = EDGE_JWT_GOOD + 1; i < EDGE_JWT_REASONS; i++) {
        const edge_jwt_refusal *refusal = edge_jwt_refusal_get((edge_jwt_reason)i);
        assert_true(refusal->fault != FAULT_NONE && refusal->name != NULL && refusal->message != NULL);
    }
    assert_non_null(strstr(edge_jwt_refusal_get(EDGE_JWT_SUB)->message, "1 to 255 printable ASCII"));
}

TEST(aud_must_match_the_configured_audience)
{
    static const struct {
        const char *aud;
        const char *audience;
        bool good;
    } rows[] = {
        { "\"parley\"", "parley", true },
        { "\"chat.example\"", "parley  chat.example ", true },
        { "[\"app\",\"parley\"]", "parley", true },
        { "[\"a\\\"b\",\"parley\"]", "parley", true },
        { "\"password-reset\"", "parley", false },
        { "\"parley2\"", "parley", false },
        { "\"parl\"", "parley", false },
        { "[\"x\\\",\\\"parley\"]", "parley", false }, /* one string with quotes in it */
        { "[]", "parley", false },
        { "\"\"", "parley", false },
        { "\"parley\"", "", false },
        { "7", "parley", false },
        { "null", "parley", true },
        { "{\"parley\":1}", "parley", false },
        { "[[\"parley\"]]", "parley", false },
        { "\"password-reset\"", "*", true },
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        char claims[128];
        edge_jwt_claims c;
        snprintf(claims, sizeof claims, "{\"sub\":\"a\",\"exp\":1800000100,\"aud\":%s}", rows[i].aud);
        audience = rows[i].audience;
        print_message("%s for %s\n", rows[i].aud, rows[i].audience);
        assert_int_equal(check_claims(claims, &c), rows[i].good ? FAULT_NONE : FAULT_UNAUTHORIZED);
    }
    audience = "parley";
}

/* Builds a token from a header and claims and signs it with HMAC-SHA-256, as an application would. */
static char *sign_by_hand(const char *header, const char *claims, const void *with, size_t size)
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
    crypto_auth_hmacsha256_init(&state, with, size);
    crypto_auth_hmacsha256_update(&state, (const uint8_t *)token, strlen(token));
    crypto_auth_hmacsha256_final(&state, mac);
    strcat(token, ".");
    n = strlen(token);
    sodium_bin2base64(token + n, 100, mac, sizeof mac, PLAIN);
    return token;
}

TEST(unusual_numbers_in_claims_are_accepted_but_never_rounded_into_a_user_id)
{
    static const struct {
        const char *claims;
        edge_jwt_reason reason;
    } rows[] = {
        { "{\"sub\":\"a\",\"exp\":1800000100,\"nbf\":-62135596800}", EDGE_JWT_GOOD },
        { "{\"sub\":\"a\",\"exp\":1800000100,\"flags\":18446744073709551615}", EDGE_JWT_GOOD },
        { "{\"sub\":108204268033311374519,\"exp\":1800000100}", EDGE_JWT_GOOD },
        { "{\"sub\":108204268033311374519.5,\"exp\":1800000100}", EDGE_JWT_SUB },
        { "{\"sub\":\"a\",\"exp\":108204268033311374519}", EDGE_JWT_EXP },
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        edge_jwt_claims c;
        char *token = sign_by_hand("{\"alg\":\"HS256\"}", rows[i].claims, key.data, key.size);
        assert_int_equal(reason_of(token, NOW, &c), rows[i].reason);
        free(token);
    }
}

TEST(base64_padding_is_accepted_but_is_not_a_signature)
{
    edge_jwt_claims c;
    char *token = sign_by_hand("{\"alg\":\"HS256\"}", "{\"sub\":\"a\",\"exp\":1800000100}", key.data, key.size);
    strcat(token, "=");
    assert_int_equal(reason_of(token, NOW, &c), EDGE_JWT_GOOD);
    memcpy(strrchr(token, '.'), ".==", 4);
    assert_int_equal(reason_of(token, NOW, &c), EDGE_JWT_MALFORMED);
    free(token);
}

/* RFC 7515, section 4.1.11: a token with an unknown critical extension must be rejected. */
TEST(critical_extensions_are_rejected)
{
    static const struct {
        const char *header;
        edge_jwt_reason reason;
    } rows[] = {
        { "{\"alg\":\"HS256\",\"kid\":\"1\"}", EDGE_JWT_GOOD },
        { "{\"alg\":\"HS256\",\"crit\":[\"exp2\"],\"exp2\":1}", EDGE_JWT_CRITICAL },
        { "{\"alg\":\"HS256\",\"crit\":[]}", EDGE_JWT_CRITICAL },
        { "{\"alg\":\"HS256\",\"crit\":null}", EDGE_JWT_GOOD },
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        edge_jwt_claims c;
        char *token = sign_by_hand(rows[i].header, "{\"sub\":\"a\",\"exp\":1800000100}", key.data, key.size);
        assert_int_equal(reason_of(token, NOW, &c), rows[i].reason);
        free(token);
    }
}

/* An application may sign tokens with the key in token.key in three forms: with the line ending, without it, or decoded
 * from hex. The edge accepts all three. */
TEST(key_is_accepted_with_a_line_ending_or_hex_decoded)
{
    static const struct {
        const char *key;
        size_t size;
        edge_jwt_reason reason;
    } rows[] = {
        { "0123456789abcdef0123456789abcdef", 32, EDGE_JWT_GOOD },
        { "0123456789abcdef0123456789abcdef\n", 33, EDGE_JWT_GOOD },
        { "0123456789abcdef0123456789abcdef\r\n", 34, EDGE_JWT_GOOD },
        { "\x01\x23\x45\x67\x89\xab\xcd\xef\x01\x23\x45\x67\x89\xab\xcd\xef", 16, EDGE_JWT_GOOD },
        { "0123456789abcdef0123456789abcde", 31, EDGE_JWT_SIGNATURE },
        { "0123456789abcdef0123456789abcdef ", 33, EDGE_JWT_SIGNATURE },
        { "", 0, EDGE_JWT_SIGNATURE },
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        edge_jwt_claims c;
        char *token =
            sign_by_hand("{\"alg\":\"HS256\"}", "{\"sub\":\"a\",\"exp\":1800000100}", rows[i].key, rows[i].size);
        print_message("key of %zu bytes\n", rows[i].size);
        assert_int_equal(reason_of(token, NOW, &c), rows[i].reason);
        free(token);
    }
}

TEST(other_algorithms_are_rejected)
{
    edge_jwt_claims c;
    const char *good = "{\"sub\":\"a\",\"exp\":1800000100}";
    char *others[] = { sign_as("none", NULL, good), sign_as("HS384", EVP_sha384(), good),
                       sign_as("HS512", EVP_sha512(), good) };
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        assert_int_equal(check(others[i], NOW, &c), FAULT_UNAUTHORIZED);
        free(others[i]);
    }
    /* Headers with the algorithms none, RS256 and an unknown one, each with a nonempty signature. */
    static const char *heads[] = { "eyJhbGciOiJub25lIiwidHlwIjoiSldUIn0", "eyJhbGciOiJSUzI1NiIsInR5cCI6IkpXVCJ9",
                                   "eyJhbGciOiJYWCJ9" };
    char *signed_one = sign(good);
    const char *body = strchr(signed_one, '.');
    for (size_t i = 0; i < sizeof heads / sizeof *heads; i++) {
        char token[512];
        snprintf(token, sizeof token, "%s%s", heads[i], body);
        assert_int_equal(check(token, NOW, &c), FAULT_UNAUTHORIZED);
        *strrchr(token, '.') = '\0'; /* no signature at all */
        assert_int_equal(check(token, NOW, &c), FAULT_UNAUTHORIZED);
        strcat(token, ".");
        assert_int_equal(check(token, NOW, &c), FAULT_UNAUTHORIZED);
    }
    free(signed_one);
}

TEST(forged_and_malformed_tokens_are_rejected)
{
    edge_jwt_claims c;
    mesh_slice other = { (const uint8_t *)"another key, another key, another", 32 };
    char *token = edge_jwt_create(other, "alice", NULL, NULL, NOW, 3600);
    assert_int_equal(check(token, NOW, &c), FAULT_UNAUTHORIZED);
    free(token);
    token = edge_jwt_create(key, "alice", NULL, NULL, NOW, 3600);
    for (size_t i = 0; token[i] != '\0'; i++) { /* changing one character must never yield another user */
        char was = token[i];
        token[i] = was == 'A' ? 'B' : 'A';
        if (check(token, NOW, &c) == FAULT_NONE) {
            /* The token can still be valid only if the change affected just unused base64 bits. */
            assert_string_equal(c.user, "alice");
        }
        token[i] = was;
    }
    for (size_t n = strlen(token); n-- > 0;) { /* truncate at every length */
        token[n] = '\0';
        assert_int_equal(check(token, NOW, &c), FAULT_UNAUTHORIZED);
    }
    free(token);
    char *huge = malloc(EDGE_JWT_MAX + 2);
    memset(huge, 'a', EDGE_JWT_MAX + 1);
    huge[EDGE_JWT_MAX + 1] = '\0';
    huge[10] = huge[20] = '.';
    assert_int_equal(check(huge, NOW, &c), FAULT_UNAUTHORIZED);
    free(huge);
    static const char *broken[] = {
        "", ".", "..", "...", "a.b.c", "a..b", "a.b.", ".a.b", "a b.c.d", "\xff.\xff.\xff"
    };
    for (size_t i = 0; i < sizeof broken / sizeof *broken; i++) {
        assert_int_equal(check(broken[i], NOW, &c), FAULT_UNAUTHORIZED);
    }
}

TEST(display_names_are_validated)
{
    assert_true(edge_unicode_is_name("a", 1));
    assert_false(edge_unicode_is_name("", 1));
    assert_true(edge_unicode_is_name("\xc3\xa4\xc3\xa4", 2));
    assert_false(edge_unicode_is_name("\xc3\xa4\xc3\xa4", 1));
    assert_false(edge_unicode_is_name("a\tb", 9));
    assert_false(edge_unicode_is_name("a\x7f", 9));
    assert_false(edge_unicode_is_name("a\xc2\x85", 9)); /* C1 */
    assert_true(edge_unicode_is_name("a\xc2\xa0"
                                     "b",
                                     9));
    assert_false(edge_unicode_is_name("\xc0\x80", 9));
}

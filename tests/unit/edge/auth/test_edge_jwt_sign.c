/* Tests that tokens from `parley token` of release 1.3.0 are valid, and that signing their claims gives the same bytes.
 * That release therefore accepts our tokens too. */
#include <stdlib.h>

#include "edge/auth/jwt.h"
#include "tests/fixtures/test.h"

static const mesh_slice key = { (const uint8_t *)"0123456789abcdef0123456789abcdef", 32 };
#define NOW_MS INT64_C(1798875629000)

static edge_jwt_claims claims_of(const char *token, bool is_code)
{
    edge_jwt_keys *keys = edge_jwt_keys_of_text(key);
    const edge_jwt_rules rules = { .keys = keys, .audience = "", .codes = is_code };
    edge_jwt_claims claims;
    edge_jwt_reason reason;
    assert_int_equal(edge_jwt_check(&rules, token, NOW_MS, &claims, &reason), MESH_OK);
    edge_jwt_keys_destroy(&keys);
    return claims;
}

TEST(token_with_whole_seconds_is_unchanged)
{
    static const char old[] =
        "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.eyJleHAiOjE3OTg4NzkxMjksImlhdCI6MTc5ODg3NTUyOSwibmFtZSI6Ilpvw6s"
        "gXCJaXCIgYS9iIiwic3ViIjoiYW5uIiwidGVuYW50Ijoic2hvcCJ9.RbdKQNj2kFNWEs3aw8FIaBO8Q5zsK2ble2kT9ZTdY2I";
    const edge_jwt_claims c = claims_of(old, false);
    char *token = edge_jwt_create(key, "ann", "shop", "Zoë \"Z\" a/b", c.issued_ms / 1000, 3600);
    assert_string_equal(token, old);
    free(token);
}

/* The fraction .125 is exact in binary, so every version of jansson prints the same digits. */
TEST(token_with_milliseconds_and_rights_is_unchanged)
{
    static const char old[] =
        "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.eyJhcHAiOnRydWUsImV4cCI6MTgwMTQ2NzQ4MC4xMjUsImlhdCI6MTc5ODg3NTQ"
        "4MC4xMjUsImp0aSI6ImRjYzkyNDRhZDkwYjA5NGViZDUzZDAxNWMwMGQ4YmRjIiwibmFtZSI6IkFubiIsInJpZ2h0cyI6InBhcmx"
        "leS1ndWVzdCIsInN1YiI6ImFubiIsInRlbmFudCI6ImRlZmF1bHQifQ.98WNkfnu6htHdIzqTWrLXaizQ3G1-ig3SGzgIHvZBdI";
    const edge_jwt_claims c = claims_of(old, false);
    assert_true(c.app && c.guest);
    char *token = edge_jwt_sign(key, &c);
    assert_string_equal(token, old);
    free(token);
}

/* A code has a random ID, so only its header can be compared. */
TEST(header_of_a_login_code_is_unchanged)
{
    static const char old[] =
        "eyJhbGciOiJIUzI1NiIsImNyaXQiOlsib25jZSJdLCJvbmNlIjp0cnVlLCJ0eXAiOiJKV1QifQ.eyJleHAiOjE3OTg5NjE5MzAuM"
        "DQsImlhdCI6MTc5ODg3NTUzMC4wNCwianRpIjoiNTFjZWY4ZmNjZTJlNWUzZDFlMDk4YmJkZDM4MTBmMjQiLCJzdWIiOiJhbm4iL"
        "CJ0ZW5hbnQiOiJkZWZhdWx0In0.E0n62JAq3l6Xjmm8cpY3q9C_l5Ccd6Y53xq9R3eeRlU";
    char *code = edge_jwt_issue(key, "ann", NULL, NULL, NOW_MS, 60, EDGE_JWT_AS_CODE);
    assert_memory_equal(code, old, strcspn(old, ".") + 1);
    const edge_jwt_claims before = claims_of(old, true), after = claims_of(code, true);
    assert_string_equal(after.user, before.user);
    free(code);
}

TEST(only_a_well_formed_jti_states_an_expiry)
{
    assert_int_equal(edge_jwt_accepted_until("parley-exp-1700000000-a", 0, 60), UINT64_C(1700000060000));
    assert_int_equal(edge_jwt_accepted_until("parley-exp-1700000000-a", 1000, 0), UINT64_C(1700000000000));
    assert_int_equal(edge_jwt_accepted_until("own", 1000, 60), 61000);
    static const char *const others[] = { "",
                                          "exp-1-a",
                                          "parley-exp-",
                                          "parley-exp--1-a",
                                          "parley-exp-17",
                                          "parley-exp-1e9-a",
                                          "parley-exp-170000000000-a" };
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        assert_int_equal(edge_jwt_accepted_until(others[i], 0, 60), 0);
    }
}

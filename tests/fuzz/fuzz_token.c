/* Fuzzes JWT validation. An input that starts with '1' holds a header, a newline and claims, and is signed with the
 * correct key to reach the code after the signature check. With '2', the key is that of an identity provider, whose
 * claims have dotted paths. Any other input is used as the token itself. */
#include <assert.h>
#include <sodium.h>
#include <string.h>

#include "edge/auth/jwt.h"
#include "edge/auth/permissions.h"
#include "tests/fuzz/fuzz.h"

#define OWN_KEY "0123456789abcdef0123456789abcdef"
#define PROVIDER_KEY "the secret of an identity provider"
#define NOW_MS INT64_C(1700000000000)

static void put_base64(mesh_buf *out, const uint8_t *bytes, size_t n)
{
    size_t room = sodium_base64_encoded_len(n, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    char *text = (char *)mesh_buf_grow(out, room);
    sodium_bin2base64(text, room, bytes, n, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    out->size -= room - strlen(text);
}

static void sign(mesh_buf *token, const char *key, const uint8_t *data, size_t size)
{
    const uint8_t *newline = size > 0 ? memchr(data, '\n', size) : NULL;
    size_t head = newline != NULL ? (size_t)(newline - data) : size;
    put_base64(token, data, head);
    mesh_buf_puts(token, ".");
    if (newline != NULL) {
        put_base64(token, newline + 1, size - head - 1);
    }
    crypto_auth_hmacsha256_state state;
    uint8_t mac[crypto_auth_hmacsha256_BYTES];
    crypto_auth_hmacsha256_init(&state, (const uint8_t *)key, strlen(key));
    crypto_auth_hmacsha256_update(&state, token->data, token->size);
    crypto_auth_hmacsha256_final(&state, mac);
    mesh_buf_puts(token, ".");
    put_base64(token, mac, sizeof mac);
}

static const edge_jwt_rules *rules(void)
{
    static edge_jwt_rules all = { .audience = "parley",
                                  .skew_s = 60,
                                  .issuer = "https://id.example",
                                  .user_claim = "sub",
                                  .name_claim = "profile.name",
                                  .rights_claim = "access.my.app.roles" };
    if (all.keys == NULL) {
        edge_jwt_keys *keys = edge_jwt_keys_of_text(fuzz_slice(OWN_KEY));
        const size_t first = edge_jwt_keys_count(keys);
        fuzz_must(edge_jwt_keys_add_secret(keys, NULL, fuzz_slice(PROVIDER_KEY)));
        edge_jwt_keys_assign(keys, first,
                             (edge_jwt_keys_set){ .tenants = "default org-*", .audience_claims = "aud client.id" });
        all.keys = keys;
    }
    return &all;
}

/* A delegated token can be revoked, and at most reads and sends. */
static void check_agent(const edge_jwt_claims *claims)
{
    assert(claims->jti[0] != '\0' && claims->issued_ms > 0 && !claims->app);
    assert((claims->rights & ~(unsigned)(EDGE_RIGHT_READ | EDGE_RIGHT_SEND)) == 0);
    assert(mesh_content_name(claims->agent.name, MESH_USER_NAME_MAX));
    for (size_t i = 0; i < claims->agent.n_chats; i++) {
        assert(mesh_id_valid(claims->agent.chats[i]));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    mesh_buf token = { 0 };
    if (size > 0 && (data[0] == '1' || data[0] == '2')) {
        sign(&token, data[0] == '1' ? OWN_KEY : PROVIDER_KEY, data + 1, size - 1);
    } else {
        mesh_buf_put(&token, data, size);
    }
    mesh_buf_put(&token, "", 1);
    edge_jwt_claims claims;
    edge_jwt_reason reason;
    if (strlen((const char *)token.data) <= EDGE_JWT_MAX &&
        edge_jwt_check(rules(), (const char *)token.data, NOW_MS, &claims, &reason) == MESH_OK) {
        assert(mesh_id_user_valid(claims.user));
        assert(claims.name[0] == '\0' || mesh_content_name(claims.name, MESH_USER_NAME_MAX));
        assert(claims.exp_ms > NOW_MS - 61000);
        assert(data[0] != '2' || !claims.app);
        if (claims.agent.name[0] != '\0') {
            check_agent(&claims);
        }
    }
    mesh_buf_fini(&token);
    return 0;
}

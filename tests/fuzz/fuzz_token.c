/* Fuzzes JWT validation. An input that starts with '1' holds a header, a newline and claims, and is signed with the
 * correct key to reach the code after the signature check. Any other input is used as the token itself. */
#include <assert.h>
#include <sodium.h>
#include <string.h>

#include "edge/auth/jwt.h"
#include "tests/fuzz/fuzz.h"

static const char key[] = "0123456789abcdef0123456789abcdef";

static void put_base64(mesh_buf *out, const uint8_t *bytes, size_t n)
{
    size_t room = sodium_base64_encoded_len(n, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    char *text = (char *)mesh_buf_grow(out, room);
    sodium_bin2base64(text, room, bytes, n, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    out->size -= room - strlen(text);
}

static void sign(mesh_buf *token, const uint8_t *data, size_t size)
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
    crypto_auth_hmacsha256_init(&state, (const uint8_t *)key, sizeof key - 1);
    crypto_auth_hmacsha256_update(&state, token->data, token->size);
    crypto_auth_hmacsha256_final(&state, mac);
    mesh_buf_puts(token, ".");
    put_base64(token, mac, sizeof mac);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    mesh_buf token = { 0 };
    if (size > 0 && data[0] == '1') {
        sign(&token, data + 1, size - 1);
    } else {
        mesh_buf_put(&token, data, size);
    }
    mesh_buf_put(&token, "", 1);
    edge_jwt_claims claims;
    edge_jwt_reason reason;
    static edge_jwt_keys *keys;
    if (keys == NULL) {
        keys = edge_jwt_keys_of_text((mesh_slice){ (const uint8_t *)key, sizeof key - 1 });
    }
    const edge_jwt_rules rules = { .keys = keys, .audience = "parley", .skew_s = 60 };
    if (strlen((const char *)token.data) <= EDGE_JWT_MAX &&
        edge_jwt_check(&rules, (const char *)token.data, INT64_C(1700000000000), &claims, &reason) == MESH_OK) {
        assert(mesh_id_user_valid(claims.user));
        assert(claims.name[0] == '\0' || mesh_content_name(claims.name, MESH_USER_NAME_MAX));
        assert(claims.exp_ms > INT64_C(1700000000000) - 61000);
    }
    mesh_buf_fini(&token);
    return 0;
}

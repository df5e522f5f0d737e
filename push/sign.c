/* Signs JWTs for APNs, FCM and Web Push. */
#include "push/sign.h"

#include <string.h>

#include "mesh/text/jwt.h"
#include "push/crypt.h"

static json_t *optional_time(int64_t seconds)
{
    return seconds > 0 ? json_integer(seconds) : NULL;
}

/* Writes the text to sign. Returns MESH_MALFORMED if a claim is not UTF-8. */
static mesh_err begin(const char *algorithm, const push_claims *claims, mesh_buf *token)
{
    json_t *header = json_pack("{s:s, s:s, s:s*}", "alg", algorithm, "typ", "JWT", "kid", claims->kid);
    json_t *body = json_pack("{s:o*, s:o*, s:s*, s:s*, s:s*, s:s*}", "iat", optional_time(claims->iat), "exp",
                             optional_time(claims->exp), "iss", claims->iss, "aud", claims->aud, "sub", claims->sub,
                             "scope", claims->scope);
    const bool is_valid = header != NULL && body != NULL;
    if (is_valid) {
        mesh_jwt_begin(header, body, token);
    }
    json_decref(header);
    json_decref(body);
    return is_valid ? MESH_OK : MESH_MALFORMED;
}

mesh_err push_sign(push_sign_algorithm way, const char *pem, const push_claims *claims, char **token_p)
{
    const mesh_slice key = { (const uint8_t *)pem, strlen(pem) };
    mesh_buf token = { 0 }, signature = { 0 };
    mesh_err err = begin(way == PUSH_ES256 ? "ES256" : "RS256", claims, &token);
    if (err == MESH_OK) {
        const mesh_slice text = mesh_buf_slice(&token);
        err = way == PUSH_ES256 ? push_crypt_sign_es256(key, text, &signature)
                                : push_crypt_sign_rs256(key, text, &signature);
    }
    if (err == MESH_OK) {
        *token_p = mesh_jwt_finish(&token, mesh_buf_slice(&signature));
    }
    mesh_buf_fini(&token);
    mesh_buf_fini(&signature);
    return err;
}

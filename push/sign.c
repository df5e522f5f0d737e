/* Signs JWTs for APNs, FCM and Web Push with libjwt. */
#include "push/sign.h"

#include <errno.h>
#include <jwt.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/alloc.h"

static int add(jwt_t *jwt, const char *name, const char *value)
{
    return value ? jwt_add_grant(jwt, name, value) : 0;
}

static int add_time(jwt_t *jwt, const char *name, int64_t value)
{
    return value > 0 ? jwt_add_grant_int(jwt, name, (long)value) : 0;
}

mesh_err push_sign(push_sign_algorithm way, const char *pem, const push_claims *claims, char **token_p)
{
    jwt_t *jwt;
    if (jwt_new(&jwt) != 0) {
        return MESH_MALFORMED;
    }
    jwt_alg_t algorithm = way == PUSH_ES256 ? JWT_ALG_ES256 : JWT_ALG_RS256;
    int wrong = jwt_set_alg(jwt, algorithm, (const unsigned char *)pem, (int)strlen(pem));
    wrong |= claims->kid ? jwt_add_header(jwt, "kid", claims->kid) : 0;
    wrong |= add(jwt, "iss", claims->iss) | add(jwt, "aud", claims->aud) | add(jwt, "sub", claims->sub);
    wrong |= add(jwt, "scope", claims->scope) | add_time(jwt, "iat", claims->iat) | add_time(jwt, "exp", claims->exp);
    char *token = wrong ? NULL : jwt_encode_str(jwt);
    if (token) {
        *token_p = mesh_strdup(token);
        free(token);
    }
    jwt_free(jwt);
    return token ? MESH_OK : MESH_MALFORMED;
}

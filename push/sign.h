/* Signs the JWTs that authenticate this server to push services. */
#ifndef PUSH_SIGN_H
#define PUSH_SIGN_H

#include <stdint.h>

#include "mesh/base/err.h"

typedef enum push_sign_algorithm { PUSH_ES256, PUSH_RS256 } push_sign_algorithm;

typedef struct push_claims { /* NULL and 0 values are omitted */
    const char *kid;         /* goes in the JWT header */
    const char *iss, *aud, *sub, *scope;
    int64_t iat, exp; /* issue and expiry times, in seconds since 1970 */
} push_claims;

/* Signs a token. The caller frees *token_p. Returns MESH_MALFORMED if pem is not a private key for this algorithm. */
mesh_err push_sign(push_sign_algorithm way, const char *pem, const push_claims *claims, char **token_p);

#endif

/* edge/auth/jwks.h: reads a JWK Set, the form in which identity providers publish their keys (RFC 7517, 5):
 *
 *   {"keys":[{"kty":"RSA","kid":"2026-01","n":"…","e":"AQAB"}, {"kty":"oct","kid":"old","k":"…"}]}
 *
 * Taken are RSA (RS256), EC P-256 (ES256), OKP Ed25519 (EdDSA) and oct (HS256). A key for encryption or for another
 * algorithm, and one that is broken or too weak, is left out: a provider may add such a key at any time. */
#ifndef EDGE_JWKS_H
#define EDGE_JWKS_H

#include "edge/auth/jwt_keys.h"

#define EDGE_JWKS_BYTES_MAX (64 * 1024)
#define EDGE_JWKS_WHY 128 /* bytes, with the NUL */

typedef struct edge_jwks_found {
    size_t added;
    size_t left_out;
    bool secret;             /* one of them is an HS256 key, which nobody else may read */
    char why[EDGE_JWKS_WHY]; /* why nothing could be read, or why the last one was left out; nothing of a key */
} edge_jwks_found;

/* Add the keys of text (at most EDGE_JWKS_BYTES_MAX bytes) to keys. Errors: MESH_MALFORMED no JWK Set, or one without a
 * key that can be used; MESH_FULL there is no room for all of them. On an error throw keys away. */
MESH_MUST mesh_err edge_jwks_read(mesh_slice text, edge_jwt_keys *keys, edge_jwks_found *found);

#endif

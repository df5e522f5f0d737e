/* Parses a JWK Set (JWKS), the format in which identity providers publish their keys (RFC 7517, 5):
 *
 *   {"keys":[{"kty":"RSA","kid":"2026-01","n":"…","e":"AQAB"}, {"kty":"oct","kid":"old","k":"…"}]}
 *
 * Supported key types are RSA (RS256), EC P-256 (ES256), OKP Ed25519 (EdDSA) and oct (HS256). Encryption keys, other
 * algorithms and invalid or weak keys are skipped, because a provider may add such a key at any time. */
#ifndef EDGE_JWKS_H
#define EDGE_JWKS_H

#include "edge/auth/jwt_keys.h"

#define EDGE_JWKS_BYTES_MAX (64 * 1024)
#define EDGE_JWKS_WHY 128 /* size of the buffer for an error message, including the NUL */

typedef struct edge_jwks_found {
    size_t added;
    size_t skipped;
    bool secret; /* the set has an HS256 key, so it must be kept secret */
    /* The reason why parsing failed, or why the last skipped key was skipped. Never contains key material. */
    char why[EDGE_JWKS_WHY];
} edge_jwks_found;

/* Adds the keys in `text` (at most EDGE_JWKS_BYTES_MAX bytes) to `keys`.
 * Errors: MESH_MALFORMED if it is not a JWK Set or has no usable key; MESH_FULL if there are too many keys. After an
 * error, the caller must discard `keys`. */
mesh_err edge_jwks_read(mesh_slice text, edge_jwt_keys *keys, edge_jwks_found *found);

#endif

/* edge/auth/jwt_keys.h: the keys that signatures of tokens are checked with. The door to OpenSSL.
 *
 * A key has one algorithm, which comes from where the key was read and never from a token. So a public key is never
 * taken for a secret, and `alg: none` fits no key. A key may have a name, its kid: it is then for tokens that bear the
 * same kid, and for tokens that bear none. A key without a name is for all tokens of its algorithm.
 * Sources: RFC 7515 (JWS), 4.1.4 (kid); RFC 7518, 3 (algorithms) and 6 (keys); RFC 8037 (EdDSA); RFC 8725, 3. */
#ifndef EDGE_JWT_KEYS_H
#define EDGE_JWT_KEYS_H

#include <stdbool.h>

#include "mesh/buf.h"
#include "mesh/err.h"

#define EDGE_JWT_KEYS_MAX 24        /* a token without kid may be tried with each; the key of a token.key counts as 4 */
#define EDGE_JWT_KEYS_SECRET_MIN 32 /* bytes of an HS256 key (RFC 7518, 3.2) */
#define EDGE_JWT_KEYS_RSA_MIN 2048  /* bits (RFC 7518, 3.3) */
#define EDGE_JWT_KEYS_RSA_MAX 8192
#define EDGE_JWT_KEYS_KID_MAX 255 /* bytes */

typedef struct edge_jwt_keys edge_jwt_keys;

edge_jwt_keys *edge_jwt_keys_new(void);                  /* none: every token is refused */
edge_jwt_keys *edge_jwt_keys_of_text(mesh_slice secret); /* a new set with edge_jwt_keys_add_text's keys */
void edge_jwt_keys_destroy(edge_jwt_keys **keys_p);      /* secrets are overwritten */
size_t edge_jwt_keys_count(const edge_jwt_keys *keys);

/* Add a key; everything is copied. kid: NULL or empty: the key has no name.
 * Errors: MESH_MALFORMED it is no key of this kind, or too weak a one, or kid is too long; MESH_FULL. */
MESH_MUST mesh_err edge_jwt_keys_add_secret(edge_jwt_keys *keys, const char *kid, mesh_slice secret);        /* HS256 */
MESH_MUST mesh_err edge_jwt_keys_add_rsa(edge_jwt_keys *keys, const char *kid, mesh_slice n, mesh_slice e);  /* RS256 */
MESH_MUST mesh_err edge_jwt_keys_add_p256(edge_jwt_keys *keys, const char *kid, mesh_slice x, mesh_slice y); /* ES256 */
MESH_MUST mesh_err edge_jwt_keys_add_ed25519(edge_jwt_keys *keys, const char *kid, mesh_slice x);            /* EdDSA */

/* Add the key of a token.key, whose text without line end is `secret` (not empty), in all the ways in which
 * applications read that file: the text, the text with a line end, and the bytes that its hex digits stand for. Errors:
 * MESH_FULL. */
MESH_MUST mesh_err edge_jwt_keys_add_text(edge_jwt_keys *keys, mesh_slice secret);

/* Like edge_jwt_keys_add_text, for the previous token.key. It verifies the same tokens, but never signs one. */
MESH_MUST mesh_err edge_jwt_keys_add_previous(edge_jwt_keys *keys, mesh_slice secret);

/* Where the keys of a JWK Set came from, and the restrictions on the tokens that they sign. */
typedef struct edge_jwt_keys_set {
    bool local;                  /* read from the operator's file, not fetched from a provider */
    const char *tenants;         /* space separated; empty or "*": all */
    bool audience_required;      /* false: only aud is checked, and only if the token has it */
    const char *audience_claims; /* space separated, in order of precedence */
} edge_jwt_keys_set;

/* Assigns all keys from index `first` on to `set`. The strings are borrowed and must outlive `keys`. */
void edge_jwt_keys_assign(edge_jwt_keys *keys, size_t first, edge_jwt_keys_set set);
/* Whether a local set has a key that looks like a previous token.key: see edge_jwt_keys_signer.like_token_key. */
bool edge_jwt_keys_have_token_key_in_set(const edge_jwt_keys *keys);

/* The text that edge_jwt_keys_add_text was given first, with which this server signs tokens. Borrowed; size 0: none. */
mesh_slice edge_jwt_keys_own(const edge_jwt_keys *keys);

typedef enum edge_jwt_keys_verdict {
    EDGE_JWT_KEYS_SIGNED,       /* with one of the keys */
    EDGE_JWT_KEYS_SIGNED_TEXT,  /* with one that edge_jwt_keys_add_text added: by the application itself, or `parley
                                   token` */
    EDGE_JWT_KEYS_NO_ALGORITHM, /* there is no key for this algorithm */
    EDGE_JWT_KEYS_NO_KID,       /* there is none of this name */
    EDGE_JWT_KEYS_NOT_SIGNED    /* with any of those that it could be */
} edge_jwt_keys_verdict;

typedef struct edge_jwt_keys_signer { /* describes the key of a set that verified a signature */
    edge_jwt_keys_set set;
    bool secret; /* HS256 */
    /* The key is in a local set, has no kid, and consists of 64 hex digits like a generated token.key. Before
     * edge.token_previous_key_file existed, operators kept the previous token.key this way. */
    bool like_token_key;
} edge_jwt_keys_signer;

/* Like edge_jwt_keys_verify. Also sets *signer if the verdict is EDGE_JWT_KEYS_SIGNED. */
edge_jwt_keys_verdict edge_jwt_keys_find_signer(const edge_jwt_keys *keys, const char *alg, const char *kid,
                                                mesh_slice text, mesh_slice signature, edge_jwt_keys_signer *signer);

/* Has one of the keys signed `text`? alg and kid are the token's own words; kid: NULL, if it has none. */
edge_jwt_keys_verdict edge_jwt_keys_verify(const edge_jwt_keys *keys, const char *alg, const char *kid, mesh_slice text,
                                           mesh_slice signature);

#endif

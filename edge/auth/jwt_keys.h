/* The set of keys that verifies JWT signatures. Wraps OpenSSL.
 *
 * Each key has one algorithm, which is fixed when the key is loaded and never comes from a token. A public key
 * therefore cannot be used as an HMAC secret, and `alg: none` matches no key. A key with a key ID (kid) verifies tokens
 * that have the same kid or none. A key without a kid verifies all tokens of its algorithm.
 *
 * References: RFC 7515 (JWS), 4.1.4 (kid); RFC 7518, 3 (algorithms) and 6 (keys); RFC 8037 (EdDSA); RFC 8725, 3. */
#ifndef EDGE_JWT_KEYS_H
#define EDGE_JWT_KEYS_H

#include <stdbool.h>

#include "mesh/base/buf.h"
#include "mesh/base/err.h"

/* Maximum number of keys in a set. The limit bounds the time needed to verify a token. A token.key counts as up to 4
 * keys, because it is added in several forms; see edge_jwt_keys_add_text. */
#define EDGE_JWT_KEYS_MAX 24
#define EDGE_JWT_KEYS_SECRET_MIN 32 /* minimum bytes in an HS256 key (RFC 7518, 3.2) */
#define EDGE_JWT_KEYS_RSA_MIN 2048  /* minimum RSA key size in bits (RFC 7518, 3.3) */
#define EDGE_JWT_KEYS_RSA_MAX 8192
#define EDGE_JWT_KEYS_KID_MAX 255 /* maximum length of a key ID in bytes */

typedef struct edge_jwt_keys edge_jwt_keys;

edge_jwt_keys *edge_jwt_keys_new(void);                  /* an empty set, which rejects every token */
edge_jwt_keys *edge_jwt_keys_of_text(mesh_slice secret); /* a new set, filled by edge_jwt_keys_add_text */
void edge_jwt_keys_destroy(edge_jwt_keys **keys_p);      /* wipes the secrets */
size_t edge_jwt_keys_count(const edge_jwt_keys *keys);

/* Each function adds one key and copies its arguments. kid may be NULL or empty.
 * Errors: MESH_MALFORMED if the key is invalid or too weak, or kid is too long; MESH_FULL if the set is full. */
mesh_err edge_jwt_keys_add_secret(edge_jwt_keys *keys, const char *kid, mesh_slice secret);        /* HS256 */
mesh_err edge_jwt_keys_add_rsa(edge_jwt_keys *keys, const char *kid, mesh_slice n, mesh_slice e);  /* RS256 */
mesh_err edge_jwt_keys_add_p256(edge_jwt_keys *keys, const char *kid, mesh_slice x, mesh_slice y); /* ES256 */
mesh_err edge_jwt_keys_add_ed25519(edge_jwt_keys *keys, const char *kid, mesh_slice x);            /* EdDSA */

/* Adds the key from a token.key file. `secret` is the file's text without the newline, and must not be empty.
 * Applications that sign tokens read that file in different ways. This function therefore adds the key in each form:
 * the text alone, with LF, with CRLF, and hex-decoded. Errors: MESH_FULL. */
mesh_err edge_jwt_keys_add_text(edge_jwt_keys *keys, mesh_slice secret);

/* Like edge_jwt_keys_add_text, for the token.key from before a key rotation. That key still verifies tokens, but is
 * never used to sign new ones. */
mesh_err edge_jwt_keys_add_previous(edge_jwt_keys *keys, mesh_slice secret);

/* The origin of a JWK Set, and the restrictions on tokens that are signed with its keys. */
typedef struct edge_jwt_keys_set {
    bool local;          /* read from the operator's file, not fetched from a provider */
    const char *tenants; /* space-separated tenants and families that the keys may sign for; empty or "*" for all */
    /* names of the claims that may hold the audience, space separated, in order of precedence */
    const char *audience_claims;
} edge_jwt_keys_set;

/* Records that the keys from index `first` to the end came from the JWK Set `set`. The strings in `set` are borrowed
 * and must outlive `keys`. */
void edge_jwt_keys_assign(edge_jwt_keys *keys, size_t first, edge_jwt_keys_set set);
/* Returns true if a local JWK Set has a key that may be the application's previous signing secret. See
 * edge_jwt_keys_signer.like_token_key for the criteria. */
bool edge_jwt_keys_have_token_key_in_set(const edge_jwt_keys *keys);

/* Returns the current token.key, with which this server signs tokens. The slice is borrowed, and empty if there is
 * none. */
mesh_slice edge_jwt_keys_own(const edge_jwt_keys *keys);

typedef enum edge_jwt_keys_verdict {
    EDGE_JWT_KEYS_SIGNED,       /* verified with a key from a JWK Set */
    EDGE_JWT_KEYS_SIGNED_TEXT,  /* verified with a token.key, as used by the application and `parley token` */
    EDGE_JWT_KEYS_NO_ALGORITHM, /* no key has this algorithm */
    EDGE_JWT_KEYS_NO_KID,       /* no key has this kid */
    EDGE_JWT_KEYS_NOT_SIGNED    /* no candidate key verifies the signature */
} edge_jwt_keys_verdict;

typedef struct edge_jwt_keys_signer { /* describes the JWK Set key that verified a signature */
    edge_jwt_keys_set set;
    bool secret; /* the key is an HS256 secret */
    /* True if the key is in the local JWK Set file, has no key ID, and consists of 64 hex digits. The application's
     * signing secret, in the file token.key, has that format, so this key may be a previous secret. Operators kept the
     * previous secret in the JWK Set file before edge.token_previous_key_file existed. */
    bool like_token_key;
} edge_jwt_keys_signer;

/* Verifies the signature of `text`. alg and kid come from the token's header, and kid may be NULL. Sets *signer if the
 * result is EDGE_JWT_KEYS_SIGNED. */
edge_jwt_keys_verdict edge_jwt_keys_find_signer(const edge_jwt_keys *keys, const char *alg, const char *kid,
                                                mesh_slice text, mesh_slice signature, edge_jwt_keys_signer *signer);
bool edge_jwt_keys_has_kid(const edge_jwt_keys *keys, const char *kid);

#endif

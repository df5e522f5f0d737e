/* JWK Set (JWKS) parser. */
#include "edge/auth/jwks.h"

#include <assert.h>
#include <jansson.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/text/base64.h"

#include "mesh/base/alloc.h"

#define FIELD_MAX 1024 /* maximum decoded field size: the modulus of an 8,192-bit RSA key */

static const char *text_of(const json_t *jwk, const char *name)
{
    const char *text = json_string_value(json_object_get(jwk, name));
    return text != NULL ? text : "";
}

/* Decodes a base64 field into `out`, which holds FIELD_MAX bytes. Returns an empty slice if the field is absent,
 * invalid or too long. */
static mesh_slice bytes_of(const json_t *jwk, const char *name, uint8_t *out)
{
    const char *text = text_of(jwk, name);
    size_t n = 0;
    if (!mesh_base64_decode(text, strlen(text), out, FIELD_MAX, &n)) {
        n = 0;
    }
    return (mesh_slice){ out, n };
}

/* Returns true if the JWK fields `use` and `alg` allow this key to verify signatures of the given algorithm. */
static bool is_for(const json_t *jwk, const char *alg)
{
    const char *use = text_of(jwk, "use"), *named = text_of(jwk, "alg");
    return (use[0] == '\0' || strcmp(use, "sig") == 0) && (named[0] == '\0' || strcmp(named, alg) == 0);
}

/* Adds one JSON Web Key to `keys`. Returns MESH_UNSUPPORTED for an unknown key type or algorithm. */
static mesh_err add_key(const json_t *jwk, edge_jwt_keys *keys, bool *secret)
{
    const char *kty = text_of(jwk, "kty"), *crv = text_of(jwk, "crv"), *kid = text_of(jwk, "kid");
    uint8_t first[FIELD_MAX], second[FIELD_MAX];
    mesh_err err = MESH_UNSUPPORTED;
    if (strcmp(kty, "RSA") == 0 && is_for(jwk, "RS256")) {
        err = edge_jwt_keys_add_rsa(keys, kid, bytes_of(jwk, "n", first), bytes_of(jwk, "e", second));
    } else if (strcmp(kty, "EC") == 0 && strcmp(crv, "P-256") == 0 && is_for(jwk, "ES256")) {
        err = edge_jwt_keys_add_p256(keys, kid, bytes_of(jwk, "x", first), bytes_of(jwk, "y", second));
    } else if (strcmp(kty, "OKP") == 0 && strcmp(crv, "Ed25519") == 0 &&
               (is_for(jwk, "EdDSA") || is_for(jwk, "Ed25519"))) {
        err = edge_jwt_keys_add_ed25519(keys, kid, bytes_of(jwk, "x", first));
    } else if (strcmp(kty, "oct") == 0 && is_for(jwk, "HS256")) {
        err = edge_jwt_keys_add_secret(keys, kid, bytes_of(jwk, "k", first));
        *secret = *secret || err == MESH_OK;
        sodium_memzero(first, sizeof first);
    }
    return err;
}

static mesh_err read_all(const json_t *root, edge_jwt_keys *keys, edge_jwks_found *found)
{
    size_t i;
    json_t *jwk;
    json_array_foreach(json_object_get(root, "keys"), i, jwk)
    {
        mesh_err err = add_key(jwk, keys, &found->secret);
        if (err == MESH_FULL) {
            snprintf(found->why, sizeof found->why, "more than %d keys", EDGE_JWT_KEYS_MAX);
            return err;
        }
        if (err == MESH_OK) {
            found->added++;
        } else {
            found->skipped++;
            snprintf(found->why, sizeof found->why, "key %zu: %s", i + 1,
                     err == MESH_UNSUPPORTED ? "not for RS256, ES256, EdDSA or HS256" : "invalid or too short");
        }
    }
    return found->added > 0 ? MESH_OK : MESH_MALFORMED;
}

mesh_err edge_jwks_read(mesh_slice text, edge_jwt_keys *keys, edge_jwks_found *found)
{
    assert(text.size <= EDGE_JWKS_BYTES_MAX);
    json_error_t wrong;
    json_t *root = json_loadb((const char *)text.data, text.size, JSON_REJECT_DUPLICATES, &wrong);
    *found = (edge_jwks_found){ .added = 0 };
    if (root == NULL) { /* do not use jansson's error text, which quotes the input */
        snprintf(found->why, sizeof found->why, "invalid JSON at line %d, column %d", wrong.line, wrong.column);
    } else if (!json_is_array(json_object_get(root, "keys"))) {
        snprintf(found->why, sizeof found->why, "the key list is missing: expected {\"keys\":[...]}");
    } else if (json_array_size(json_object_get(root, "keys")) == 0) {
        snprintf(found->why, sizeof found->why, "the list of keys is empty");
    }
    mesh_err err = found->why[0] != '\0' ? MESH_MALFORMED : read_all(root, keys, found);
    json_decref(root); /* note that jansson frees key material without wiping it */
    return err;
}

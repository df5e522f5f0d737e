/* Stores JWT keys and verifies HS256, RS256, ES256 and EdDSA signatures. */
#include "edge/auth/jwt_keys.h"

#include <assert.h>
#include <ctype.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"

#define HALF 32             /* bytes in a P-256 coordinate, and in each half of an ES256 signature */
#define TOKEN_KEY_DIGITS 64 /* length of a generated token.key */

typedef enum key_alg { HS256, RS256, ES256, EDDSA, UNKNOWN } key_alg;

typedef struct key {
    key_alg alg;
    bool text;     /* the key comes from a token.key file; see edge_jwt_keys_add_text */
    bool previous; /* the token.key from before a rotation; never used for signing */
    edge_jwt_keys_set set;
    char *kid;      /* NULL if the key has no ID */
    uint8_t *bytes; /* the secret of an HS256 key */
    size_t size;
    EVP_PKEY *public; /* the public key, for all algorithms except HS256 */
} key;

struct edge_jwt_keys {
    key all[EDGE_JWT_KEYS_MAX];
    size_t n;
};

/* Algorithm names are case-sensitive (RFC 7515, 4.1.1). Ed25519 is the newer name for the only supported EdDSA variant
 * (RFC 9864). */
static key_alg alg_of(const char *name)
{
    static const struct {
        const char *name;
        key_alg alg;
    } names[] = {
        { "HS256", HS256 }, { "RS256", RS256 }, { "ES256", ES256 }, { "EdDSA", EDDSA }, { "Ed25519", EDDSA }
    };
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (strcmp(names[i].name, name) == 0) {
            return names[i].alg;
        }
    }
    return UNKNOWN;
}

edge_jwt_keys *edge_jwt_keys_new(void)
{
    return mesh_alloc(sizeof(edge_jwt_keys));
}

edge_jwt_keys *edge_jwt_keys_of_text(mesh_slice secret)
{
    edge_jwt_keys *keys = edge_jwt_keys_new();
    mesh_err err = edge_jwt_keys_add_text(keys, secret);
    assert(err == MESH_OK);
    return keys;
}

void edge_jwt_keys_destroy(edge_jwt_keys **keys_p)
{
    edge_jwt_keys *keys = *keys_p;
    for (size_t i = 0; keys != NULL && i < keys->n; i++) {
        key *k = &keys->all[i];
        if (k->bytes != NULL) {
            sodium_memzero(k->bytes, k->size);
        }
        free(k->bytes);
        free(k->kid);
        EVP_PKEY_free(k->public);
    }
    free(keys);
    *keys_p = NULL;
}

size_t edge_jwt_keys_count(const edge_jwt_keys *keys)
{
    return keys->n;
}

/* ---- adding keys ---- */

/* Appends an empty key. Returns NULL and sets *err on failure. */
static key *add(edge_jwt_keys *keys, key_alg alg, const char *kid, mesh_err *err)
{
    bool named = kid != NULL && kid[0] != '\0';
    if (named && strlen(kid) > EDGE_JWT_KEYS_KID_MAX) {
        *err = MESH_MALFORMED;
        return NULL;
    }
    if (keys->n == EDGE_JWT_KEYS_MAX) {
        *err = MESH_FULL;
        return NULL;
    }
    key *k = &keys->all[keys->n++];
    *k =
        (key){ .alg = alg, .set = { .tenants = "", .audience_claims = "aud" }, .kid = named ? mesh_strdup(kid) : NULL };
    *err = MESH_OK;
    return k;
}

static mesh_err add_bytes(edge_jwt_keys *keys, const char *kid, bool text, const void *bytes, size_t size)
{
    mesh_err err;
    key *k = add(keys, HS256, kid, &err);
    if (k != NULL) {
        k->bytes = mesh_memdup(bytes, size);
        k->size = size;
        k->text = text;
    }
    return err;
}

static mesh_err add_public(edge_jwt_keys *keys, key_alg alg, const char *kid, EVP_PKEY *public)
{
    ERR_clear_error();
    mesh_err err = MESH_MALFORMED;
    key *k = public != NULL ? add(keys, alg, kid, &err) : NULL;
    if (k != NULL) {
        k->public = public;
    } else {
        EVP_PKEY_free(public);
    }
    return err;
}

mesh_err edge_jwt_keys_add_secret(edge_jwt_keys *keys, const char *kid, mesh_slice secret)
{
    return secret.size < EDGE_JWT_KEYS_SECRET_MIN ? MESH_MALFORMED
                                                  : add_bytes(keys, kid, false, secret.data, secret.size);
}

mesh_err edge_jwt_keys_add_text(edge_jwt_keys *keys, mesh_slice secret)
{
    assert(secret.size > 0);
    uint8_t *form = mesh_alloc(secret.size + 2);
    memcpy(form, secret.data, secret.size);
    form[secret.size] = '\n';
    mesh_err err = add_bytes(keys, NULL, true, secret.data, secret.size);
    err = err != MESH_OK ? err : add_bytes(keys, NULL, true, form, secret.size + 1);
    memcpy(form + secret.size, "\r\n", 2);
    err = err != MESH_OK ? err : add_bytes(keys, NULL, true, form, secret.size + 2);
    size_t n = 0;
    if (err == MESH_OK &&
        sodium_hex2bin(form, secret.size, (const char *)secret.data, secret.size, NULL, &n, NULL) == 0 && n > 0) {
        err = add_bytes(keys, NULL, true, form, n);
    }
    sodium_memzero(form, secret.size + 2);
    free(form);
    return err;
}

mesh_err edge_jwt_keys_add_previous(edge_jwt_keys *keys, mesh_slice secret)
{
    size_t first = keys->n;
    mesh_err err = edge_jwt_keys_add_text(keys, secret);
    for (size_t i = first; i < keys->n; i++) {
        keys->all[i].previous = true;
    }
    return err;
}

void edge_jwt_keys_assign(edge_jwt_keys *keys, size_t first, edge_jwt_keys_set set)
{
    for (size_t i = first; i < keys->n; i++) {
        keys->all[i].set = set;
    }
}

static bool is_like_token_key(const key *k)
{
    bool like = k->set.local && k->kid == NULL && k->size == TOKEN_KEY_DIGITS;
    for (size_t i = 0; like && i < k->size; i++) {
        like = isxdigit(k->bytes[i]) != 0;
    }
    return like;
}

bool edge_jwt_keys_have_token_key_in_set(const edge_jwt_keys *keys)
{
    bool found = false;
    for (size_t i = 0; i < keys->n && !found; i++) {
        found = is_like_token_key(&keys->all[i]);
    }
    return found;
}

mesh_slice edge_jwt_keys_own(const edge_jwt_keys *keys)
{
    size_t i = 0;
    while (i < keys->n && (!keys->all[i].text || keys->all[i].previous)) {
        i++;
    }
    return i < keys->n ? (mesh_slice){ keys->all[i].bytes, keys->all[i].size } : (mesh_slice){ 0 };
}

/* Builds a public key. Returns NULL if OpenSSL rejects the parameters. */
static EVP_PKEY *make(const char *type, OSSL_PARAM_BLD *build)
{
    EVP_PKEY *public = NULL;
    OSSL_PARAM *params = OSSL_PARAM_BLD_to_param(build);
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_name(NULL, type, NULL);
    assert(params && context);
    if (EVP_PKEY_fromdata_init(context) <= 0 || EVP_PKEY_fromdata(context, &public, EVP_PKEY_PUBLIC_KEY, params) <= 0) {
        public = NULL;
    }
    EVP_PKEY_CTX_free(context);
    OSSL_PARAM_free(params);
    return public;
}

mesh_err edge_jwt_keys_add_rsa(edge_jwt_keys *keys, const char *kid, mesh_slice n, mesh_slice e)
{
    if (n.size > EDGE_JWT_KEYS_RSA_MAX / 8 || e.size == 0 || e.size > 4) {
        return MESH_MALFORMED;
    }
    BIGNUM *modulus = BN_bin2bn(n.data, (int)n.size, NULL), *exponent = BN_bin2bn(e.data, (int)e.size, NULL);
    OSSL_PARAM_BLD *build = OSSL_PARAM_BLD_new();
    assert(modulus && exponent && build);
    bool good = BN_num_bits(modulus) >= EDGE_JWT_KEYS_RSA_MIN && BN_is_odd(modulus) && BN_is_odd(exponent) &&
                !BN_is_one(exponent) && OSSL_PARAM_BLD_push_BN(build, OSSL_PKEY_PARAM_RSA_N, modulus) &&
                OSSL_PARAM_BLD_push_BN(build, OSSL_PKEY_PARAM_RSA_E, exponent);
    EVP_PKEY *public = good ? make("RSA", build) : NULL;
    OSSL_PARAM_BLD_free(build);
    BN_free(modulus);
    BN_free(exponent);
    return add_public(keys, RS256, kid, public);
}

mesh_err edge_jwt_keys_add_p256(edge_jwt_keys *keys, const char *kid, mesh_slice x, mesh_slice y)
{
    if (x.size != HALF || y.size != HALF) {
        return MESH_MALFORMED;
    }
    uint8_t point[1 + 2 * HALF] = { POINT_CONVERSION_UNCOMPRESSED };
    memcpy(point + 1, x.data, HALF);
    memcpy(point + 1 + HALF, y.data, HALF);
    OSSL_PARAM_BLD *build = OSSL_PARAM_BLD_new();
    assert(build);
    bool good = OSSL_PARAM_BLD_push_utf8_string(build, OSSL_PKEY_PARAM_GROUP_NAME, "P-256", 0) &&
                OSSL_PARAM_BLD_push_octet_string(build, OSSL_PKEY_PARAM_PUB_KEY, point, sizeof point);
    EVP_PKEY *public = good ? make("EC", build) : NULL; /* fails if the point is not on the curve */
    OSSL_PARAM_BLD_free(build);
    return add_public(keys, ES256, kid, public);
}

mesh_err edge_jwt_keys_add_ed25519(edge_jwt_keys *keys, const char *kid, mesh_slice x)
{
    if (x.size != crypto_sign_PUBLICKEYBYTES) {
        return MESH_MALFORMED;
    }
    return add_public(keys, EDDSA, kid, EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL, x.data, x.size));
}

/* ---- verification ---- */

static bool verify_hmac(const key *k, mesh_slice text, mesh_slice signature)
{
    crypto_auth_hmacsha256_state state;
    uint8_t mac[crypto_auth_hmacsha256_BYTES];
    crypto_auth_hmacsha256_init(&state, k->bytes, k->size);
    crypto_auth_hmacsha256_update(&state, text.data, text.size);
    crypto_auth_hmacsha256_final(&state, mac);
    return signature.size == sizeof mac && sodium_memcmp(mac, signature.data, sizeof mac) == 0;
}

/* Converts an ES256 signature from two concatenated numbers (RFC 7518, 3.4) to the DER form that OpenSSL expects.
 * Returns the size of *der, which the caller frees with OPENSSL_free, or a value below 1 if the signature is
 * invalid. */
static int to_der(mesh_slice signature, uint8_t **der)
{
    if (signature.size != 2 * HALF) {
        return 0;
    }
    ECDSA_SIG *pair = ECDSA_SIG_new();
    BIGNUM *r = BN_bin2bn(signature.data, HALF, NULL), *s = BN_bin2bn(signature.data + HALF, HALF, NULL);
    assert(pair && r && s);
    int ok = ECDSA_SIG_set0(pair, r, s); /* takes ownership of r and s */
    assert(ok == 1);
    int size = i2d_ECDSA_SIG(pair, der);
    ECDSA_SIG_free(pair);
    return size;
}

static bool verify_public(const key *k, mesh_slice text, mesh_slice signature)
{
    uint8_t *der = NULL;
    if (k->alg == ES256) {
        int size = to_der(signature, &der);
        if (size <= 0) {
            return false;
        }
        signature = (mesh_slice){ der, (size_t)size };
    }
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    assert(context);
    const EVP_MD *hash = k->alg == EDDSA ? NULL : EVP_sha256();
    bool good = EVP_DigestVerifyInit(context, NULL, hash, NULL, k->public) == 1 &&
                EVP_DigestVerify(context, signature.data, signature.size, text.data, text.size) == 1;
    EVP_MD_CTX_free(context);
    OPENSSL_free(der);
    ERR_clear_error();
    return good;
}

edge_jwt_keys_verdict edge_jwt_keys_find_signer(const edge_jwt_keys *keys, const char *alg, const char *kid,
                                                mesh_slice text, mesh_slice signature, edge_jwt_keys_signer *signer)
{
    key_alg wanted = alg_of(alg);
    edge_jwt_keys_verdict verdict = EDGE_JWT_KEYS_NO_ALGORITHM;
    for (size_t i = 0; i < keys->n; i++) {
        const key *k = &keys->all[i];
        if (k->alg != wanted) {
            continue;
        }
        if (kid != NULL && k->kid != NULL && strcmp(kid, k->kid) != 0) {
            verdict = verdict == EDGE_JWT_KEYS_NO_ALGORITHM ? EDGE_JWT_KEYS_NO_KID : verdict;
            continue;
        }
        if (k->public != NULL ? verify_public(k, text, signature) : verify_hmac(k, text, signature)) {
            *signer = (edge_jwt_keys_signer){ k->set, k->alg == HS256, is_like_token_key(k) };
            return k->text ? EDGE_JWT_KEYS_SIGNED_TEXT : EDGE_JWT_KEYS_SIGNED;
        }
        verdict = EDGE_JWT_KEYS_NOT_SIGNED;
    }
    return verdict;
}

bool edge_jwt_keys_has_kid(const edge_jwt_keys *keys, const char *kid)
{
    for (size_t i = 0; i < keys->n; i++) {
        if (keys->all[i].kid != NULL && strcmp(keys->all[i].kid, kid) == 0) {
            return true;
        }
    }
    return false;
}

/* Encrypts Web Push payloads, signs tokens, and generates and validates the keys for push services. */
#include "push/crypt.h"

#include <assert.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <stdbool.h>
#include <string.h>

#define HASH 32 /* bytes of SHA-256 */
#define KEY 16
#define NONCE 12
#define TAG 16

/* ---- key pairs ---- */

push_pair *push_crypt_pair_new(void)
{
    push_pair *pair = EVP_EC_gen("P-256");
    assert(pair);
    return pair;
}

void push_crypt_pair_destroy(push_pair **pair_p)
{
    EVP_PKEY_free(*pair_p);
    *pair_p = NULL;
}

/* Builds a key pair, or only a public key if secret is NULL. */
static push_pair *load(const uint8_t *secret, const uint8_t *point)
{
    OSSL_PARAM_BLD *build = OSSL_PARAM_BLD_new();
    BIGNUM *number = secret ? BN_bin2bn(secret, PUSH_SECRET, NULL) : NULL;
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_name(NULL, "EC", NULL);
    push_pair *pair = NULL;
    assert(build && context);
    int ok = OSSL_PARAM_BLD_push_utf8_string(build, OSSL_PKEY_PARAM_GROUP_NAME, "P-256", 0) &&
             OSSL_PARAM_BLD_push_octet_string(build, OSSL_PKEY_PARAM_PUB_KEY, point, PUSH_POINT) &&
             (!number || OSSL_PARAM_BLD_push_BN(build, OSSL_PKEY_PARAM_PRIV_KEY, number));
    OSSL_PARAM *params = OSSL_PARAM_BLD_to_param(build);
    int part = secret ? EVP_PKEY_KEYPAIR : EVP_PKEY_PUBLIC_KEY;
    if (!ok || EVP_PKEY_fromdata_init(context) <= 0 || EVP_PKEY_fromdata(context, &pair, part, params) <= 0) {
        pair = NULL;
    }
    OSSL_PARAM_free(params);
    OSSL_PARAM_BLD_free(build);
    BN_clear_free(number);
    EVP_PKEY_CTX_free(context);
    return pair;
}

mesh_err push_crypt_pair_load(const uint8_t secret[PUSH_SECRET], const uint8_t point[PUSH_POINT], push_pair **pair_p)
{
    push_pair *pair = load(secret, point);
    if (!pair) {
        return MESH_MALFORMED;
    }
    *pair_p = pair;
    return MESH_OK;
}

static EVP_PKEY *parse_private_key(mesh_slice pem)
{
    /* Pass an empty passphrase. With NULL, OpenSSL would prompt on the terminal for an encrypted key. */
    static char no_passphrase[] = "";
    BIO *file = BIO_new_mem_buf(pem.data, (int)pem.size);
    EVP_PKEY *key = file ? PEM_read_bio_PrivateKey(file, NULL, NULL, no_passphrase) : NULL;
    BIO_free(file);
    return key;
}

/* Reads a private key from PEM. Returns NULL if there is none, or if its private and public parts do not match. */
static EVP_PKEY *read_private_key(mesh_slice pem)
{
    EVP_PKEY *key = parse_private_key(pem);
    EVP_PKEY_CTX *context = key ? EVP_PKEY_CTX_new_from_pkey(NULL, key, NULL) : NULL;
    if (!context || EVP_PKEY_pairwise_check(context) != 1) {
        EVP_PKEY_free(key);
        key = NULL;
    }
    EVP_PKEY_CTX_free(context);
    ERR_clear_error();
    return key;
}

bool push_crypt_is_rsa_key(mesh_slice pem)
{
    EVP_PKEY *key = read_private_key(pem);
    bool rsa = key && EVP_PKEY_is_a(key, "RSA");
    EVP_PKEY_free(key);
    return rsa;
}

bool push_crypt_is_ca_file(const char *path)
{
    X509_STORE *store = X509_STORE_new();
    bool loaded = store && X509_STORE_load_file(store, path) == 1;
    X509_STORE_free(store);
    ERR_clear_error();
    return loaded;
}

mesh_err push_crypt_pair_read(mesh_slice pem, push_pair **pair_p)
{
    char group[32] = "";
    push_pair *pair = read_private_key(pem);
    /* Accept only a P-256 key, and convert its public part to uncompressed form. A file may store it compressed, but
     * push_crypt_pair_point needs both coordinates. */
    if (!pair || EVP_PKEY_get_group_name(pair, group, sizeof group, NULL) != 1 || strcmp(group, "prime256v1") != 0 ||
        EVP_PKEY_set_utf8_string_param(pair, OSSL_PKEY_PARAM_EC_POINT_CONVERSION_FORMAT, "uncompressed") != 1) {
        EVP_PKEY_free(pair);
        return MESH_MALFORMED;
    }
    *pair_p = pair;
    return MESH_OK;
}

void push_crypt_pair_write(const push_pair *pair, mesh_buf *pem)
{
    BIO *file = BIO_new(BIO_s_mem());
    char *text;
    int ok = PEM_write_bio_PrivateKey(file, pair, NULL, NULL, 0, NULL, NULL);
    assert(ok);
    long size = BIO_get_mem_data(file, &text);
    mesh_buf_put(pem, text, (size_t)size);
    BIO_free(file);
}

void push_crypt_pair_point(const push_pair *pair, uint8_t point[PUSH_POINT])
{
    size_t size = 0;
    int ok = EVP_PKEY_get_octet_string_param(pair, OSSL_PKEY_PARAM_PUB_KEY, point, PUSH_POINT, &size);
    assert(ok && size == PUSH_POINT);
}

/* ---- signatures ---- */

static mesh_err sign_sha256(EVP_PKEY *key, mesh_slice text, mesh_buf *out)
{
    size_t size = (size_t)EVP_PKEY_get_size(key);
    mesh_buf_reserve(out, size);
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    assert(context);
    bool ok = EVP_DigestSignInit(context, NULL, EVP_sha256(), NULL, key) == 1 &&
              EVP_DigestSign(context, out->data + out->size, &size, text.data, text.size) == 1;
    EVP_MD_CTX_free(context);
    if (!ok) {
        return MESH_MALFORMED;
    }
    out->size += size;
    return MESH_OK;
}

mesh_err push_crypt_sign_rs256(mesh_slice pem, mesh_slice text, mesh_buf *out)
{
    EVP_PKEY *key = parse_private_key(pem); /* validating an RSA key is slow, so that is left to startup */
    mesh_err err = key && EVP_PKEY_is_a(key, "RSA") ? sign_sha256(key, text, out) : MESH_MALFORMED;
    EVP_PKEY_free(key);
    ERR_clear_error();
    return err;
}

/* Converts an ECDSA signature from DER to two numbers of fixed size. */
static void put_ecdsa_numbers(mesh_slice der, mesh_buf *out)
{
    ECDSA_SIG *signature = d2i_ECDSA_SIG(NULL, &der.data, (long)der.size);
    assert(signature);
    int r_size = BN_bn2binpad(ECDSA_SIG_get0_r(signature), mesh_buf_grow(out, PUSH_SECRET), PUSH_SECRET);
    int s_size = BN_bn2binpad(ECDSA_SIG_get0_s(signature), mesh_buf_grow(out, PUSH_SECRET), PUSH_SECRET);
    assert(r_size == PUSH_SECRET && s_size == PUSH_SECRET);
    ECDSA_SIG_free(signature);
}

mesh_err push_crypt_sign_es256(mesh_slice pem, mesh_slice text, mesh_buf *out)
{
    push_pair *pair = NULL;
    mesh_buf der = { 0 };
    mesh_err err = push_crypt_pair_read(pem, &pair);
    if (err == MESH_OK) {
        err = sign_sha256(pair, text, &der);
    }
    if (err == MESH_OK) {
        put_ecdsa_numbers(mesh_buf_slice(&der), out);
    }
    mesh_buf_fini(&der);
    push_crypt_pair_destroy(&pair);
    ERR_clear_error();
    return err;
}

/* ---- encryption ---- */

/* Computes HMAC-SHA-256. Each step of HKDF (extract and expand, RFC 5869) needs only one HMAC call, because no value
 * that Web Push derives is longer than one SHA-256 hash. */
static void mac(const uint8_t *key, size_t key_size, const void *data, size_t size, uint8_t out[HASH])
{
    const uint8_t *ok = HMAC(EVP_sha256(), key, (int)key_size, data, size, out, NULL);
    assert(ok);
}

static mesh_err agree(const push_seal *seal, uint8_t secret[PUSH_SECRET])
{
    push_pair *receiver = load(NULL, seal->point);
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new((push_pair *)(uintptr_t)seal->own, NULL);
    size_t size = PUSH_SECRET;
    bool ok = receiver && EVP_PKEY_derive_init(context) > 0 && EVP_PKEY_derive_set_peer(context, receiver) > 0 &&
              EVP_PKEY_derive(context, secret, &size) > 0 && size == PUSH_SECRET;
    EVP_PKEY_CTX_free(context);
    EVP_PKEY_free(receiver);
    return ok ? MESH_OK : MESH_MALFORMED;
}

/* Derives the content encryption key and the nonce (RFC 8291, 3.4). */
static mesh_err derive(const push_seal *seal, const uint8_t own[PUSH_POINT], uint8_t key[HASH], uint8_t nonce[HASH])
{
    static const char key_info[] = "Content-Encoding: aes128gcm\0\1";
    static const char nonce_info[] = "Content-Encoding: nonce\0\1";
    uint8_t secret[PUSH_SECRET], hash[HASH];
    uint8_t info[14 + 2 * PUSH_POINT + 1] = "WebPush: info";
    if (agree(seal, secret) != MESH_OK) {
        return MESH_MALFORMED;
    }
    memcpy(info + 14, seal->point, PUSH_POINT);
    memcpy(info + 14 + PUSH_POINT, own, PUSH_POINT);
    info[sizeof info - 1] = 1;
    mac(seal->auth, PUSH_AUTH, secret, sizeof secret, hash);
    mac(hash, HASH, info, sizeof info, hash);
    mac(seal->salt, PUSH_SALT, hash, HASH, hash);
    mac(hash, HASH, key_info, sizeof key_info - 1, key);
    mac(hash, HASH, nonce_info, sizeof nonce_info - 1, nonce);
    OPENSSL_cleanse(secret, sizeof secret);
    return MESH_OK;
}

/* Encrypts three parts in order: the text, the byte 0x02 that marks the last record, and zero padding (RFC 8188,
 * section 2). */
static void encrypt(const uint8_t *key, const uint8_t *nonce, mesh_slice text, size_t padded, mesh_buf *out)
{
    static const uint8_t zeros[PUSH_RECORD] = { 0 };
    static const uint8_t last = 2;
    EVP_CIPHER_CTX *context = EVP_CIPHER_CTX_new();
    uint8_t *to = mesh_buf_grow(out, padded + 1 + TAG);
    int n;
    int ok = EVP_EncryptInit_ex(context, EVP_aes_128_gcm(), NULL, key, nonce) &&
             EVP_EncryptUpdate(context, to, &n, text.data, (int)text.size) &&
             EVP_EncryptUpdate(context, to + text.size, &n, &last, 1) &&
             EVP_EncryptUpdate(context, to + text.size + 1, &n, zeros, (int)(padded - text.size)) &&
             EVP_EncryptFinal_ex(context, to + padded + 1, &n) &&
             EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_GET_TAG, TAG, to + padded + 1);
    assert(ok);
    EVP_CIPHER_CTX_free(context);
}

mesh_err push_crypt_seal(const push_seal *seal, mesh_slice text, size_t padded, mesh_buf *out)
{
    uint8_t own[PUSH_POINT], key[HASH], nonce[HASH];
    if (text.size > padded || padded + PUSH_SEAL_OVERHEAD > PUSH_RECORD) {
        return MESH_TOO_BIG;
    }
    push_crypt_pair_point(seal->own, own);
    mesh_err err = derive(seal, own, key, nonce);
    if (err != MESH_OK) {
        return err;
    }
    uint8_t head[5] = { 0, 0, PUSH_RECORD >> 8, PUSH_RECORD & 0xff, PUSH_POINT }; /* record size and key length */
    mesh_buf_put(out, seal->salt, PUSH_SALT);
    mesh_buf_put(out, head, sizeof head);
    mesh_buf_put(out, own, PUSH_POINT);
    encrypt(key, nonce, text, padded, out);
    OPENSSL_cleanse(key, sizeof key);
    return MESH_OK;
}

/* P-256 keys, signatures and Web Push payload encryption. Wraps OpenSSL.
 *
 * References: RFC 8291 (key derivation), RFC 8188 (aes128gcm). */
#ifndef PUSH_CRYPT_H
#define PUSH_CRYPT_H

#include <stdbool.h>

#include "mesh/base/buf.h"
#include "mesh/base/err.h"

#define PUSH_POINT 65  /* bytes of an uncompressed public key: 0x04, x, y */
#define PUSH_SECRET 32 /* bytes of a private key */
#define PUSH_SALT 16
#define PUSH_AUTH 16
#define PUSH_RECORD 4096                          /* largest payload that services must accept (RFC 8030, 7.2) */
#define PUSH_SEAL_OVERHEAD (21 + PUSH_POINT + 17) /* bytes that encryption adds to the padded text */

typedef struct evp_pkey_st push_pair; /* a key pair */

push_pair *push_crypt_pair_new(void); /* generates a random key pair */
/* These functions load a key pair from raw bytes or from PEM. They return MESH_MALFORMED if the input is not a P-256
 * key pair. */
mesh_err push_crypt_pair_load(const uint8_t secret[PUSH_SECRET], const uint8_t point[PUSH_POINT], push_pair **pair_p);
mesh_err push_crypt_pair_read(mesh_slice pem, push_pair **pair_p);
void push_crypt_pair_write(const push_pair *pair, mesh_buf *pem); /* appends PKCS #8 PEM */
void push_crypt_pair_point(const push_pair *pair, uint8_t point[PUSH_POINT]);
void push_crypt_pair_destroy(push_pair **pair_p);

bool push_crypt_is_rsa_key(mesh_slice pem);   /* true for an intact, unencrypted RSA private key */
bool push_crypt_is_ca_file(const char *path); /* true for a readable, intact PEM file of certificates */

/* These functions append the signature of `text` in the format of a JWT (RFC 7518, 3.3 and 3.4). They return
 * MESH_MALFORMED if `pem` is not a private key for the algorithm. */
mesh_err push_crypt_sign_rs256(mesh_slice pem, mesh_slice text, mesh_buf *out);
mesh_err push_crypt_sign_es256(mesh_slice pem, mesh_slice text, mesh_buf *out);

typedef struct push_seal {
    const uint8_t *point; /* the subscription's p256dh key, PUSH_POINT bytes */
    const uint8_t *auth;  /* the subscription's auth secret, PUSH_AUTH bytes */
    const push_pair *own; /* ephemeral key pair, new for each message */
    const uint8_t *salt;  /* random, PUSH_SALT bytes */
} push_seal;

/* Pads `text` with zeros to `padded` bytes, encrypts it for the subscription and appends the result to `out`.
 * Errors: MESH_MALFORMED if the subscription's key is not on the P-256 curve; MESH_TOO_BIG if `text` is longer than
 * `padded` or the result would exceed PUSH_RECORD bytes. */
MESH_MUST mesh_err push_crypt_seal(const push_seal *seal, mesh_slice text, size_t padded, mesh_buf *out);

#endif

/* push/crypt.h: the door to OpenSSL: keys on the curve P-256, and the encryption of web push.
 *
 * Source: RFC 8291 (keys of a message), RFC 8188 (aes128gcm). */
#ifndef PUSH_CRYPT_H
#define PUSH_CRYPT_H

#include <stdbool.h>

#include "mesh/buf.h"
#include "mesh/err.h"

#define PUSH_POINT 65  /* bytes of a public key: 4, x, y */
#define PUSH_SECRET 32 /* of a private one */
#define PUSH_SALT 16
#define PUSH_AUTH 16
#define PUSH_RECORD 4096                        /* no push service must take more (RFC 8030, 7.2) */
#define PUSH_SEALED_MORE (21 + PUSH_POINT + 17) /* bytes that sealing adds to the padded text */

typedef struct evp_pkey_st push_pair; /* a private key with its public one */

push_pair *push_crypt_pair_new(void); /* a random one */
/* Errors: MESH_MALFORMED they are no pair on the curve, or the PEM text has none. */
MESH_MUST mesh_err push_crypt_pair_load(const uint8_t secret[PUSH_SECRET], const uint8_t point[PUSH_POINT],
                                        push_pair **pair_p);
MESH_MUST mesh_err push_crypt_pair_read(mesh_slice pem, push_pair **pair_p);
void push_crypt_pair_write(const push_pair *pair, mesh_buf *pem); /* append, as PKCS 8 */
void push_crypt_pair_point(const push_pair *pair, uint8_t point[PUSH_POINT]);
void push_crypt_pair_destroy(push_pair **pair_p);

bool push_crypt_is_rsa_key(mesh_slice pem);   /* true for an intact, unencrypted RSA private key */
bool push_crypt_is_ca_file(const char *path); /* true for a readable, intact PEM file of certificates */

typedef struct push_seal {
    const uint8_t *point; /* of the receiver: p256dh, PUSH_POINT bytes */
    const uint8_t *auth;  /* of the receiver, PUSH_AUTH bytes */
    const push_pair *own; /* a new one for each message */
    const uint8_t *salt;  /* random, PUSH_SALT bytes */
} push_seal;

/* Append the encrypted record: text, padded with zeros to `padded` bytes. Only the receiver can read it.
 * Errors: MESH_MALFORMED the receiver's point is not on the curve; MESH_TOO_BIG text is longer than padded, or the
 * record than PUSH_RECORD. */
MESH_MUST mesh_err push_crypt_seal(const push_seal *seal, mesh_slice text, size_t padded, mesh_buf *out);

#endif

/* Rotates the session ticket keys, and provides them to OpenSSL. */
#include "edge/net/tls_tickets.h"

#include <assert.h>
#include <openssl/core_names.h>
#include <openssl/rand.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"

#define NAME_SIZE 16 /* fixed by OpenSSL */
#define IV_SIZE 16
#define SECRET_SIZE 32

/* The results of OpenSSL's callback. */
enum { FAILED = -1, UNKNOWN_KEY = 0, USED = 1, USED_AND_RENEW = 2 };

typedef struct key {
    uint8_t name[NAME_SIZE], cipher[SECRET_SIZE], mac[SECRET_SIZE];
} key;

struct edge_tls_tickets {
    pthread_mutex_t lock;
    key current, previous;
};

static bool use_key(key *k, const uint8_t *iv, EVP_CIPHER_CTX *cipher, EVP_MAC_CTX *mac, int encrypt)
{
    const OSSL_PARAM params[] = { OSSL_PARAM_construct_octet_string(OSSL_MAC_PARAM_KEY, k->mac, sizeof k->mac),
                                  OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, "SHA256", 0),
                                  OSSL_PARAM_construct_end() };
    return EVP_MAC_CTX_set_params(mac, params) == 1 &&
           EVP_CipherInit_ex(cipher, EVP_aes_256_cbc(), NULL, k->cipher, iv, encrypt) == 1;
}

static int begin_encryption(edge_tls_tickets *t, uint8_t *name, uint8_t *iv, EVP_CIPHER_CTX *cipher, EVP_MAC_CTX *mac)
{
    memcpy(name, t->current.name, NAME_SIZE);
    return RAND_bytes(iv, IV_SIZE) == 1 && use_key(&t->current, iv, cipher, mac, 1) ? USED : FAILED;
}

static int begin_decryption(edge_tls_tickets *t, const uint8_t *name, const uint8_t *iv, EVP_CIPHER_CTX *cipher,
                            EVP_MAC_CTX *mac)
{
    key *k = memcmp(name, t->current.name, NAME_SIZE) == 0 ? &t->current : &t->previous;
    if (memcmp(name, k->name, NAME_SIZE) != 0) {
        return UNKNOWN_KEY;
    }
    /* A TLS 1.3 client uses each ticket once, so it always needs a new one. */
    return use_key(k, iv, cipher, mac, 0) ? USED_AND_RENEW : FAILED;
}

static int on_ticket(SSL *ssl, uint8_t *name, uint8_t *iv, EVP_CIPHER_CTX *cipher, EVP_MAC_CTX *mac, int encrypt)
{
    edge_tls_tickets *t = SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl));
    pthread_mutex_lock(&t->lock);
    int result = encrypt ? begin_encryption(t, name, iv, cipher, mac) : begin_decryption(t, name, iv, cipher, mac);
    pthread_mutex_unlock(&t->lock);
    return result;
}

edge_tls_tickets *edge_tls_tickets_new(void)
{
    edge_tls_tickets *t = mesh_alloc(sizeof *t);
    pthread_mutex_init(&t->lock, NULL);
    return t;
}

void edge_tls_tickets_destroy(edge_tls_tickets **tickets_p)
{
    edge_tls_tickets *t = *tickets_p;
    if (t != NULL) {
        pthread_mutex_destroy(&t->lock);
        OPENSSL_cleanse(t, sizeof *t);
        free(t);
        *tickets_p = NULL;
    }
}

void edge_tls_tickets_attach(edge_tls_tickets *t, SSL_CTX *context)
{
    edge_tls_tickets_rotate(t);
    edge_tls_tickets_rotate(t);
    SSL_CTX_set_app_data(context, t);
    SSL_CTX_set_timeout(context, EDGE_TLS_TICKETS_ROTATE_S);
    SSL_CTX_set_tlsext_ticket_key_evp_cb(context, on_ticket);
}

void edge_tls_tickets_rotate(edge_tls_tickets *t)
{
    pthread_mutex_lock(&t->lock);
    t->previous = t->current;
    int rc = RAND_priv_bytes((uint8_t *)&t->current, sizeof t->current);
    assert(rc == 1);
    pthread_mutex_unlock(&t->lock);
}

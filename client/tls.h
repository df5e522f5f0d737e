/* The OpenSSL wrapper of client/: creates the TLS context and describes certificate errors. libwebsockets runs the TLS
 * protocol. */
#ifndef CLIENT_TLS_H
#define CLIENT_TLS_H

#include <stdbool.h>

/* Returns a static string that describes the verification error. `context` is the X509_STORE_CTX from the libwebsockets
 * verification callback. */
const char *client_tls_reason(void *context);

/* Creates a client TLS context that trusts the system's certificate authorities, or those in SSL_CERT_FILE. Returns
 * NULL if out of memory. The caller frees the TLS context after destroying the libwebsockets context. libwebsockets
 * could create the TLS context itself, but doing so leaks memory when several libwebsockets contexts exist at once. */
struct ssl_ctx_st *client_tls_new(void);
void client_tls_trust(struct ssl_ctx_st *tls); /* loads the certificate authorities of mesh/os/system.h */
void client_tls_destroy(struct ssl_ctx_st **tls_p);

struct ssl_st;
/* Enables or disables partial writes, which are enabled by default. If enabled, one write sends at most one TLS record
 * of 16 KiB. If disabled, one write sends all of its bytes. */
void client_tls_allow_partial_writes(struct ssl_st *connection, bool allow);

#endif

/* TLS termination for client connections, using OpenSSL and the certificate in edge.tls_cert.
 *
 * libwebsockets can adopt a descriptor but not an established TLS connection. A separate thread therefore terminates
 * TLS (edge/net/tls_relay.h) and relays plaintext to the event loop over a Unix socket pair. The HTTP and WebSocket
 * code is the same with and without TLS, and a burst of handshakes does not block the loop. The cost is EDGE_TLS_FILES
 * descriptors per client. The socket pair also costs more CPU time than the encryption, so short WebSocket messages
 * bypass it on their way to the client (edge_tls_write).
 *
 * Loopback clients, such as health checks, `parley chat` or a proxy, may use plain HTTP on the same port. Other clients
 * that send plain HTTP get an error that asks for TLS.
 *
 * Supports TLS 1.3, and TLS 1.2 with forward secrecy and AEAD ciphers only (RFC 9325). ALPN offers only http/1.1. Call
 * these functions from the event loop thread. */
#ifndef EDGE_TLS_H
#define EDGE_TLS_H

#include <stdbool.h>

#include "mesh/base/buf.h"
#include "mesh/base/clock.h"
#include "mesh/base/err.h"

#define EDGE_TLS_FILES 3          /* descriptors per client: its socket and the socket pair */
#define EDGE_TLS_SPARE_FILES 2000 /* descriptors reserved for closed connections that are still flushing */
#define EDGE_TLS_WRITE_MAX 16384  /* bytes per edge_tls_write: one TLS record */
#define EDGE_TLS_CHECK_MS 10000   /* interval between checks for changed certificate files */
#define EDGE_TLS_RETRY_MS 60000   /* retry interval after a failed load, which may have been transient */

typedef struct edge_tls edge_tls;

/* The reason why a certificate and its key cannot be used. `file` is one of the caller's paths; the other strings are
 * static. */
typedef struct edge_tls_problem {
    const char *file;
    const char *reason; /* usually from OpenSSL or the system */
    const char *hint;   /* explanation for the operator */
} edge_tls_problem;

/* Validates the files as edge_tls_new does, with the same errors, but fills in *problem instead of logging. */
mesh_err edge_tls_check(const char *cert, const char *key, edge_tls_problem *problem);

/* Loads the certificate and starts the relay thread. `cert` is a PEM file with the certificate followed by its chain.
 * `key` is a PEM file with the private key, or empty if the key is in `cert`. Both paths are borrowed.
 * Errors, all logged: MESH_IO if a file is unreadable; MESH_MALFORMED if there is no usable certificate and key. */
mesh_err edge_tls_new(const char *cert, const char *key, edge_tls **tls_p);
/* Flushes pending output to clients for at most EDGE_TLS_STOP_MS, then frees everything. */
void edge_tls_destroy(edge_tls **tls_p);

/* Takes ownership of the accepted socket fd, and sets *plain_p to a nonblocking socket that carries its plaintext.
 * Closing either socket closes the other. `how` is a set of the flags EDGE_TLS_ALLOW_PLAIN and EDGE_TLS_PROXY.
 * Returns MESH_FULL if descriptors run out; the caller then still owns fd. */
mesh_err edge_tls_accept(edge_tls *tls, int fd, unsigned how, int *plain_p);
/* Encrypts and sends 1 to EDGE_TLS_WRITE_MAX bytes in the calling thread, with the same effect as writing all of them
 * to the socket `plain` of edge_tls_accept. Never blocks. Returns false, and sends nothing, if the relay thread is
 * using the connection, has earlier output for it, or has closed it. The caller then writes to `plain`. The process
 * must ignore SIGPIPE. */
bool edge_tls_write(edge_tls *tls, int plain, mesh_slice bytes);

/* Reloads the certificate for new connections; existing connections are not affected. Keeps the old certificate and
 * logs the reason if the new one is unusable. A new certificate that is expired or not yet valid is also rejected, but
 * only while the old one is still valid. */
void edge_tls_reload(edge_tls *tls);
/* Reloads the certificate if its files changed, and rotates the session ticket keys. Returns the next deadline. */
mesh_ms edge_tls_tick(edge_tls *tls, mesh_ms now);
void edge_tls_print_stats(edge_tls *tls, const char *node, mesh_buf *out);

#endif

/* edge/net/tls.h: TLS between clients and the edge, with the certificate of edge.tls_cert. OpenSSL does it.
 *
 * libwebsockets can take over a descriptor, but no TLS connection that somebody else has begun. So a thread of its own
 * speaks TLS (edge/net/tls_relay.h), and the edge's loop gets one end of a pair of Unix sockets, which carries the
 * plain bytes. What reads HTTP and WebSockets is the same with and without TLS, and a thousand handshakes do not hold
 * up a message. The price is EDGE_TLS_FILES descriptors for each client.
 *
 * Clients of this machine may speak plain HTTP on the same port: health checks, `parley chat`, a proxy. Others who do
 * are told to speak TLS.
 *
 * TLS 1.2 with forward secrecy and AEAD ciphers only, and TLS 1.3 (RFC 9325). Only http/1.1 is spoken (ALPN).
 * The loop's thread calls these functions. */
#ifndef EDGE_TLS_H
#define EDGE_TLS_H

#include "mesh/buf.h"
#include "mesh/clock.h"
#include "mesh/err.h"

#define EDGE_TLS_FILES 3          /* descriptors of a client: its socket and the pair */
#define EDGE_TLS_SPARE_FILES 2000 /* of clients that have not taken all that was written to them before the end */
#define EDGE_TLS_LOOK_MS 10000    /* how often the edge looks whether the files are others */
#define EDGE_TLS_AGAIN_MS 60000   /* how often it tries files that it could not use: it may have had no descriptor */

typedef struct edge_tls edge_tls;

/* Why a certificate and its key cannot be used. file is one of the caller's paths; the other strings are static. */
typedef struct edge_tls_problem {
    const char *file;
    const char *reason; /* usually from OpenSSL or the system */
    const char *hint;   /* what that means for the operator */
} edge_tls_problem;

/* Validates the files as edge_tls_new does, with the same errors, but fills in *problem instead of logging. */
MESH_MUST mesh_err edge_tls_check(const char *cert, const char *key, edge_tls_problem *problem);

/* cert: PEM file with the certificate, followed by those that lead to its authority. key: PEM file with its key; empty:
 * it is in the first one. Both paths are borrowed. Errors: MESH_IO not readable; MESH_MALFORMED no certificate with its
 * key. Each with a log line. */
MESH_MUST mesh_err edge_tls_new(const char *cert, const char *key, edge_tls **tls_p);
/* Clients get what the edge has written to them, for EDGE_TLS_STOP_MS at most. */
void edge_tls_destroy(edge_tls **tls_p);

/* Take fd, an accepted socket, and make *plain_p, a nonblocking socket with what the client says. When one is closed,
 * the other is. how: EDGE_TLS_… or 0. Errors: MESH_FULL no descriptor is left; fd is still yours. */
MESH_MUST mesh_err edge_tls_accept(edge_tls *tls, int fd, unsigned how, int *plain_p);

/* Read the files again. New clients get the new certificate, and those that are there stay. If it cannot be used, or is
 * not good now while the old one is, the old one stays in force, and a log line says why. */
void edge_tls_reload(edge_tls *tls);
mesh_ms edge_tls_tick(edge_tls *tls, mesh_ms now); /* reload if the files are others; returns the next deadline */
void edge_tls_print_stats(edge_tls *tls, const char *node, mesh_buf *out);

#endif

/* The TLS relay thread: moves data between TLS clients and the edge's event loop.
 *
 * The relay has no idle timeout of its own. When a connection times out, the edge's event loop closes its end of the
 * socket pair, and the relay then closes the client's socket.
 *
 * The edge's thread can also write to a client itself (edge_tls_relay_write), which saves the socket pair's system
 * calls and a switch of threads.
 *
 * Bulk transfers wait in one queue, and ClientHellos in another. Between two epoll calls, the relay serves at most
 * EDGE_TLS_STEPS of each. A burst of new connections therefore does not delay established ones.
 *
 * The signature is most of a handshake's cost, and is wasted if the client gives up. The later steps of a handshake
 * therefore do not queue, and a client that closes its connection leaves the queue at once. */
#ifndef EDGE_TLS_RELAY_H
#define EDGE_TLS_RELAY_H

#include <openssl/ssl.h>
#include <stdbool.h>
#include <stdint.h>

#include "mesh/base/buf.h"
#include "mesh/base/clock.h"

#define EDGE_TLS_STEPS 4
#define EDGE_TLS_OVERLOAD_MS 1000 /* while a ClientHello has waited this long, the newest one goes first */
/* After the edge closes a connection, the relay flushes the remaining output. The relay gives up if the client accepts
 * no data for this long. */
#define EDGE_TLS_FLUSH_MS 30000
#define EDGE_TLS_STOP_MS 2000 /* time allowed for flushing all clients at shutdown */
/* Maximum number of connections that the edge has closed but that are still flushing. The limit is needed because each
 * one holds two descriptors but no longer counts toward the edge's socket limit. Over the limit, the connection that
 * has been stalled longest is closed. */
#define EDGE_TLS_ENDING_MAX 1000

typedef struct edge_tls_relay edge_tls_relay;

typedef struct edge_tls_counts {
    uint64_t open;       /* open connections, including those still in the handshake */
    uint64_t waiting;    /* ClientHellos that wait for their turn */
    mesh_ms wait_ms;     /* the age of the oldest of them */
    uint64_t handshakes; /* successful handshakes */
    uint64_t failed;     /* failed or abandoned handshakes */
    uint64_t plain;      /* permitted plaintext connections */
} edge_tls_counts;

edge_tls_relay *edge_tls_relay_new(mesh_ms flush_ms);  /* flush_ms is normally EDGE_TLS_FLUSH_MS */
void edge_tls_relay_destroy(edge_tls_relay **relay_p); /* blocks for at most EDGE_TLS_STOP_MS */

/* Starts relaying between the socket `client`, which ssl is bound to, and a socket pair. Takes ownership of ssl,
 * `client` and pair[0]; the edge keeps pair[1]. The sockets must be nonblocking. `how` is a set of the flags in
 * edge/net/tls_client.h. */
void edge_tls_relay_add(edge_tls_relay *relay, SSL *ssl, int client, const int pair[2], unsigned how);
/* See edge_tls_write. `edge_fd` is pair[1] of edge_tls_relay_add. */
bool edge_tls_relay_write(edge_tls_relay *relay, int edge_fd, mesh_slice bytes);
edge_tls_counts edge_tls_relay_counts(const edge_tls_relay *relay);

#endif

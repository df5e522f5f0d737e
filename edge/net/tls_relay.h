/* edge/net/tls_relay.h: the thread that speaks TLS. It moves bytes between clients and the edge's loop, and decides
 * nothing: whoever is silent for too long is closed by the loop, at its end of the pair, and then here.
 *
 * EDGE_TLS_STEPS of those who shake hands or have much to move get their turn between two looks at all the others. So a
 * storm of new clients does not hold up those who chat. */
#ifndef EDGE_TLS_RELAY_H
#define EDGE_TLS_RELAY_H

#include <openssl/ssl.h>
#include <stdint.h>

#include "mesh/clock.h"

#define EDGE_TLS_STEPS 4
#define EDGE_TLS_FLUSH_MS 30000 /* the edge has closed: the client must take some of the rest every so often */
#define EDGE_TLS_STOP_MS 2000   /* the edge ends: for all clients to take the rest */
/* Clients that have not taken the rest; beyond: the one that has taken nothing for the longest is closed. The edge
 * counts them no more, and each holds two descriptors. */
#define EDGE_TLS_ENDING_MAX 1000

typedef struct edge_tls_relay edge_tls_relay;

typedef struct edge_tls_counts {
    uint64_t open;       /* clients, also those that have not finished the handshake */
    uint64_t handshakes; /* that succeeded */
    uint64_t failed;     /* that did not; also clients that left before */
    uint64_t plain;      /* clients that spoke without TLS, and may */
} edge_tls_counts;

edge_tls_relay *edge_tls_relay_new(mesh_ms flush_ms);  /* EDGE_TLS_FLUSH_MS */
void edge_tls_relay_destroy(edge_tls_relay **relay_p); /* after EDGE_TLS_STOP_MS at most */

/* Relay between client, a socket on which ssl will accept, and plain, an end of a pair. Takes all three. Both sockets
 * are nonblocking. how: see edge/net/tls_client.h. Callable from another thread than the relay's. */
void edge_tls_relay_add(edge_tls_relay *relay, SSL *ssl, int client, int plain, unsigned how);
edge_tls_counts edge_tls_relay_counts(const edge_tls_relay *relay);

#endif

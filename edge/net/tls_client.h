/* One connection of the TLS relay: copies data between the client's socket and the edge's socket pair.
 *
 * Each socket is read until it is empty. If the destination socket does not accept the data immediately, the data is
 * buffered, up to EDGE_TLS_PIECE bytes per direction. The source socket is not read again until the buffer is empty.
 * EOF is forwarded after all preceding data. */
#ifndef EDGE_TLS_CLIENT_H
#define EDGE_TLS_CLIENT_H

#include <openssl/ssl.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define EDGE_TLS_PIECE 16384 /* bytes per read: one TLS record (RFC 8446, 5.1) */
#define EDGE_TLS_PIECES 8    /* maximum reads per direction before other clients are served */

typedef struct edge_tls_direction { /* state of one direction */
    uint8_t *buffer;                /* data read but not yet written; empty if size is 0 */
    size_t at, size;
    bool ready;         /* the source socket may have more to read */
    bool hung_up;       /* the source socket has reported an EOF or an error, which follows its remaining data */
    bool ended;         /* the source has reached EOF */
    bool eof_forwarded; /* the EOF has been forwarded */
} edge_tls_direction;

enum {                           /* flags for how a connection may start */
       EDGE_TLS_ALLOW_PLAIN = 1, /* plaintext is allowed as well as TLS */
       EDGE_TLS_PROXY = 2        /* a PROXY protocol header comes first and is forwarded unchanged */
};

/* A ClientHello costs a signature, so the relay decides when each one is processed. */
typedef enum edge_tls_hello {
    EDGE_TLS_HELLO_NONE,    /* none has arrived, or it has been processed */
    EDGE_TLS_HELLO_WAITING, /* one has arrived, and waits for its turn */
    EDGE_TLS_HELLO_ADMITTED /* set by the relay: the next call processes it */
} edge_tls_hello;

typedef struct edge_tls_client {
    SSL *ssl; /* NULL for a plaintext client */
    /* `outside` is connected to the client. `inside` is one end of a socket pair whose other end belongs to the edge's
     * event loop. */
    int outside, inside;
    edge_tls_direction up, down; /* client to edge, and edge to client */
    uint64_t bytes_written;      /* bytes written to the client so far */
    unsigned flags;              /* the EDGE_TLS_ALLOW_PLAIN and EDGE_TLS_PROXY flags that still apply */
    edge_tls_hello hello;
    bool handshake_done; /* the handshake is done */
    bool edge_closed;    /* the edge has closed its end */
    bool broken;         /* the client connection has failed */
} edge_tls_client;

typedef enum edge_tls_next {
    EDGE_TLS_WAIT,  /* wait for a socket event */
    EDGE_TLS_MORE,  /* more data is ready; call again after serving other clients */
    EDGE_TLS_HELLO, /* a ClientHello is waiting; admit it and call again when it is its turn */
    EDGE_TLS_OVER   /* close the connection */
} edge_tls_next;

/* Prepares a context, so that a ClientHello can wait for its turn. */
void edge_tls_client_prepare_context(SSL_CTX *context);
/* Relays the available data. Before the call, set `up.ready` if `outside` has become readable, and `down.ready` if
 * `inside` has. Also set `hung_up` in the same way, and `edge_closed` if the edge has closed its end of the socket
 * pair. The client must not move in memory after the first call. */
edge_tls_next edge_tls_client_relay(edge_tls_client *client);
/* Writes to the client as if the bytes had come through the socket pair. Returns false, and writes nothing, if earlier
 * output is still waiting or the connection is ending. What the socket does not accept is buffered. `size` is 1 to
 * EDGE_TLS_PIECE. Does not access `up`, `ready`, `hung_up` or `edge_closed`. */
bool edge_tls_client_write(edge_tls_client *client, const uint8_t *bytes, size_t size);
void edge_tls_client_close(edge_tls_client *client); /* closes both sockets and frees the buffers */

#endif

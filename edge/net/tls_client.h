/* edge/net/tls_client.h: one client of edge/net/tls_relay.h: two sockets, and what moves between them.
 *
 * Both are read until there is nothing; the relay then waits for events. What one side does not take at once is kept,
 * EDGE_TLS_PIECE at most in each direction, and until it is gone the other side is not read. When one side ends, the
 * other learns it after all that came before. */
#ifndef EDGE_TLS_CLIENT_H
#define EDGE_TLS_CLIENT_H

#include <openssl/ssl.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define EDGE_TLS_PIECE 16384 /* bytes moved at once: one TLS record (RFC 8446 section 5.1) */
#define EDGE_TLS_PIECES 8    /* in one turn, in each direction */

typedef struct edge_tls_way { /* one direction */
    uint8_t *rest;            /* was read, and the other side has not taken it yet; size 0: nothing */
    size_t at, size;
    bool ready; /* there may be more to read */
    bool ended; /* nothing more will come */
    bool told;  /* the other side knows that */
} edge_tls_way;

enum {                         /* how a client may begin, at the same time */
       EDGE_TLS_PLAIN_TOO = 1, /* with TLS or without */
       EDGE_TLS_PROXY = 2      /* with a header of the PROXY protocol before all else; it goes to the edge as it is */
};

typedef struct edge_tls_client {
    SSL *ssl;              /* NULL: the client speaks without TLS */
    int outside, inside;   /* the client's socket; the end of a pair whose other end is the edge's */
    edge_tls_way up, down; /* to the edge, to the client */
    uint64_t taken;        /* bytes that the client's socket took */
    unsigned how;          /* what may still come of the above */
    bool open;             /* the handshake is done */
    bool left;             /* the edge has closed its end */
    bool broken;           /* the connection to the client is of no more use */
} edge_tls_client;

typedef enum edge_tls_next {
    EDGE_TLS_WAIT, /* for an event */
    EDGE_TLS_MORE, /* there is more to move: go on when others had their turn */
    EDGE_TLS_OVER  /* close it */
} edge_tls_next;

/* Move what there is. After an event the caller sets `ready` of the direction that comes from that socket, and `left`
 * if the edge has closed. */
edge_tls_next edge_tls_client_go_on(edge_tls_client *client);
void edge_tls_client_close(edge_tls_client *client); /* both sockets, and all it holds */

#endif

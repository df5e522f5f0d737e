/* A baseline for the throughput of 1:1 chats: minimal processes that do parley's I/O without its protocol logic. They
 * use the same sockets (ZeroMQ with CURVE, DEALER to ROUTER). For each message, they make two commits, write the same
 * rows and bytes as parley, and deliver one frame. A message is a record of the right size, padded with filler.
 *
 *   driver ══ TCP ══ edge 0, edge 1 ──DEALER→ROUTER── router ──DEALER→ROUTER── store
 *
 * 1. SEND arrives at one edge. The store commits it (a log row, then entry and dedupe rows) and emits SENT and DELIVER.
 * 2. The router turns DELIVER into APPEND. The store commits it (a log row, then two inbox and two position rows) and
 * emits APPENDED.
 * 3. The router sends DELIVERED to the store and LIVE to the other edge, which writes it to the receiver's socket.
 *
 * Work is batched per loop iteration: one frame per peer, one write per socket and one sync per group commit. */
#ifndef TESTS_BENCH_BARE_H
#define TESTS_BENCH_BARE_H

#include <stdatomic.h>
#include <stdint.h>

#include "mesh/buf.h"

#define BARE_EDGES 2
#define BARE_ACK_EVERY 32

typedef enum bare_kind {
    BARE_SEND, /* client -> edge */
    BARE_SENT, /* edge -> client */
    BARE_MESSAGE,
    BARE_ACK, /* client -> edge, sent once per BARE_ACK_EVERY messages */
    BARE_MESH_SEND,
    BARE_MESH_SENT,
    BARE_DELIVER,
    BARE_APPEND,
    BARE_APPENDED,
    BARE_DELIVERED,
    BARE_LIVE,
    BARE_MESH_ACK,
    BARE_KINDS
} bare_kind;

typedef struct bare_record { /* header of every record; filler bytes pad the record to `size` */
    uint32_t size;
    uint32_t kind;
    uint32_t pair;
    uint32_t n;
} bare_record;

typedef struct bare_keys {
    char public_key[41], secret_key[41];
} bare_keys;

typedef struct bare_shared { /* memory shared by all baseline processes */
    atomic_uint_fast64_t rows, row_bytes, syncs, frames;
} bare_shared;

typedef struct bare_conf {
    unsigned pairs, window;
    unsigned per_s; /* messages per second; if set, `window` is not used */
    double warm_s, seconds;
    char dir[128];
    char router[64], store[64]; /* ZeroMQ endpoints of the router and the store */
    bare_keys router_key, store_key, client_key;
    int listener[BARE_EDGES];
    uint16_t port[BARE_EDGES];
    bare_shared *shared;
    /* Commits per message, 1 or 2. With 1, the store writes the inbox rows in the first commit, and APPEND and APPENDED
     * are not sent. */
    unsigned commits;
} bare_conf;

/* Returns the index of the edge that a client connects to. The sender and the receiver of a pair use different
 * edges. */
static inline unsigned bare_edge_of(unsigned pair, unsigned receiver)
{
    return (pair + receiver) % BARE_EDGES;
}

/* Appends one record with filler. */
void bare_put(mesh_buf *out, bare_kind kind, uint32_t pair, uint32_t n);
/* Returns the complete record at offset *at and advances *at, or returns NULL if there is none. */
const bare_record *bare_next(const mesh_buf *bytes, size_t *at);
const char *bare_filler(void);             /* 4 KiB of poorly compressible data */
void bare_check(int ok, const char *what); /* prints `what` and exits unless `ok` */

/* The main functions of the processes. They never return. */
void bare_edge(const bare_conf *conf, unsigned self);
void bare_router(const bare_conf *conf);
void bare_store(const bare_conf *conf);

/* ---- sockets ---- */
void *bare_listen(void *context, const char *endpoint, const bare_keys *keys);
void *bare_dial(void *context, const char *endpoint, const bare_keys *to, const bare_keys *own, const char *name);
/* Sends `frame` and empties it. `to` names the recipient, and is NULL for a socket from bare_dial. */
void bare_send(void *socket, const char *to, mesh_buf *frame);
/* Receives a frame without blocking, or returns false. `from` (8 bytes, may be NULL) gets the sender's name. */
int bare_receive(void *socket, char *from, mesh_buf *frame);

#endif

/* Reassembly buffers for partially received WebSocket messages, with a memory limit across all sockets.
 *
 * Each message is limited by edge_core_input_max, and the total by EDGE_WS_REASSEMBLY_MAX. At the total limit, the
 * message that needs more memory is rejected; other messages keep their buffers. */
#ifndef EDGE_WS_REASSEMBLY_H
#define EDGE_WS_REASSEMBLY_H

#include "mesh/base/buf.h"
#include "mesh/base/err.h"

#define EDGE_WS_REASSEMBLY_MAX (64u * 1024 * 1024) /* bytes for all partial messages of one edge */
/* A frame's declared size causes at most this many bytes to be allocated in advance. The limit exists because a client
 * can declare a large frame and never send it. */
#define EDGE_WS_REASSEMBLY_AHEAD 65536u

typedef struct edge_ws_reassembly { /* a partially received message; a zero-initialized struct is empty */
    uint8_t *bytes;
    uint32_t size;
    uint32_t cap;
} edge_ws_reassembly;

typedef struct edge_ws_reassembly_pool {
    size_t held; /* bytes allocated by all buffers */
    size_t max;  /* limit for `held`, normally EDGE_WS_REASSEMBLY_MAX */
} edge_ws_reassembly_pool;

/* Appends a chunk to p. `declared` is the number of bytes of the frame that are still to come after this chunk. `max`
 * is the message size limit. Returns MESH_TOO_BIG if the actual or declared size exceeds max, or MESH_FULL if the pool
 * is exhausted. On an error, p is unchanged. */
mesh_err edge_ws_reassembly_put(edge_ws_reassembly_pool *pool, edge_ws_reassembly *p, mesh_slice piece,
                                uint64_t declared, size_t max);
/* Frees the buffer of p, if it has one. */
void edge_ws_reassembly_drop(edge_ws_reassembly_pool *pool, edge_ws_reassembly *p);

#endif

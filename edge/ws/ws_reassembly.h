/* edge/ws/ws_reassembly.h: half-received WebSocket messages, and how many bytes they hold over all sockets.
 *
 * One message is bounded by what its session may send (edge_core_input_max), all together by EDGE_WS_REASSEMBLY_MAX. At
 * EDGE_WS_REASSEMBLY_MAX the message that would grow is refused; the others keep what they have. */
#ifndef EDGE_WS_REASSEMBLY_H
#define EDGE_WS_REASSEMBLY_H

#include "mesh/buf.h"
#include "mesh/err.h"

#define EDGE_WS_REASSEMBLY_MAX (64u * 1024 * 1024) /* bytes allocated for half-received messages, of one edge */
#define EDGE_WS_REASSEMBLY_AHEAD                                                                                       \
    65536u /* of a frame's declared bytes, allocated before they come: they may never come */

typedef struct edge_ws_reassembly { /* zeroed: empty */
    uint8_t *bytes;
    uint32_t size;
    uint32_t cap;
} edge_ws_reassembly;

typedef struct edge_ws_reassembly_pool {
    size_t held; /* bytes allocated over all edge_ws_reassembly */
    size_t max;  /* EDGE_WS_REASSEMBLY_MAX */
} edge_ws_reassembly_pool;

/* Append a piece. declared: bytes of the frame that come after this piece; max: bytes of a whole message.
 * Errors: MESH_TOO_BIG the message is, or declares itself, over max; MESH_FULL the pool is full. p is untouched then.
 */
MESH_MUST mesh_err edge_ws_reassembly_put(edge_ws_reassembly_pool *pool, edge_ws_reassembly *p, mesh_slice piece,
                                          uint64_t declared, size_t max);
void edge_ws_reassembly_drop(edge_ws_reassembly_pool *pool, edge_ws_reassembly *p); /* free what p holds, if anything */

#endif

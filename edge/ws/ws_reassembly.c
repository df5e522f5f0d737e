/* Reassembles WebSocket messages that arrive in several chunks. */
#include "edge/ws/ws_reassembly.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"

mesh_err edge_ws_reassembly_put(edge_ws_reassembly_pool *pool, edge_ws_reassembly *p, mesh_slice piece,
                                uint64_t declared, size_t max)
{
    size_t need = p->size + piece.size;
    if (need > max || declared > max - need) {
        return MESH_TOO_BIG;
    }
    if (need > p->cap) {
        size_t cap = need + mesh_min((size_t)declared, EDGE_WS_REASSEMBLY_AHEAD);
        cap = mesh_min(mesh_max(cap, 2 * (size_t)p->cap), max);
        if (pool->held + (cap - p->cap) > pool->max) {
            return MESH_FULL;
        }
        p->bytes = mesh_realloc(p->bytes, cap);
        pool->held += cap - p->cap;
        p->cap = (uint32_t)cap;
    }
    if (piece.size > 0) {
        memcpy(p->bytes + p->size, piece.data, piece.size);
        p->size = (uint32_t)need;
    }
    return MESH_OK;
}

void edge_ws_reassembly_drop(edge_ws_reassembly_pool *pool, edge_ws_reassembly *p)
{
    assert(pool->held >= p->cap);
    pool->held -= p->cap;
    free(p->bytes);
    *p = (edge_ws_reassembly){ 0 };
}

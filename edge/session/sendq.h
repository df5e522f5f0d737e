/* Send queue of one connection: encoded frames, in order. Code that appends to `frames` must enforce the size limit. */
#ifndef EDGE_SENDQ_H
#define EDGE_SENDQ_H

#include "edge/common/types.h"
#include "mesh/buf.h"

#define EDGE_CHUNK (64u * 1024) /* maximum size of a WebSocket message, unless a single frame is larger */

typedef struct edge_sendq { /* a zeroed queue is empty */
    mesh_buf frames;        /* the first frame may be partly written */
    size_t start;           /* bytes of `frames` already written */
    size_t chunk;           /* unwritten bytes of the current WebSocket message */
} edge_sendq;

size_t edge_sendq_size(const edge_sendq *queue);
/* Returns the bytes to write next. A chunk is the payload of one WebSocket message. The result is the rest of the
 * current chunk, or else a new chunk of whole frames of up to EDGE_CHUNK bytes. */
mesh_slice edge_sendq_chunk(edge_sendq *queue, edge_codec_kind codec);
/* Removes bytes of the current chunk that were written. An empty queue frees its memory. */
void edge_sendq_take(edge_sendq *queue, size_t bytes);
void edge_sendq_drop(edge_sendq *queue); /* discards all frames */

#endif

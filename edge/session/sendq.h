/* Send queue of one connection: encoded frames, in order. Code that appends to `frames` must enforce the size limit. */
#ifndef EDGE_SENDQ_H
#define EDGE_SENDQ_H

#include "edge/common/types.h"
#include "mesh/buf.h"

/* Maximum size of a WebSocket message. One message carries one or more frames of parley's protocol. A frame is never
 * split, so a single large frame can exceed this size. */
#define EDGE_CHUNK (64u * 1024)

typedef struct edge_sendq { /* a zeroed queue is empty */
    mesh_buf frames;        /* the first frame may be partly written */
    size_t start;           /* bytes of `frames` already written */
    size_t chunk;           /* unwritten bytes of the current WebSocket message */
} edge_sendq;

size_t edge_sendq_size(const edge_sendq *queue);
/* Returns the bytes to write next: the unwritten part of the current chunk, which is the payload of one WebSocket
 * message. If that chunk is finished, starts a new one with as many whole frames as fit in EDGE_CHUNK bytes, but at
 * least one. */
mesh_slice edge_sendq_chunk(edge_sendq *queue, edge_codec_kind codec);
/* Removes bytes of the current chunk that were written. An empty queue frees its memory. */
void edge_sendq_take(edge_sendq *queue, size_t bytes);
void edge_sendq_drop(edge_sendq *queue); /* discards all frames */

#endif

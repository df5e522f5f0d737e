/* edge/session/sendq.h: the bytes that wait for one socket: whole frames, in order. Whoever appends to `frames` bounds
 * them. */
#ifndef EDGE_SENDQ_H
#define EDGE_SENDQ_H

#include "edge/common/types.h"
#include "mesh/buf.h"

#define EDGE_CHUNK (64u * 1024) /* bytes of one WebSocket message, unless a single frame is longer */

typedef struct edge_sendq { /* zeroed: empty */
    mesh_buf frames;        /* the first one may be written in part */
    size_t start;           /* bytes of frames that are written */
    size_t chunk;           /* bytes given to the shell and not written yet: they stay one WebSocket message */
} edge_sendq;

size_t edge_sendq_size(const edge_sendq *queue);
/* What to write next: whole frames, about EDGE_CHUNK bytes of them, or what is left of the last answer. */
mesh_slice edge_sendq_chunk(edge_sendq *queue, edge_codec_kind codec);
void edge_sendq_take(edge_sendq *queue, size_t bytes); /* written, of the chunk; an empty queue holds no memory */
void edge_sendq_drop(edge_sendq *queue);               /* everything */

#endif

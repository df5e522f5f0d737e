/* Send queue of one connection: encoded frames, in order. Code that appends to `frames` must enforce the size limit. */
#ifndef EDGE_SENDQ_H
#define EDGE_SENDQ_H

#include <stdbool.h>

#include "client.pb-c.h"
#include "edge/common/types.h"
#include "mesh/base/buf.h"

/* Maximum size of a WebSocket message. One message carries one or more frames of parley's protocol. A frame is never
 * split, so a single large frame can exceed this size. */
#define EDGE_CHUNK (64u * 1024)
#define EDGE_COMPRESSION_MIN 2048 /* bytes; less than this takes only one or two packets */

typedef struct edge_sendq { /* a zeroed queue is empty */
    mesh_buf frames;        /* the first frame may be partly written */
    uint32_t start;         /* bytes of `frames` already written */
    uint32_t chunk;         /* unwritten bytes of the current WebSocket message */
    uint32_t download;      /* unwritten bytes up to the end of the last frame that is worth compressing */
    uint32_t verbatim;      /* unwritten bytes up to the end of the last frame that must not be compressed */
} edge_sendq;

size_t edge_sendq_size(const edge_sendq *queue);
/* Records whether the event just appended at offset `from` is worth compressing, or may contain a credential. */
void edge_sendq_classify(edge_sendq *queue, Client__Event__BodyCase type, size_t from, bool catching_up);
/* Returns the bytes to write next: the unwritten part of the current chunk, which is the payload of one WebSocket
 * message. If that chunk is finished, starts a new one with as many whole frames as fit in EDGE_CHUNK bytes, but at
 * least one. */
mesh_slice edge_sendq_chunk(edge_sendq *queue, edge_codec_kind codec);
/* Removes bytes of the current chunk that were written. An empty queue frees its memory. */
void edge_sendq_take(edge_sendq *queue, size_t bytes);
void edge_sendq_drop(edge_sendq *queue); /* discards all frames */

#endif

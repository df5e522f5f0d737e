/* Encodes and decodes client frames for the JSON and protobuf subprotocols, using the structs of client.pb-c.h. The
 * JSON codec is driven by the protobuf descriptors, so both formats have the same fields. The mapping rules are at the
 * top of proto/client.proto.
 *
 * jansson parses JSON because it was the only one of four libraries that rejected every malformed test input. Duplicate
 * keys and nesting beyond EDGE_JSON_DEPTH are also rejected. JSON output uses our own writer, which is ten times
 * faster. */
#ifndef EDGE_CODEC_H
#define EDGE_CODEC_H

#include "client.pb-c.h"
#include "edge/common/types.h"
#include "mesh/base/buf.h"
#include "mesh/wire/wire.h"

/* Iterates over the frames of one WebSocket message. */
typedef struct edge_codec_reader {
    edge_codec_kind kind;
    mesh_slice rest;
} edge_codec_reader;

void edge_codec_open(edge_codec_reader *r, edge_codec_kind kind, mesh_slice message);
/* Decodes the next request into arena. Sets *id to the request ID, or to 0 if it is unreadable.
 * Returns MESH_AGAIN if there are no more frames. Returns MESH_MALFORMED for an invalid frame: *fault is then
 * FAULT_MALFORMED, FAULT_UNKNOWN_TYPE or FAULT_INVALID, and `detail` (at least 96 bytes) identifies the field. The
 * caller can continue with the next frame. */
mesh_err edge_codec_request(edge_codec_reader *r, mesh_arena *arena, Client__Request **request_p, uint64_t *id,
                            uint32_t *fault, char *detail, size_t detail_size);
/* Decodes the next event, for test clients. Returns the same errors as edge_codec_request. */
mesh_err edge_codec_event(edge_codec_reader *r, mesh_arena *arena, Client__Event **event_p);

/* Appends one frame to out: a JSON line, or a varint length followed by protobuf bytes. */
void edge_codec_put_event(edge_codec_kind kind, const Client__Event *event, mesh_buf *out);
void edge_codec_put_request(edge_codec_kind kind, const Client__Request *request, mesh_buf *out); /* for tests */

/* Caches the encoding of a `message` event for fan-out to many sessions. Everything except inbox_seq is encoded once
 * per codec. Zero-initialize the struct. It can be reused for successive messages, and keeps its buffers between
 * them. */
typedef struct edge_codec_push {
    const Client__Message *message;
    mesh_buf encoded[2]; /* indexed by edge_codec_kind; filled on first use */
} edge_codec_push;

void edge_codec_push_fini(edge_codec_push *push);
/* Sets the message that edge_codec_push_put encodes, and discards the cached encodings. The message's inbox_seq must
 * be 0, and its `era` (the ID of the inbox's history) must be set. The message is borrowed until the next call of
 * this function. */
void edge_codec_push_open(edge_codec_push *push, const Client__Message *message);
/* Appends the event as one frame with the given inbox_seq, which must be positive. */
void edge_codec_push_put(edge_codec_push *push, edge_codec_kind kind, uint64_t inbox_seq, mesh_buf *out);

#endif

/* Client-side framing for parley.v1.protobuf. A frame is a varint length followed by a packed Request or Event
 * (proto/client.proto). A WebSocket message contains one or more frames. */
#ifndef CLIENT_FRAME_H
#define CLIENT_FRAME_H

#include "client.pb-c.h"
#include "mesh/wire/wire.h"

#define CLIENT_FRAME_MAX (4u * 1024 * 1024) /* maximum size of an event; a larger one is malformed */
#define CLIENT_FRAME_HEAD_MAX 5u            /* maximum size of the length prefix */

/* Builds a temporary request, sets its member `field` to `body`, and yields a pointer to the request. The pointer is
 * valid until the end of the enclosing block. */
#define CLIENT_FRAME_REQUEST(KIND, field, body)                                                                        \
    (&(Client__Request){ .base = { .descriptor = &client__request__descriptor },                                       \
                         .body_case = CLIENT__REQUEST__BODY_##KIND,                                                    \
                         .field = (body) })

/* Appends one request as a frame. */
void client_frame_put(mesh_buf *out, const Client__Request *request);

/* Unpacks the next event and advances `rest` past it. *event_p is allocated in the arena. Returns MESH_AGAIN if `rest`
 * is empty, or MESH_MALFORMED. */
mesh_err client_frame_next(mesh_slice *rest, mesh_arena *arena, Client__Event **event_p);

/* Unpacks only the last event of a message. Returns the same errors as client_frame_next. */
mesh_err client_frame_last(mesh_slice bytes, mesh_arena *arena, Client__Event **event_p);

/* Unpacks the next request from the output of client_frame_put and advances `rest` past it. *frame_p is the whole frame
 * and points into `rest`; *request_p is allocated in the arena. Returns the same errors as client_frame_next. */
mesh_err client_frame_next_request(mesh_slice *rest, mesh_arena *arena, mesh_slice *frame_p,
                                   Client__Request **request_p);

/* Returns how many bytes from the start of `bytes` to send as one WebSocket message. The message holds whole frames,
 * and is limited to `frames` frames and `soft` bytes. If the first frame alone exceeds `soft`, that frame is the whole
 * message. `bytes` must be output of client_frame_put. */
size_t client_frame_cut(mesh_slice bytes, unsigned frames, size_t soft);

#endif

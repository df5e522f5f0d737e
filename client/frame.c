/* Encodes and decodes the length-prefixed frames of parley.v1.protobuf. */
#include "client/frame.h"

#include <assert.h>

static size_t varint_put(uint8_t out[10], uint64_t v)
{
    size_t n = 0;
    while (v >= 0x80) {
        out[n++] = (uint8_t)(v | 0x80);
        v >>= 7;
    }
    out[n++] = (uint8_t)v;
    return n;
}

/* Decodes the leading varint. Returns its size in bytes, or 0 if it is truncated or too long for a frame length. */
static size_t varint_get(mesh_slice in, uint64_t *v_p)
{
    uint64_t v = 0;
    for (size_t i = 0; i < in.size && i < CLIENT_FRAME_HEAD_MAX; i++) {
        v |= (uint64_t)(in.data[i] & 0x7f) << (7 * i);
        if (!(in.data[i] & 0x80)) {
            *v_p = v;
            return i + 1;
        }
    }
    return 0;
}

void client_frame_put(mesh_buf *out, const Client__Request *request)
{
    uint8_t head[10];
    size_t size = varint_put(head, mesh_wire_size(request));
    mesh_buf_put(out, head, size);
    mesh_wire_pack(request, out);
}

/* Splits off the next frame and its body. Returns MESH_AGAIN if `rest` is empty, or MESH_MALFORMED. */
static mesh_err split(mesh_slice *rest, mesh_slice *frame, mesh_slice *body)
{
    if (rest->size == 0) {
        return MESH_AGAIN;
    }
    uint64_t size;
    size_t head = varint_get(*rest, &size);
    if (head == 0 || size > CLIENT_FRAME_MAX || size > rest->size - head) {
        return MESH_MALFORMED;
    }
    *body = (mesh_slice){ rest->data + head, (size_t)size };
    *frame = (mesh_slice){ rest->data, head + body->size };
    rest->data += frame->size;
    rest->size -= frame->size;
    return MESH_OK;
}

mesh_err client_frame_next(mesh_slice *rest, mesh_arena *arena, Client__Event **event_p)
{
    mesh_slice after = *rest, frame, body;
    ProtobufCMessage *event;
    mesh_err err = split(&after, &frame, &body);
    if (err == MESH_OK) {
        err = mesh_wire_unpack(&client__event__descriptor, body, arena, &event);
    }
    if (err == MESH_OK) {
        *rest = after;
        *event_p = (Client__Event *)event;
    }
    return err;
}

mesh_err client_frame_last(mesh_slice bytes, mesh_arena *arena, Client__Event **event_p)
{
    mesh_slice last = { NULL, 0 }, body;
    mesh_err err;
    while ((err = split(&bytes, &last, &body)) == MESH_OK) {
    }
    return err == MESH_AGAIN ? client_frame_next(&last, arena, event_p) : err;
}

mesh_err client_frame_next_request(mesh_slice *rest, mesh_arena *arena, mesh_slice *frame_p,
                                   Client__Request **request_p)
{
    mesh_slice body;
    ProtobufCMessage *request;
    mesh_err err = split(rest, frame_p, &body);
    if (err == MESH_OK) {
        err = mesh_wire_unpack(&client__request__descriptor, body, arena, &request);
    }
    if (err == MESH_OK) {
        *request_p = (Client__Request *)request;
    }
    return err;
}

size_t client_frame_cut(mesh_slice bytes, unsigned frames, size_t soft)
{
    size_t at = 0;
    for (unsigned n = 0; n < frames && at < bytes.size; n++) {
        uint64_t size;
        size_t head = varint_get((mesh_slice){ bytes.data + at, bytes.size - at }, &size);
        assert(head > 0 && size <= bytes.size - at - head);
        size_t next = at + head + (size_t)size;
        if (n > 0 && next > soft) {
            break;
        }
        at = next;
    }
    return at;
}

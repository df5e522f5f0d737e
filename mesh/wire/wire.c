/* Inspects protobuf messages, and reads and writes frames of Msgs for node links and the Raft log. */
#include "mesh/wire/wire.h"

#include <assert.h>
#include <string.h>

#include "mesh/version.h"
#include "mesh/wire/wire_reader.h"

size_t mesh_wire_elements(const void *message)
{
    const ProtobufCMessage *head = message;
    size_t n = head->n_unknown_fields;
    for (unsigned i = 0; i < head->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &head->descriptor->fields[i];
        const void *value = (const char *)message + field->offset;
        const void *quantifier = (const char *)message + field->quantifier_offset;
        bool nested = field->type == PROTOBUF_C_TYPE_MESSAGE;
        if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0 && *(const uint32_t *)quantifier != field->id) {
            continue;
        }
        if (field->label == PROTOBUF_C_LABEL_REPEATED) {
            size_t count = *(const size_t *)quantifier;
            n += count;
            for (size_t j = 0; nested && j < count; j++) {
                n += mesh_wire_elements((*(ProtobufCMessage * *const *)value)[j]);
            }
        } else if (nested && *(ProtobufCMessage *const *)value != NULL) {
            n += 1 + mesh_wire_elements(*(ProtobufCMessage *const *)value);
        }
    }
    return n;
}

bool mesh_wire_has_field(const void *message, const ProtobufCFieldDescriptor *field)
{
    const void *value = (const char *)message + field->offset;
    const void *quantifier = (const char *)message + field->quantifier_offset;
    if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
        return *(const uint32_t *)quantifier == field->id;
    }
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        return *(const size_t *)quantifier > 0;
    }
    switch (field->type) {
    case PROTOBUF_C_TYPE_MESSAGE:
        return *(const void *const *)value != NULL;
    case PROTOBUF_C_TYPE_STRING:
        return **(const char *const *)value != '\0';
    case PROTOBUF_C_TYPE_BYTES:
        return ((const ProtobufCBinaryData *)value)->len > 0;
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_FIXED64:
        return *(const uint64_t *)value != 0;
    default: /* protobuf-c stores a bool and an enum in 32 bits too */
        return *(const uint32_t *)value != 0;
    }
}

/* ---- frames ---- */

#define LENGTH_SIZE 4

/* Appends space for a message of this size to the frame, and returns a pointer to it. */
static uint8_t *frame_item(mesh_buf *frame, size_t size)
{
    assert(size <= MESH_MSG_MAX);
    if (frame->size == 0) {
        *mesh_buf_grow(frame, 1) = MESH_FRAME_VERSION;
    }
    uint8_t *to = mesh_buf_grow(frame, LENGTH_SIZE + size);
    mesh_put_u32le(to, (uint32_t)size);
    return to + LENGTH_SIZE;
}

void mesh_frame_put_sized(mesh_buf *frame, const Mesh__Msg *msg, size_t size)
{
    mesh_wire_pack_to(msg, frame_item(frame, size), size);
}

void mesh_frame_put(mesh_buf *frame, const Mesh__Msg *msg)
{
    mesh_frame_put_sized(frame, msg, mesh_wire_size(msg));
}

void mesh_frame_put_packed(mesh_buf *frame, mesh_slice packed_msg)
{
    uint8_t *to = frame_item(frame, packed_msg.size);
    if (packed_msg.size > 0) {
        memcpy(to, packed_msg.data, packed_msg.size);
    }
}

void mesh_frame_put_kept(mesh_buf *frame, uint64_t corr, uint32_t ttl_ms, uint64_t term, mesh_slice kept)
{
    Mesh__Msg head = MESH__MSG__INIT;
    head.corr = corr;
    head.ttl_ms = ttl_ms;
    head.term = term;
    size_t size = mesh_wire_size(&head);
    uint8_t *to = frame_item(frame, size + kept.size);
    mesh_wire_pack_to(&head, to, size);
    if (kept.size > 0) {
        memcpy(to + size, kept.data, kept.size);
    }
}

mesh_err mesh_frame_open(mesh_frame_reader *r, mesh_slice frame)
{
    if (frame.size == 0 || frame.size > MESH_FRAME_MAX) {
        return MESH_MALFORMED;
    }
    if (frame.data[0] != MESH_FRAME_VERSION) {
        return MESH_UNSUPPORTED;
    }
    r->rest = (mesh_slice){ frame.data + 1, frame.size - 1 };
    return MESH_OK;
}

/* Takes the next packed message from the frame. */
static mesh_err next_packed(mesh_frame_reader *r, mesh_slice *packed_p)
{
    if (r->rest.size == 0) {
        return MESH_AGAIN;
    }
    if (r->rest.size < LENGTH_SIZE) {
        return MESH_MALFORMED;
    }
    size_t size = mesh_get_u32le(r->rest.data);
    if (size > MESH_MSG_MAX || size > r->rest.size - LENGTH_SIZE) {
        return MESH_MALFORMED;
    }
    *packed_p = (mesh_slice){ r->rest.data + LENGTH_SIZE, size };
    r->rest.data += LENGTH_SIZE + size;
    r->rest.size -= LENGTH_SIZE + size;
    return MESH_OK;
}

mesh_err mesh_frame_next(mesh_frame_reader *r, mesh_arena *arena, Mesh__Msg **msg_p, mesh_slice *packed_p)
{
    mesh_slice packed;
    ProtobufCMessage *message = NULL;
    mesh_err err = next_packed(r, &packed);
    if (err == MESH_OK) {
        err = mesh_wire_unpack(&mesh__msg__descriptor, packed, arena, &message);
    }
    if (err != MESH_OK) {
        return err;
    }
    *msg_p = (Mesh__Msg *)message;
    if (packed_p != NULL) {
        *packed_p = packed;
    }
    return MESH_OK;
}

mesh_err mesh_frame_next_kind(mesh_frame_reader *r, unsigned *kind_p)
{
    mesh_slice packed;
    mesh_err err = next_packed(r, &packed);
    if (err != MESH_OK) {
        return err;
    }
    mesh_wire_reader fields = { packed.data, packed.data + packed.size };
    uint64_t tag;
    *kind_p = MESH__MSG__BODY__NOT_SET;
    while (fields.p < fields.end) {
        if (!mesh_wire_read_varint(&fields, &tag)) {
            return MESH_MALFORMED;
        }
        /* In Msg, field numbers from node_hello upward belong to the `body` oneof. Lower numbers are header fields. */
        if (tag >> 3 >= MESH__MSG__BODY_NODE_HELLO) {
            *kind_p = (unsigned)(tag >> 3);
            return MESH_OK;
        }
        if (!mesh_wire_skip_value(&fields, (unsigned)tag & 7)) {
            return MESH_MALFORMED;
        }
    }
    return MESH_OK;
}

const char *mesh_msg_kind_name(const Mesh__Msg *msg)
{
    const ProtobufCFieldDescriptor *field = NULL;
    if (msg->body_case != MESH__MSG__BODY__NOT_SET) {
        field = protobuf_c_message_descriptor_get_field(&mesh__msg__descriptor, (unsigned)msg->body_case);
    }
    return field != NULL ? field->name : "none";
}

const char *mesh_msg_body_text(const Mesh__Msg *msg, const char *name)
{
    const ProtobufCFieldDescriptor *body =
        protobuf_c_message_descriptor_get_field(&mesh__msg__descriptor, (unsigned)msg->body_case);
    const ProtobufCFieldDescriptor *field =
        body != NULL ? protobuf_c_message_descriptor_get_field_by_name(body->descriptor, name) : NULL;
    if (field == NULL || field->type != PROTOBUF_C_TYPE_STRING || field->label == PROTOBUF_C_LABEL_REPEATED) {
        return "";
    }
    const char *message, *text;
    memcpy(&message, (const char *)msg + body->offset, sizeof message);
    memcpy(&text, message + field->offset, sizeof text);
    return text;
}

/* Packs protobuf messages with the functions that proto/pack.awk generates.
 *
 * The bytes must be identical to those of protobuf-c, because stored deduplication hashes are computed over them. */
#include "mesh/wire/wire_pack.h"

#include <assert.h>
#include <string.h>

#include "mesh/wire/wire.h"

/* ---- the packers, in a hash table keyed by descriptor address ---- */

#define SLOTS 2048u

static const mesh_wire_packer *slots[SLOTS];

/* Returns the slot of a type, or the free slot where it belongs. */
static const mesh_wire_packer **slot_of(const ProtobufCMessageDescriptor *desc)
{
    size_t at = (uintptr_t)desc / sizeof *desc % SLOTS;
    while (slots[at] != NULL && slots[at]->desc != desc) {
        at = (at + 1) % SLOTS;
    }
    return &slots[at];
}

void mesh_wire_pack_register(const mesh_wire_packer *packers)
{
    static unsigned used;
    for (const mesh_wire_packer *packer = packers; packer->desc != NULL; packer++) {
        used++;
        assert(used < SLOTS);
        *slot_of(packer->desc) = packer;
    }
}

const mesh_wire_packer *mesh_wire_pack_find(const ProtobufCMessageDescriptor *desc)
{
    return *slot_of(desc);
}

/* ---- sizes ---- */

static inline size_t varint_size(uint64_t value)
{
    return (size_t)(63 - __builtin_clzll(value | 1)) / 7 + 1;
}

static inline size_t tag_size(uint32_t tag)
{
    return tag != 0 ? varint_size(tag) : 0;
}

static uint32_t unknown_tag(const ProtobufCMessageUnknownField *field)
{
    return field->tag << 3 | field->wire_type;
}

size_t mesh_wire_size_varint(uint32_t tag, uint64_t value)
{
    return tag_size(tag) + varint_size(value);
}

size_t mesh_wire_size_fixed64(uint32_t tag, uint64_t value)
{
    return tag_size(tag) + sizeof value;
}

size_t mesh_wire_size_length(uint32_t tag, size_t length)
{
    return mesh_wire_size_varint(tag, length);
}

size_t mesh_wire_size_string(uint32_t tag, const char *value)
{
    size_t length = value != NULL ? strlen(value) : 0;
    return mesh_wire_size_length(tag, length) + length;
}

size_t mesh_wire_size_bytes(uint32_t tag, ProtobufCBinaryData value)
{
    return mesh_wire_size_length(tag, value.len) + value.len;
}

size_t mesh_wire_size_message(uint32_t tag, const void *value)
{
    size_t length = value != NULL ? mesh_wire_size(value) : 0;
    return mesh_wire_size_length(tag, length) + length;
}

size_t mesh_wire_size(const void *message)
{
    const ProtobufCMessage *head = message;
    const mesh_wire_packer *packer = mesh_wire_pack_find(head->descriptor);
    if (packer == NULL) {
        return protobuf_c_message_get_packed_size(head);
    }
    size_t size = packer->size(message);
    for (unsigned i = 0; i < head->n_unknown_fields; i++) {
        size += tag_size(unknown_tag(&head->unknown_fields[i])) + head->unknown_fields[i].len;
    }
    return size;
}

/* ---- packing ---- */

static inline uint8_t *prepend_varint(uint8_t *end, uint64_t value)
{
    if (value < 0x80) {
        end[-1] = (uint8_t)value;
        return end - 1;
    }
    uint8_t *start = end - varint_size(value);
    uint8_t *p = start;
    for (; value >= 0x80; value >>= 7) {
        *p++ = (uint8_t)(value | 0x80);
    }
    *p = (uint8_t)value;
    return start;
}

static inline uint8_t *prepend_tag(uint8_t *end, uint32_t tag)
{
    return tag != 0 ? prepend_varint(end, tag) : end;
}

static uint8_t *prepend_bytes(uint8_t *end, const void *data, size_t size)
{
    return size > 0 ? memcpy(end - size, data, size) : end;
}

/* Packs a message so that it ends at `end`, and returns its first byte. Packing runs backward, so the unknown fields
 * are written first and in reverse. In the result they follow the known fields, in their original order. */
static uint8_t *prepend_message(uint8_t *end, const ProtobufCMessage *message)
{
    const mesh_wire_packer *packer = mesh_wire_pack_find(message->descriptor);
    if (packer == NULL) {
        uint8_t *start = end - protobuf_c_message_get_packed_size(message);
        protobuf_c_message_pack(message, start);
        return start;
    }
    for (unsigned i = message->n_unknown_fields; i > 0; i--) {
        const ProtobufCMessageUnknownField *field = &message->unknown_fields[i - 1];
        end = prepend_tag(prepend_bytes(end, field->data, field->len), unknown_tag(field));
    }
    return packer->pack(end, message);
}

uint8_t *mesh_wire_pack_varint(uint8_t *end, uint32_t tag, uint64_t value)
{
    return prepend_tag(prepend_varint(end, value), tag);
}

uint8_t *mesh_wire_pack_fixed64(uint8_t *end, uint32_t tag, uint64_t value)
{
    mesh_put_u32le(end - 8, (uint32_t)value);
    mesh_put_u32le(end - 4, (uint32_t)(value >> 32));
    return prepend_tag(end - 8, tag);
}

uint8_t *mesh_wire_pack_length(uint8_t *end, uint32_t tag, size_t length)
{
    return mesh_wire_pack_varint(end, tag, length);
}

uint8_t *mesh_wire_pack_string(uint8_t *end, uint32_t tag, const char *value)
{
    size_t length = value != NULL ? strlen(value) : 0;
    return mesh_wire_pack_length(prepend_bytes(end, value, length), tag, length);
}

uint8_t *mesh_wire_pack_bytes(uint8_t *end, uint32_t tag, ProtobufCBinaryData value)
{
    return mesh_wire_pack_length(prepend_bytes(end, value.data, value.len), tag, value.len);
}

uint8_t *mesh_wire_pack_message(uint8_t *end, uint32_t tag, const void *value)
{
    uint8_t *start = value != NULL ? prepend_message(end, value) : end;
    return mesh_wire_pack_length(start, tag, (size_t)(end - start));
}

void mesh_wire_pack_to(const void *message, uint8_t *to, size_t size)
{
    if (size > 0) { /* `to` may be NULL if size is 0 */
        const uint8_t *start = prepend_message(to + size, message);
        assert(start == to);
    }
}

void mesh_wire_pack(const void *message, mesh_buf *out)
{
    size_t size = mesh_wire_size(message);
    mesh_wire_pack_to(message, mesh_buf_grow(out, size), size);
}

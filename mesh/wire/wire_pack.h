/* The interface between mesh/wire/wire_pack.c and the code that proto/pack.awk generates. Other code uses
 * mesh/wire/wire.h.
 *
 * Messages are packed backward, from the end of the buffer. The length of a submessage is then known by the time its
 * prefix is written. */
#ifndef MESH_WIRE_PACK_H
#define MESH_WIRE_PACK_H

#include <protobuf-c/protobuf-c.h>

/* The generated functions that measure and encode one message type. They handle only the fields in the schema, not
 * unknown fields. */
typedef struct mesh_wire_packer {
    const ProtobufCMessageDescriptor *desc;
    size_t (*size)(const void *message);
    uint8_t *(*pack)(uint8_t *end, const void *message); /* returns the first byte written */
} mesh_wire_packer;

/* Registers a static array that ends with a NULL desc. Each schema calls this before main, so lookups need no lock. */
void mesh_wire_pack_register(const mesh_wire_packer *packers);
/* Returns NULL if the type is not registered. Messages of such a type are packed by protobuf-c instead. */
const mesh_wire_packer *mesh_wire_pack_find(const ProtobufCMessageDescriptor *desc);

/* These return the encoded size of a tag and a value. `tag` is the field number and wire type, or 0 for an element of a
 * packed field, which has no tag. A NULL string or message is encoded as an empty one. */
size_t mesh_wire_size_varint(uint32_t tag, uint64_t value);
size_t mesh_wire_size_fixed64(uint32_t tag, uint64_t value);
size_t mesh_wire_size_string(uint32_t tag, const char *value);
size_t mesh_wire_size_bytes(uint32_t tag, ProtobufCBinaryData value);
size_t mesh_wire_size_message(uint32_t tag, const void *value);
size_t mesh_wire_size_length(uint32_t tag, size_t length); /* only the tag and the length prefix */

/* These functions encode a tag and a value so that they end just before `end`. They return the first byte written. */
uint8_t *mesh_wire_pack_varint(uint8_t *end, uint32_t tag, uint64_t value);
uint8_t *mesh_wire_pack_fixed64(uint8_t *end, uint32_t tag, uint64_t value);
uint8_t *mesh_wire_pack_string(uint8_t *end, uint32_t tag, const char *value);
uint8_t *mesh_wire_pack_bytes(uint8_t *end, uint32_t tag, ProtobufCBinaryData value);
uint8_t *mesh_wire_pack_message(uint8_t *end, uint32_t tag, const void *value);
uint8_t *mesh_wire_pack_length(uint8_t *end, uint32_t tag, size_t length);

#endif

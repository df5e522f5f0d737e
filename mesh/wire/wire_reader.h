/* Reads the primitives of the protobuf encoding from untrusted bytes. Each function returns false if the input is
 * truncated or malformed. Private to mesh/wire/wire*.c. */
#ifndef MESH_WIRE_READER_H
#define MESH_WIRE_READER_H

#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>

#include "mesh/base/buf.h"

#define MESH_WIRE_VARINT_MAX 10  /* bytes */
#define MESH_WIRE_VARINT32_MAX 5 /* bytes of a tag or a length prefix; protobuf-c reads no more */

typedef struct mesh_wire_reader {
    const uint8_t *p;
    const uint8_t *end;
} mesh_wire_reader;

static inline bool mesh_wire_read_varint(mesh_wire_reader *r, uint64_t *value)
{
    if (r->p < r->end && *r->p < 0x80) {
        *value = *r->p++;
        return true;
    }
    uint64_t v = 0;
    for (unsigned i = 0; i < MESH_WIRE_VARINT_MAX && r->p < r->end; i++) {
        uint8_t c = *r->p++;
        v |= (uint64_t)(c & 0x7f) << (7 * i);
        if (c < 0x80) {
            *value = v;
            return i < MESH_WIRE_VARINT_MAX - 1 || c <= 1;
        }
    }
    return false;
}

/* Reads a tag or a length prefix. */
static inline bool mesh_wire_read_varint32(mesh_wire_reader *r, uint64_t *value)
{
    const uint8_t *start = r->p;
    return mesh_wire_read_varint(r, value) && r->p - start <= MESH_WIRE_VARINT32_MAX && *value <= UINT32_MAX;
}

/* Reads `size` bytes. *bytes borrows from the input. */
static inline bool mesh_wire_read_fixed(mesh_wire_reader *r, uint64_t size, mesh_slice *bytes)
{
    if (size > (size_t)(r->end - r->p)) {
        return false;
    }
    *bytes = (mesh_slice){ r->p, (size_t)size };
    r->p += size;
    return true;
}

/* Reads a length-prefixed value. *bytes borrows from the input. */
static inline bool mesh_wire_read_bytes(mesh_wire_reader *r, mesh_slice *bytes)
{
    uint64_t size;
    return mesh_wire_read_varint32(r, &size) && mesh_wire_read_fixed(r, size, bytes);
}

static inline bool mesh_wire_skip_value(mesh_wire_reader *r, unsigned wire_type)
{
    uint64_t value;
    mesh_slice bytes;
    switch (wire_type) {
    case PROTOBUF_C_WIRE_TYPE_VARINT:
        return mesh_wire_read_varint(r, &value);
    case PROTOBUF_C_WIRE_TYPE_64BIT:
        return mesh_wire_read_fixed(r, 8, &bytes);
    case PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED:
        return mesh_wire_read_bytes(r, &bytes);
    case PROTOBUF_C_WIRE_TYPE_32BIT:
        return mesh_wire_read_fixed(r, 4, &bytes);
    default: /* groups, and undefined types */
        return false;
    }
}

#endif

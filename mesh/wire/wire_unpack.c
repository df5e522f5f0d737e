/* Validates untrusted protobuf bytes against a descriptor and fills protobuf-c's structs, in one pass.
 *
 * Only the field types that proto/pack.awk accepts are handled. */
#include <assert.h>
#include <string.h>

#include "mesh/text/utf8.h"
#include "mesh/wire/wire.h"
#include "mesh/wire/wire_reader.h"

#define FIELDS_MAX 256u /* per message type */
#define ARRAY_MIN 4u    /* initial capacity of a repeated field; a power of two */

typedef struct parser {
    mesh_arena *arena;
    unsigned depth;
    size_t elements, elements_max;             /* counted over the whole message */
    const ProtobufCFieldDescriptor *duplicate; /* the field that mark_present rejected, or NULL */
} parser;

/* The wire type of each field type, and the size of a value in a struct. */
static const struct {
    uint8_t wire_type;
    uint8_t size;
} types[] = {
    [PROTOBUF_C_TYPE_UINT32] = { PROTOBUF_C_WIRE_TYPE_VARINT, sizeof(uint32_t) },
    [PROTOBUF_C_TYPE_UINT64] = { PROTOBUF_C_WIRE_TYPE_VARINT, sizeof(uint64_t) },
    [PROTOBUF_C_TYPE_BOOL] = { PROTOBUF_C_WIRE_TYPE_VARINT, sizeof(protobuf_c_boolean) },
    [PROTOBUF_C_TYPE_ENUM] = { PROTOBUF_C_WIRE_TYPE_VARINT, sizeof(int) },
    [PROTOBUF_C_TYPE_FIXED64] = { PROTOBUF_C_WIRE_TYPE_64BIT, sizeof(uint64_t) },
    [PROTOBUF_C_TYPE_STRING] = { PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED, sizeof(char *) },
    [PROTOBUF_C_TYPE_BYTES] = { PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED, sizeof(ProtobufCBinaryData) },
    [PROTOBUF_C_TYPE_MESSAGE] = { PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED, sizeof(void *) },
};

static bool count_element(parser *ps)
{
    return ++ps->elements <= ps->elements_max;
}

static uint8_t *copy_bytes(parser *ps, mesh_slice bytes)
{
    return bytes.size > 0 ? memcpy(mesh_arena_alloc_uninit(ps->arena, bytes.size), bytes.data, bytes.size) : NULL;
}

/* Returns an array with the same n items and space for one more. The capacity is not stored: it starts at ARRAY_MIN
 * and doubles, so the array is full when n is a power of two of at least ARRAY_MIN. */
static void *grow_array(parser *ps, void *items, size_t n, size_t item_size)
{
    if (n == 0) {
        return mesh_arena_alloc_uninit(ps->arena, ARRAY_MIN * item_size);
    }
    bool full = n >= ARRAY_MIN && (n & (n - 1)) == 0;
    return full ? memcpy(mesh_arena_alloc_uninit(ps->arena, 2 * n * item_size), items, n * item_size) : items;
}

/* ---- values: `to` points to a struct member or an array element ---- */

static bool parse_message(parser *ps, const ProtobufCMessageDescriptor *desc, mesh_slice bytes,
                          ProtobufCMessage **out_p);

static bool parse_submessage(parser *ps, const ProtobufCMessageDescriptor *desc, mesh_slice bytes, void *to)
{
    ps->depth++;
    bool ok = ps->depth < MESH_WIRE_DEPTH && count_element(ps) && parse_message(ps, desc, bytes, to);
    ps->depth--;
    return ok;
}

static bool parse_string(parser *ps, mesh_slice bytes, char **to)
{
    if (!mesh_utf8_is_plain(bytes.data, bytes.size) &&
        (memchr(bytes.data, 0, bytes.size) != NULL || !mesh_utf8_valid(bytes.data, bytes.size, NULL))) {
        return false;
    }
    char *string = memcpy(mesh_arena_alloc_uninit(ps->arena, bytes.size + 1), bytes.data, bytes.size);
    string[bytes.size] = '\0';
    *to = string;
    return true;
}

/* Rejects a number that does not fit the field's type. protobuf-c would silently truncate it. */
static bool parse_varint(mesh_wire_reader *r, const ProtobufCFieldDescriptor *field, void *to)
{
    uint64_t v;
    if (!mesh_wire_read_varint(r, &v)) {
        return false;
    }
    if (field->type == PROTOBUF_C_TYPE_UINT64) {
        *(uint64_t *)to = v;
        return true;
    }
    *(uint32_t *)to = (uint32_t)v;
    if (field->type == PROTOBUF_C_TYPE_ENUM) {
        return v <= INT32_MAX && protobuf_c_enum_descriptor_get_value(field->descriptor, (int)v) != NULL;
    }
    return v <= (field->type == PROTOBUF_C_TYPE_BOOL ? 1 : UINT32_MAX);
}

static inline __attribute__((always_inline)) bool parse_value(parser *ps, mesh_wire_reader *r,
                                                              const ProtobufCFieldDescriptor *field, void *to)
{
    mesh_slice bytes;
    switch (field->type) {
    case PROTOBUF_C_TYPE_FIXED64:
        if (!mesh_wire_read_fixed(r, 8, &bytes)) {
            return false;
        }
        *(uint64_t *)to = (uint64_t)mesh_get_u32le(bytes.data + 4) << 32 | mesh_get_u32le(bytes.data);
        return true;
    case PROTOBUF_C_TYPE_BYTES:
        if (!mesh_wire_read_bytes(r, &bytes)) {
            return false;
        }
        *(ProtobufCBinaryData *)to = (ProtobufCBinaryData){ bytes.size, copy_bytes(ps, bytes) };
        return true;
    case PROTOBUF_C_TYPE_STRING:
        return mesh_wire_read_bytes(r, &bytes) && parse_string(ps, bytes, to);
    case PROTOBUF_C_TYPE_MESSAGE:
        return mesh_wire_read_bytes(r, &bytes) && parse_submessage(ps, field->descriptor, bytes, to);
    default:
        return parse_varint(r, field, to);
    }
}

/* ---- fields ---- */

static void *member_at(ProtobufCMessage *message, unsigned offset)
{
    return (char *)message + offset;
}

/* Appends one element to a repeated field. */
static bool parse_element(parser *ps, mesh_wire_reader *r, ProtobufCMessage *message,
                          const ProtobufCFieldDescriptor *field)
{
    /* a submessage is counted in parse_submessage */
    if (field->type != PROTOBUF_C_TYPE_MESSAGE && !count_element(ps)) {
        return false;
    }
    void **items = member_at(message, field->offset);
    size_t *n = member_at(message, field->quantifier_offset);
    size_t size = types[field->type].size;
    *items = grow_array(ps, *items, *n, size);
    return parse_value(ps, r, field, (char *)*items + (*n)++ * size);
}

/* Parses one occurrence of a repeated field. Protobuf allows repeated numbers to arrive either one by one or packed
 * into a single length-prefixed value, so both forms are accepted. */
static bool parse_repeated(parser *ps, mesh_wire_reader *r, ProtobufCMessage *message,
                           const ProtobufCFieldDescriptor *field, unsigned wire_type)
{
    if (wire_type == types[field->type].wire_type) {
        return parse_element(ps, r, message, field);
    }
    mesh_slice bytes;
    if (wire_type != PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED || !mesh_wire_read_bytes(r, &bytes)) {
        return false;
    }
    mesh_wire_reader packed = { bytes.data, bytes.data + bytes.size };
    while (packed.p < packed.end) {
        if (!parse_element(ps, &packed, message, field)) {
            return false;
        }
    }
    return true;
}

/* Records that a singular field has appeared. Returns false if it, or another member of its oneof, appeared before.
 * `seen` has one bit per field, by descriptor index. */
static bool mark_present(ProtobufCMessage *message, const ProtobufCFieldDescriptor *field, uint64_t *seen)
{
    bool first;
    if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
        uint32_t *selected = member_at(message, field->quantifier_offset);
        first = *selected == 0;
        *selected = field->id;
    } else {
        size_t at = (size_t)(field - message->descriptor->fields);
        uint64_t bit = UINT64_C(1) << at % 64;
        first = (seen[at / 64] & bit) == 0;
        seen[at / 64] |= bit;
    }
    return first;
}

/* Stores a field that this release does not know, so that packing the message writes it out again. Such fields come
 * from later releases. */
static bool parse_unknown(parser *ps, mesh_wire_reader *r, ProtobufCMessage *message, uint32_t number,
                          unsigned wire_type)
{
    const uint8_t *start = r->p;
    if (!count_element(ps) || !mesh_wire_skip_value(r, wire_type)) {
        return false;
    }
    mesh_slice bytes = { start, (size_t)(r->p - start) };
    ProtobufCMessageUnknownField field = { number, (ProtobufCWireType)wire_type, bytes.size, copy_bytes(ps, bytes) };
    message->unknown_fields = grow_array(ps, message->unknown_fields, message->n_unknown_fields, sizeof field);
    message->unknown_fields[message->n_unknown_fields++] = field;
    return true;
}

static const ProtobufCFieldDescriptor *find_field(const ProtobufCMessageDescriptor *desc, uint32_t number)
{
    /* fast path: most fields are numbered 1, 2, 3 ... */
    if (number <= desc->n_fields && desc->fields[number - 1].id == number) {
        return &desc->fields[number - 1];
    }
    return protobuf_c_message_descriptor_get_field(desc, number);
}

static bool parse_field(parser *ps, mesh_wire_reader *r, ProtobufCMessage *message, uint64_t *seen)
{
    uint64_t tag;
    if (!mesh_wire_read_varint32(r, &tag) || tag >> 3 == 0) {
        return false;
    }
    uint32_t number = (uint32_t)(tag >> 3);
    unsigned wire_type = (unsigned)(tag & 7);
    const ProtobufCFieldDescriptor *field = find_field(message->descriptor, number);
    if (field == NULL) {
        return parse_unknown(ps, r, message, number, wire_type);
    }
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        return parse_repeated(ps, r, message, field, wire_type);
    }
    if (wire_type != types[field->type].wire_type) {
        return false;
    }
    if (!mark_present(message, field, seen)) {
        ps->duplicate = field;
        return false;
    }
    return parse_value(ps, r, field, member_at(message, field->offset));
}

static bool parse_message(parser *ps, const ProtobufCMessageDescriptor *desc, mesh_slice bytes,
                          ProtobufCMessage **out_p)
{
    assert(desc->n_fields <= FIELDS_MAX);
    uint64_t seen[FIELDS_MAX / 64] = { 0 };
    ProtobufCMessage *message = mesh_arena_alloc_uninit(ps->arena, desc->sizeof_message);
    desc->message_init(message);
    mesh_wire_reader r = { bytes.data, bytes.data + bytes.size };
    while (r.p < r.end) {
        if (!parse_field(ps, &r, message, seen)) {
            return false;
        }
    }
    *out_p = message;
    return true;
}

static mesh_err unpack(const ProtobufCMessageDescriptor *desc, mesh_slice bytes, size_t elements_max, mesh_arena *arena,
                       ProtobufCMessage **out_p)
{
    static const uint8_t nothing[1];
    if (bytes.data == NULL) {
        bytes.data = nothing;
    }
    parser ps = { .arena = arena, .elements_max = elements_max };
    return parse_message(&ps, desc, bytes, out_p) ? MESH_OK : MESH_MALFORMED;
}

mesh_err mesh_wire_unpack(const ProtobufCMessageDescriptor *desc, mesh_slice bytes, mesh_arena *arena,
                          ProtobufCMessage **out_p)
{
    return unpack(desc, bytes, MESH_WIRE_ELEMENTS, arena, out_p);
}

mesh_err mesh_wire_unpack_stored(const ProtobufCMessageDescriptor *desc, mesh_slice bytes, mesh_arena *arena,
                                 ProtobufCMessage **out_p)
{
    return unpack(desc, bytes, SIZE_MAX, arena, out_p);
}

const ProtobufCFieldDescriptor *mesh_wire_find_duplicate(const ProtobufCMessageDescriptor *desc, mesh_slice bytes,
                                                         mesh_arena *arena)
{
    parser ps = { .arena = arena, .elements_max = MESH_WIRE_ELEMENTS };
    ProtobufCMessage *message;
    return parse_message(&ps, desc, bytes, &message) ? NULL : ps.duplicate;
}

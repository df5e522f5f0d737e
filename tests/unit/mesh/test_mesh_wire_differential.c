/* Compares the codec with protobuf-c for every message type of every schema, on seeded random input. */
#include <stdlib.h>
#include <string.h>

#include "mesh/base/rand.h"
#include "mesh/wire/wire_pack.h"
#include "tests/fixtures/mesh/wire_reference.h"
#include "tests/fixtures/test.h"

#define MESSAGES_PER_TYPE 8  /* base number of random messages per protobuf type */
#define MESSAGES_PER_FIELD 4 /* larger types get more messages */
#define MUTATIONS 12         /* per message */
#define COUNT(array) (sizeof(array) / sizeof *(array))

static mesh_rand rng;
static mesh_arena *arena;

static int setup(void **state)
{
    (void)state;
    rng = (mesh_rand){ 1 };
    arena = mesh_arena_new();
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    mesh_arena_destroy(&arena);
    return 0;
}

static size_t below(size_t limit)
{
    return (size_t)mesh_rand_below(&rng, limit);
}

/* ---- random messages ---- */

/* Returns a random number whose varint encoding may have any length. It often picks a boundary value at which that
 * length changes. */
static uint64_t random_number(void)
{
    return below(2) == 0 ? mesh_rand_next(&rng) >> below(64) : (UINT64_C(1) << 7 * below(10)) - below(2);
}

/* Returns a random length for a string or bytes field. Its varint encoding takes one, two or three bytes. */
static size_t random_length(void)
{
    if (below(1000) == 0) {
        return 16380 + below(8);
    }
    return below(20) == 0 ? 120 + below(16) : below(8);
}

static char *random_string(void)
{
    static const char multibyte[] = "\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80";
    size_t length = random_length();
    char *string = memset(mesh_arena_alloc(arena, length + sizeof multibyte), 'a' + (int)below(26), length);
    if (below(4) == 0) {
        memcpy(string + length, multibyte, sizeof multibyte);
    }
    return string;
}

static ProtobufCBinaryData random_bytes(size_t length)
{
    uint8_t *data = mesh_arena_alloc(arena, length);
    for (size_t i = 0; i < length; i++) {
        data[i] = (uint8_t)below(256);
    }
    return (ProtobufCBinaryData){ length, data };
}

static ProtobufCMessage *random_message(const ProtobufCMessageDescriptor *desc, size_t depth, size_t chosen);

/* Sets item i of an array of the field's type. Singular strings and messages are sometimes NULL. */
static void set_value(const ProtobufCFieldDescriptor *field, void *items, size_t i, size_t depth)
{
    const ProtobufCEnumDescriptor *values = field->descriptor;
    switch (field->type) {
    case PROTOBUF_C_TYPE_UINT32:
        ((uint32_t *)items)[i] = (uint32_t)random_number();
        break;
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_FIXED64:
        ((uint64_t *)items)[i] = random_number();
        break;
    case PROTOBUF_C_TYPE_BOOL: /* C code may store any nonzero value for true */
        ((protobuf_c_boolean *)items)[i] = (protobuf_c_boolean)(below(2) << below(12));
        break;
    case PROTOBUF_C_TYPE_ENUM:
        ((int *)items)[i] = values->values[below(values->n_values)].value;
        break;
    case PROTOBUF_C_TYPE_STRING:
        ((char **)items)[i] = field->label != PROTOBUF_C_LABEL_REPEATED && below(16) == 0 ? NULL : random_string();
        break;
    case PROTOBUF_C_TYPE_BYTES:
        ((ProtobufCBinaryData *)items)[i] = random_bytes(random_length());
        break;
    case PROTOBUF_C_TYPE_MESSAGE:
        ((ProtobufCMessage **)items)[i] = field->label != PROTOBUF_C_LABEL_REPEATED && below(16) == 0
                                              ? NULL
                                              : random_message(field->descriptor, depth + 1, below(1000));
        break;
    default:
        fail_msg("field %s has an unsupported type", field->name);
    }
}

static void set_field(ProtobufCMessage *message, const ProtobufCFieldDescriptor *field, size_t depth)
{
    void *member = (char *)message + field->offset, *quantifier = (char *)message + field->quantifier_offset;
    if (field->label != PROTOBUF_C_LABEL_REPEATED) {
        set_value(field, member, 0, depth);
        if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
            *(uint32_t *)quantifier = field->id;
        }
        return;
    }
    size_t n = below(depth == 0 && below(4) == 0 ? 40 : 3);
    void *items = mesh_arena_alloc(arena, n * sizeof(ProtobufCBinaryData)); /* the largest type of item */
    for (size_t i = 0; i < n; i++) {
        set_value(field, items, i, depth);
    }
    *(void **)member = items;
    *(size_t *)quantifier = n;
}

static void add_unknown_fields(ProtobufCMessage *message)
{
    static uint8_t value[] = { 3, 'a', 'b', 'c', 5, 6, 7, 8 };
    static const ProtobufCMessageUnknownField kinds[] = {
        { 2047, PROTOBUF_C_WIRE_TYPE_VARINT, 1, value },
        { 2048, PROTOBUF_C_WIRE_TYPE_64BIT, 8, value },
        { 1u << 20, PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED, 4, value },
        { (1u << 29) - 1, PROTOBUF_C_WIRE_TYPE_32BIT, 4, value },
    };
    message->n_unknown_fields = 1 + (unsigned)below(10);
    message->unknown_fields = mesh_arena_alloc(arena, message->n_unknown_fields * sizeof *kinds);
    for (unsigned i = 0; i < message->n_unknown_fields; i++) {
        message->unknown_fields[i] = kinds[below(COUNT(kinds))];
    }
}

/* Sets the field with index `chosen` (modulo the field count), and some others outside of oneofs. */
static ProtobufCMessage *random_message(const ProtobufCMessageDescriptor *desc, size_t depth, size_t chosen)
{
    ProtobufCMessage *message = mesh_arena_alloc(arena, desc->sizeof_message);
    protobuf_c_message_init(desc, message);
    for (size_t i = 0; i < desc->n_fields && depth + 1 < MESH_WIRE_DEPTH; i++) {
        bool in_oneof = (desc->fields[i].flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0;
        if (i == chosen % desc->n_fields || (!in_oneof && below(2 + 3 * depth) == 0)) {
            set_field(message, &desc->fields[i], depth);
        }
    }
    if (below(8) == 0) {
        add_unknown_fields(message);
    }
    return message;
}

/* ---- mutations ---- */

static void put_varint(mesh_buf *out, uint64_t value, size_t min_size)
{
    for (size_t size = 1; value >= 0x80 || size < min_size; size++, value >>= 7) {
        *mesh_buf_grow(out, 1) = (uint8_t)(value | 0x80);
    }
    *mesh_buf_grow(out, 1) = (uint8_t)value;
}

/* Appends a field with any wire type. Its varints are sometimes longer than necessary. */
static void put_random_field(mesh_buf *out, const ProtobufCMessageDescriptor *desc)
{
    uint64_t number = desc->n_fields > 0 && below(8) > 0 ? desc->fields[below(desc->n_fields)].id : random_number();
    size_t wire_type = below(4) == 0 ? below(8) : below(3);
    size_t length = wire_type == PROTOBUF_C_WIRE_TYPE_64BIT   ? 8
                    : wire_type == PROTOBUF_C_WIRE_TYPE_32BIT ? 4
                                                              : below(3);
    put_varint(out, number << 3 | wire_type, below(4) == 0 ? below(7) : 0);
    if (wire_type == PROTOBUF_C_WIRE_TYPE_VARINT) {
        put_varint(out, below(2) == 0 ? below(4) : random_number(), below(4) == 0 ? below(12) : 0);
        return;
    }
    if (wire_type == PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED) {
        put_varint(out, length, below(4) == 0 ? below(7) : 0);
    }
    mesh_buf_put(out, random_bytes(length).data, length);
}

static void mutate(mesh_buf *out, const ProtobufCMessageDescriptor *desc, mesh_slice valid)
{
    static const uint8_t special[] = { 0, 1, 2, 0x7f, 0x80, 0xff };
    size_t at = below(valid.size + 1);
    mesh_buf_put(out, valid.data, valid.size);
    switch (at < valid.size ? below(7) : 6) {
    case 0:
        out->data[at] ^= (uint8_t)(1u << below(8));
        break;
    case 1:
        out->data[at] = special[below(COUNT(special))];
        break;
    case 2:
        out->size = at;
        break;
    case 3: { /* produces duplicate fields, fields out of order, and two members of a oneof */
        mesh_slice other = wire_reference_check_pack(random_message(desc, 2, below(1000)), arena);
        mesh_buf_put(out, other.data, other.size);
        break;
    }
    case 4:
        out->size = 0;
        put_random_field(out, desc);
        break;
    default:
        put_random_field(out, desc);
    }
}

static bool check_unpack(const ProtobufCMessageDescriptor *desc, const mesh_buf *bytes)
{
    uint8_t *exact = malloc(bytes->size > 0 ? bytes->size : 1); /* so that ASan detects a read past the end */
    if (bytes->size > 0) {
        memcpy(exact, bytes->data, bytes->size);
    }
    bool accepted = wire_reference_check_unpack(desc, (mesh_slice){ exact, bytes->size }, arena);
    free(exact);
    return accepted;
}

/* ---- tests ---- */

static void for_each_type(void (*check)(const ProtobufCMessageDescriptor *desc))
{
    for (unsigned schema = 0; schema < WIRE_SCHEMAS; schema++) {
        for (size_t i = 0; i < wire_reference_type_count(schema); i++) {
            check(wire_reference_type(schema, i));
        }
    }
}

static void check_registered(const ProtobufCMessageDescriptor *desc)
{
    assert_non_null(mesh_wire_pack_find(desc));
    for (unsigned i = 0; i < desc->n_fields; i++) {
        if (desc->fields[i].type == PROTOBUF_C_TYPE_MESSAGE) {
            assert_non_null(mesh_wire_pack_find(desc->fields[i].descriptor));
        }
    }
}

/* The codec falls back to protobuf-c for a type without generated code. For such a type, the other tests would compare
 * protobuf-c with itself. */
TEST(every_type_has_generated_code)
{
    for_each_type(check_registered);
}

TEST_WITH(unregistered_type_is_packed_by_the_library, setup, teardown)
{
    ProtobufCMessageDescriptor copy = mesh__send__descriptor;
    Mesh__Send send = MESH__SEND__INIT;
    send.base.descriptor = &copy;
    send.user = "default/ann";
    MESH_MSG(msg, SEND, send, &send);
    assert_null(mesh_wire_pack_find(&copy));
    assert_true(wire_reference_check_pack(&msg.base, arena).size > strlen(send.user));
}

TEST_WITH(negative_enum_is_packed_like_the_library, setup, teardown)
{
    Mesh__Msg msg = MESH__MSG__INIT;
    msg.room = (Mesh__RoomCheck)-1;
    assert_false(wire_reference_check_unpack(msg.base.descriptor, wire_reference_check_pack(&msg.base, arena), arena));
}

static size_t accepted_mutations, rejected_mutations;

static void check_random_messages(const ProtobufCMessageDescriptor *desc)
{
    mesh_buf mutated = { 0 };
    for (size_t i = 0; i < MESSAGES_PER_TYPE + (size_t)MESSAGES_PER_FIELD * desc->n_fields; i++) {
        mesh_arena_reset(arena);
        mesh_slice valid = wire_reference_check_pack(random_message(desc, 0, i), arena);
        assert_true(wire_reference_check_unpack(desc, valid, arena));
        for (int k = 0; k < MUTATIONS; k++) {
            mesh_buf_clear(&mutated);
            mutate(&mutated, desc, valid);
            *(check_unpack(desc, &mutated) ? &accepted_mutations : &rejected_mutations) += 1;
        }
    }
    mesh_buf_fini(&mutated);
}

TEST_WITH(random_messages_and_their_mutations_match_the_library, setup, teardown)
{
    for_each_type(check_random_messages);
    print_message("%zu mutations accepted, %zu rejected\n", accepted_mutations, rejected_mutations);
    assert_true(accepted_mutations > rejected_mutations / 10 && rejected_mutations > accepted_mutations / 10);
}

static void check_element_limit(const ProtobufCMessageDescriptor *desc)
{
    static const uint8_t unknown_field[] = { 0xf8, 0x7f, 0 };
    mesh_arena_reset(arena);
    const ProtobufCMessage *message = random_message(desc, 0, below(1000));
    mesh_buf bytes = { 0 };
    mesh_wire_pack(message, &bytes);
    for (size_t n = mesh_wire_elements(message); n < MESH_WIRE_ELEMENTS; n++) {
        mesh_buf_put(&bytes, unknown_field, sizeof unknown_field);
    }
    assert_true(check_unpack(desc, &bytes));
    mesh_buf_put(&bytes, unknown_field, sizeof unknown_field);
    assert_false(check_unpack(desc, &bytes));
    mesh_buf_fini(&bytes);
}

TEST_WITH(element_limit_matches_the_reference, setup, teardown)
{
    for (int i = 0; i < 40; i++) {
        unsigned schema = (unsigned)below(WIRE_SCHEMAS);
        check_element_limit(wire_reference_type(schema, below(wire_reference_type_count(schema))));
    }
}

/* Checks that every field of a notice is classified, and that an append follows the classification. */
#include "mesh/version.h"
#include "mesh/wire/wire.h"
#include "store/apply/message_types.h"
#include "store/apply/notice_fields.h"
#include "tests/fixtures/test.h"

#define LAST_FIELD_OF_1_4 2260

TEST(every_field_of_a_notice_declares_its_level_and_its_priority)
{
    for (size_t i = 0; i < mesh__marks__descriptor.n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &mesh__marks__descriptor.fields[i];
        if (i == store_notice_fields_count || strcmp(store_notice_fields[i].name, field->name) != 0) {
            fail_msg("store/apply/notice_fields.c needs a row for `%s` at index %zu", field->name, i);
        }
        const store_notice_field *row = &store_notice_fields[i];
        assert_in_range(row->level, field->id > LAST_FIELD_OF_1_4 ? STORE_GROUP_LEVEL_V1_5 : 1, STORE_GROUP_LEVEL);
        assert_true(row->priority == STORE_NOTICE_DELIVERY || row->priority == STORE_NOTICE_REMOVAL);
    }
    assert_int_equal(store_notice_fields_count, mesh__marks__descriptor.n_fields);
}

/* Returns a notice that has only this field. */
static Mesh__Marks *notice_with(mesh_arena *arena, const ProtobufCFieldDescriptor *field)
{
    const bool has_length = field->type == PROTOBUF_C_TYPE_MESSAGE || field->type == PROTOBUF_C_TYPE_STRING ||
                            field->type == PROTOBUF_C_TYPE_BYTES;
    const bool is_fixed = field->type == PROTOBUF_C_TYPE_FIXED64;
    uint8_t bytes[16] = { 0 };
    size_t n = 0;
    uint32_t tag = field->id << 3 | (has_length ? 2 : is_fixed ? 1 : 0);
    for (; tag >= 128; tag >>= 7) {
        bytes[n++] = (uint8_t)(tag | 128);
    }
    bytes[n++] = (uint8_t)tag;
    bytes[n++] = field->type != PROTOBUF_C_TYPE_MESSAGE; /* the value or the length */
    if (is_fixed) {
        n += 7;
    } else if (has_length && field->type != PROTOBUF_C_TYPE_MESSAGE) {
        bytes[n++] = 'x';
    }
    ProtobufCMessage *marks;
    assert_int_equal(mesh_wire_unpack(&mesh__marks__descriptor, (mesh_slice){ bytes, n }, arena, &marks), MESH_OK);
    return (Mesh__Marks *)marks;
}

TEST(an_append_has_the_level_and_the_purpose_of_its_notices_fields)
{
    mesh_arena *arena = mesh_arena_new();
    Mesh__Marks empty = MESH__MARKS__INIT, *list[2] = { &empty };
    Mesh__Entry entry = MESH__ENTRY__INIT;
    Mesh__Append append = MESH__APPEND__INIT;
    MESH_MSG(msg, APPEND, append, &append);
    append.entry = &entry;
    entry.marks = list;
    entry.n_marks = 2;
    for (size_t i = 0; i < store_notice_fields_count; i++) {
        list[1] = notice_with(arena, &mesh__marks__descriptor.fields[i]);
        assert_int_equal(store_message_type_level(&msg), store_notice_fields[i].level);
        assert_int_equal(store_purpose_append(&msg) == STORE_PURPOSE_REMOVAL,
                         store_notice_fields[i].priority == STORE_NOTICE_REMOVAL);
    }
    mesh_arena_destroy(&arena);
}

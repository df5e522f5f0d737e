/* Checks that every field and kind of a notice has its row, and that the code follows the rows. */
#include <stdio.h>

#include "mesh/version.h"
#include "mesh/wire/wire.h"
#include "store/apply/message_types.h"
#include "store/apply/notice/notice.h"
#include "store/apply/notice_fields.h"
#include "store/apply/notice_types.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/blocks.h"

#define LAST_FIELD_OF_1_4 2260

TEST(every_field_of_a_notice_declares_its_level_and_its_role)
{
    for (size_t i = 0; i < mesh__marks__descriptor.n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &mesh__marks__descriptor.fields[i];
        if (i == store_notice_fields_count || strcmp(store_notice_fields[i].name, field->name) != 0) {
            fail_msg("store/apply/notice_fields.c needs a row for `%s` at index %zu", field->name, i);
        }
        const store_notice_field *row = &store_notice_fields[i];
        assert_in_range(row->level, field->id > LAST_FIELD_OF_1_4 ? STORE_GROUP_LEVEL_V1_5 : 1, STORE_GROUP_LEVEL);
        assert_in_range(row->role, STORE_NOTICE_FIELD_KIND, STORE_NOTICE_FIELD_REMOVAL);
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

/* The fields that make a notice a removal, by themselves or through its kind. */
static const char removals[] =
    " block left_seq claim person erasing hidden_seq purge_step banned keys_drop keys_changed"
    " restriction clears_history cleanup former_step handover ";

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
        char word[64];
        snprintf(word, sizeof word, " %s ", store_notice_fields[i].name);
        assert_int_equal(store_purpose_append(&msg),
                         strstr(removals, word) != NULL ? STORE_PURPOSE_REMOVAL : STORE_PURPOSE_DELIVERY);
    }
    mesh_arena_destroy(&arena);
}

TEST(exactly_the_fields_with_the_role_kind_select_a_kind_and_every_kind_can_be_selected)
{
    static char id[] = "t/a";
    mesh_arena *arena = mesh_arena_new();
    bool is_selected[STORE_NOTICE_KINDS] = { 0 };
    for (size_t i = 0; i < store_notice_fields_count; i++) {
        Mesh__Marks *marks = notice_with(arena, &mesh__marks__descriptor.fields[i]);
        const store_notice_kind alone = store_notice_kind_of(marks);
        marks->chat = id;
        const store_notice_kind to_user = store_notice_kind_of(marks);
        marks->user = id;
        const store_notice_kind to_chat = store_notice_kind_of(marks);
        is_selected[alone] = is_selected[to_user] = is_selected[to_chat] = true;
        const bool selects = to_user != STORE_NOTICE_USER_UPDATE || to_chat != STORE_NOTICE_CHAT_UPDATE;
        if (selects != (store_notice_fields[i].role == STORE_NOTICE_FIELD_KIND)) {
            fail_msg("the role of `%s` disagrees with store_notice_kind_of", store_notice_fields[i].name);
        }
    }
    for (int kind = 0; kind < STORE_NOTICE_KINDS; kind++) {
        if (!is_selected[kind]) {
            fail_msg("store_notice_kind_of never returns the kind %d", kind);
        }
    }
    mesh_arena_destroy(&arena);
}

TEST(every_kind_has_a_validator_a_handler_and_a_priority)
{
    for (int kind = 0; kind < STORE_NOTICE_KINDS; kind++) {
        const store_notice_type *type = &store_notice_types[kind];
        if (type->validate == NULL) {
            fail_msg("store/apply/notice_types.c needs a row for the kind %d", kind);
        }
        assert_in_range(type->priority, STORE_NOTICE_PRIORITY_DELIVERY, STORE_NOTICE_PRIORITY_REMOVAL);
        assert_int_equal(type->apply == NULL, kind == STORE_NOTICE_CHANNEL || kind == STORE_NOTICE_THREAD);
        assert_true(type->apply != NULL || type->via_outbox); /* otherwise the dispatcher would get it */
    }
}

TEST(a_notice_with_the_fields_of_two_kinds_is_validated_as_the_kind_that_is_applied)
{
    static char chat[] = "t/group";
    static uint8_t key[STORE_KEY_MAX + 1];
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = chat;
    marks.succession = true;
    assert_true(store_notice_type_check(&marks, chat));
    marks.purge_step = 1;
    marks.purge_at = (ProtobufCBinaryData){ sizeof key, key };
    assert_int_equal(store_notice_kind_of(&marks), STORE_NOTICE_DELETION_STEP);
    assert_false(store_notice_type_check(&marks, chat));
    marks.purge_at.len--;
    assert_true(store_notice_type_check(&marks, chat));
}

/* Returns the memory that the field points to, or NULL if it is a single number. */
static const void *pointer_in(const Mesh__Marks *marks, const ProtobufCFieldDescriptor *field)
{
    const void *value = (const char *)marks + field->offset;
    if (field->type == PROTOBUF_C_TYPE_BYTES) {
        return ((const ProtobufCBinaryData *)value)->data;
    }
    const bool is_pointer = field->label == PROTOBUF_C_LABEL_REPEATED || field->type == PROTOBUF_C_TYPE_STRING ||
                            field->type == PROTOBUF_C_TYPE_MESSAGE;
    return is_pointer ? *(const void *const *)value : NULL;
}

TEST(a_queued_notice_keeps_every_field_and_borrows_nothing_from_its_sender)
{
    harness *r = fixture_with_users("ann", NULL);
    store_fsm *fsm = r->core->fsm;
    for (size_t i = 0; i < store_notice_fields_count; i++) {
        const ProtobufCFieldDescriptor *field = &mesh__marks__descriptor.fields[i];
        const Mesh__Marks *marks = notice_with(r->arena, field);
        store_notice_enqueue(fsm, marks);
        const Mesh__Marks *copy = fsm->notices[--fsm->entry.n_notices];
        assert_true(mesh_wire_has_field(copy, field));
        assert_int_equal(mesh_wire_size(copy), mesh_wire_size(marks));
        if (pointer_in(marks, field) != NULL) {
            assert_ptr_not_equal(pointer_in(copy, field), pointer_in(marks, field));
        }
    }
    fixture_destroy(r);
}

/* Matches a message against the rules by walking its descriptors. */
#include "mesh/msg/level.h"

#include <string.h>

#include "mesh/wire/wire.h"

typedef struct values { /* of a field that is set */
    const void *first;
    size_t n;
} values;

static values values_of(const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field)
{
    const char *base = (const char *)message;
    const void *member = base + field->offset, *count = base + field->quantifier_offset;
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        return (values){ *(const void *const *)member, *(const size_t *)count };
    }
    return (values){ member, 1 };
}

static bool has_value_from(values all, int first_value)
{
    for (size_t i = 0; i < all.n; i++) {
        if (((const int *)all.first)[i] >= first_value) {
            return true;
        }
    }
    return false;
}

static const mesh_level_rule *unmet_by_field(const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field,
                                             uint32_t level)
{
    for (const mesh_level_rule *rule = mesh_level_table; rule->message != NULL; rule++) {
        if (rule->level > level && rule->message == message->descriptor && strcmp(rule->field, field->name) == 0 &&
            (field->type != PROTOBUF_C_TYPE_ENUM || has_value_from(values_of(message, field), rule->first_value))) {
            return rule;
        }
    }
    return NULL;
}

/* NOLINTNEXTLINE(misc-no-recursion): no message type contains itself, so the schema bounds the depth */
static const mesh_level_rule *unmet_by_message(const ProtobufCMessage *message, uint32_t level)
{
    const mesh_level_rule *rule = NULL;
    for (unsigned i = 0; i < message->descriptor->n_fields && rule == NULL; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        if (!mesh_wire_has_field(message, field)) {
            continue;
        }
        rule = unmet_by_field(message, field, level);
        const values children = field->type == PROTOBUF_C_TYPE_MESSAGE ? values_of(message, field) : (values){ 0 };
        for (size_t j = 0; j < children.n && rule == NULL; j++) {
            rule = unmet_by_message(((const ProtobufCMessage *const *)children.first)[j], level);
        }
    }
    return rule;
}

const mesh_level_rule *mesh_level_unmet(const Mesh__Msg *msg, uint32_t level)
{
    for (const mesh_level_rule *rule = mesh_level_table; rule->message != NULL; rule++) {
        if (rule->level > level) {
            return unmet_by_message(&msg->base, level);
        }
    }
    return NULL;
}

bool mesh_level_allows(const char *feature, uint32_t level)
{
    for (const mesh_level_rule *rule = mesh_level_table; rule->message != NULL; rule++) {
        if (rule->level > level && strcmp(rule->feature, feature) == 0) {
            return false;
        }
    }
    return true;
}

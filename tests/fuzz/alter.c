/* Walks a message by its descriptor. */
#include "tests/fuzz/alter.h"

#include "mesh/base/num.h"
#include "tests/fuzz/fuzz.h"

static size_t choose(mesh_slice *path, size_t n)
{
    if (path->size == 0) {
        return 0;
    }
    path->size--;
    return *path->data++ % n;
}

static size_t size_of(ProtobufCType type)
{
    switch (type) {
    case PROTOBUF_C_TYPE_BYTES:
        return sizeof(ProtobufCBinaryData);
    case PROTOBUF_C_TYPE_STRING:
    case PROTOBUF_C_TYPE_MESSAGE:
        return sizeof(void *);
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_FIXED64:
    case PROTOBUF_C_TYPE_SFIXED64:
    case PROTOBUF_C_TYPE_DOUBLE:
        return sizeof(uint64_t);
    default:
        return sizeof(uint32_t);
    }
}

static void set_value(const ProtobufCFieldDescriptor *field, void *at, mesh_slice value, mesh_arena *arena)
{
    if (field->type == PROTOBUF_C_TYPE_STRING) {
        *(char **)at = fuzz_string(value, arena);
    } else if (field->type == PROTOBUF_C_TYPE_BYTES) {
        *(ProtobufCBinaryData *)at = (ProtobufCBinaryData){ value.size, (uint8_t *)value.data };
    } else if (field->type == PROTOBUF_C_TYPE_MESSAGE && value.size > 0) {
        const ProtobufCMessageDescriptor *desc = field->descriptor;
        ProtobufCMessage **inner = at;
        if (*inner == NULL) {
            *inner = mesh_arena_alloc_uninit(arena, desc->sizeof_message);
            protobuf_c_message_init(desc, *inner);
        }
        fuzz_alter(*inner, value, arena);
    } else {
        memset(at, 0, size_of(field->type));
        memcpy(at, value.data, mesh_min(value.size, size_of(field->type)));
    }
}

/* Returns the new address of a list that has a copy of its last element, or a zero, as one more. */
static uint8_t *extend(const uint8_t *list, size_t n, size_t size, mesh_arena *arena)
{
    uint8_t *longer = mesh_arena_alloc(arena, (n + 1) * size);
    if (n > 0) {
        memcpy(longer, list, n * size);
        memcpy(longer + n * size, list + (n - 1) * size, size);
    }
    return longer;
}

void fuzz_alter(ProtobufCMessage *message, mesh_slice path, mesh_arena *arena)
{
    const ProtobufCMessageDescriptor *desc = message->descriptor;
    if (desc->n_fields == 0) {
        return;
    }
    const ProtobufCFieldDescriptor *field = &desc->fields[choose(&path, desc->n_fields)];
    void *at = (uint8_t *)message + field->offset, *quantifier = (uint8_t *)message + field->quantifier_offset;
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        uint8_t **list = at;
        size_t *n = quantifier, i = choose(&path, *n + 1), size = size_of(field->type);
        if (path.size == 0) {
            *n = i;
            return;
        }
        if (i == *n) {
            *list = extend(*list, (*n)++, size, arena);
        }
        set_value(field, *list + i * size, path, arena);
    } else if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) == 0 ||
               (*(uint32_t *)quantifier == field->id && path.size > 0)) {
        set_value(field, at, path, arena);
    }
}

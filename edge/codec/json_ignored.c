/* Finds the unknown fields of an HTTP request by comparing its JSON with the protobuf descriptors. */
#include "edge/codec/json_ignored.h"

#include <jansson.h>
#include <string.h>

#include "client.pb-c.h"
#include "mesh/text/utf8.h"

void edge_json_ignored_add(edge_json_ignored *ignored, const char *prefix, const char *name)
{
    if (ignored->count < EDGE_JSON_IGNORED_MAX) {
        /* Replace invalid UTF-8 in the name, and then truncate the name to fit. Read three bytes past the limit.
         * A multi-byte character that crosses the limit is then complete, and is not mistaken for invalid UTF-8. */
        uint8_t valid[MESH_UTF8_REPAIRED_MAX(EDGE_JSON_IGNORED_NAME + 3) + 1];
        size_t n = strnlen(name, EDGE_JSON_IGNORED_NAME + 3);
        valid[mesh_utf8_repair((const uint8_t *)name, n, n, valid)] = '\0';
        mesh_utf8_format(ignored->names[ignored->count], sizeof *ignored->names, "%s%s", prefix, (const char *)valid);
    }
    ignored->count++;
}

/* Returns true for the top-level fields that any HTTP request may have, whatever its type. */
static bool is_common(const char *key)
{
    static const char *const names[] = { "type",      "id",       "as",     "as_name",
                                         "moderated", "app_user", "strict", "client_msg_id" };
    size_t i = 0;
    while (i < sizeof names / sizeof *names && strcmp(names[i], key) != 0) {
        i++;
    }
    return i < sizeof names / sizeof *names;
}

/* A reference to a message, such as `forward`, may be the whole message or its `ack`. */
static bool is_of_whole_message(const ProtobufCMessageDescriptor *desc, const char *key)
{
    return desc == &client__message_at__descriptor &&
           (is_common(key) ||
            protobuf_c_message_descriptor_get_field_by_name(&client__message__descriptor, key) != NULL ||
            protobuf_c_message_descriptor_get_field_by_name(&client__sent__descriptor, key) != NULL);
}

/* Records each key of `object`, at any depth, that `desc` does not define. `path` is prepended to each recorded name.
 * It is empty at the top level, and otherwise ends with a dot. The recursion is bounded because no message in the
 * schema contains itself. */
static void find_in(edge_json_ignored *ignored, json_t *object, const ProtobufCMessageDescriptor *desc,
                    const char *path)
{
    const char *key;
    json_t *value;
    json_object_foreach(object, key, value)
    {
        if (path[0] == '\0' ? is_common(key) : is_of_whole_message(desc, key)) {
            continue;
        }
        const ProtobufCFieldDescriptor *field = protobuf_c_message_descriptor_get_field_by_name(desc, key);
        char inner[EDGE_JSON_IGNORED_NAME + 1];
        if (field == NULL) {
            edge_json_ignored_add(ignored, path, key);
        } else if (field->type == PROTOBUF_C_TYPE_MESSAGE && json_is_object(value)) {
            mesh_utf8_format(inner, sizeof inner, "%s%s.", path, key);
            find_in(ignored, value, field->descriptor, inner);
        } else if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
            for (size_t i = 0; i < json_array_size(value); i++) {
                mesh_utf8_format(inner, sizeof inner, "%s%s[%zu].", path, key, i);
                find_in(ignored, json_array_get(value, i), field->descriptor, inner);
            }
        }
    }
}

bool edge_json_ignored_find(edge_json_ignored *ignored, json_t *request, const ProtobufCMessageDescriptor *desc)
{
    const json_t *strict = json_object_get(request, "strict");
    if (json_is_boolean(strict)) {
        ignored->strict = json_is_true(strict);
    } else if (strict != NULL && !json_is_null(strict)) {
        return false;
    }
    find_in(ignored, request, desc, "");
    return true;
}

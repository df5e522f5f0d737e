/* Generates JSON Schema from protobuf descriptors, for the OpenAPI and AsyncAPI documents. */
#include "edge/openapi/json_schema.h"

#include <assert.h>
#include <string.h>

#include "mesh/base/id.h"

static void put_reference(edge_json_schemas *to, const ProtobufCMessageDescriptor *desc, mesh_buf *out)
{
    size_t i = 0;
    while (i < to->n && to->all[i] != desc) {
        i++;
    }
    if (i == to->n) {
        assert(to->n < EDGE_JSON_SCHEMAS_MAX);
        to->all[to->n++] = desc;
    }
    mesh_buf_printf(out, "\"$ref\":\"#/components/schemas/%s\"", desc->short_name);
}

void edge_json_schema_refer(edge_json_schemas *to, const ProtobufCMessageDescriptor *desc, mesh_buf *out)
{
    mesh_buf_puts(out, "{");
    put_reference(to, desc, out);
    mesh_buf_puts(out, "}");
}

static void put_enum(const ProtobufCEnumDescriptor *desc, mesh_buf *out)
{
    mesh_buf_puts(out, "\"type\":\"string\",\"enum\":[");
    for (unsigned i = 0; i < desc->n_values; i++) {
        mesh_buf_puts(out, i == 0 ? "" : ",");
        edge_json_print_enum(desc, desc->values[i].value, out);
    }
    mesh_buf_puts(out, "]");
}

/* Returns true if `inner` is `outer` or is nested in it. No message of the schema contains itself. */
static bool contains(const ProtobufCMessageDescriptor *outer, const ProtobufCMessageDescriptor *inner)
{
    for (unsigned i = 0; i < outer->n_fields; i++) {
        if (outer->fields[i].type == PROTOBUF_C_TYPE_MESSAGE && contains(outer->fields[i].descriptor, inner)) {
            return true;
        }
    }
    return outer == inner;
}

/* States the value of an enum field that the server omits. The fields of requests get no `default` keyword, because
 * openapi-typescript would then require callers to set them. */
static void put_default(const ProtobufCMessageDescriptor *of, const ProtobufCFieldDescriptor *field, mesh_buf *out)
{
    if (field->type == PROTOBUF_C_TYPE_ENUM && !contains(&client__request__descriptor, of)) {
        mesh_buf_puts(out, ",\"default\":");
        edge_json_print_enum(field->descriptor, 0, out);
    }
}

/* In these messages, `device` is an encryption device, whose ID may be a key in base64. */
static bool names_encryption_device(const ProtobufCMessageDescriptor *of, const char *field)
{
    return strcmp(field, "device") == 0 &&
           (of == &client__device_address__descriptor || of == &client__claimed_key__descriptor ||
            of == &client__device_message__descriptor || of == &client__keys_sync__descriptor);
}

static void put_string(const ProtobufCMessageDescriptor *of, const ProtobufCFieldDescriptor *field, uint32_t max,
                       mesh_buf *out)
{
    const char *name = field->name;
    /* A single ID may be empty, which means that the field is absent. An ID in an array must not be empty. */
    int min = field->label == PROTOBUF_C_LABEL_REPEATED ? 1 : 0;
    mesh_buf_puts(out, "\"type\":\"string\"");
    if (edge_json_schema_is_user(name)) {
        mesh_buf_printf(out, ",\"pattern\":\"^[!-~]{%d,%d}$\"", min, MESH_USER_ID_MAX);
    } else if (edge_json_schema_is_id(name) && !names_encryption_device(of, name)) {
        mesh_buf_printf(out, ",\"pattern\":\"^[A-Za-z0-9_.:-]{%d,%d}$\"", min, MESH_ID_MAX);
    } else if (max > 0) {
        mesh_buf_printf(out, ",\"maxLength\":%u", max);
    }
}

/* Appends the JSON Schema keywords that describe one value of the field. `max` is the value's maximum length or numeric
 * maximum, or 0 for no limit. */
static void put_value(edge_json_schemas *to, const ProtobufCMessageDescriptor *of,
                      const ProtobufCFieldDescriptor *field, uint32_t max, mesh_buf *out)
{
    switch (field->type) {
    case PROTOBUF_C_TYPE_MESSAGE:
        put_reference(to, field->descriptor, out);
        break;
    case PROTOBUF_C_TYPE_ENUM:
        put_enum(field->descriptor, out);
        break;
    case PROTOBUF_C_TYPE_BOOL:
        mesh_buf_puts(out, "\"type\":\"boolean\"");
        break;
    case PROTOBUF_C_TYPE_UINT32:
        mesh_buf_printf(out, "\"type\":\"integer\",\"minimum\":0,\"maximum\":%u", max > 0 ? max : UINT32_MAX);
        mesh_buf_puts(out, max > 0 ? "" : ",\"format\":\"int64\""); /* generators default to a signed 32-bit type */
        break;
    case PROTOBUF_C_TYPE_UINT64:
        mesh_buf_puts(out, "\"type\":\"integer\",\"format\":\"int64\",\"minimum\":0,\"maximum\":");
        edge_json_print_uint(EDGE_JSON_INT_MAX, out);
        break;
    case PROTOBUF_C_TYPE_FIXED64:
        mesh_buf_puts(out, "\"type\":\"string\",\"pattern\":\"^[0-9]{1,20}$\"");
        break;
    default:
        if (edge_json_is_object_field(field)) {
            mesh_buf_puts(out, "\"type\":\"object\",\"additionalProperties\":true");
        } else {
            put_string(of, field, max, out);
        }
        break;
    }
}

void edge_json_schema_put_description(const ProtobufCMessageDescriptor *of, const char *field, mesh_buf *out)
{
    const char *text = edge_json_schema_description(of, field);
    if (text != NULL) {
        mesh_buf_puts(out, "\"description\":");
        edge_json_print_string(text, out);
        mesh_buf_puts(out, ",");
    }
}

void edge_json_schema_put_field(edge_json_schemas *to, const ProtobufCMessageDescriptor *of,
                                const ProtobufCFieldDescriptor *field, mesh_buf *out)
{
    uint32_t max = edge_json_schema_limit(of, field->name);
    mesh_buf_puts(out, "{");
    edge_json_schema_put_description(of, field->name, out);
    if (field->label != PROTOBUF_C_LABEL_REPEATED) {
        put_value(to, of, field, max, out);
        put_default(of, field, out);
    } else {
        mesh_buf_puts(out, "\"type\":\"array\",\"items\":{");
        put_value(to, of, field, 0, out);
        mesh_buf_puts(out, "}");
        if (max > 0) {
            mesh_buf_printf(out, ",\"maxItems\":%u", max);
        }
    }
    mesh_buf_puts(out, "}");
}

void edge_json_schema_put_names(const char *names, mesh_buf *out)
{
    const char *comma = "";
    while (*names != '\0') {
        size_t n = strcspn(names, " ");
        if (memchr(names, '|', n) == NULL) {
            mesh_buf_printf(out, "%s\"%.*s\"", comma, (int)n, names);
            comma = ",";
        }
        names += n + (names[n] == ' ');
    }
}

static void put_schema(edge_json_schemas *to, const ProtobufCMessageDescriptor *desc, mesh_buf *out)
{
    const char *required = edge_json_schema_required(desc);
    mesh_buf_printf(out, "\"%s\":{", desc->short_name);
    edge_json_schema_put_description(desc, "", out);
    if (required[0] != '\0') {
        mesh_buf_puts(out, "\"required\":[");
        edge_json_schema_put_names(required, out);
        mesh_buf_puts(out, "],");
    }
    mesh_buf_puts(out, "\"type\":\"object\",\"properties\":{");
    for (unsigned i = 0; i < desc->n_fields; i++) {
        mesh_buf_printf(out, "%s\"%s\":", i == 0 ? "" : ",", desc->fields[i].name);
        edge_json_schema_put_field(to, desc, &desc->fields[i], out);
    }
    mesh_buf_puts(out, "}}");
}

void edge_json_schema_put_all(edge_json_schemas *to, mesh_buf *out)
{
    /* The list can grow during this loop, because a schema can reference further messages. */
    for (size_t i = 0; i < to->n; i++) {
        mesh_buf_puts(out, i == 0 ? "" : ",");
        put_schema(to, to->all[i], out);
    }
}

void edge_json_schema_put_type(const char *member, mesh_buf *out)
{
    const char *underscore = strchr(member, '_');
    if (underscore == NULL) {
        mesh_buf_puts(out, member);
        return;
    }
    mesh_buf_put(out, member, (size_t)(underscore - member));
    mesh_buf_printf(out, ".%s", underscore + 1);
}

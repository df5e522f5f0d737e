/* Generates the OpenAPI document for /v1 from the protobuf descriptors and the request table, so that it always matches
 * the implementation.
 *
 * oapi-codegen puts schemas, parameters and responses in one Go namespace. `x-go-name` resolves the collisions. */
#include <stdio.h>
#include <string.h>

#include "edge/auth/request_types.h"
#include "edge/openapi/json_schema.h"

static void put_json_content(edge_json_schemas *to, const char *name, mesh_buf *out)
{
    const ProtobufCFieldDescriptor *event =
        protobuf_c_message_descriptor_get_field_by_name(&client__event__descriptor, name);
    mesh_buf_puts(out, "\"application/json\":{\"schema\":{\"allOf\":[");
    edge_json_schema_refer(to, event->descriptor, out);
    mesh_buf_puts(
        out,
        ",{\"$ref\":\"#/components/schemas/Ignored\"},{\"type\":\"object\",\"required\":[\"type\"],\"properties\":{"
        "\"id\":{\"description\":\"Has no meaning over HTTP.\",\"type\":\"integer\"},"
        "\"type\":{\"description\":\"The type of the response.\",\"const\":\"");
    edge_json_schema_put_type(name, out);
    mesh_buf_puts(out, "\"}}}]}}");
}

static void put_answers(edge_json_schemas *to, const char *name, mesh_buf *out)
{
    mesh_buf_puts(out, "\"responses\":{\"200\":{\"description\":\"Success.\",\"content\":{");
    put_json_content(to, name, out);
    mesh_buf_puts(out, "}},\"default\":{\"$ref\":\"#/components/responses/Error\"}}}");
}

/* Whether the space-separated list `words` contains word. */
static bool has_word(const char *words, const char *word)
{
    size_t n = strlen(word);
    while (strncmp(words, word, n) != 0 || (words[n] != ' ' && words[n] != '\0')) {
        words += strcspn(words, " ");
        if (*words++ == '\0') {
            return false;
        }
    }
    return true;
}

/* Appends the schema of a request's field. An empty ID counts as absent, so a required ID must not be empty. */
static void put_field(edge_json_schemas *to, const ProtobufCMessageDescriptor *desc,
                      const ProtobufCFieldDescriptor *field, bool required, mesh_buf *out)
{
    edge_json_schema_put_field(to, desc, field, out);
    if (required && field->label != PROTOBUF_C_LABEL_REPEATED &&
        (edge_json_schema_is_id(field->name) || edge_json_schema_is_user(field->name))) {
        out->size--; /* reopens the schema */
        mesh_buf_puts(out, ",\"minLength\":1}");
    }
}

/* Appends a schema that requires the space-separated fields in `needs`. It repeats their definitions, because
 * openapi-typescript ignores `required` for a property that another member of allOf defines. */
static void put_required(edge_json_schemas *to, const ProtobufCMessageDescriptor *desc, const char *needs,
                         mesh_buf *out)
{
    const char *comma = "";
    mesh_buf_puts(out, "{\"type\":\"object\",\"required\":[");
    edge_json_schema_put_names(needs, out);
    mesh_buf_puts(out, "],\"properties\":{");
    for (unsigned i = 0; i < desc->n_fields; i++) {
        if (has_word(needs, desc->fields[i].name)) {
            mesh_buf_printf(out, "%s\"%s\":", comma, desc->fields[i].name);
            put_field(to, desc, &desc->fields[i], true, out);
            comma = ",";
        }
    }
    mesh_buf_puts(out, "}}");
}

/* Appends schemas that require the fields in `needs`, which is the `required` column of the request table. Writes a
 * comma before each schema. The protobuf message's own schema cannot require these fields, because responses use the
 * same schema and omit empty fields. */
static void put_needs(edge_json_schemas *to, const ProtobufCMessageDescriptor *desc, const char *needs, mesh_buf *out)
{
    char first[32], second[32];
    const char *last = strrchr(needs, ' ');
    bool either = sscanf(last != NULL ? last + 1 : needs, "%31[^|]|%31s", first, second) == 2;
    if (last != NULL || (!either && needs[0] != '\0')) {
        mesh_buf_puts(out, ",");
        put_required(to, desc, needs, out);
    }
    if (either) {
        mesh_buf_puts(out, ",{\"anyOf\":[");
        put_required(to, desc, first, out);
        mesh_buf_puts(out, ",");
        put_required(to, desc, second, out);
        mesh_buf_puts(out, "]}");
    }
}

static void put_parameters(edge_json_schemas *to, const ProtobufCMessageDescriptor *desc, const char *needs,
                           mesh_buf *out)
{
    mesh_buf_puts(
        out, "\"parameters\":[{\"$ref\":\"#/components/parameters/as\"},{\"$ref\":\"#/components/parameters/strict\"}");
    for (unsigned i = 0; i < desc->n_fields; i++) {
        const char *name = desc->fields[i].name;
        mesh_buf_printf(out, ",{\"name\":\"%s\",\"in\":\"query\",%s", name,
                        has_word(needs, name) ? "\"required\":true," : "");
        if (desc->fields[i].type == PROTOBUF_C_TYPE_MESSAGE || edge_json_is_object_field(&desc->fields[i])) {
            /* Still listed, because generated clients have an argument for it. */
            mesh_buf_puts(out, "\"deprecated\":true,\"description\":\"A query cannot hold an object. Use POST.\",");
        } else {
            edge_json_schema_put_description(desc, name, out);
        }
        mesh_buf_puts(out, "\"schema\":");
        put_field(to, desc, &desc->fields[i], has_word(needs, name), out);
        mesh_buf_puts(out, "}");
    }
    /* This comes last, so that the arguments of generated clients keep their positions. */
    mesh_buf_puts(out, ",{\"$ref\":\"#/components/parameters/tenant\"}],");
}

/* Appends the tag and summary of the request, and the credentials and permission that it needs. */
static void put_about(uint32_t request, mesh_buf *out)
{
    const edge_request_type *type = edge_request_types_get(request);
    mesh_buf_puts(out, (type->flags & EDGE_REQUEST_PUBLIC) != 0 ? "\"security\":[]," : "");
    mesh_buf_printf(out, "\"tags\":[\"%s\"],", edge_json_schema_tag(request));
    mesh_buf_printf(out, "\"summary\":\"%s\",", type->summary);
    if (type->permission != EDGE_RIGHT_NONE) {
        bool also_admin = type->permission != EDGE_RIGHT_ADMIN && (type->permission & EDGE_RIGHT_ADMIN) != 0;
        mesh_buf_printf(out, "\"description\":\"An API key needs the `%s` %s.\",",
                        edge_permissions_name(type->permission), also_admin ? "and `admin` permissions" : "permission");
    }
}

static void put_path(edge_json_schemas *to, const ProtobufCFieldDescriptor *request, mesh_buf *out)
{
    const edge_request_type *type = edge_request_types_get(request->id);
    mesh_buf_puts(out, ",\"/v1/");
    edge_json_schema_put_type(request->name, out);
    mesh_buf_printf(out,
                    "\":{\"post\":{\"operationId\":\"%s\",\"requestBody\":{%s\"content\":{\"application/json\":"
                    "{\"schema\":{\"allOf\":[",
                    request->name, type->required[0] != '\0' ? "\"required\":true," : "");
    const ProtobufCMessageDescriptor *fields = request->descriptor;
    /* Reference the message's schema only if it has fields. For an empty object, openapi-typescript would generate a
     * type that forbids all fields, including `as`, with which an API key acts as another user. */
    if (fields->n_fields > 0) {
        edge_json_schema_refer(to, fields, out);
        mesh_buf_puts(out, ",");
    }
    mesh_buf_puts(out, "{\"$ref\":\"#/components/schemas/As\"},{\"$ref\":\"#/components/schemas/Strict\"}");
    put_needs(to, fields, type->required, out);
    mesh_buf_puts(out, "]}}}},");
    put_about(request->id, out);
    put_answers(to, type->response, out);
    if (edge_request_types_accepts_get(type)) {
        mesh_buf_printf(out, ",\"get\":{\"operationId\":\"get_%s\",", request->name);
        put_about(request->id, out);
        put_parameters(to, request->descriptor, type->required, out);
        put_answers(to, type->response, out);
    }
    mesh_buf_puts(out, "}");
}

static const char HEAD[] =
    "{\"openapi\":\"3.1.0\",\"info\":{\"title\":\"parley\",\"version\":\"1\",\"description\":"
    "\"Each request corresponds to one frame of the client protocol. " EDGE_JSON_SCHEMA_DEFAULTS
    "\"},\"servers\":[{\"url\":\"/\"}],\"security\":[{\"token\":[]},{\"key\":[]}],\"paths\":{"
    "\"/v1/poll\":{\"post\":{\"operationId\":\"poll\",\"tags\":[\"Connection\"],\"description\":\"Long polling, for "
    "clients that cannot open a "
    "WebSocket. Both bodies have one JSON frame per line. The first frame of the request must be "
    "`hello`.\",\"requestBody\":{\"required\":true,\"content\":"
    "{\"application/x-ndjson\":{\"schema\":{\"type\":\"string\"}}}},\"responses\":{\"200\":{\"description\":\"The "
    "queued frames, ending with `polled`.\",\"content\":{\"application/x-ndjson\":{\"schema\":{\"type\":\"string\"}}}},"
    "\"default\":{\"$ref\":\"#/components/responses/SessionError\"}}}},"
    "\"/v1/events\":{\"get\":{\"operationId\":\"events\",\"tags\":[\"Connection\"],\"description\":\"Server-sent "
    "events, for receive-only "
    "clients. Each event is one "
    "frame.\",\"parameters\":[{\"name\":\"device\",\"in\":\"query\",\"required\":true,\"description\":\"ID of this "
    "device.\",\"schema\":"
    "{\"type\":\"string\"}},{\"name\":\"channel\",\"in\":\"query\",\"description\":\"A channel to watch.\",\"schema\":"
    "{\"type\":\"string\"}},{\"name\":\"Last-Event-ID\",\"in\":\"header\",\"description\":\"The ID of the last event "
    "received, to resume the stream.\",\"schema\":{\"type\":\"string\"}},"
    "{\"name\":\"lastEventId\",\"in\":\"query\",\"description\":\"Used if the header Last-Event-ID is absent.\","
    "\"schema\":{\"type\":\"string\"}}],"
    "\"responses\":{\"200\":{\"description\":\"An event "
    "stream.\",\"content\":{\"text/event-stream\":{\"schema\":{\"type\":"
    "\"string\"}}}},\"default\":{\"$ref\":\"#/components/responses/SessionError\"}}}}";

#define RETRY_AFTER "\"headers\":{\"Retry-After\":{\"schema\":{\"type\":\"integer\"}}}"
#define USER_ID "\"type\":\"string\",\"pattern\":\"^[!-~]{1,255}$\""
#define ABOUT_TENANT "\"description\":\"The tenant to act in. It must be one that the credential is for.\""
/* JSON Schema of the fields with which an API key acts as another user. */
static const char AS[] =
    "\"As\":{\"x-go-name\":\"AsFields\","
    "\"type\":\"object\",\"description\":\"These fields require an API key.\",\"properties\":{"
    "\"as\":{" USER_ID ",\"description\":\"The user to act as. Defaults to the key's own user.\"},"
    "\"as_name\":{\"type\":\"string\",\"minLength\":1,\"description\":\"The sender name to show on the message.\"},"
    "\"tenant\":{\"type\":\"string\"," ABOUT_TENANT "},"
    "\"app_user\":{\"type\":\"boolean\",\"description\":\"Allows the request to name an API key's own user.\"},"
    "\"moderated\":{\"type\":\"boolean\",\"description\":\"Applies the moderation webhook and the user's ban.\"}}}";
#define ABOUT_STRICT                                                                                                   \
    "\"description\":\"If false, unknown fields are ignored. By default, a request that has one is rejected.\""
/* JSON Schema of the request and response fields that concern unknown fields (edge/codec/json_ignored.h). */
static const char UNKNOWN_FIELDS[] =
    ",\"Strict\":{\"x-go-name\":\"StrictFields\","
    "\"type\":\"object\",\"properties\":{\"strict\":{\"type\":\"boolean\"," ABOUT_STRICT "}}},"
    "\"Ignored\":{\"type\":\"object\",\"properties\":{"
    "\"ignored_fields\":{\"type\":\"array\",\"items\":{\"type\":\"string\"},"
    "\"description\":\"The request's unknown fields and, with a leading `?`, its unused query parameters.\"},"
    "\"ignored_more\":{\"type\":\"integer\",\"description\":\"The number of names that did not fit in "
    "ignored_fields.\"}}}";
static const char PARAMETERS[] =
    "\"parameters\":{\"as\":{\"name\":\"as\",\"in\":\"query\",\"description\":\"The user that an API key acts as.\","
    "\"schema\":{" USER_ID "}},"
    "\"tenant\":{\"name\":\"tenant\",\"in\":\"query\"," ABOUT_TENANT ",\"schema\":{\"type\":\"string\"}},"
    "\"strict\":{\"name\":\"strict\",\"in\":\"query\"," ABOUT_STRICT ",\"schema\":{\"type\":\"boolean\"}}},";

/* Appends the list of tags, in the order of the request table. */
static void put_tags(mesh_buf *out)
{
#define REQUEST(TYPE, ...) CLIENT__REQUEST__BODY_##TYPE,
    static const uint32_t requests[] = { EDGE_REQUEST_TYPES(REQUEST) };
#undef REQUEST
    const char *previous = "";
    mesh_buf_puts(out, "\"tags\":[");
    for (size_t i = 0; i < sizeof requests / sizeof *requests; i++) {
        const char *tag = edge_json_schema_tag(requests[i]);
        if (strcmp(tag, previous) != 0) {
            mesh_buf_printf(out, "{\"name\":\"%s\"},", tag);
        }
        previous = tag;
    }
    mesh_buf_puts(out, "{\"name\":\"Webhooks\"}],");
}

static void put_document(bool flat, mesh_buf *out)
{
    edge_json_schemas to = { .n = 0 };
    const ProtobufCMessageDescriptor *requests = &client__request__descriptor;
    mesh_buf_puts(out, HEAD);
    for (unsigned i = 0; i < requests->n_fields; i++) {
        const ProtobufCFieldDescriptor *request = &requests->fields[i];
        if (request->type == PROTOBUF_C_TYPE_MESSAGE &&
            edge_request_types_get(request->id)->request_class != EDGE_REQUEST_CONNECTION) {
            put_path(&to, request, out);
        }
    }
    mesh_buf_puts(out, "},");
    put_tags(out);
    edge_openapi_webhooks(&to, flat, out);
    mesh_buf_puts(out, "\"components\":{");
    mesh_buf_puts(out, PARAMETERS);
    mesh_buf_puts(out, "\"securitySchemes\":{\"token\":{\"type\":\"http\",\"scheme\":\"bearer\","
                       "\"bearerFormat\":\"JWT\"},\"key\":{\"type\":\"http\",\"scheme\":\"bearer\","
                       "\"description\":\"An API key, created with `parley key "
                       "make`.\"}},\"responses\":{\"Error\":{\"x-go-name\":\"ErrorResponse\","
                       "\"description\":\"The request failed.\"," RETRY_AFTER ",\"content\":{");
    put_json_content(&to, "error", out);
    mesh_buf_puts(out, "}},\"SessionError\":{\"description\":\"An `error` frame.\"," RETRY_AFTER ",\"content\":{");
    put_json_content(&to, "error", out);
    mesh_buf_puts(out, ",\"application/x-ndjson\":{},\"text/event-stream\":{}}}},\"schemas\":{");
    mesh_buf_puts(out, AS);
    mesh_buf_puts(out, UNKNOWN_FIELDS);
    mesh_buf_puts(out, ",");
    edge_json_schema_put_all(&to, out);
    mesh_buf_puts(out, "}}}\n");
}

void edge_openapi(mesh_buf *out)
{
    put_document(false, out);
}

void edge_openapi_flat(mesh_buf *out)
{
    put_document(true, out);
}

/* Generates the OpenAPI document for /v1 from the protobuf descriptors and the request table, so that it always matches
 * the implementation. */
#include <string.h>

#include "edge/auth/request_types.h"
#include "edge/openapi/json_schema.h"

static void put_answer(edge_json_schemas *to, const char *name, mesh_buf *out)
{
    const ProtobufCFieldDescriptor *event =
        protobuf_c_message_descriptor_get_field_by_name(&client__event__descriptor, name);
    mesh_buf_puts(out, "{\"application/json\":{\"schema\":{\"allOf\":[");
    edge_json_schema_refer(to, event->descriptor, out);
    mesh_buf_puts(out, ",{\"type\":\"object\",\"required\":[\"type\"],\"properties\":{\"type\":{\"const\":\"");
    edge_json_schema_put_type(name, out);
    mesh_buf_puts(out, "\"}}}]}}}");
}

static void put_answers(edge_json_schemas *to, const char *name, mesh_buf *out)
{
    mesh_buf_puts(out, "\"responses\":{\"200\":{\"description\":\"Success.\",\"content\":");
    put_answer(to, name, out);
    mesh_buf_puts(out, "},\"default\":{\"$ref\":\"#/components/responses/Error\"}}}");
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

/* Appends the list of a request's required fields. The list belongs to the request and not to the schema of its
 * protobuf message, because responses share that schema and omit empty fields. */
static void put_needs(const char *needs, mesh_buf *out)
{
    if (needs[0] == '\0') {
        return;
    }
    mesh_buf_puts(out, ",{\"required\":[\"");
    for (; *needs != '\0'; needs++) {
        if (*needs == ' ') {
            mesh_buf_puts(out, "\",\"");
        } else {
            mesh_buf_put(out, needs, 1);
        }
    }
    mesh_buf_puts(out, "\"]}");
}

static void put_parameters(edge_json_schemas *to, const ProtobufCMessageDescriptor *desc, const char *needs,
                           mesh_buf *out)
{
    mesh_buf_puts(out, "\"parameters\":[{\"$ref\":\"#/components/parameters/as\"}");
    for (unsigned i = 0; i < desc->n_fields; i++) {
        const char *name = desc->fields[i].name;
        mesh_buf_printf(out, ",{\"name\":\"%s\",\"in\":\"query\",%s\"schema\":", name,
                        has_word(needs, name) ? "\"required\":true," : "");
        edge_json_schema_put_field(to, desc, &desc->fields[i], out);
        mesh_buf_puts(out, "}");
    }
    mesh_buf_puts(out, "],");
}

/* Appends the summary of the request and the permission that an API key needs for it. */
static void put_about(const edge_request_type *type, mesh_buf *out)
{
    mesh_buf_printf(out, "\"summary\":\"%s\",", type->summary);
    if (type->permission != EDGE_RIGHT_NONE) {
        mesh_buf_printf(out, "\"description\":\"An API key needs the `%s` permission.\",",
                        edge_permissions_name(type->permission));
    }
}

static void put_security(const edge_request_type *type, mesh_buf *out)
{
    mesh_buf_puts(out, (type->flags & EDGE_REQUEST_PUBLIC) != 0 ? "\"security\":[]," : "");
}

static void put_path(edge_json_schemas *to, const ProtobufCFieldDescriptor *request, mesh_buf *out)
{
    const edge_request_type *type = edge_request_types_get(request->id);
    mesh_buf_puts(out, ",\"/v1/");
    edge_json_schema_put_type(request->name, out);
    mesh_buf_printf(out,
                    "\":{\"post\":{\"operationId\":\"%s\",\"requestBody\":{\"content\":{\"application/json\":"
                    "{\"schema\":{\"allOf\":[",
                    request->name);
    edge_json_schema_refer(to, request->descriptor, out);
    mesh_buf_puts(out, ",{\"$ref\":\"#/components/schemas/As\"}");
    put_needs(type->required, out);
    mesh_buf_puts(out, "]}}}},");
    put_security(type, out);
    put_about(type, out);
    put_answers(to, type->response, out);
    if (type->request_class == EDGE_REQUEST_READ) {
        mesh_buf_printf(out, ",\"get\":{\"operationId\":\"get_%s\",", request->name);
        put_security(type, out);
        put_about(type, out);
        put_parameters(to, request->descriptor, type->required, out);
        put_answers(to, type->response, out);
    }
    mesh_buf_puts(out, "}");
}

static const char HEAD[] =
    "{\"openapi\":\"3.1.0\",\"info\":{\"title\":\"parley\",\"version\":\"1\",\"description\":"
    "\"Each request corresponds to one frame of the client protocol. An omitted field has its default value: 0, false, "
    "an empty string or an empty "
    "list.\"},\"servers\":[{\"url\":\"/\"}],\"security\":[{\"token\":[]},{\"key\":[]}],\"paths\":{"
    "\"/v1/poll\":{\"post\":{\"operationId\":\"poll\",\"description\":\"Long polling, for clients that cannot open a "
    "WebSocket. Both bodies have one JSON frame per line. The first frame of the request must be "
    "`hello`.\",\"requestBody\":{\"required\":true,\"content\":"
    "{\"application/x-ndjson\":{\"schema\":{\"type\":\"string\"}}}},\"responses\":{\"200\":{\"description\":\"The "
    "queued frames, ending with `polled`.\",\"content\":{\"application/x-ndjson\":{\"schema\":{\"type\":\"string\"}}}},"
    "\"default\":{\"$ref\":\"#/components/responses/Error\"}}}},"
    "\"/v1/events\":{\"get\":{\"operationId\":\"events\",\"description\":\"Server-sent events, for receive-only "
    "clients. Each event is one "
    "frame.\",\"parameters\":[{\"name\":\"device\",\"in\":\"query\",\"required\":true,\"schema\":"
    "{\"type\":\"string\"}},{\"name\":\"channel\",\"in\":\"query\",\"description\":\"A channel to watch.\",\"schema\":"
    "{\"type\":\"string\"}},{\"name\":\"Last-Event-ID\",\"in\":\"header\",\"schema\":{\"type\":\"string\"}}],"
    "\"responses\":{\"200\":{\"description\":\"An event "
    "stream.\",\"content\":{\"text/event-stream\":{\"schema\":{\"type\":"
    "\"string\"}}}},\"default\":{\"$ref\":\"#/components/responses/Error\"}}}}";

/* JSON Schema of the fields `as` and `as_name`, with which an API key acts as another user. */
static const char AS[] =
    "\"As\":{\"type\":\"object\",\"description\":\"These fields require an API key.\",\"properties\":{"
    "\"as\":{\"type\":\"string\",\"description\":\"The user to act as. Defaults to the key's own user.\"},"
    "\"as_name\":{\"type\":\"string\",\"description\":\"The sender name to show on the message.\"}}}";
static const char AS_PARAMETER[] = "\"parameters\":{\"as\":{\"name\":\"as\",\"in\":\"query\",\"schema\":{\"$ref\":"
                                   "\"#/components/schemas/As/properties/as\"}}},";

void edge_openapi(mesh_buf *out)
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
    edge_openapi_webhooks(&to, out);
    mesh_buf_puts(out, "\"components\":{");
    mesh_buf_puts(out, AS_PARAMETER);
    mesh_buf_puts(out, "\"securitySchemes\":{\"token\":{\"type\":\"http\",\"scheme\":\"bearer\","
                       "\"bearerFormat\":\"JWT\"},\"key\":{\"type\":\"http\",\"scheme\":\"bearer\","
                       "\"description\":\"An API key, created with `parley key "
                       "make`.\"}},\"responses\":{\"Error\":{\"description\":\"The request failed.\",\"headers\":"
                       "{\"Retry-After\":{\"schema\":{\"type\":\"integer\"}}},\"content\":");
    put_answer(&to, "error", out);
    mesh_buf_puts(out, "}},\"schemas\":{");
    mesh_buf_puts(out, AS);
    mesh_buf_puts(out, ",");
    edge_json_schema_put_all(&to, out);
    mesh_buf_puts(out, "}}}\n");
}

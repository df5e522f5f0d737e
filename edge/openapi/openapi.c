/* The OpenAPI document of /v1, made of the same descriptors by which frames are read and written:
 * edge/http/http_static.c serves it. So it says what this program does, and nobody has to keep it in step. */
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
    mesh_buf_puts(out, "\"responses\":{\"200\":{\"description\":\"done\",\"content\":");
    put_answer(to, name, out);
    mesh_buf_puts(out, "},\"default\":{\"$ref\":\"#/components/responses/Error\"}}}");
}

/* words: with blanks between them. */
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

/* Not in the schema of the message: answers have the same one, and leave out what is empty. */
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
        mesh_buf_printf(out, "\"description\":\"An API key needs the right `%s`.\",",
                        edge_api_right_name(type->permission));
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
    "\"Each request is one frame of the client protocol. Fields that are absent have their default: 0, an empty "
    "string, "
    "false, an empty list.\"},\"servers\":[{\"url\":\"/\"}],\"security\":[{\"token\":[]},{\"key\":[]}],\"paths\":{"
    "\"/v1/poll\":{\"post\":{\"operationId\":\"poll\",\"description\":\"For those who cannot open a WebSocket: frames "
    "in "
    "both directions, one JSON object per line. The first one is "
    "hello.\",\"requestBody\":{\"required\":true,\"content\":"
    "{\"application/x-ndjson\":{\"schema\":{\"type\":\"string\"}}}},\"responses\":{\"200\":{\"description\":\"frames; "
    "the "
    "last one is polled\",\"content\":{\"application/x-ndjson\":{\"schema\":{\"type\":\"string\"}}}},"
    "\"default\":{\"$ref\":\"#/components/responses/Error\"}}}},"
    "\"/v1/events\":{\"get\":{\"operationId\":\"events\",\"description\":\"For those who only read: server-sent "
    "events, each a frame.\",\"parameters\":[{\"name\":\"device\",\"in\":\"query\",\"required\":true,\"schema\":"
    "{\"type\":\"string\"}},{\"name\":\"Last-Event-ID\",\"in\":\"header\",\"schema\":{\"type\":\"string\"}}],"
    "\"responses\":{\"200\":{\"description\":\"frames\",\"content\":{\"text/event-stream\":{\"schema\":{\"type\":"
    "\"string\"}}}},\"default\":{\"$ref\":\"#/components/responses/Error\"}}}}";

/* edge_json_as */
static const char AS[] =
    "\"As\":{\"type\":\"object\",\"description\":\"Only with an API key.\",\"properties\":{"
    "\"as\":{\"type\":\"string\",\"description\":\"The user for whom the request is made; absent: the key's own.\"},"
    "\"as_name\":{\"type\":\"string\",\"description\":\"The display name that a message bears.\"}}}";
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
                       "\"description\":\"an API key: parley key "
                       "make\"}},\"responses\":{\"Error\":{\"description\":\"refused\",\"headers\":"
                       "{\"Retry-After\":{\"schema\":{\"type\":\"integer\"}}},\"content\":");
    put_answer(&to, "error", out);
    mesh_buf_puts(out, "}},\"schemas\":{");
    mesh_buf_puts(out, AS);
    mesh_buf_puts(out, ",");
    edge_json_schema_put_all(&to, out);
    mesh_buf_puts(out, "}}}\n");
}

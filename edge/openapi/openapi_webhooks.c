/* What the app's backend is sent (docs/hooks.md), as the part `webhooks` of the OpenAPI document: openapi.c puts
 * it in. push/http/webhook_json.c writes the calls, and a test holds them against this. */
#include "edge/openapi/json_schema.h"

#include <string.h>

/* Fields of the frame `message` that an event of that type has under the same name: all but what is of an inbox, what
 * the call says once, and what is counted by events. */
static bool is_told(const char *name)
{
    static const char *const others[] = { "chat", "kind", "chat_kind", "inbox_seq", "era", "replies" };
    size_t i = 0;
    while (i < sizeof others / sizeof *others && strcmp(others[i], name) != 0) {
        i++;
    }
    return i == sizeof others / sizeof *others;
}

static void put_message(edge_json_schemas *to, mesh_buf *out)
{
    const ProtobufCMessageDescriptor *desc = &client__message__descriptor;
    for (unsigned i = 0; i < desc->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &desc->fields[i];
        if (is_told(field->name)) {
            mesh_buf_printf(out, ",\"%s\":", field->name);
            edge_json_schema_put_field(to, desc, field, out);
        }
    }
}

/* From the end of the last field to that of the request's body */
#define END_CALL "}}}}}"

/* name: of the call; about: what it is for; fields: of its own. */
static void begin_call(const char *name, const char *about, const char *fields, mesh_buf *out)
{
    mesh_buf_printf(out,
                    "\"%s\":{\"post\":{\"operationId\":\"hook_%s\",\"description\":\"%s\",\"requestBody\":{\"content\":"
                    "{\"application/json\":{\"schema\":{\"type\":\"object\",\"required\":[\"hook\",\"tenant\",\"chat\","
                    "\"kind\",\"%s\"],\"properties\":{\"hook\":{\"type\":\"string\"},\"tenant\":{\"type\":\"string\"},"
                    "\"chat\":{\"type\":\"string\"},\"kind\":{\"enum\":[\"direct\",\"group\"]},%s",
                    name, name, about, name, fields);
}

static void put_events(edge_json_schemas *to, mesh_buf *out)
{
    begin_call("events", "A hook is told what has happened in a chat. Answer 2xx when you have it.",
               "\"name\":{\"type\":\"string\"},\"member_count\":{\"type\":\"integer\"},\"era\":{\"type\":\"string\"},"
               "\"members\":{\"type\":\"array\",\"items\":",
               out);
    edge_json_schema_refer(to, &client__member__descriptor, out);
    mesh_buf_puts(out,
                  "},\"events\":{\"type\":\"array\",\"items\":{\"type\":\"object\",\"required\":[\"type\",\"seq\"],"
                  "\"properties\":{\"type\":{\"enum\":[\"message\",\"read\",\"reported\",\"undelivered\"]},"
                  "\"kind\":{\"type\":\"string\"},\"user\":{\"type\":\"string\"},\"reason\":{\"type\":\"string\"},"
                  "\"reply_to\":{\"type\":\"integer\"},\"imported\":{\"type\":\"boolean\",\"description\":"
                  "\"A message of an older system: its time is in the past, and it is no news.\"}");
    put_message(to, out);
    mesh_buf_puts(out, "}}}" END_CALL ",\"responses\":{\"2XX\":{\"description\":\"taken\"}}}}");
}

static void put_before(edge_json_schemas *to, mesh_buf *out)
{
    begin_call("before", "A hook is asked before a message or an edit is stored, or the name or picture of a group.",
               "\"before\":{\"type\":\"object\",\"required\":[\"kind\",\"sender\",\"client_msg_id\"],\"properties\":{"
               "\"kind\":{\"enum\":[\"text\",\"edited\",\"renamed\",\"created\"]},\"to\":{\"type\":\"string\"},"
               "\"reply_to\":{\"type\":\"integer\"},\"forward\":{\"type\":\"object\"}",
               out);
    put_message(to, out);
    mesh_buf_puts(out, "}}" END_CALL ",\"responses\":{\"204\":{\"description\":\"it is stored as it is\"},"
                       "\"200\":{\"description\":\"the same, or with another text, or not\",\"content\":{"
                       "\"application/json\":{\"schema\":{\"type\":\"object\",\"properties\":{"
                       "\"body\":{\"type\":\"string\"},\"refuse\":{\"type\":\"string\"}}}}}}}}}");
}

void edge_openapi_webhooks(edge_json_schemas *to, mesh_buf *out)
{
    mesh_buf_puts(out, "\"webhooks\":{");
    put_events(to, out);
    mesh_buf_puts(out, ",");
    put_before(to, out);
    mesh_buf_puts(out, "},");
}

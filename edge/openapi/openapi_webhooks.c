/* The `webhooks` section of the OpenAPI document (docs/guides/webhooks.md). push/http/webhook_json.c builds the actual
 * payloads, and a test validates them against these schemas. */
#include "edge/openapi/json_schema.h"

#include <string.h>

/* Returns true if webhook events include this field of the `message` frame. Events omit inbox positions, fields that
 * are already at the top level of the payload, and counts that can be derived from other events. */
static bool is_event_field(const char *name)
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
        if (is_event_field(field->name)) {
            mesh_buf_printf(out, ",\"%s\":", field->name);
            edge_json_schema_put_field(to, desc, field, out);
        }
    }
}

/* Ends a webhook definition that begin_call started, by closing the JSON objects up to and including requestBody. */
#define END_CALL "}}}}}"

/* Begins the definition of the webhook `name`. about is its description, and fields are its specific properties.
 * has_chat is true if every call belongs to a chat. */
static void begin_call(const char *name, bool has_chat, const char *about, const char *fields, mesh_buf *out)
{
    mesh_buf_printf(out,
                    "\"%s\":{\"post\":{\"operationId\":\"hook_%s\",\"description\":\"%s\",\"requestBody\":{\"content\":"
                    "{\"application/json\":{\"schema\":{\"type\":\"object\",\"required\":[\"hook\",\"tenant\","
                    "%s\"%s\"],\"properties\":{\"hook\":{\"type\":\"string\"},\"tenant\":{\"type\":\"string\"},"
                    "\"chat\":{\"type\":\"string\"},\"kind\":{\"enum\":[\"direct\",\"group\"]},%s",
                    name, name, about, has_chat ? "\"chat\",\"kind\"," : "", name, fields);
}

static void put_events(edge_json_schemas *to, mesh_buf *out)
{
    begin_call("events", true, "Delivers the events of a chat. Respond with 2xx to acknowledge them.",
               "\"name\":{\"type\":\"string\"},\"member_count\":{\"type\":\"integer\"},\"era\":{\"type\":\"string\"},"
               "\"channel\":{\"type\":\"boolean\"},"
               "\"members\":{\"type\":\"array\",\"items\":",
               out);
    edge_json_schema_refer(to, &client__member__descriptor, out);
    mesh_buf_puts(out,
                  "},\"events\":{\"type\":\"array\",\"items\":{\"type\":\"object\",\"required\":[\"type\",\"seq\"],"
                  "\"properties\":{\"type\":{\"enum\":[\"message\",\"read\",\"reported\",\"undelivered\","
                  "\"joined\",\"left\"]},"
                  "\"kind\":{\"type\":\"string\"},\"user\":{\"type\":\"string\"},\"reason\":{\"type\":\"string\"},"
                  "\"system\":{\"type\":\"boolean\"},"
                  "\"reply_to\":{\"type\":\"integer\"},\"imported\":{\"type\":\"boolean\",\"description\":"
                  "\"The message is imported history and has its original timestamp.\"}");
    put_message(to, out);
    mesh_buf_puts(out, "}}}" END_CALL ",\"responses\":{\"2XX\":{\"description\":\"The events were received.\"}}}}");
}

static void put_before(edge_json_schemas *to, mesh_buf *out)
{
    begin_call("before", false,
               "Moderation webhook: called before a message, an edit, a group's name or avatar, a display name or a "
               "status text is stored. The last two have no chat.",
               "\"before\":{\"type\":\"object\",\"required\":[\"kind\",\"sender\"],\"properties\":{"
               "\"kind\":{\"enum\":[\"text\",\"edited\",\"renamed\",\"created\",\"profile\",\"status\"]},"
               "\"text\":{\"type\":\"string\"},\"to\":{\"type\":\"string\"},"
               "\"reply_to\":{\"type\":\"integer\"},\"forward\":{\"type\":\"object\"}",
               out);
    put_message(to, out);
    mesh_buf_puts(out, "}}" END_CALL ",\"responses\":{\"204\":{\"description\":\"Allows the content unchanged.\"},"
                       "\"200\":{\"description\":\"`body` replaces the text and `refuse` rejects the content. With "
                       "neither, it is allowed.\",\"content\":{"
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

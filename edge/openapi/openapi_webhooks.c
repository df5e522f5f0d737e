/* The `webhooks` section of the OpenAPI document (docs/guides/webhooks.md). mesh/http/webhook_json.c builds the actual
 * payloads, and a test validates them against these schemas. */
#include "edge/openapi/json_schema.h"

#include <string.h>

#include "mesh/msg/entry_fields.h"

/* Appends the fields of the `message` frame that the field table gives to this webhook. The caller describes `kind`,
 * and the field named `omitted`. */
static void put_message(edge_json_schemas *to, mesh_entry_path webhook, const char *omitted, mesh_buf *out)
{
    const ProtobufCMessageDescriptor *desc = &client__message__descriptor;
    for (unsigned i = 0; i < desc->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &desc->fields[i];
        const char cell = mesh_entry_fields_cell(field->name, webhook);
        if ((cell == 'x' || cell == 'L') && strcmp(field->name, "kind") != 0 && strcmp(field->name, omitted) != 0) {
            mesh_buf_printf(out, ",\"%s\":", field->name);
            edge_json_schema_put_field(to, desc, field, out);
        }
    }
}

/* Ends a webhook definition that begin_call started, by closing the JSON objects up to and including requestBody. */
#define END_CALL "}}}}}"

/* Macros for the JSON text of a schema property. PROPERTY takes any schema keywords, and FIELD takes only a type. */
#define PROPERTY(name, about, keywords) "\"" name "\":{\"description\":\"" about "\"," keywords "}"
#define FIELD(name, type, about) PROPERTY(name, about, "\"type\":\"" type "\"")

/* clang-format off */
static const char CALL_FIELDS[] =
    FIELD("hook", "string", "Name of the webhook in the configuration.") ","
    FIELD("tenant", "string", "Name of the tenant.") ","
    FIELD("chat", "string", "ID of the chat.") ","
    PROPERTY("kind", "Whether the chat is a direct chat or a group.", "\"enum\":[\"direct\",\"group\"]");
static const char CHAT_FIELDS[] =
    FIELD("name", "string", "Name of the group or channel.") ","
    FIELD("member_count", "integer", "Number of members, including subscribers.") ","
    "\"metadata\":{\"description\":\"The chat's metadata.\",\"type\":\"object\",\"additionalProperties\":true},"
    FIELD("era", "string", "Changes after a restore from backup. Discard stored seq values when it does.") ","
    FIELD("truncated", "boolean", "The event was rejected with 413, so this request omits the large fields.") ","
    FIELD("channel", "boolean", "The chat is a channel.");
static const char EVENT_FIELDS[] =
    PROPERTY("type", "The type of the event.",
             "\"enum\":[\"message\",\"read\",\"reported\",\"undelivered\",\"joined\",\"left\",\"stream\",\"gap\","
             "\"partial\"]") ","
    FIELD("kind", "string", "For the type `message`: the kind of the entry, such as text or edited.") ","
    FIELD("user", "string", "For the other types: ID of the user that the event is about.") ","
    FIELD("reason", "string", "For the type `reported`: the reason that the user gave.") ","
    FIELD("text", "string", "For `reported`: the unverified text of an encrypted message. For `stream`: new text.") ","
    FIELD("text_from", "integer", "For the type `stream`: the number of UTF-8 bytes that precede `text`.") ","
    FIELD("last_seq", "integer", "For the type `gap`: the last entry whose version may be lost. `seq` is the first.") ","
    FIELD("reply_to", "integer", "seq of the message that this one replies to.") ","
    FIELD("imported", "boolean", "The entry is imported history and has its original timestamp.");
static const char BEFORE_FIELDS[] =
    PROPERTY("kind", "The kind of content.",
             "\"enum\":[\"text\",\"edited\",\"renamed\",\"created\",\"profile\",\"status\",\"event\",\"reacted\","
             "\"added\",\"avatar\"]") ","
    FIELD("avatar", "string", "For the kind `avatar`: the user's avatar, such as a URL or data URL.") ","
    FIELD("large_avatar", "string", "For the kind `avatar`: a larger version, which may be another image.") ","
    FIELD("text", "string", "For the kind `status`: the status text.") ","
    FIELD("data", "string", "For the kind `event`: the data of the custom event.") ","
    FIELD("sender_guest", "boolean", "The sender is a guest.") ","
    FIELD("body_from", "integer", "With edge.stream_overlap: the number of UTF-8 bytes that precede `body`.") ","
    FIELD("to", "string", "ID of the recipient of a direct message.") ","
    FIELD("encrypted", "boolean", "The content is end-to-end encrypted, so there is no body to check or replace.") ","
    FIELD("reply_to", "integer", "seq of the message that this one replies to.");
static const char FORWARD_FIELDS[] =
    FIELD("chat", "string", "ID of the original's chat.") ","
    FIELD("seq", "integer", "seq of the original.") ","
    FIELD("content_type", "string", "Media type of the original's body.") ","
    FIELD("body", "string", "Text of the original. A response cannot replace it.") ","
    "\"metadata\":{\"description\":\"The original's metadata.\",\"type\":\"object\",\"additionalProperties\":true}";
static const char FILE_FIELDS[] =
    FIELD("url", "string", "With media.moderation_urls: a signed download URL, which may be relative to the server's "
          "URL. Only for unencrypted files from `upload`.");
static const char VERDICT_FIELDS[] =
    FIELD("body", "string", "Replaces the text.") ","
    FIELD("refuse", "string", "Rejects the content with this reason, which has at most 200 characters.");
/* clang-format on */

typedef struct variant {
    const char *value;    /* of the event's `type`; NULL ends the list */
    const char *required; /* space-separated names of the fields that this variant always has */
} variant;

static const variant EVENT_VARIANTS[] = {
    { "message", "kind sender message_id ts_ms" },
    { "read", "user" },
    { "reported", "user" },
    { "undelivered", "user" },
    { "joined", "user" },
    { "left", "user" },
    { "stream", "user" },
    { "gap", "last_seq" },
    { "partial", "kind sender message_id ts_ms" },
    { NULL, NULL },
};

/* Appends the `oneOf` keyword that makes events a union, discriminated by `type`. */
static void put_event_variants(mesh_buf *out)
{
    mesh_buf_puts(out, "\"oneOf\":[");
    for (const variant *v = EVENT_VARIANTS; v->value != NULL; v++) {
        mesh_buf_printf(out, "%s{\"type\":\"object\",\"required\":[\"type\",", v == EVENT_VARIANTS ? "" : ",");
        edge_json_schema_put_names(v->required, out);
        mesh_buf_printf(out, "],\"properties\":{" PROPERTY("type", "The type of the event.", "\"const\":\"%s\"") "}}",
                        v->value);
    }
    mesh_buf_puts(out, "]");
}

/* Begins the definition of the webhook `name`. The caller then appends the properties that are specific to this
 * webhook. `about` is the description. has_chat is true if every call of the webhook belongs to a chat. */
static void begin_call(const char *name, bool has_chat, const char *about, mesh_buf *out)
{
    mesh_buf_printf(out,
                    "\"%s\":{\"post\":{\"operationId\":\"hook_%s\",\"tags\":[\"Webhooks\"],\"description\":\"%s\","
                    "\"requestBody\":{\"required\":true,\"content\":"
                    "{\"application/json\":{\"schema\":{\"type\":\"object\",\"required\":[\"hook\",\"tenant\","
                    "%s\"%s\"],\"properties\":{%s,",
                    name, name, about, has_chat ? "\"chat\",\"kind\",\"era\"," : "", name, CALL_FIELDS);
}

static void put_events(edge_json_schemas *to, bool flat, mesh_buf *out)
{
    begin_call("events", true, "Delivers the events of a chat. Respond with 2xx to acknowledge them.", out);
    mesh_buf_printf(out,
                    "%s,\"members\":{\"description\":\"The members, if there are at most 50.\",\"type\":\"array\","
                    "\"items\":",
                    CHAT_FIELDS);
    edge_json_schema_refer(to, &client__member__descriptor, out);
    mesh_buf_printf(out,
                    "},\"events\":{\"description\":\"Up to 100 events of the chat.\",\"type\":\"array\",\"items\":{"
                    "\"type\":\"object\",\"required\":[\"type\",\"seq\"],\"properties\":{%s",
                    EVENT_FIELDS);
    put_message(to, MESH_ENTRY_PATH_WEBHOOK, "", out);
    mesh_buf_puts(out, "}");
    if (!flat) { /* OpenAPI Generator drops `properties` that are beside `oneOf` */
        mesh_buf_puts(out, ",");
        put_event_variants(out);
    }
    mesh_buf_puts(out, "}}" END_CALL ",\"responses\":{\"2XX\":{\"description\":\"The events were received.\"}}}}");
}

static void put_files_to_check(edge_json_schemas *to, mesh_buf *out)
{
    mesh_buf_puts(
        out, ",\"attachments\":{\"description\":\"The attached files.\",\"type\":\"array\",\"items\":{\"allOf\":[");
    edge_json_schema_refer(to, &client__attachment__descriptor, out);
    mesh_buf_printf(out, ",{\"type\":\"object\",\"properties\":{%s}}]}}", FILE_FIELDS);
}

static void put_before(edge_json_schemas *to, mesh_buf *out)
{
    begin_call("before", false,
               "Moderation webhook: called before a user's content reaches other users. The kinds `profile`, "
               "`status` and `avatar` have no chat.",
               out);
    mesh_buf_printf(out,
                    "\"before\":{\"description\":\"The content to check.\",\"type\":\"object\","
                    "\"required\":[\"kind\",\"sender\"],\"properties\":{%s",
                    BEFORE_FIELDS);
    put_message(to, MESH_ENTRY_PATH_MODERATION, "attachments", out);
    put_files_to_check(to, out);
    mesh_buf_printf(
        out,
        ",\"forward\":{\"description\":\"The message to forward. It has only chat and seq if the sender cannot "
        "forward it.\",\"type\":\"object\",\"required\":[\"chat\",\"seq\"],\"properties\":{%s",
        FORWARD_FIELDS);
    put_files_to_check(to, out);
    mesh_buf_puts(out, "}}");
    mesh_buf_printf(out,
                    "}}" END_CALL ",\"responses\":{\"204\":{\"description\":\"Allows the content unchanged.\"},"
                    "\"200\":{\"description\":\"`body` replaces the text and `refuse` rejects the content. With "
                    "neither, it is allowed.\",\"content\":{"
                    "\"application/json\":{\"schema\":{\"type\":\"object\",\"properties\":{%s}}}}}}}}",
                    VERDICT_FIELDS);
}

void edge_openapi_webhooks(edge_json_schemas *to, bool flat, mesh_buf *out)
{
    mesh_buf_puts(out, "\"webhooks\":{");
    put_events(to, flat, out);
    mesh_buf_puts(out, ",");
    put_before(to, out);
    mesh_buf_puts(out, "},");
}

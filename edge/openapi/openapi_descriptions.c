/* Descriptions, tags and field constraints for the OpenAPI and AsyncAPI documents. The constraints are listed here
 * because proto/client.proto states them only in comments. */
#include "edge/openapi/json_schema.h"

#include <string.h>

#include "edge/common/types.h"
#include "mesh/msg/chat_list.h"
#include "mesh/msg/content_check.h"
#include "mesh/msg/keys_request.h"

static const struct {
    const char *message, *field, *text;
} descriptions[] = {
#define DESCRIPTION(message, field, text) { message, field, text },
#define REQUIRED(message, fields)
#define TAG(request, text)
#include "client_descriptions.h"
#undef DESCRIPTION
#undef REQUIRED
#undef TAG
};

static const struct {
    const char *message, *fields;
} required[] = {
#define DESCRIPTION(message, field, text)
#define REQUIRED(message, fields) { message, fields },
#define TAG(request, text)
#include "client_descriptions.h"
#undef DESCRIPTION
#undef REQUIRED
#undef TAG
};

static const char *const tags[] = {
#define DESCRIPTION(message, field, text)
#define REQUIRED(message, fields)
#define TAG(request, text) [CLIENT__REQUEST__BODY_##request] = (text),
#include "client_descriptions.h"
#undef DESCRIPTION
#undef REQUIRED
#undef TAG
};

const char *edge_json_schema_description(const ProtobufCMessageDescriptor *of, const char *field)
{
    const char *common = NULL;
    for (size_t i = 0; i < sizeof descriptions / sizeof *descriptions; i++) {
        if (descriptions[i].field[0] != field[0] || strcmp(descriptions[i].field, field) != 0) {
            continue;
        }
        if (strcmp(descriptions[i].message, of->short_name) == 0) {
            return descriptions[i].text;
        }
        common = descriptions[i].message[0] == '\0' ? descriptions[i].text : common;
    }
    return common;
}

const char *edge_json_schema_tag(uint32_t request)
{
    return request < sizeof tags / sizeof *tags ? tags[request] : NULL;
}

const char *edge_json_schema_required(const ProtobufCMessageDescriptor *of)
{
    for (size_t i = 0; i < sizeof required / sizeof *required; i++) {
        if (strcmp(required[i].message, of->short_name) == 0) {
            return required[i].fields;
        }
    }
    return "";
}

/* The limits that the schemas state: a string's maximum length in code points, a list's maximum size, or a number's
 * maximum value. The server limits a name both in grapheme clusters and in bytes, and JSON Schema can express neither.
 * This table uses the byte limit as the limit in code points. Every valid name passes, because a code point takes at
 * least one byte. */
static const struct {
    const ProtobufCMessageDescriptor *of;
    const char *field;
    uint32_t max;
} limits[] = {
    { &client__send__descriptor, "content_type", MESH_CONTENT_TYPE_MAX },
    { &client__attachment__descriptor, "content_type", MESH_CONTENT_TYPE_MAX },
    { &client__attachment__descriptor, "name", MESH_NAME_BYTES(MESH_ATTACHMENT_NAME) },
    { &client__upload__descriptor, "content_type", MESH_CONTENT_TYPE_MAX },
    { &client__send__descriptor, "body", MESH_TEXT_MAX },
    { &client__send__descriptor, "attachments", MESH_ATTACHMENTS_MAX },
    { &client__send__descriptor, "mentions", MESH_MENTIONS_MAX },
    { &client__message_edit__descriptor, "body", MESH_TEXT_MAX },
    { &client__message_edit__descriptor, "mentions", MESH_MENTIONS_MAX },
    { &client__message_react__descriptor, "reaction", MESH_NAME_BYTES(MESH_REACTION_MAX) },
    { &client__history__descriptor, "limit", EDGE_PAGE_MAX },
    { &client__search__descriptor, "limit", EDGE_SEARCH_LIMIT_MAX },
    { &client__chats__descriptor, "limit", EDGE_CHATS_MAX },
    { &client__threads__descriptor, "limit", MESH_THREADS_MAX },
    { &client__chat_threads__descriptor, "limit", MESH_ACTIVE_THREADS_MAX },
    { &client__heads__descriptor, "chats", EDGE_CHATS_MAX },
    { &client__chat_rules__descriptor, "slow_s", EDGE_SLOW_S_MAX },
    { &client__chat_rules__descriptor, "disappear_s", MESH_DISAPPEAR_S_MAX },
    { &client__chat_tag__descriptor, "tags", MESH_CHAT_TAGS_MAX },
    { &client__user_list__descriptor, "limit", EDGE_CHATS_MAX },
    { &client__user_search__descriptor, "limit", EDGE_CHATS_MAX },
    { &client__chat_list_all__descriptor, "limit", EDGE_CHATS_MAX },
    { &client__chat_browse__descriptor, "limit", EDGE_CHATS_MAX },
    { &client__poll__descriptor, "options", MESH_POLL_OPTIONS_MAX },
    { &client__poll__descriptor, "choices", MESH_POLL_CHOICES_MAX },
    { &client__user_presence__descriptor, "users", EDGE_PAGE_MAX },
    { &client__keys_set__descriptor, "identity", MESH_KEYS_VALUE_BYTES },
    { &client__keys_set__descriptor, "sealed", MESH_KEYS_VALUE_BYTES },
    { &client__keys_set__descriptor, "put", MESH_KEYS_DEVICES + 1 },
    { &client__keys_set__descriptor, "remove", MESH_KEYS_DEVICES + 1 },
    { &client__device_upload__descriptor, "keys", MESH_KEYS_VALUE_BYTES },
    { &client__device_upload__descriptor, "dehydrated", MESH_KEYS_VALUE_BYTES },
    { &client__device_upload__descriptor, "one_time_keys", MESH_KEYS_BATCH },
    { &client__device_upload__descriptor, "fallback_key", MESH_KEYS_PREKEY_BYTES },
    { &client__keys_query__descriptor, "users", MESH_KEYS_USERS },
    { &client__keys_query__descriptor, "known", MESH_KEYS_USERS },
    { &client__keys_claim__descriptor, "devices", MESH_KEYS_CLAIMS },
    { &client__keys_send__descriptor, "to", MESH_KEYS_USERS },
    { &client__device_message__descriptor, "body", MESH_KEYS_VALUE_BYTES },
    { &client__keys_sync__descriptor, "one_time_keys", MESH_KEYS_BATCH },
    { &client__keys_sync__descriptor, "fallback_key", MESH_KEYS_PREKEY_BYTES },
    { &client__keys_backup__descriptor, "keys", MESH_KEYS_BATCH },
    { &client__backup_key__descriptor, "session", MESH_KEYS_SESSION_BYTES },
    { &client__backup_key__descriptor, "data", MESH_KEYS_VALUE_BYTES },
    { &client__keys_restore__descriptor, "sessions", MESH_KEYS_BATCH },
    { &client__members__descriptor, "limit", EDGE_PAGE_MAX },
    { &client__who__descriptor, "limit", EDGE_PAGE_MAX },
    { &client__blocks__descriptor, "limit", EDGE_PAGE_MAX },
    { &client__chat_bans__descriptor, "limit", EDGE_PAGE_MAX },
    { &client__user_bans__descriptor, "limit", EDGE_PAGE_MAX },
    { &client__reports__descriptor, "limit", EDGE_PAGE_MAX },
    { &client__contacts__descriptor, "limit", EDGE_PAGE_MAX },
    { &client__chat_create__descriptor, "name", MESH_NAME_BYTES(MESH_CHAT_NAME_MAX) },
    { &client__chat_create__descriptor, "members", MESH_GROUP_MAX - 1 },
    { &client__chat_update__descriptor, "name", MESH_NAME_BYTES(MESH_CHAT_NAME_MAX) },
    { &client__chat_add__descriptor, "members", MESH_GROUP_MAX },
    { &client__chat_remove__descriptor, "members", MESH_GROUP_MAX },
    { &client__profile__descriptor, "name", MESH_NAME_BYTES(MESH_USER_NAME_MAX) },
    { &client__contact_add__descriptor, "name", MESH_NAME_BYTES(MESH_USER_NAME_MAX) },
    { &client__user_set__descriptor, "name", MESH_NAME_BYTES(MESH_USER_NAME_MAX) },
    { &client__draft__descriptor, "body", MESH_DRAFT_MAX },
    { &client__report__descriptor, "text", MESH_REPORT_TEXT_MAX },
    { &client__report__descriptor, "reason", EDGE_REASON_MAX },
    { &client__status__descriptor, "text", MESH_NAME_BYTES(MESH_STATUS_MAX) },
    { &client__shown__descriptor, "except", MESH_EXCEPT_MAX },
    { &client__cards__descriptor, "users", EDGE_PAGE_MAX },
    { &client__user_revoke__descriptor, "jti", MESH_JTI_MAX },
    { &client__chat_import__descriptor, "messages", EDGE_IMPORT_MAX },
    { &client__old_message__descriptor, "content_type", MESH_CONTENT_TYPE_MAX },
    { &client__old_message__descriptor, "body", MESH_TEXT_MAX },
    { &client__old_message__descriptor, "attachments", MESH_ATTACHMENTS_MAX },
};

uint32_t edge_json_schema_limit(const ProtobufCMessageDescriptor *of, const char *field)
{
    size_t n = sizeof limits / sizeof *limits;
    size_t i = 0;
    while (i < n && (limits[i].of != of || strcmp(limits[i].field, field) != 0)) {
        i++;
    }
    return i < n ? limits[i].max : 0;
}

bool edge_json_schema_is_id(const char *field)
{
    return strcmp(field, "chat") == 0 || strcmp(field, "device") == 0 || strcmp(field, "client_msg_id") == 0;
}

bool edge_json_schema_is_user(const char *field)
{
    static const char *const ids[] = { "user", "to", "sender", "members", "mentions", "users", "except" };
    size_t i = 0;
    while (i < sizeof ids / sizeof *ids && strcmp(ids[i], field) != 0) {
        i++;
    }
    return i < sizeof ids / sizeof *ids;
}

/* What the schema in proto/client.proto says in comments alone, for the documents that the edge serves: what each
 * request is for, what it cannot do without, and how long its fields may be. edge/openapi/json_schema.c and openapi.c
 * put it in. tests/http/api.test.mjs finds requests that are missing here, and fields that are not needed after all. */
#include "edge/openapi/json_schema.h"

#include <string.h>

#include "edge/common/types.h"
#include "mesh/msg/content_check.h"

static const edge_openapi_descriptions requests[] = {
    { "send", "Write a message, in a `chat` or `to` a person. The first one to a person begins the chat.",
      "client_msg_id" },
    { "read", "The user has read all messages up to this one.", "chat seq" },
    { "history", "Messages of a chat, page by page: the newest ones, or those before, after or around another one.",
      "chat" },
    { "chats", "The user's chats, the one with the newest message first.", "" },
    { "members", "Who is in a chat, by user id.", "chat" },
    { "chat_create", "Begin a group, or a direct chat with one person.", "client_msg_id" },
    { "chat_update", "Give a group another name or picture.", "chat client_msg_id" },
    { "chat_add", "Put people into a group.", "chat client_msg_id members" },
    { "chat_remove", "Take people out of a group.", "chat client_msg_id members" },
    { "chat_leave", "Leave a chat.", "chat client_msg_id" },
    { "ping", "Is the server there, and what time has it?", "" },
    { "profile", "Set the user's display name.", "name" },
    { "chat_mute", "Let a chat ring no phone until this time; 0: it rings again.", "chat" },
    { "chat_pin", "Keep a chat at the top of the list.", "chat" },
    { "chat_archive", "Put a chat away until a new message comes.", "chat" },
    { "chat_unread", "Mark a chat as unread.", "chat" },
    { "draft", "Keep what the user has begun to write, for all devices.", "chat" },
    { "read_all", "The user has read all chats.", "" },
    { "who", "Who has got and read a message, by user id.", "chat seq" },
    { "settings", "Replace the user's settings.", "" },
    { "message_edit", "Give one's own message another text.", "chat client_msg_id seq" },
    { "message_delete", "Delete a message, for everybody or for the user alone.", "chat client_msg_id seq" },
    { "message_react", "Put a reaction on a message, or take it back.", "chat client_msg_id seq reaction" },
    { "message_pin", "Pin a message in its chat, or take it down.", "chat client_msg_id seq" },
    { "chat_role", "Give a member another role. To make somebody the owner passes the group on.",
      "chat client_msg_id user role" },
    { "chat_rules", "Say which role may do what in a group, and how long its messages are kept.",
      "chat client_msg_id" },
    { "block", "Block a person, or end that.", "user" },
    { "blocks", "Whom the user blocks, by user id.", "" },
    { "chat_answer", "Accept or decline a chat that a stranger has begun.", "chat verdict" },
    { "report", "Report a message to the operator.", "chat seq" },
    { "contact_add", "Put a person into the user's contacts.", "user" },
    { "contact_remove", "Take a person out of the user's contacts.", "user" },
    { "contacts", "The user's contacts, by user id.", "" },
    { "audience", "Say who may know whether the user is online, and when the user was last seen.", "" },
    { "status", "Set the user's status.", "" },
    { "device_push", "Register a device for push notifications. Without fields: it is not rung any more.", "" },
    { "pushes", "Which devices are rung, and what became of notifications.", "" },
    { "account_create", "Sign up with a password.", "user password" },
    { "account_login", "Log in with a password, for a token.", "user password" },
    { "account_password", "Set another password.", "new_password" },
    { "account_logout", "End the tokens of a device, or all.", "" },
    { "account_delete", "Delete the account.", "" },
    { "account_code", "Get a token for the one-time code of a link.", "code client_msg_id" },
    { "about", "What a page must know before somebody logs in.", "" },
    { "card_set", "Replace the user's picture, language and time zone.", "" },
    { "card", "What others see of a person.", "user" },
    { "cards", "Which of these people are here.", "users" },
    { "connect", "Which servers a client may connect to, the best one first.", "" },
    { "upload", "Get a link to send a file to, which a message then names.", "content_type size" },
    { "download", "Get a link to fetch a file that a message names.", "chat seq ref" },
    { "user_set", "This person exists from now on, with this name and card. What is left out stays as it was.",
      "user" },
    { "user_revoke", "End the tokens that a person got until now: all, those for a device, or one.", "user" },
    { "user_erase", "Delete all that a person has written. Again: how far it is.", "user" },
    { "user_erased", "How far the deletion of a person is.", "user" },
    { "user_export", "What a person has written or is named in, page by page: `after` is `next` of the page before.",
      "user" },
    { "chat_import", "Store messages of an older system, in their order.", "chat messages" },
};

const edge_openapi_descriptions *edge_openapi_descriptions_of(const char *request)
{
    static const edge_openapi_descriptions none = { "", "", "" };
    size_t n = sizeof requests / sizeof *requests;
    size_t i = 0;
    while (i < n && strcmp(requests[i].name, request) != 0) {
        i++;
    }
    return i < n ? &requests[i] : &none;
}

/* Of a text: its characters; of a list: its elements; of a number: the highest. */
static const struct {
    const ProtobufCMessageDescriptor *of;
    const char *field;
    uint32_t max;
} limits[] = {
    { &client__send__descriptor, "content_type", MESH_CONTENT_TYPE_MAX },
    { &client__send__descriptor, "body", MESH_TEXT_MAX },
    { &client__send__descriptor, "attachments", MESH_ATTACHMENTS_MAX },
    { &client__send__descriptor, "mentions", MESH_MENTIONS_MAX },
    { &client__message_edit__descriptor, "body", MESH_TEXT_MAX },
    { &client__message_edit__descriptor, "mentions", MESH_MENTIONS_MAX },
    { &client__message_react__descriptor, "reaction", MESH_REACTION_MAX },
    { &client__history__descriptor, "limit", EDGE_PAGE_MAX },
    { &client__chats__descriptor, "limit", EDGE_CHATS_MAX },
    { &client__members__descriptor, "limit", EDGE_PAGE_MAX },
    { &client__who__descriptor, "limit", EDGE_PAGE_MAX },
    { &client__blocks__descriptor, "limit", EDGE_PAGE_MAX },
    { &client__contacts__descriptor, "limit", EDGE_PAGE_MAX },
    { &client__chat_create__descriptor, "name", MESH_CHAT_NAME_MAX },
    { &client__chat_create__descriptor, "members", MESH_GROUP_MAX - 1 },
    { &client__chat_update__descriptor, "name", MESH_CHAT_NAME_MAX },
    { &client__chat_add__descriptor, "members", MESH_GROUP_MAX - 1 },
    { &client__chat_remove__descriptor, "members", MESH_GROUP_MAX - 1 },
    { &client__profile__descriptor, "name", MESH_USER_NAME_MAX },
    { &client__contact_add__descriptor, "name", MESH_USER_NAME_MAX },
    { &client__user_set__descriptor, "name", MESH_USER_NAME_MAX },
    { &client__draft__descriptor, "body", MESH_DRAFT_MAX },
    { &client__report__descriptor, "reason", EDGE_REASON_MAX },
    { &client__status__descriptor, "text", MESH_STATUS_MAX },
    { &client__shown__descriptor, "except", MESH_EXCEPT_MAX },
    { &client__cards__descriptor, "users", EDGE_PAGE_MAX },
    { &client__user_revoke__descriptor, "jti", MESH_JTI_MAX },
    { &client__chat_import__descriptor, "messages", EDGE_IMPORT_MAX },
    { &client__old_message__descriptor, "content_type", MESH_CONTENT_TYPE_MAX },
    { &client__old_message__descriptor, "body", MESH_TEXT_MAX },
    { &client__old_message__descriptor, "attachments", MESH_ATTACHMENTS_MAX },
};

uint32_t edge_json_limit_of(const ProtobufCMessageDescriptor *of, const char *field)
{
    size_t n = sizeof limits / sizeof *limits;
    size_t i = 0;
    while (i < n && (limits[i].of != of || strcmp(limits[i].field, field) != 0)) {
        i++;
    }
    return i < n ? limits[i].max : 0;
}

bool edge_json_is_id(const char *field)
{
    static const char *const ids[] = { "user",   "chat",    "device",   "client_msg_id", "to",
                                       "sender", "members", "mentions", "users",         "except" };
    size_t i = 0;
    while (i < sizeof ids / sizeof *ids && strcmp(ids[i], field) != 0) {
        i++;
    }
    return i < sizeof ids / sizeof *ids;
}

/* The table of node message types, indexed by Msg.body_case.
 *
 * Responses from stores are not in the table: router/core/response.c matches them to their requests by correlation ID.
 * Operator commands (Operate) never reach the core; see router/command.h. */
#include "router/state/message_types.h"

#define EDGE (1u << MESH_EDGE)
#define STORE (1u << MESH_STORE)
#define OPERATOR (1u << MESH_OPERATOR)
#define ROW(roles, name) .senders = (roles), .handler = ROUTER_HANDLE_##name

static const router_message_type types[] = {
    /* Requests that are forwarded to a store. */
    [MESH__MSG__BODY_SEND] = { ROW(EDGE, FORWARD), .body = ROUTER_BODY_SEND, .chat_quota = true, .ends_typing = true },
    [MESH__MSG__BODY_SEND_MORE] = { ROW(EDGE, SEND_MORE), .body = ROUTER_BODY_SEND, .chat_quota = true,
                                    .ends_typing = true },
    [MESH__MSG__BODY_SEND_PAST] = { ROW(EDGE, FORWARD), .body = ROUTER_BODY_SEND, .chat_quota = true },
    [MESH__MSG__BODY_SEND_MANY] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_SEND_JUDGED] = { ROW(EDGE, FORWARD), .body = ROUTER_BODY_SEND, .chat_quota = true,
                                      .ends_typing = true, .moderated = true },
    [MESH__MSG__BODY_CHAT_CREATE] = { ROW(EDGE, FORWARD), .chat_quota = true },
    [MESH__MSG__BODY_CHAT_EDIT] = { ROW(EDGE, FORWARD), .body = ROUTER_BODY_CHAT_EDIT, .chat_quota = true },
    [MESH__MSG__BODY_CHAT_EDIT_MORE] = { ROW(EDGE, FORWARD), .body = ROUTER_BODY_CHAT_EDIT },
    [MESH__MSG__BODY_CHAT_DELETE] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_CHANGE] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_CHANGE_JUDGED] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_STREAM_WRITE] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_READ] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_CHAT_CLEAR] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_HISTORY] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_CHAT_EVENT] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_MEMBERS] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_PROFILE] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_ACCOUNT_ASK] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_CARD_SET] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_CODE_USE] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_CARD_ASK] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_CARDS] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_SPEND] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_ERASE] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_USER_CHATS] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_UNREAD_ASK] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_DIRECTORY_SCAN] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_FILE_ASK] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_FILE_ASK_SENT] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_REPORT] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_REPORT_DONE] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_TENANT_SCAN] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_WHO] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_CHAT_JOIN] = { ROW(EDGE, FORWARD), .chat_quota = true },
    [MESH__MSG__BODY_CHAT_PEEK] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_INVITE_SET] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_INVITES] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_BAN_SET] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_BANS] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_BLOCKS] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_CONTACTS] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_STATE_READ] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_RECORDS_READ] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_STATE_SET] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_KEYS_MEMBERS] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_KEYS_READ] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_KEYS_WRITE] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_PUSH_SET] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_PUSH_ASK] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_DEVICES_READ] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_CHANNEL_READ] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_CHAT_CONVERT] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_CHAT_NOTIFY] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_THREAD_REQUEST] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_THREADS] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_CHAT_THREADS] = { ROW(EDGE, FORWARD) },
    [MESH__MSG__BODY_OWNER_CHECK] = { ROW(EDGE, RELAY_TO_MAP), .keyless = true },
    [MESH__MSG__BODY_TENANT_GET] = { ROW(EDGE, TENANT_ROW) },
    [MESH__MSG__BODY_TENANT_SET] = { ROW(EDGE, TENANT_ROW) },

    /* The router handles these edge messages itself. */
    [MESH__MSG__BODY_CHATS] = { ROW(EDGE, CHATS) },
    [MESH__MSG__BODY_HEADS] = { ROW(EDGE, HEADS) },
    [MESH__MSG__BODY_ATTACH] = { ROW(EDGE, ATTACH), .full_ttl = true },
    [MESH__MSG__BODY_DETACH] = { ROW(EDGE, DETACH), .keyless = true },
    [MESH__MSG__BODY_REVOKE] = { ROW(EDGE | OPERATOR, REVOKE) },
    [MESH__MSG__BODY_USER_ADD] = { ROW(EDGE, USER_ADD) },
    [MESH__MSG__BODY_USER_PUT] = { ROW(EDGE, USER_ADD) },
    [MESH__MSG__BODY_INBOX_ACK] = { ROW(EDGE, INBOX_ACK) },
    [MESH__MSG__BODY_FOCUS] = { ROW(EDGE, FOCUS) },
    [MESH__MSG__BODY_FOLLOW] = { ROW(EDGE, FOLLOW) },
    [MESH__MSG__BODY_TYPING] = { ROW(EDGE, TYPING) },
    [MESH__MSG__BODY_ACTIVITY] = { ROW(EDGE, ACTIVITY) },
    [MESH__MSG__BODY_WATCH] = { ROW(EDGE, WATCH) },
    [MESH__MSG__BODY_PRESENCE_QUERY] = { ROW(EDGE, PRESENCE_QUERY) },
    [MESH__MSG__BODY_EDGE_STATE] = { ROW(EDGE, EDGE_STATE), .keyless = true },
    [MESH__MSG__BODY_TENANT_PULL] = { ROW(EDGE | STORE, TENANT_PULL), .keyless = true },

    /* Messages from stores. */
    [MESH__MSG__BODY_DELIVER] = { ROW(STORE, DELIVER) },
    [MESH__MSG__BODY_STATE_NEWS] = { ROW(STORE, STATE_NEWS) },
    [MESH__MSG__BODY_PERMIT] = { ROW(STORE, PERMIT) },
    [MESH__MSG__BODY_PUSH_AWAKE] = { ROW(STORE, PUSH_AWAKE) },
    [MESH__MSG__BODY_PUSH_LOOKUP] = { ROW(STORE, RELAY_TO_KEY) },
    [MESH__MSG__BODY_RING] = { ROW(STORE, RING) },
    [MESH__MSG__BODY_TENANT_DIFF] = { ROW(STORE, TENANT_DIFF) },
    [MESH__MSG__BODY_LEADING] = { ROW(STORE, LEADING) },
    [MESH__MSG__BODY_GENERATIONS] = { ROW(STORE, GENERATIONS) },
    [MESH__MSG__BODY_SLOT_ROWS] = { ROW(STORE, RELAY_TO_SHARD) },
    [MESH__MSG__BODY_SLOTS_QUERY] = { ROW(STORE, RELAY_TO_SHARD) },
    [MESH__MSG__BODY_RECOVERY_STATUS] = { ROW(STORE, RELAY_TO_SHARD) },
    [MESH__MSG__BODY_RECONCILE_QUERY] = { ROW(STORE, RELAY_TO_SHARD) },
    [MESH__MSG__BODY_MAP_SET] = { ROW(STORE, RELAY_TO_MAP) },
};

const router_message_type *router_message_types_get(const Mesh__Msg *msg)
{
    size_t index = (size_t)msg->body_case;
    return &types[index < sizeof types / sizeof *types ? index : MESH__MSG__BODY__NOT_SET];
}

bool router_message_types_allows(const router_message_type *type, mesh_role sender)
{
    return (type->senders & (1u << sender)) != 0;
}

/* Several message types have a Send as their body. All members of Msg.body share one union, so msg->send is valid for
 * each of these types. */
const Mesh__Send *router_message_types_send(const Mesh__Msg *msg)
{
    return router_message_types_get(msg)->body == ROUTER_BODY_SEND ? msg->send : NULL;
}

const Mesh__ChatEdit *router_message_types_chat_edit(const Mesh__Msg *msg)
{
    return router_message_types_get(msg)->body == ROUTER_BODY_CHAT_EDIT ? msg->chat_edit : NULL;
}

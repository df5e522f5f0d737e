/* Lookups in the table of client request types. */
#include "edge/auth/request_types.h"

#include <string.h>

#define ROW(TYPE, member, handler, PERMISSION, CLASS, flags, response, required, summary)                              \
    [CLIENT__REQUEST__BODY_##                                                                                          \
        TYPE] = { #member, EDGE_RIGHT_##PERMISSION, EDGE_REQUEST_##CLASS, flags, response, required, summary },

/* The table of request types, indexed by field number in Request.body. Rows for unused numbers have a NULL name. */
static const edge_request_type types[] = { EDGE_REQUEST_TYPES(ROW) };
#define N_TYPES (sizeof types / sizeof *types)

const edge_request_type *edge_request_types_get(uint32_t body)
{
    return body < N_TYPES && types[body].name != NULL ? &types[body] : NULL;
}

/* Without `chat`, these requests reach only the caller's own devices. */
static bool is_for_own_keys(const Client__Request *request)
{
    switch (request->body_case) {
    case CLIENT__REQUEST__BODY_KEYS_QUERY:
        return request->keys_query->chat[0] == '\0';
    case CLIENT__REQUEST__BODY_KEYS_CLAIM:
        return request->keys_claim->chat[0] == '\0';
    case CLIENT__REQUEST__BODY_KEYS_SEND:
        return request->keys_send->chat[0] == '\0';
    default:
        return false;
    }
}

/* A read_only token needs the other `keys.*` requests to read encrypted chats, and may create a user's first identity.
 * The store accepts `previous` = 0 only if the user has no key directory. See also Keys.read_only in mesh.proto. */
static bool destroys_keys(const Client__Request *request)
{
    if (request->body_case == CLIENT__REQUEST__BODY_KEYS_SET) {
        const Client__KeysSet *set = request->keys_set;
        return set->clear_backup || (set->previous != 0 && (set->identity[0] != '\0' || set->sealed[0] != '\0'));
    }
    return request->body_case == CLIENT__REQUEST__BODY_KEYS_BACKUP && request->keys_backup->n_remove > 0;
}

static bool is_imported_change(const Client__Request *request)
{
    return (request->body_case == CLIENT__REQUEST__BODY_MESSAGE_EDIT && request->message_edit->ts_ms != 0) ||
           (request->body_case == CLIENT__REQUEST__BODY_MESSAGE_REACT && request->message_react->ts_ms != 0) ||
           (request->body_case == CLIENT__REQUEST__BODY_MESSAGE_PIN && request->message_pin->ts_ms != 0);
}

edge_right edge_request_types_permissions(const Client__Request *request)
{
    edge_right permission = edge_request_types_get(request->body_case)->permission;
    if (is_for_own_keys(request)) {
        return EDGE_RIGHT_OWN;
    }
    if (destroys_keys(request)) {
        return EDGE_RIGHT_MANAGE;
    }
    if (request->body_case == CLIENT__REQUEST__BODY_USER_BAN && request->user_ban->delete_messages) {
        return (edge_right)(permission | EDGE_RIGHT_ADMIN | EDGE_RIGHT_SEND);
    }
    if (request->body_case == CLIENT__REQUEST__BODY_CHAT_DELETE && request->chat_delete->erase) {
        return (edge_right)(permission | EDGE_RIGHT_ERASE);
    }
    if (request->body_case == CLIENT__REQUEST__BODY_TENANT_SUSPEND &&
        (request->tenant_suspend->close || request->tenant_suspend->reopen)) {
        return (edge_right)(permission | EDGE_RIGHT_ERASE);
    }
    if (request->body_case != CLIENT__REQUEST__BODY_SEND) {
        return is_imported_change(request) ? EDGE_RIGHT_IMPORT : permission;
    }
    unsigned rights = request->send->ts_ms != 0 ? EDGE_RIGHT_IMPORT : permission;
    if (request->send->forward != NULL) {
        rights |= EDGE_RIGHT_READ; /* forwarding reveals the source message, so it needs read permission */
    }
    if (request->send->system) {
        rights |= EDGE_RIGHT_ADMIN;
    }
    return (edge_right)rights;
}

bool edge_request_types_allows_guest(const Client__Request *request)
{
    if (request->body_case == CLIENT__REQUEST__BODY_CHAT_RULES) { /* opening a chat is like inviting everyone */
        return request->chat_rules->join != CLIENT__ACCESS__ACCESS_ANYONE &&
               request->chat_rules->read != CLIENT__ACCESS__ACCESS_ANYONE &&
               request->chat_rules->listed != CLIENT__SWITCH__SWITCH_ON;
    }
    return (edge_request_types_get(request->body_case)->flags & EDGE_REQUEST_NO_GUESTS) == 0;
}

/* Returns true if `name` is this request type's name in JSON and in URLs. That name has a dot in place of the first
 * underscore of the protobuf field name: chat_create is "chat.create". */
static bool has_wire_name(const edge_request_type *type, mesh_slice name)
{
    if (strlen(type->name) != name.size) {
        return false;
    }
    size_t dot = strcspn(type->name, "_");
    size_t i = 0;
    while (i < name.size && name.data[i] == (i == dot ? '.' : type->name[i])) {
        i++;
    }
    return i == name.size;
}

bool edge_request_types_accepts_get(const edge_request_type *type)
{
    return type->request_class == EDGE_REQUEST_READ && (type->flags & EDGE_REQUEST_POST_ONLY) == 0;
}

bool edge_request_types_is_public(mesh_slice name, bool get)
{
    for (size_t i = 0; i < N_TYPES; i++) {
        if ((types[i].flags & EDGE_REQUEST_PUBLIC) != 0 && has_wire_name(&types[i], name)) {
            return !get || edge_request_types_accepts_get(&types[i]);
        }
    }
    return false;
}

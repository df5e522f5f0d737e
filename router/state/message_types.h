/* The table of node message types that a router accepts: permitted senders, handler, and per-type properties.
 *
 * A request that the router only forwards to a store needs one row in message_types.c and no other change. */
#ifndef ROUTER_MESSAGE_TYPES_H
#define ROUTER_MESSAGE_TYPES_H

#include <stdbool.h>

#include "mesh.pb-c.h"
#include "mesh/conf/conf.h"

/* Selects the function that router/core/core.c calls for a message. The table stores this enum instead of a function
 * pointer to avoid an include cycle: the handlers read the table, so the table must not include their headers. */
typedef enum router_handler {
    ROUTER_HANDLE_NONE,
    ROUTER_HANDLE_FORWARD, /* sent to the shard that owns Msg.key */
    /* like ROUTER_HANDLE_FORWARD, but if the user is sharing an existing chat message, first reads that message */
    ROUTER_HANDLE_SEND_MORE,
    ROUTER_HANDLE_RELAY_TO_SHARD, /* relayed to the shard that the body names */
    ROUTER_HANDLE_RELAY_TO_KEY,
    ROUTER_HANDLE_RELAY_TO_MAP, /* relayed to shard 0, which maintains the ring and its slot map */
    ROUTER_HANDLE_TENANT_ROW,   /* relayed to shard 0 without its key, which only selected the router */
    ROUTER_HANDLE_CHATS,
    ROUTER_HANDLE_HEADS,
    ROUTER_HANDLE_ATTACH,
    ROUTER_HANDLE_DETACH,
    ROUTER_HANDLE_REVOKE,
    ROUTER_HANDLE_USER_ADD, /* like ROUTER_HANDLE_REVOKE if it sets the guest mark, and otherwise forwarded */
    ROUTER_HANDLE_INBOX_ACK,
    ROUTER_HANDLE_FOCUS,
    ROUTER_HANDLE_FOLLOW,
    ROUTER_HANDLE_TYPING,
    ROUTER_HANDLE_ACTIVITY,
    ROUTER_HANDLE_WATCH,
    ROUTER_HANDLE_PRESENCE_QUERY,
    ROUTER_HANDLE_EDGE_STATE,
    ROUTER_HANDLE_DELIVER,
    ROUTER_HANDLE_STATE_NEWS,
    ROUTER_HANDLE_PERMIT,
    ROUTER_HANDLE_PUSH_AWAKE,
    ROUTER_HANDLE_RING,
    ROUTER_HANDLE_TENANT_PULL,
    ROUTER_HANDLE_TENANT_DIFF,
    ROUTER_HANDLE_LEADING,
    ROUTER_HANDLE_GENERATIONS
} router_handler;

/* Body structs that several message types share. */
typedef enum router_body { ROUTER_BODY_OTHER, ROUTER_BODY_SEND, ROUTER_BODY_CHAT_EDIT } router_body;

typedef struct router_message_type {
    unsigned senders; /* bit (1 << mesh_role) for each role that may send it */
    router_handler handler;
    router_body body;
    bool keyless; /* an edge may send it without a valid Msg.key */
    /* the router retries the request for the whole time in the setting router.ttl_ms, even if the sender's ttl_ms is
     * shorter */
    bool full_ttl;
    bool chat_quota;  /* may add users to a chat, so router/handler/chat_quota.h applies */
    bool ends_typing; /* clears the typing indicator of its author */
    bool moderated;   /* carries the decision of the moderation webhook */
} router_message_type;

/* Returns the row for msg in constant time. A type that is not in the table has an all-zero row, never NULL. */
const router_message_type *router_message_types_get(const Mesh__Msg *msg);
bool router_message_types_allows(const router_message_type *type, mesh_role sender);

/* These functions return the body of msg if it is a Send (first function) or a ChatEdit (second), and NULL
 * otherwise. */
const Mesh__Send *router_message_types_send(const Mesh__Msg *msg);
const Mesh__ChatEdit *router_message_types_chat_edit(const Mesh__Msg *msg);

#endif

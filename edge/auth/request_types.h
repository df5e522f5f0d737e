/* The table of client request types: one row for each member of Request.body in proto/client.proto.
 *
 * Dispatch, authorization, the HTTP API, the audit log and the OpenAPI document all read this table. See
 * docs/internals/adding-a-request.md. */
#ifndef EDGE_REQUEST_TYPES_H
#define EDGE_REQUEST_TYPES_H

#include "client.pb-c.h"
#include "edge/auth/permissions.h"

typedef enum edge_request_class {
    EDGE_REQUEST_READ,      /* changes nothing; over HTTP, GET is accepted too, unless a flag forbids it */
    EDGE_REQUEST_WRITE,     /* over HTTP, only POST is accepted */
    EDGE_REQUEST_CONNECTION /* needs a WebSocket or long polling; has no HTTP endpoint */
} edge_request_class;

typedef enum edge_request_flag {
    /* The request may have ID 0. The client can recognize the response without an ID, because the response has its
     * own event type or is sent only on error. */
    EDGE_REQUEST_ID_OPTIONAL = 1 << 0,
    /* Over HTTP, the request needs no token. */
    EDGE_REQUEST_PUBLIC = 1 << 1,
    /* The next two flags control the audit log of API key requests. Without them, a write is always logged, and a read
     * is logged only if it is denied (status 403). Regardless of the flags, every request is logged if the key has the
     * `admin` permission or acts as a user other than its own. */
    EDGE_REQUEST_AUDIT_ALWAYS = 1 << 2,  /* this read is logged even if it succeeds */
    EDGE_REQUEST_AUDIT_AS_READ = 1 << 3, /* this write is not logged if it succeeds */
    /* This read carries a secret that must stay out of URLs, so GET is rejected. */
    EDGE_REQUEST_POST_ONLY = 1 << 4,
    /* A guest is denied this request, because it finds users, starts a chat or lets users into one. */
    EDGE_REQUEST_NO_GUESTS = 1 << 5,
    /* A ban, revocation, suspension or erasure. From an API key's own user, it has limits of its own, which the
     * tenant's other requests cannot use up (edge/limit/rate_tenant.h). */
    EDGE_REQUEST_CUTS_OFF = 1 << 6,
    /* The request is instant or slow by design, so its duration is not recorded (edge/session/request_log.h). */
    EDGE_REQUEST_UNTIMED = 1 << 7,
    /* A delegated token may send this request (edge/handler/agent.h). */
    EDGE_REQUEST_AGENTS = 1 << 8,
    /* An API key may send this request in an erased tenant, because it only inspects the tenant or erases it again. */
    EDGE_REQUEST_IF_ERASED = 1 << 9
} edge_request_flag;

/* X(TYPE, member, handler, PERMISSION, CLASS, flags, response, required, summary)
 *
 *   TYPE        the suffix of CLIENT__REQUEST__BODY_*
 *   member      the member of Request.body
 *   handler     the function that handles the request; edge/session/handlers.h declares it
 *   PERMISSION  the suffix of EDGE_RIGHT_*
 *   CLASS       the suffix of an edge_request_class
 *
 * The other columns are described in edge_request_type. The heading above a row is its OpenAPI tag
 * (proto/describe.awk). */
/* clang-format off */
#define EDGE_REQUEST_TYPES(X)                                                                                          \
    /* ---- Connection ---- */                                                                                         \
    X(HELLO, hello, edge_hello_take, NONE, CONNECTION, EDGE_REQUEST_ID_OPTIONAL, "welcome", "",                        \
      "Authenticate the connection and resume the inbox from a cursor.")                                               \
    X(REFRESH, refresh, edge_hello_refresh, NONE, CONNECTION, 0, "done", "",                                           \
      "Replace the token of the connection before it expires.")                                                        \
    X(ACK, ack, edge_handle_ack, NONE, CONNECTION, EDGE_REQUEST_ID_OPTIONAL, "done", "",                               \
      "Acknowledge inbox entries up to `inbox_seq`.")                                                                  \
    X(STATE, state, edge_handle_activity, NONE, CONNECTION, EDGE_REQUEST_ID_OPTIONAL, "done", "",                      \
      "Report whether the user is active on this device.")                                                             \
    X(PING, ping, edge_handle_ping, NONE, READ,                                                                        \
      EDGE_REQUEST_ID_OPTIONAL | EDGE_REQUEST_UNTIMED | EDGE_REQUEST_IF_ERASED, "pong", "",                            \
      "Check that the server is reachable and get its current time.")                                                  \
    X(CONNECT, connect, edge_discovery_ask, NONE, READ, EDGE_REQUEST_PUBLIC, "connect", "",                            \
      "List the servers that a client can connect to, best first.")                                                    \
    X(ABOUT, about, edge_login_about, NONE, READ, EDGE_REQUEST_PUBLIC, "about", "",                                    \
      "Get the server properties that a client needs before login.")                                                   \
    /* ---- Messages ---- */                                                                                           \
    X(SEND, send, edge_handle_send, SEND, WRITE, EDGE_REQUEST_AUDIT_AS_READ | EDGE_REQUEST_AGENTS,                     \
      "ack", "client_msg_id chat|to",                                                                                  \
      "Send a message to a `chat`, or `to` a user. The first message to a user creates the direct chat.")              \
    X(HISTORY, history, edge_handle_history, READ, READ, EDGE_REQUEST_AGENTS, "page", "chat",                          \
      "List the messages of a chat, paginated: the newest, or those before, after or around a message.")               \
    X(SEARCH, search, edge_handle_search, READ, READ, EDGE_REQUEST_AGENTS, "search", "query",                          \
      "Search the messages of one chat or of all chats, paginated: pass `next` of a page as `after`.")                 \
    X(READ, read, edge_handle_read, OWN, WRITE, 0, "done", "chat seq",                                                 \
      "Mark all messages of a chat up to `seq` as read.")                                                              \
    X(READ_ALL, read_all, edge_handle_read_all, OWN, WRITE, 0, "done", "",                                             \
      "Mark all chats as read.")                                                                                       \
    X(WHO, who, edge_handle_who, READ, READ, 0, "who", "chat seq",                                                     \
      "List the delivery and read receipts of a message, ordered by user ID.")                                         \
    X(STREAM_APPEND, stream_append, edge_handle_stream_append, SEND, WRITE, EDGE_REQUEST_AUDIT_AS_READ,                \
      "stream", "chat seq index",                                                                                      \
      "Add a piece of text to one of the user's own streamed messages.")                                               \
    X(STREAM_FINISH, stream_finish, edge_handle_stream_finish, SEND, WRITE, 0, "stream", "chat seq",                   \
      "End one of the user's own streamed messages.")                                                                  \
    X(STREAM_STOP, stream_stop, edge_handle_stream_stop, SEND, WRITE, 0, "stream", "chat seq",                         \
      "Stop a streamed message as a reader, and keep its text so far.")                                                \
    X(MESSAGE_EDIT, message_edit, edge_handle_message_edit, SEND, WRITE, 0, "ack", "chat client_msg_id seq",           \
      "Replace the text of one of the user's own messages.")                                                           \
    X(MESSAGE_DELETE, message_delete, edge_handle_message_delete, SEND, WRITE, 0, "ack", "chat client_msg_id seq",     \
      "Delete a message, for all members or only for the user.")                                                       \
    X(MESSAGE_REACT, message_react, edge_handle_message_react, SEND, WRITE, 0,                                         \
      "ack", "chat client_msg_id seq reaction",                                                                        \
      "Add a reaction to a message, or remove it.")                                                                    \
    X(MESSAGE_PIN, message_pin, edge_handle_message_pin, SEND, WRITE, 0, "ack", "chat client_msg_id seq",              \
      "Pin a message in its chat, or unpin it.")                                                                       \
    X(UPLOAD, upload, edge_handle_media_upload, SEND, WRITE, EDGE_REQUEST_AGENTS, "link", "content_type size chat|to", \
      "Get a signed URL for uploading a file, which a message can then attach.")                                       \
    X(DOWNLOAD, download, edge_handle_media_download, READ, READ, EDGE_REQUEST_AGENTS, "link", "chat seq ref",         \
      "Get a signed URL for downloading an attachment.")                                                               \
    /* ---- Threads ---- */                                                                                            \
    X(THREADS, threads, edge_handle_threads, READ, READ, 0, "threads", "",                                             \
      "List the threads that the user follows, with their unread counts, the latest reply first.")                     \
    X(CHAT_THREADS, chat_threads, edge_handle_chat_threads, READ, READ, EDGE_REQUEST_AGENTS, "active_threads", "chat", \
      "List the recently active threads of a chat, the latest reply first.")                                           \
    X(THREAD_FOLLOW, thread_follow, edge_handle_thread_follow, OWN, WRITE, 0, "done", "chat thread",                   \
      "Follow a thread, or unfollow it.")                                                                              \
    X(THREAD_READ, thread_read, edge_handle_thread_read, OWN, WRITE, 0, "done", "chat thread seq",                     \
      "Mark the replies of a thread up to `seq` as read.")                                                             \
    /* ---- Chats ---- */                                                                                              \
    X(CHATS, chats, edge_handle_chats, READ, READ, EDGE_REQUEST_AGENTS, "chats", "",                                   \
      "List the user's chats, ordered by their latest message, newest first.")                                         \
    X(CHAT_GET, chat_get, edge_handle_chat_get, READ, READ, EDGE_REQUEST_AGENTS, "chat", "chat",                       \
      "Get the summary of one chat, including its metadata.")                                                          \
    X(UNREAD, unread, edge_unread_totals_handle, READ, READ, 0, "unread", "",                                          \
      "Get the total numbers of unread messages and mentions in all of the user's chats.")                             \
    X(MEMBERS, members, edge_handle_members, READ, READ, EDGE_REQUEST_AGENTS, "members", "chat",                       \
      "List the members of a chat, ordered by user ID.")                                                               \
    X(CHAT_CREATE, chat_create, edge_handle_chat_create, MANAGE, WRITE, EDGE_REQUEST_NO_GUESTS,                        \
      "ack", "client_msg_id",                                                                                          \
      "Create a group, or a direct chat with one user.")                                                               \
    X(CHAT_UPDATE, chat_update, edge_handle_chat_update, MANAGE, WRITE, 0, "ack", "chat client_msg_id",                \
      "Change the name or avatar of a group.")                                                                         \
    X(CHAT_DELETE, chat_delete, edge_handle_chat_delete, MANAGE, WRITE,                                                \
      EDGE_REQUEST_CUTS_OFF | EDGE_REQUEST_IF_ERASED, "ack", "chat client_msg_id",                                     \
      "Delete a chat and its messages for everyone.")                                                                  \
    X(CHAT_ADD, chat_add, edge_handle_chat_add, MANAGE, WRITE, EDGE_REQUEST_NO_GUESTS,                                 \
      "ack", "chat client_msg_id members",                                                                             \
      "Add members to a group.")                                                                                       \
    X(CHAT_REMOVE, chat_remove, edge_handle_chat_remove, MANAGE, WRITE, 0, "ack", "chat client_msg_id members",        \
      "Remove members from a group.")                                                                                  \
    X(CHAT_LEAVE, chat_leave, edge_handle_chat_leave, MANAGE, WRITE, 0, "ack", "chat client_msg_id",                   \
      "Leave a chat.")                                                                                                 \
    X(CHAT_CLEAR, chat_clear, edge_handle_chat_clear, MANAGE, WRITE, 0, "done", "chat seq",                            \
      "Delete the history of a chat up to `seq`, only for the user.")                                                  \
    X(CHAT_ROLE, chat_role, edge_handle_chat_role, MANAGE, WRITE, 0, "ack", "chat client_msg_id user role",            \
      "Change the role of a member. Assigning the owner role transfers ownership of the group.")                       \
    X(CHAT_RULES, chat_rules, edge_handle_chat_rules, MANAGE, WRITE, 0, "ack", "chat client_msg_id",                   \
      "Set the permissions of each role in a group, the retention period, and the timer of disappearing messages.")    \
    X(CHAT_ANSWER, chat_answer, edge_handle_chat_answer, MANAGE, WRITE, 0, "done", "chat verdict",                     \
      "Accept or decline a message request from a non-contact.")                                                       \
    /* ---- Channels ---- */                                                                                           \
    X(CHAT_CONVERT, chat_convert, edge_handle_chat_convert, MANAGE, WRITE, 0, "ack", "chat client_msg_id",             \
      "Convert a group to a channel, or a channel to a group.")                                                        \
    X(CHAT_NOTIFY, chat_notify, edge_handle_chat_notify, OWN, WRITE, 0, "done", "chat notify",                         \
      "Select which posts of a channel notify the subscriber.")                                                        \
    X(HEADS, heads, edge_handle_heads, READ, READ, EDGE_REQUEST_AGENTS, "chats", "chats",                              \
      "Get the current summaries of up to 100 chats, with exact unread counts.")                                       \
    /* ---- Invite links and bans ---- */                                                                              \
    X(CHAT_JOIN, chat_join, edge_handle_chat_join, MANAGE, WRITE, 0, "chat", "client_msg_id chat|invite",              \
      "Join a group or channel with an `invite` link, or an open `chat` by its ID.")                                   \
    X(CHAT_BROWSE, chat_browse, edge_directory_scan_browse, READ, READ, EDGE_REQUEST_NO_GUESTS, "chat_list", "",       \
      "List the open chats that have the rule `listed`, paginated: pass `next` of a page as `after`.")                 \
    X(CHAT_PEEK, chat_peek, edge_handle_chat_peek, READ, READ, EDGE_REQUEST_POST_ONLY, "chat", "chat|invite",          \
      "Get the name and size of a chat before joining it. Only POST is accepted, to keep invite links out of URLs.")   \
    X(CHAT_PREVIEW, chat_preview, edge_handle_chat_preview, NONE, READ, EDGE_REQUEST_PUBLIC | EDGE_REQUEST_POST_ONLY,  \
      "chat", "invite",                                                                                                \
      "Get the name and size of the chat that an invite link leads to, before login.")                                 \
    X(CHAT_INVITE, chat_invite, edge_handle_chat_invite, MANAGE, WRITE, EDGE_REQUEST_NO_GUESTS, "invite", "chat",      \
      "Create an invite link, optionally with an expiry time and a use limit.")                                        \
    X(CHAT_INVITES, chat_invites, edge_handle_chat_invites, READ, READ, 0, "invites", "chat",                          \
      "List the usable invite links of a chat, without their secrets.")                                                \
    X(CHAT_UNINVITE, chat_uninvite, edge_handle_chat_uninvite, MANAGE, WRITE, 0, "done", "chat invite_id",             \
      "Revoke an invite link.")                                                                                        \
    X(CHAT_BAN, chat_ban, edge_handle_chat_ban, MANAGE, WRITE, EDGE_REQUEST_CUTS_OFF,                                  \
      "ack", "chat client_msg_id user",                                                                                \
      "Ban or mute a user in a group or channel, or lift the ban.")                                                    \
    X(CHAT_BANS, chat_bans, edge_handle_chat_bans, READ, READ, 0, "bans", "chat",                                      \
      "List the bans and mutes of a chat, ordered by user ID.")                                                        \
    /* ---- Per-user state ---- */                                                                                     \
    X(CHAT_MUTE, chat_mute, edge_handle_chat_mute, OWN, WRITE, 0, "done", "chat",                                      \
      "Mute a chat until `until_ms`; 0 unmutes it.")                                                                   \
    X(CHAT_PIN, chat_pin, edge_handle_chat_pin, OWN, WRITE, 0, "done", "chat",                                         \
      "Pin a chat to the top of the chat list, or unpin it.")                                                          \
    X(CHAT_ARCHIVE, chat_archive, edge_handle_chat_archive, OWN, WRITE, 0, "done", "chat",                             \
      "Archive a chat until a new message arrives, or unarchive it.")                                                  \
    X(CHAT_UNREAD, chat_unread, edge_handle_chat_unread, OWN, WRITE, 0, "done", "chat",                                \
      "Mark a chat as unread, optionally from the message `seq` on, or clear that mark.")                              \
    X(CHAT_TAG, chat_tag, edge_chat_filter_set_tags, OWN, WRITE, 0, "done", "chat",                                    \
      "Replace the user's private tags of a chat, by which `chats` can filter.")                                       \
    X(DRAFT, draft, edge_handle_draft, OWN, WRITE, 0, "done", "chat",                                                  \
      "Save the draft of a message and sync it to all of the user's devices.")                                         \
    X(SETTINGS, settings, edge_handle_settings, OWN, WRITE, 0, "done", "",                                             \
      "Change the user's settings.")                                                                                   \
    /* ---- Profiles, blocking and reports ---- */                                                                     \
    X(PROFILE, profile, edge_handle_profile, MANAGE, WRITE, 0, "done", "name",                                         \
      "Set the user's display name.")                                                                                  \
    X(CARD_SET, card_set, edge_handle_card_set, MANAGE, WRITE, 0, "done", "",                                          \
      "Change the user's avatar, locale and time zone.")                                                               \
    X(CARD, card, edge_handle_card, READ, READ, 0, "card", "user",                                                     \
      "Get the public profile of a user.")                                                                             \
    X(CARDS, cards, edge_handle_cards, READ, READ, EDGE_REQUEST_NO_GUESTS, "cards", "users",                           \
      "Look up a list of user IDs and get the profiles of the registered ones.")                                       \
    X(USER_SEARCH, user_search, edge_directory_scan_search, READ, READ, EDGE_REQUEST_NO_GUESTS, "users", "prefix",     \
      "Find users by the start of their name. Requires the setting `edge.user_search`.")                               \
    X(BLOCK, block, edge_handle_block, OWN, WRITE, 0, "done", "user",                                                  \
      "Block a user, or unblock them.")                                                                                \
    X(BLOCKS, blocks, edge_handle_blocks, READ, READ, 0, "blocks", "",                                                 \
      "List the blocked users, ordered by user ID.")                                                                   \
    X(REPORT, report, edge_handle_report, OWN, WRITE, 0, "done", "chat seq",                                           \
      "Report a message to the operator.")                                                                             \
    /* ---- Contacts, presence and typing indicators ---- */                                                           \
    X(CONTACT_ADD, contact_add, edge_handle_contact_add, OWN, WRITE, 0, "done", "user",                                \
      "Add a user to the contact list.")                                                                               \
    X(CONTACT_REMOVE, contact_remove, edge_handle_contact_remove, OWN, WRITE, 0, "done", "user",                       \
      "Remove a user from the contact list.")                                                                          \
    X(CONTACTS, contacts, edge_handle_contacts, READ, READ, 0, "contacts", "",                                         \
      "List the user's contacts, ordered by user ID.")                                                                 \
    X(AUDIENCE, audience, edge_handle_audience, OWN, WRITE, 0, "done", "",                                             \
      "Set who can see the user's online status and last seen time.")                                                  \
    X(STATUS, status, edge_handle_status, MANAGE, WRITE, 0, "done", "",                                                \
      "Set the user's status message.")                                                                                \
    X(WATCH, watch, edge_presence_watch, NONE, CONNECTION, 0, "presence", "",                                          \
      "Replace the list of users whose presence the connection subscribes to.")                                        \
    X(FOCUS, focus, edge_focus_take, NONE, CONNECTION, EDGE_REQUEST_ID_OPTIONAL, "done", "",                           \
      "Subscribe to a channel's posts or another chat's typing indicators and read counts, or unsubscribe.")           \
    X(TYPING, typing, edge_handle_event_typing, SEND, WRITE, EDGE_REQUEST_ID_OPTIONAL | EDGE_REQUEST_AUDIT_AS_READ,      \
      "done", "chat",                                                                                                  \
      "Start or stop the user's typing indicator in a chat.")                                                          \
    X(CHAT_EVENT, chat_event, edge_handle_event_send, SEND, WRITE, EDGE_REQUEST_AUDIT_AS_READ, "done", "chat name",      \
      "Send a custom event to the viewers of a chat. It is not stored and may be lost.")                               \
    /* ---- Devices ---- */                                                                                            \
    X(DEVICES, devices, edge_devices_list, READ, READ, 0, "devices", "",                                               \
      "List the user's devices that are not logged out, the most recently used first.")                                \
    X(DEVICE_LOGOUT, device_logout, edge_devices_log_out, ACCOUNT, WRITE, 0, "done", "device",                         \
      "Log out one of the user's devices, and revoke its tokens.")                                                     \
    /* ---- Push notifications ---- */                                                                                 \
    X(DEVICE_PUSH, device_push, edge_handle_device_push, OWN, CONNECTION, 0, "done", "",                               \
      "Register the device for push notifications. A request without fields unregisters it.")                          \
    X(PUSH_REMOVE, push_remove, edge_handle_push_remove, NONE, WRITE, EDGE_REQUEST_PUBLIC, "done",                     \
      "user device secret",                                                                                            \
      "Unregister a device from push notifications with the secret of its registration, without a token.")             \
    X(PUSHES, pushes, edge_handle_pushes, READ, READ, 0, "pushes", "",                                                 \
      "List the devices registered for push notifications, and the delivery results.")                                 \
    /* ---- End-to-end encryption ---- */                                                                              \
    X(KEYS_SET, keys_set, edge_handle_keys_set, OWN, WRITE, 0, "keys_set", "",                                         \
      "Change the user's key directory: the identity, the sealed secrets and the devices.")                            \
    X(KEYS_QUERY, keys_query, edge_handle_keys_query, READ, READ, 0, "keys_query", "",                                 \
      "Get the key directories of a chat's members. Without `chat`, get the user's own, which needs `manage`.")        \
    X(KEYS_CLAIM, keys_claim, edge_handle_keys_claim, SEND, WRITE, EDGE_REQUEST_AUDIT_AS_READ, "keys_claim", "",       \
      "Claim one-time keys of a chat's devices. Without `chat`, claim the user's own, which needs `manage`.")          \
    X(KEYS_SEND, keys_send, edge_handle_keys_send, SEND, WRITE, EDGE_REQUEST_AUDIT_AS_READ, "keys_send", "",           \
      "Send to-device messages to a chat's devices. Without `chat`, send to the user's own, which needs `manage`.")    \
    X(KEYS_SYNC, keys_sync, edge_handle_keys_sync, OWN, WRITE, EDGE_REQUEST_AUDIT_AS_READ, "keys_sync", "device",      \
      "Read and acknowledge a device's mailbox, and upload one-time keys.")                                            \
    X(KEYS_BACKUP, keys_backup, edge_handle_keys_backup, OWN, WRITE, 0, "done", "",                                    \
      "Store encrypted message keys in the user's key backup.")                                                        \
    X(KEYS_RESTORE, keys_restore, edge_handle_keys_restore, OWN, READ, 0, "keys_restore", "",                          \
      "Get encrypted message keys from the user's key backup.")                                                        \
    /* ---- Accounts ---- */                                                                                           \
    X(ACCOUNT_CREATE, account_create, edge_login_sign_up, MANAGE, WRITE, EDGE_REQUEST_PUBLIC,                          \
      "account", "user password",                                                                                      \
      "Sign up with a password.")                                                                                      \
    X(ACCOUNT_LOGIN, account_login, edge_login_log_in, MANAGE, WRITE, EDGE_REQUEST_PUBLIC,                             \
      "account", "user password",                                                                                      \
      "Log in with a password and get a token.")                                                                       \
    X(ACCOUNT_CODE, account_code, edge_login_exchange_code, MANAGE, WRITE, EDGE_REQUEST_PUBLIC,                        \
      "account", "code client_msg_id",                                                                                 \
      "Exchange the one-time code of a login link for a token.")                                                       \
    X(ACCOUNT_PASSWORD, account_password, edge_login_set_password, ACCOUNT, WRITE,                                     \
      EDGE_REQUEST_UNTIMED, "done", "new_password",                                                                    \
      "Change the password.")                                                                                          \
    X(ACCOUNT_LOGOUT, account_logout, edge_login_log_out, ACCOUNT, WRITE, 0, "done", "",                               \
      "Revoke the tokens of one device, or of all devices.")                                                           \
    X(ACCOUNT_DELETE, account_delete, edge_login_delete_account, ACCOUNT, WRITE, 0, "done", "",                        \
      "Delete the account.")                                                                                           \
    /* ---- Backend API ---- */                                                                                        \
    X(USER_SET, user_set, edge_api_users_set, USERS, WRITE, 0, "done", "user",                                         \
      "Create a user or update their name and profile. Omitted fields keep their values.")                             \
    X(USER_LIST, user_list, edge_directory_scan_users, ADMIN, READ,                                                    \
      EDGE_REQUEST_AUDIT_ALWAYS | EDGE_REQUEST_IF_ERASED, "users", "",                                                 \
      "List the tenant's users, paginated: pass `next` of a page as `after`.")                                         \
    X(CHAT_LIST, chat_list, edge_directory_scan_chats, ADMIN, READ,                                                    \
      EDGE_REQUEST_AUDIT_ALWAYS | EDGE_REQUEST_IF_ERASED, "chat_list", "",                                             \
      "List the tenant's chats, paginated: pass `next` of a page as `after`.")                                         \
    X(TENANT_USAGE, tenant_usage, edge_directory_scan_usage, ADMIN, READ,                                              \
      EDGE_REQUEST_AUDIT_ALWAYS | EDGE_REQUEST_IF_ERASED, "tenant_usage", "",                                          \
      "Count the tenant's users, active users and chats, paginated: add up the pages.")                                \
    X(USER_PRESENCE, user_presence, edge_presence_query_handle, ADMIN, READ, EDGE_REQUEST_AUDIT_ALWAYS,                \
      "presence", "users",                                                                                             \
      "Get the current presence of up to 200 users.")                                                                  \
    X(USER_REVOKE, user_revoke, edge_api_users_revoke, USERS, WRITE, EDGE_REQUEST_CUTS_OFF | EDGE_REQUEST_IF_ERASED,   \
      "done", "user",                                                                                                  \
      "Revoke the tokens issued to a user so far: all of them, those of one device, or a single one.")                 \
    X(USER_BAN, user_ban, edge_api_moderation_ban, USERS, WRITE, EDGE_REQUEST_CUTS_OFF, "done", "user",                \
      "Ban a user from the tenant, permanently or until a time, or lift the ban.")                                     \
    X(USER_BANS, user_bans, edge_api_moderation_bans, USERS, READ, 0, "user_bans", "",                                 \
      "List the users who are banned from the tenant, paginated: pass `next` of a page as `after`.")                   \
    X(REPORTS, reports, edge_api_moderation_reports, ADMIN_READ, READ,                                                 \
      EDGE_REQUEST_AUDIT_ALWAYS | EDGE_REQUEST_IF_ERASED, "reports", "",                                               \
      "List the open reports of the tenant, paginated: pass `next` of a page as `after`.")                             \
    X(REPORT_RESOLVE, report_resolve, edge_api_moderation_resolve, ADMIN_MANAGE, WRITE,                                \
      EDGE_REQUEST_CUTS_OFF | EDGE_REQUEST_IF_ERASED, "done", "chat|user",                                             \
      "Close the report of the message `seq` in `chat`, or all reports about the messages of `user`.")                 \
    X(TENANT_GET, tenant_get, edge_api_tenant_get, ADMIN, READ, EDGE_REQUEST_CUTS_OFF | EDGE_REQUEST_IF_ERASED,        \
      "tenant_state", "",                                                                                              \
      "Get the tenant's plan, and whether it is suspended.")                                                           \
    X(TENANT_PLAN, tenant_plan, edge_api_tenant_plan, ADMIN_MANAGE, WRITE,                                             \
      EDGE_REQUEST_CUTS_OFF | EDGE_REQUEST_IF_ERASED, "tenant_state", "",                                              \
      "Set or remove the tenant's plan, which selects its limits and policies.")                                       \
    X(TENANT_SUSPEND, tenant_suspend, edge_api_tenant_suspend, ADMIN_MANAGE, WRITE,                                    \
      EDGE_REQUEST_CUTS_OFF | EDGE_REQUEST_IF_ERASED, "tenant_state", "",                                              \
      "Suspend the tenant's users and notifications, or lift the suspension.")                                         \
    X(USER_ERASE, user_erase, edge_api_users_erase, ERASE, WRITE,                                                      \
      EDGE_REQUEST_CUTS_OFF | EDGE_REQUEST_UNTIMED | EDGE_REQUEST_IF_ERASED, "user_erased", "user",                    \
      "Erase everything that a user has written. Repeating the request returns the progress.")                         \
    X(USER_ERASED, user_erased, edge_api_users_erased, ERASE, READ, EDGE_REQUEST_CUTS_OFF | EDGE_REQUEST_IF_ERASED,    \
      "user_erased", "user",                                                                                           \
      "Get the progress of erasing a user.")                                                                           \
    X(USER_EXPORT, user_export, edge_export_take, EXPORT, READ,                                                        \
      EDGE_REQUEST_AUDIT_ALWAYS | EDGE_REQUEST_UNTIMED, "user_export", "user",                                         \
      "Export the data that a user wrote or is named in, paginated: pass `next` of a page as `after`.")                \
    X(CHAT_IMPORT, chat_import, edge_import_take, IMPORT, WRITE, 0, "chat_import", "chat messages",                    \
      "Import message history from another system, in order.")
/* clang-format on */

typedef struct edge_request_type {
    const char *name;      /* the request's field name in Request.body, such as "chat_create" */
    edge_right permission; /* EDGE_RIGHT_NONE: every session may send the request */
    edge_request_class request_class;
    unsigned flags;       /* edge_request_flag bits */
    const char *response; /* for OpenAPI: the member of Event.body that the client gets on success */
    /* For OpenAPI: the required fields, separated by spaces. The last item may be a choice between two fields, as in
     * "chat|to". */
    const char *required;
    const char *summary; /* for OpenAPI; copied into JSON unescaped */
} edge_request_type;

/* Returns the row for a Client__Request__BodyCase, or NULL if there is none. Every decoded request has a row. */
const edge_request_type *edge_request_types_get(uint32_t body);
/* Returns the edge_right bits that this request needs. They come from the table of request types, except that some
 * fields, such as `forward` in `send`, change the permissions needed. */
edge_right edge_request_types_permissions(const Client__Request *request);
/* Returns true if a guest may send this request. The store limits it further (Msg.guest). */
bool edge_request_types_allows_guest(const Client__Request *request);
/* Returns true if the request may be sent with GET. */
bool edge_request_types_accepts_get(const edge_request_type *type);
/* Returns true if an HTTP request to /v1/<name> needs no token. `get` is true if the method is GET. */
bool edge_request_types_is_public(mesh_slice name, bool get);

#endif

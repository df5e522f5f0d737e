/* Admin access: an API key with the `admin` permission can act on every chat of its tenant without being a member
 * (docs/guides/admin-access.md).
 *
 * The edge only reports which API key authenticated a request (Msg.api_key). The store grants admin access if the key
 * has the permission and belongs to the chat's tenant. The request must also be sent as the key's own user, not on
 * behalf of another user.
 *
 * The edge adds Msg.api_key to every request of a key's session. The field has the ID of the key's own user, whose
 * tenant must also be that of the routing key (Msg.key). No client field maps to it, so a user token cannot set it. It
 * becomes part of the log entry, so every replica makes the same decision. Stores do not have the key file. They trust
 * an edge to report the key, as they trust it to report the user.
 *
 * To honor admin access, a handler calls store_subscriber_lookup_requester. A request that changes the requester's own
 * membership, such as leaving or marking as read, needs the real record. Its handler uses store_subscriber_lookup
 * instead. If a router builds a new message to serve a request, it must copy the request's `api_key` into that message.
 * Otherwise the store treats the message as having no admin access.
 *
 * ---- assigned chats ----
 *
 * The limit of unanswered chats does not apply to requests of any API key. When an API key adds a user
 * to a chat, the store sets `assigned` in the chat entry that reports the addition. A channel subscriber receives a
 * channel notice instead of that entry, so the notice carries the flag. The user's shard then marks the chat as
 * "assigned", and counts it toward none of the user's chat limits. The chat becomes "answered" when the user writes in
 * it.
 *
 * ---- the app as a member ----
 *
 * A member row has the flag `app` if the member is the user of an API key. In a group or channel,
 * the store ignores such an app member when it calculates receipts and the member count that clients show
 * (store_chat_displayed_size). An app member still receives the other members' receipts. A chat entry that adds or
 * removes members lists the app members among them in `apps`, so that clients can calculate the same member count. */
#ifndef STORE_ADMIN_H
#define STORE_ADMIN_H

#include "store/apply/model/fsm_state.h"

/* Returns the API key that authenticated msg, or NULL if there is none or it belongs to another tenant. */
const Mesh__ApiKey *store_admin_key(const Mesh__Msg *msg);

/* Returns true if `user` sent the current request with admin access to the chat `chat_id`. The chat need not exist. */
bool store_admin_allows(const store_fsm *fsm, const char *chat_id, const char *user);

/* Returns NULL if `user` has no admin access to the chat. Otherwise returns a temporary member record with `admin` set,
 * allocated in arena. The record presents the user as an owner who has been in the chat since its first entry, and must
 * not be saved. Handlers get it through store_subscriber_lookup_requester. */
store_member *store_admin_member(const store_fsm *fsm, mesh_arena *arena, const store_chat *chat, const char *user);

/* Returns true if `user` sent the current request as an API key's own user. Always false below level 15. */
bool store_admin_is_key_user(const store_fsm *fsm, const char *user);

/* Call when a request with an API key appends a chat entry, after the entry has its seq. Sets entry->by_admin if the
 * sender has admin access and is not a member. Sets entry->assigned (members were added by an API key) if the entry
 * creates the chat or adds members. */
void store_admin_mark_entry(const store_fsm *fsm, const store_chat *chat, Mesh__Entry *entry);

#endif

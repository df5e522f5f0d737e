/* Admin access: an API key with the `admin` permission can act on every chat of its tenant without being a member
 * (docs/internals/admin-access.md).
 *
 * The edge only reports which API key authenticated a request (Msg.api_key). The store grants admin access if the key
 * has the permission and belongs to the chat's tenant. The request must also be sent as the key's own user, not on
 * behalf of another user. */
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

/* Call when a request with an API key appends a chat entry, after the entry has its seq. Sets entry->by_admin if the
 * sender has admin access and is not a member. Sets entry->assigned (members were added by an API key) if the entry
 * creates the chat or adds members. */
void store_admin_mark_entry(const store_fsm *fsm, const store_chat *chat, Mesh__Entry *entry);

#endif

/* The functions of the column `purpose` in the table of message types. Each takes a message with valid fields. They do
 * not affect how a log entry is applied. */
#ifndef STORE_PURPOSE_H
#define STORE_PURPOSE_H

#include "mesh.pb-c.h"

/* What a write is for, which decides whether it is accepted while the disk is low (store/core/low_disk.h). */
typedef enum store_purpose {
    STORE_PURPOSE_OTHER,
    STORE_PURPOSE_DELIVERY,   /* delivers what another write has stored; a removal may be queued behind it */
    STORE_PURPOSE_REMOVAL,    /* removes access or data, or carries a removal to another shard */
    STORE_PURPOSE_REVOCATION, /* bans or erases a user, or revokes all of a user's tokens */
    STORE_PURPOSE_ESSENTIAL,  /* users need it to keep reading messages */
    STORE_PURPOSES
} store_purpose;

/* For types whose messages all have one purpose. */
store_purpose store_purpose_other(const Mesh__Msg *msg);
store_purpose store_purpose_essential(const Mesh__Msg *msg);
store_purpose store_purpose_removal(const Mesh__Msg *msg);

store_purpose store_purpose_append(const Mesh__Msg *msg);
store_purpose store_purpose_ban_set(const Mesh__Msg *msg);
store_purpose store_purpose_change(const Mesh__Msg *msg);
store_purpose store_purpose_chat_edit(const Mesh__Msg *msg);
store_purpose store_purpose_erase(const Mesh__Msg *msg);
store_purpose store_purpose_invite_set(const Mesh__Msg *msg);
store_purpose store_purpose_keys(const Mesh__Msg *msg);
store_purpose store_purpose_push_set(const Mesh__Msg *msg);
store_purpose store_purpose_revoke(const Mesh__Msg *msg);
store_purpose store_purpose_state_set(const Mesh__Msg *msg);
store_purpose store_purpose_tenant_set(const Mesh__Msg *msg);
store_purpose store_purpose_user_add(const Mesh__Msg *msg);

#endif

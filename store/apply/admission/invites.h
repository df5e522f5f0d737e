/* Invite links of a group or channel. One 'I' row per chat holds all its links as a Mesh__InviteList. A store only ever
 * sees the hash of a link's secret.
 *
 * A link is usable until it expires, is used up or is revoked, and only while its creator may create links. */
#ifndef STORE_INVITES_H
#define STORE_INVITES_H

#include "store/apply/model/fsm_state.h"

/* Maximum usable links per chat. Danger: this value affects how log entries are applied. To change it, follow rule 6 in
 * proto/README.md. */
#define STORE_INVITES_MAX 100

store_fsm_handler store_invites_apply;
store_fsm_reader store_invites_read;

/* Returns true if the chat has a link with this hash that is usable at now_ms. Sets fsm->error if the row is
 * unreadable. */
bool store_invites_admit(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, ProtobufCBinaryData hash,
                         uint64_t now_ms);
/* Counts one use of the link. */
void store_invites_use(store_fsm *fsm, const store_chat *chat, ProtobufCBinaryData hash);

#endif

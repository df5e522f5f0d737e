/* Invite links of a group or channel, which store/apply/access/invite_rows.h stores. A store only ever sees the hash of
 * a link's secret. */
#ifndef STORE_INVITES_H
#define STORE_INVITES_H

#include "store/apply/model/fsm_state.h"

/* Maximum usable links per chat. Danger: this value affects how log entries are applied. To change it, follow rule 6 in
 * proto/README.md. */
#define STORE_INVITES_MAX 100

store_fsm_handler store_invites_apply;
store_fsm_reader store_invites_read;

/* Returns the chat's link with this hash if it is usable at now_ms, and otherwise NULL. Sets fsm->error if the row is
 * unreadable. */
const Mesh__Invite *store_invites_find(store_fsm *fsm, mesh_arena *arena, const store_chat *chat,
                                       ProtobufCBinaryData hash, uint64_t now_ms);
/* Returns true unless a muted user created the link with this hash. In that case sets `answer` to FAULT_NOT_FOUND. */
bool store_invites_allow_creator(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, ProtobufCBinaryData hash,
                                 uint64_t now_ms, Mesh__Msg *answer);
/* Counts one use of the link. */
void store_invites_use(store_fsm *fsm, const store_chat *chat, ProtobufCBinaryData hash);

#endif

/* Tells a chat's former members, who receive no entries, that it was deleted or converted. The notices go to the users'
 * state feeds, and reveal no later name, member, seq or text.
 *
 * - A deletion clears the chat up to the end of each former membership, so the devices discard their copies and the
 *   chat ends (store/apply/user/state/ended_chats.h). With `forget`, that includes the members whom the deletion
 *   removes.
 * - A conversion between group and channel sets ChatState.converted_ms, so the devices fetch the chat's summary.
 *
 * Former subscribers need neither, because their channel has already ended.
 *
 * A chat can have STORE_MEMBER_ROWS_MAX former members. The request notifies the first of them, and a chain
 * (store/apply/common/chain.h) the rest. A step affects only the memberships that had ended when the chain started, so
 * the chat may be recreated meanwhile. Below STORE_GROUP_LEVEL_V2, no notice is sent. */
#ifndef STORE_FORMER_NOTICES_H
#define STORE_FORMER_NOTICES_H

#include "store/apply/model/fsm_state.h"

/* Member rows per step. Danger: this value affects how log entries are applied. To change it, follow rule 6 in
 * proto/README.md. */
#define STORE_FORMER_NOTICES_STEP 500

/* Call after a deletion, or after a conversion. */
void store_former_notices_deleted(store_fsm *fsm, store_chat *chat, bool forget);
void store_former_notices_converted(store_fsm *fsm, store_chat *chat);

/* Runs marks->former_step on the chat's shard. */
void store_former_notices_step(store_fsm *fsm, const Mesh__Marks *marks);
/* Applies marks->converted_ms on the user's shard. */
void store_former_notices_apply_conversion(store_fsm *fsm, const Mesh__Marks *marks);

#endif

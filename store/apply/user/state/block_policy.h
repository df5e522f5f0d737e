/* The policy `blocks_everywhere`, with which a block also holds in groups and channels. Needs STORE_GROUP_LEVEL_V1_5.
 *
 * - A chat to which a blocked user adds the user is a message request (store/apply/user/blocks.h).
 * - A blocked user's message causes no push notification, no mention and no `undelivered` event.
 * - A blocked user's reply does not count in a followed thread (store/apply/user/blocked_replies.h).
 * - A chat from an API key's own user is no message request.
 *
 * The user's shard decides, because it has the block list. The chat's shard shows the same as without a block, so
 * the blocked user cannot learn of it. A notice names its author for that purpose (Marks.author).
 *
 * Earlier releases could turn the policy off, so the leader records it in the log (Msg.blocks_everywhere), and a
 * replica obeys the entry. */
#ifndef STORE_BLOCK_POLICY_H
#define STORE_BLOCK_POLICY_H

#include "store/apply/model/fsm_state.h"

/* Sets Msg.blocks_everywhere in the log form of a request. `reaches_users` is that column of its type
 * (store/apply/message_types.h). Allocates from `arena`. */
void store_block_policy_to_log(const store_fsm *fsm, mesh_arena *arena, bool reaches_users, Mesh__Msg *form);

/* ---- while an entry or a notice is delivered to the user ---- */

bool store_block_policy_applies(const store_fsm *fsm, const char *user);
/* Returns true if the policy could matter, but is not in the log. A local entry must then go through the outbox. */
bool store_block_policy_defers(const store_fsm *fsm, const store_user *user, const Mesh__Entry *entry);
/* Returns true if the policy applies, and the user has blocked `author`, which may be empty. */
bool store_block_policy_silences(store_fsm *fsm, store_user *user, const char *author);

/* ---- outside of the log ---- */

/* Sets *blocked_p like the result of store_block_policy_silences for a new entry. Errors: MESH_CORRUPT. */
mesh_err store_block_policy_read(store_fsm *fsm, mesh_arena *arena, const store_user *user, const char *author,
                                 bool *blocked_p);

#endif

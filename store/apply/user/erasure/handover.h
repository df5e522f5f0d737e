/* The handover: the part of an erasure after which the ID's next owner finds nothing of the erased user. Level 17.
 *
 * The user's rows for each chat must stay, because deliveries to the ID continue from their positions. So the user's
 * shard asks each chat in which the erasure has run, STORE_ERASE_CHATS at a time:
 * - The chat records up to which seq the ID's memberships were the erased user's (store/apply/chat/vacancy.h). From
 *   then on, its reads and writes treat the ID like a new one, and it reports the end of those memberships.
 * - The user's shard skips the entries up to there that are still on their way. Unless the ID has joined again, it ends
 *   the chat (store/apply/user/state/ended_chats.h) and conceals its item in the state feed.
 * The user's blocks are then lifted, and the items of blocks and contacts are concealed.
 *
 * Each notice is idempotent, and a step repeats those that have had no report. The same steps therefore complete an
 * erasure that has finished below level 17 (store/apply/user/next_owner.h). If its ID has been in use since then, only
 * the chats are handed over, because blocks and settings have no date. */
#ifndef STORE_HANDOVER_H
#define STORE_HANDOVER_H

#include "store/apply/model/fsm_state.h"

/* Blocks or contacts per log entry. Danger: this value affects how log entries are applied. To change it, follow rule 6
 * in proto/README.md. */
#define STORE_HANDOVER_ITEMS 100

/* Each of these two runs one step, and returns true if none is left. Otherwise, it has arranged for the next one. The
 * caller saves the user. `table` is STORE_STATE_PERSON or STORE_STATE_CONTACT. */
bool store_handover_step(store_fsm *fsm, store_user *user);
bool store_handover_conceal_step(store_fsm *fsm, store_user *user, char table);

/* Turns off message requests and the hiding of read receipts. The chats learn of that only with the next owner. */
void store_handover_reset_settings(store_fsm *fsm, store_user *user);

/* Applies a chat's report on the user's shard. */
void store_handover_apply_report(store_fsm *fsm, const Mesh__Marks *marks);

#endif

/* The part of a chat that one member has cleared (`chat.clear`). Needs STORE_GROUP_LEVEL_V1_4.
 *
 * `cleared_seq` in the member row is a lower bound for that user's reads. It only rises, and outlasts the membership.
 * No entry is written or deleted, and no other member is notified. The member's spans and read marker stay as they are,
 * because gap detection and receipts depend on them. A notice copies the bound to the user's state feed. The inbox
 * still delivers cleared entries, which the clients discard. */
#ifndef STORE_CLEAR_H
#define STORE_CLEAR_H

#include "store/apply/model/fsm_state.h"

/* Returns the seq up to which the reader has cleared the chat, or 0. `reader` may be a temporary record, such as that
 * of a member who has become a subscriber. Admin access has no bound. */
uint64_t store_clear_seq(const store_chat *chat, const store_member *reader);

/* Removes the cleared pins and previews from the reader's complete summary. */
void store_clear_summary(const store_chat *chat, const store_member *reader, Mesh__Summary *summary);

#endif

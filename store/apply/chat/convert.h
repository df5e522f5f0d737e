/* Converts a group to a channel and back, in place (docs/internals/channels.md).
 *
 * Members receive every chat entry in their inboxes, but a channel's subscribers do not. A conversion appends one chat
 * entry (ENTRY_RULES). Deliveries end with that entry for members who become subscribers, and start with it for
 * subscribers who become members. An inbox sees the same as when its user leaves or joins a group, so its check for
 * missing entries (Recipient.prev) needs no special case. */
#ifndef STORE_CONVERT_H
#define STORE_CONVERT_H

#include "store/apply/model/fsm_state.h"

/* Returns true if the chat is a group that becomes a channel instead of exceeding MESH_GROUP_MAX members. */
bool store_convert_may_grow(const store_chat *chat);

/* Returns the number of current members who are staff: the owner, admins and bots. When a group becomes a channel, they
 * remain members and all others become subscribers. */
uint32_t store_convert_staff(const store_chat *chat);

/* Converts a group to a channel and saves the chat. The group must have at most STORE_STAFF_MAX staff (owner, admins
 * and bots). `entry` is a new ENTRY_RULES entry, which this function completes and appends. Check
 * store_notice_budget_spent first. */
void store_convert_to_channel(store_fsm *fsm, store_chat *chat, Mesh__Entry *entry);

store_fsm_handler store_apply_chat_convert;

#endif

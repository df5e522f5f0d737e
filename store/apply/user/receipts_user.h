/* Delivery and read receipts on the user's shard: unread badges, mentions, and notices to the user's chats.
 * store/apply/chat/receipts_chat.h describes the design. */
#ifndef STORE_RECEIPTS_USER_H
#define STORE_RECEIPTS_USER_H

#include "store/apply/model/fsm_state.h"

/* marks->to is a user of this shard. */
void store_marks_take_user(store_fsm *fsm, const Mesh__Marks *marks);

/* A device has got the inbox entries above from, up to upto. */
void store_marks_got(store_fsm *fsm, store_user *user, uint64_t from, uint64_t upto);

/* An entry comes into the user's inbox: an archived chat comes back, a mention is noted. Changes position, which the
 * caller saves. */
void store_marks_entry(store_fsm *fsm, store_user *user, const Mesh__Entry *entry, Store__UserChatRow *position);

/* The state feed gets the number of unread mentions: there was none while nobody came as the user. */
void store_marks_mentions(store_fsm *fsm, store_user *user, const char *chat, const Store__UserChatRow *position);

/* Tell the user's chats, STORE_SWEEP_CHATS in this log entry and the rest in later ones. */
void store_marks_sweep(store_fsm *fsm, store_user *user, const Mesh__Sweep *sweep);

#endif

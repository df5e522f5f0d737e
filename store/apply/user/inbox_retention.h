/* store/apply/user/inbox_retention.h: how long the rows of an inbox may stay: their chats, groups and direct ones, may
 * have rules (store/apply/chat/message_retention.h), and the inbox can only lose its first rows. So the strictest rule
 * counts for all rows up to the last one of its chats, and for none after it. Who has left such a chat soon has a whole
 * inbox again, also if a stranger had put them into it.
 *
 * A shorter rule counts here when it counts in its chat, not before. Here it is not taken back with the chat's: the
 * rows up to then go once, and a device that was away begins with the list of chats. */
#ifndef STORE_INBOX_RETENTION_H
#define STORE_INBOX_RETENTION_H

#include "store/apply/model/fsm_state.h"

/* The row of this entry, whose chat may have a rule, comes into the inbox. True: the user must be saved. */
bool store_inbox_retention_add(store_fsm *fsm, store_user *user, const Mesh__Entry *entry);

typedef struct store_inbox_retention { /* of an inbox; borrowed */
    size_t n;
    const uint32_t *days;
    const uint64_t *until_ms;
    const uint64_t *from_ms; /* each counts from then on; NULL: all count, as earlier builds wrote them */
} store_inbox_retention;

/* Rows of before this time have to go; 0: none has. keep_days: of all messages, by the config; 0: for ever. With any
 * rule no row is kept for longer than STORE_INBOX_KEEP_MS. */
uint64_t store_inbox_retention_before(uint64_t now_ms, uint32_t keep_days, store_inbox_retention rules);

#endif

/* Retention of inbox rows. Each chat may have its own retention period (store/apply/chat/message_retention.h).
 *
 * An inbox mixes the rows of all chats, and can only be trimmed from its oldest row. To delete one chat's expired row,
 * the store must also delete every older row. The inbox therefore records a rule for each period: all rows written
 * before the rule's end time expire after that period, whatever their chat. Each new row from the chat extends the end
 * time to about the end of the day. Where rules overlap, the shortest period applies. For example, if Bob adds Ann to a
 * chat with a short period, all of her inbox rows get that period for as long as she receives the chat's entries.
 *
 * A shorter period takes effect in the inbox at the same time as in its chat. If the chat later reverts to a longer
 * period, the existing rule remains, and the rows that it covers are still deleted early. A device that had not
 * received those rows resyncs from the chat list. */
#ifndef STORE_INBOX_RETENTION_H
#define STORE_INBOX_RETENTION_H

#include "store/apply/model/fsm_state.h"

/* Call when a chat entry is appended to the inbox. If the chat has its own retention period, applies that period to the
 * inbox too. Returns true if the user must be saved. */
bool store_inbox_retention_add(store_fsm *fsm, store_user *user, const Mesh__Entry *entry);

/* The retention rules of an inbox. The arrays are borrowed. */
typedef struct store_inbox_retention {
    size_t n;
    const uint32_t *days;
    const uint64_t *until_ms;
    /* When each rule takes effect. NULL if all rules are in effect, as in rows from older releases. */
    const uint64_t *from_ms;
} store_inbox_retention;

/* Returns the time before which inbox rows have expired, or 0 if none have. The server-wide retention period
 * (keep_days) and each chat's period (`rules`) give one cutoff each, and the latest cutoff wins. Every period is capped
 * at STORE_INBOX_KEEP_MS. A keep_days of 0 means unlimited, and gives no cutoff. */
uint64_t store_inbox_retention_cutoff(uint64_t now_ms, uint32_t keep_days, store_inbox_retention rules);

#endif

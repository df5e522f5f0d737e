/* Retention of inbox rows. Each chat may have its own retention period (store/apply/chat/message_retention.h), called a
 * rule here. But an inbox mixes the rows of all chats, and can only be trimmed from its oldest row. A chat's rule
 * therefore applies to every inbox row up to that chat's last row, including the rows of other chats. Later rows are
 * not affected. Where rules overlap, the shortest period applies. For example, if Bob adds Ann to a chat with a short
 * period, her whole inbox gets that period until soon after she leaves the chat.
 *
 * A shorter period takes effect in the inbox at the same time as in its chat. If the chat later reverts to a longer
 * period, the shorter period still applies to the inbox rows written until then. Those rows are deleted, and a device
 * that was offline resyncs from the chat list. */
#ifndef STORE_INBOX_RETENTION_H
#define STORE_INBOX_RETENTION_H

#include "store/apply/model/fsm_state.h"

/* Call when an entry is appended to the inbox. If the entry's chat has a retention period, records it as a rule of the
 * inbox. Returns true if the user must be saved. */
bool store_inbox_retention_add(store_fsm *fsm, store_user *user, const Mesh__Entry *entry);

/* The retention rules of an inbox. The arrays are borrowed. */
typedef struct store_inbox_retention {
    size_t n;
    const uint32_t *days;
    const uint64_t *until_ms;
    /* When each rule takes effect. NULL if all rules are in effect, as in rows from older releases. */
    const uint64_t *from_ms;
} store_inbox_retention;

/* Returns the time before which inbox rows have expired, or 0 if none have. keep_days is the configured server-wide
 * retention period, or 0 for unlimited. `rules` are the periods of the inbox's chats. Both kinds of period are capped
 * at STORE_INBOX_KEEP_MS, except that a keep_days of 0 stays unlimited. */
uint64_t store_inbox_retention_cutoff(uint64_t now_ms, uint32_t keep_days, store_inbox_retention rules);

#endif

/* Retention calculations shared by chats and inboxes. store/apply/chat/message_retention.h describes the rules. */
#ifndef STORE_RETENTION_RULES_H
#define STORE_RETENTION_RULES_H

#include "store/apply/model/fsm_state.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define STORE_MESSAGE_RETENTION_COPIES_DAYS 1
/* A weekend, so that who sees it on Monday is not too late; and the calendar is up to an hour behind. */
#define STORE_MESSAGE_RETENTION_NOTICE_MS (73 * 3600 * 1000ull)

/* The rule of a chat that counts at this time: the fields of store_chat, or of its row. */
uint32_t store_message_retention_rule(uint32_t keep_days, uint32_t keep_was, uint64_t keep_from_ms, uint64_t now_ms);

/* Put the rule into a new entry, for the inboxes (store/apply/user/inbox_retention.h). */
void store_message_retention_note_rule(const store_fsm *fsm, const store_chat *chat, Mesh__Entry *entry);

/* What was stored before this time is too old; 0: nothing is. Two rules, of which the shorter one holds; 0: none. */
uint64_t store_message_retention_before(uint64_t now_ms, uint32_t keep_days, uint32_t own_days);
uint64_t store_message_retention_stored_ms(const Mesh__Entry *entry); /* when it was stored */
bool store_message_retention_is_old_copy(const Mesh__Entry *entry, uint64_t now_ms, uint32_t keep_days);

/* Is the entry absent because of its age? Only known of chats in this shard. */
bool store_message_retention_took(store_fsm *fsm, const char *chat, uint64_t seq);

/* The last row of a chat or an inbox stays: does it say anything that has to go? */
bool store_message_retention_speaks(const Mesh__Entry *row);
void store_message_retention_silence(Mesh__Entry *row); /* then it says of nothing but a deleted message */

#endif

/* Retention calculations shared by chats and inboxes. store/apply/chat/message_retention.h describes the rules. */
#ifndef STORE_RETENTION_RULES_H
#define STORE_RETENTION_RULES_H

#include "store/apply/model/fsm_state.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define STORE_MESSAGE_RETENTION_COPIES_DAYS 1
/* Grace period before a shorter retention period takes effect. It covers a weekend, plus the hour by which the
 * retention clock may lag. */
#define STORE_MESSAGE_RETENTION_NOTICE_MS (73 * 3600 * 1000ull)

/* Returns the chat's retention period in days at now_ms, given the fields of store_chat or of its row. */
uint32_t store_message_retention_rule(uint32_t keep_days, uint32_t keep_was, uint64_t keep_from_ms, uint64_t now_ms);

/* Copies the chat's retention rule into a new entry, for the inboxes (store/apply/user/inbox_retention.h). */
void store_message_retention_note_rule(const store_fsm *fsm, const store_chat *chat, Mesh__Entry *entry);

/* Returns the time before which stored entries have expired, or 0 if none have. The shorter of the two periods applies,
 * and a period of 0 means no limit. */
uint64_t store_message_retention_before(uint64_t now_ms, uint32_t keep_days, uint32_t own_days);
/* Returns the time at which the entry was stored. */
uint64_t store_message_retention_stored_ms(const Mesh__Entry *entry);
/* Returns true if a local copy of another shard's entry has expired. */
bool store_message_retention_is_old_copy(const Mesh__Entry *entry, uint64_t now_ms, uint32_t keep_days);

/* Returns true if the entry was deleted by retention. This is known only for chats on this shard. */
bool store_message_retention_took(store_fsm *fsm, const char *chat, uint64_t seq);

/* Returns true if an expired head row of a chat or inbox still has content to remove. */
bool store_message_retention_speaks(const Mesh__Entry *row);
/* Turns the row into a tombstone: a deleted message without content. */
void store_message_retention_silence(Mesh__Entry *row);

#endif

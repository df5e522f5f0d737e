/* Retention calculations shared by chats and inboxes. store/apply/chat/message_retention.h describes the rules. */
#ifndef STORE_RETENTION_RULES_H
#define STORE_RETENTION_RULES_H

#include "store/apply/model/fsm_state.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define STORE_RETENTION_RULES_COPIES_DAYS 1
/* Grace period before a shorter retention period takes effect. It covers a weekend, plus one hour because the clock for
 * message expiry advances only hourly (retention_clock.h). */
#define STORE_RETENTION_RULES_GRACE_MS (73 * 3600 * 1000ull)

/* Returns the retention period in days that is in effect at now_ms: previous_keep_days before keep_from_ms, and
 * keep_days from then on. */
uint32_t store_retention_rules_period(uint32_t keep_days, uint32_t previous_keep_days, uint64_t keep_from_ms,
                                      uint64_t now_ms);

/* Copies the chat's retention rule into a new entry, for the inboxes (store/apply/user/inbox/inbox_retention.h). */
void store_retention_rules_copy_to_entry(const store_fsm *fsm, const store_chat *chat, Mesh__Entry *entry);

/* Returns the cutoff time: entries stored before it have expired. Returns 0 if nothing expires. The shorter of
 * keep_days and own_days (the chat's own period) applies. A period of 0 means no limit. */
uint64_t store_retention_rules_cutoff(uint64_t now_ms, uint32_t keep_days, uint32_t own_days);
/* Returns the time in the entry's ID, which never changes. */
uint64_t store_retention_rules_id_ms(const Mesh__Entry *entry);
/* Returns the time from which the entry's age counts. It differs from the ID's after a wrong clock (trusted_time.h). */
uint64_t store_retention_rules_stored_ms(const store_fsm *fsm, const Mesh__Entry *entry);
/* Returns true if a local copy of another shard's entry has expired. */
bool store_retention_rules_copy_expired(const store_fsm *fsm, const Mesh__Entry *entry, uint32_t keep_days);

/* Returns true if the entry was deleted by retention. This is known only for chats on this shard. */
bool store_retention_rules_is_expired(store_fsm *fsm, const char *chat, uint64_t seq);

/* Call for an inbox row whose chat entry is missing. Returns true if the entry has expired, as opposed to being lost.
 * If the chat has moved to another shard, this shard no longer knows which entries have expired. It then assumes expiry
 * if the entry is older than one day, the shortest possible retention period. */
bool store_retention_rules_reference_expired(store_fsm *fsm, const Mesh__Entry *row);

/* Returns true if the row has content that expiry must remove. Used for the last row of a chat or inbox, which is
 * turned into a tombstone instead of being deleted. */
bool store_retention_rules_has_content(const Mesh__Entry *row);
/* Turns the row into a tombstone: a deleted message without content. */
void store_retention_rules_tombstone(Mesh__Entry *row);

#endif

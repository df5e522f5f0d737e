/* Helpers shared by the message handlers: building responses, deduplicating retried requests, and reading and writing
 * chat entries. */
#ifndef STORE_ENTRY_H
#define STORE_ENTRY_H

#include "store/apply/cold/cold_miss.h"
#include "store/apply/model/fsm_state.h"

/* ---- responses ---- */

void store_entry_respond_fault(mesh_arena *arena, Mesh__Msg *answer, mesh_fault code);
/* `detail` is one of the FAULT_DETAIL_* constants. */
void store_entry_respond_detail(mesh_arena *arena, Mesh__Msg *answer, mesh_fault code, const char *detail);

/* Responds that this shard does not serve the request's slot. The router retries shortly, by which time it may know the
 * slot's new shard. */
void store_entry_respond_elsewhere(mesh_arena *arena, Mesh__Msg *answer);

/* Handles an unreadable row: sets fsm->error and responds with FAULT_UNAVAILABLE. */
void store_entry_respond_corrupt(store_fsm *fsm, mesh_arena *arena, Mesh__Msg *answer);
void store_entry_respond_done(mesh_arena *arena, Mesh__Msg *answer);

/* Records that a row references a missing entry (MESH_NOT_FOUND from store_entry_read). Counts every occurrence and
 * logs the first. Does nothing if the entry is cold or has expired (store/apply/chat/message_retention.h). */
void store_entry_log_missing(store_fsm *fsm, const char *chat, uint64_t seq);

/* Turns an error from store_entry_read into a response. For MESH_NOT_FOUND it calls store_entry_log_missing and
 * responds with FAULT_NOT_FOUND if the entry has expired, or FAULT_UNAVAILABLE otherwise. For any other error it calls
 * store_entry_respond_corrupt. */
void store_entry_respond_missing(store_fsm *fsm, mesh_err err, const char *chat, uint64_t seq, Mesh__Msg *answer);

/* Responds with a Sent for the entry. `dup` means that the entry existed before this request. */
void store_entry_respond_sent(store_fsm *fsm, const Mesh__Entry *entry, const char *client_msg_id, bool dup,
                              Mesh__Msg *answer);

/* Responds with the chat's last entry, for a request that changes nothing and so creates no entry. */
void store_entry_respond_head(store_fsm *fsm, const store_chat *chat, const char *client_msg_id, Mesh__Msg *answer);

/* Like store_entry_respond_head, for a request that changed a channel without creating an entry. `dup` is not set. */
void store_entry_respond_changed(store_fsm *fsm, const store_chat *chat, const char *client_msg_id, Mesh__Msg *answer);

/* ---- deduplication ---- */

/* Hashes a request for its dedupe row. Pass a copy in which the fields that may differ between retries are cleared. */
uint64_t store_entry_dedupe_hash(store_fsm *fsm, Mesh__Msg__BodyCase kind, const void *request);

/* Returns true if this request was already stored. In that case `answer` is the original Sent, or FAULT_CONFLICT if the
 * content differs. */
bool store_entry_dedupe_check(store_fsm *fsm, const char *chat, const char *user, const char *client_msg_id,
                              uint64_t hash, Mesh__Msg *answer);

/* Returns true if the chat has a request with this ID from the user. If only a recall can tell, records a miss and
 * returns false, so the caller must then fail the request. */
bool store_entry_dedupe_exists(store_fsm *fsm, const char *chat, const char *user, const char *client_msg_id);

/* Writes the dedupe row of a request. A retry of the request is acknowledged with the entry `seq`. */
void store_entry_dedupe_save(store_fsm *fsm, const char *chat, const char *user, const char *client_msg_id,
                             uint64_t hash, uint64_t seq);
/* If the user used client_msg_id before the chat was deleted, returns the seq of that request. Otherwise returns 0. */
uint64_t store_entry_dedupe_deleted(store_fsm *fsm, const char *chat_id, const char *user, const char *client_msg_id);

/* ---- chat entries ---- */

/* Reads a chat entry into arena, and fills in its chat ID and its references to other messages
 * (store/apply/common/entry_resolve.h). Errors: MESH_NOT_FOUND if the entry does not exist; MESH_CORRUPT if it is
 * unreadable, or if a database file that may contain it is missing. on_cold applies both to the entry, which then
 * reads as MESH_NOT_FOUND, and to the message that it refers to, whose text is then left out. */
mesh_err store_entry_read(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *chat, uint64_t seq,
                          store_on_cold on_cold, Mesh__Entry **entry_p);
/* Like store_entry_read, but does not read the other rows that hold the quote, edited text and user names. */
mesh_err store_entry_read_unresolved(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *chat, uint64_t seq,
                                     store_on_cold on_cold, Mesh__Entry **entry_p);
/* Reads only Entry.count, which is also known for a cold entry. Outputs 0 on error. Errors: as store_entry_read. */
mesh_err store_entry_read_count(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, uint64_t seq,
                                uint64_t *count_p);

/* Like store_entry_read, but also looks among the copies that this shard keeps for old-format inbox rows
 * (store/apply/user/inbox/inbox_legacy.h). Such a row may omit the entry's body, and the entry's chat may be on another
 * shard. */
mesh_err store_entry_read_referenced(store_fsm *fsm, mesh_arena *arena, const char *chat, uint64_t seq,
                                     store_on_cold on_cold, Mesh__Entry **entry_p);

/* Reads a chat entry exactly as stored. If the chat has no such row here, reads the copy kept for old-format inbox rows
 * (store/apply/user/inbox/inbox_legacy.h). Errors: MESH_NOT_FOUND, even if the cause is a missing database file;
 * MESH_CORRUPT. */
mesh_err store_entry_read_row(store_fsm *fsm, mesh_arena *arena, const char *chat, uint64_t seq, store_on_cold on_cold,
                              Mesh__Entry **entry_p);

/* Call after a lookup found neither a chat entry nor this shard's copy of it. LevelDB also reports "not found" for the
 * keys in a missing database file. Returns MESH_CORRUPT in that case, and MESH_NOT_FOUND otherwise. */
mesh_err store_entry_confirm_absent(store_fsm *fsm, const char *chat, uint64_t seq);

/* Rewrites the row of an existing entry. */
void store_entry_save(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry);

/* Allocates an entry in the arena and sets its kind, sender and request ID. The caller sets the other fields. */
Mesh__Entry *store_entry_new(store_fsm *fsm, Mesh__EntryKind kind, const char *sender, const char *sender_name,
                             const char *client_msg_id);

/* Appends a chat entry: assigns its seq, ID and timestamp, writes its row, and queues it for the outbox. Sets
 * entry->count to the chat's number of messages so far. A chat entry that already has a timestamp is imported history.
 * It keeps that timestamp and is not counted. The caller saves the chat and its members. Pointers such as entry->users
 * must stay valid until the next Raft log entry. */
void store_entry_append(store_fsm *fsm, store_chat *chat, Mesh__Entry *entry);
/* Assigns a message ID. IDs increase within a shard, and a restore never reuses one. */
uint64_t store_entry_next_id(store_fsm *fsm);
/* Queues the entry for the outbox. It must stay valid until the next log entry. */
void store_entry_enqueue(store_fsm *fsm, Mesh__Entry *entry);

/* ---- a user's position in a chat ---- */

/* Finds the chat's last entry in the inbox of a user on this shard. Outputs the entry's seq (0 if there is none),
 * and the inbox_seq of the chat's last row, which may be a later channel notice. Errors: MESH_CORRUPT. */
mesh_err store_entry_position(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *user, const char *chat,
                              uint64_t *last_seq_p, uint64_t *inbox_seq_p);

/* Reads a user's row for one chat, given its key (store_key_user_chat). If the row does not exist, all fields are 0. If
 * `hot` is set, the row is cached. Errors: MESH_CORRUPT. */
mesh_err store_entry_user_chat(store_fsm *fsm, mesh_arena *arena, const store_key *key, bool hot,
                               Store__UserChatRow *row);

/* Returns true if the chat is in the user's chat list. A chat is listed once the inbox has received one of its entries
 * or, for a channel, an update for subscribers (Mesh__ChannelNotice). */
bool store_entry_user_has_chat(const Store__UserChatRow *row);
/* Returns true if this row shows that the user is a channel subscriber. A subscriber's inbox receives notices
 * (Mesh__ChannelNotice) instead of the chat's entries, so a chat entry after the last notice means that the user is no
 * longer a subscriber. */
bool store_entry_user_is_subscriber(const Store__UserChatRow *row);

#endif

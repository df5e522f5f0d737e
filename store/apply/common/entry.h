/* Helpers shared by the message handlers: building responses, deduplicating retried requests, and reading and writing
 * chat entries. */
#ifndef STORE_ENTRY_H
#define STORE_ENTRY_H

#include "store/apply/model/fsm_state.h"

/* ---- responses ---- */

void store_fsm_fault(mesh_arena *arena, Mesh__Msg *answer, mesh_fault code);

/* The slot is in another shard: the router shall try again soon, with a newer map. */
void store_fsm_elsewhere(mesh_arena *arena, Mesh__Msg *answer);

/* Rows did not read back: set fsm->error and answer FAULT_UNAVAILABLE. */
void store_fsm_broken(store_fsm *fsm, mesh_arena *arena, Mesh__Msg *answer);
void store_fsm_done(mesh_arena *arena, Mesh__Msg *answer);

/* A row names this entry, and the entry is absent (MESH_NOT_FOUND of store_fsm_entry): count it, log the first one. One
 * that was deleted because of its age is not missing: nothing is done (store/apply/chat/message_retention.h). */
void store_fsm_absent(store_fsm *fsm, const char *chat, uint64_t seq);

/* Answer an error of store_fsm_entry: MESH_NOT_FOUND as absent, every other one as broken. FAULT_NOT_FOUND: it was
 * deleted because of its age. */
void store_fsm_missing(store_fsm *fsm, mesh_err err, const char *chat, uint64_t seq, Mesh__Msg *answer);
void store_fsm_sent(store_fsm *fsm, const Mesh__Entry *entry, const char *client_msg_id, bool dup, Mesh__Msg *answer);

/* The request changes nothing and makes no entry: the answer has the chat's last entry instead. */
void store_fsm_sent_head(store_fsm *fsm, const store_chat *chat, const char *client_msg_id, Mesh__Msg *answer);

/* ---- deduplication ---- */

/* The hash of a request for its dedupe row. request: a copy, with those fields blanked that may differ when the client
 * repeats the request. */
uint64_t store_fsm_hash(store_fsm *fsm, Mesh__Msg__BodyCase kind, const void *request);

/* Was this request stored before? Then answer is the Sent of that time or, if the content differs, FAULT_CONFLICT. */
bool store_fsm_seen(store_fsm *fsm, const char *chat, const char *user, const char *client_msg_id, uint64_t hash,
                    Mesh__Msg *answer);
void store_fsm_remember(store_fsm *fsm, const char *chat, const char *user, const char *client_msg_id, uint64_t hash,
                        uint64_t seq);

/* ---- chat entries ---- */

/* The stored entry, with its chat and what it says of other messages (store/apply/common/entry_resolve.h) filled in;
 * borrowed from arena. Errors: MESH_NOT_FOUND the entry is absent, and no file of the database is missing;
 * MESH_CORRUPT. */
MESH_MUST mesh_err store_fsm_entry(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *chat, uint64_t seq,
                                   Mesh__Entry **entry_p);

/* The same for an inbox row whose body is elsewhere. If the chat has left this shard, a copy of the entry stayed. */
MESH_MUST mesh_err store_fsm_long_entry(store_fsm *fsm, mesh_arena *arena, const char *chat, uint64_t seq,
                                        Mesh__Entry **entry_p);

/* The entry as its row has it, or the copy that stayed when its chat left. Errors: MESH_NOT_FOUND, also if a file of
 * the database is missing; MESH_CORRUPT. */
MESH_MUST mesh_err store_fsm_entry_row(store_fsm *fsm, mesh_arena *arena, const char *chat, uint64_t seq,
                                       Mesh__Entry **entry_p);

/* Write the row of a stored entry again. */
void store_fsm_save_entry(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry);

/* A new entry in the arena with kind, sender and request id; the caller sets the rest. */
Mesh__Entry *store_fsm_entry_new(store_fsm *fsm, Mesh__EntryKind kind, const char *sender, const char *sender_name,
                                 const char *client_msg_id);

/* Give the entry the chat's next seq, id, count and time, write its row, and add it to what the outbox owes. One that
 * has a time is of an older system: it keeps it, and is not counted. The caller saves the chat and its members.
 * entry->users and the like are borrowed until the next log entry. */
void store_fsm_store(store_fsm *fsm, store_chat *chat, Mesh__Entry *entry);
void store_fsm_owe(store_fsm *fsm, Mesh__Entry *entry); /* the outbox delivers it; borrowed likewise */

/* ---- a user's position in a chat ---- */

/* The last entry of the chat in the inbox of a user who is stored here: its seq, 0 if there is none, and where it is.
 * Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_fsm_position(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *user,
                                      const char *chat, uint64_t *last_seq_p, uint64_t *inbox_seq_p);

/* The whole row; without one, all is 0. hot: as in store_rows_get. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_fsm_user_chat(store_fsm *fsm, mesh_arena *arena, const store_key *key, bool hot,
                                       Store__UserChatRow *row);

#endif

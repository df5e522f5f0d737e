/* The index of a chat's offloaded requests (table 'D'), which replaces their dedupe rows at about 9 bytes each.
 *
 * It maps a 47-bit hash of the sender and client_msg_id to a seq. A match only causes a recall, which restores the
 * dedupe rows, so a collision never changes the outcome of a request. The index grows by linear hashing, so a lookup is
 * one read at any size. All functions reset fsm->row_arena, and an unreadable row sets fsm->error.
 *
 * Source: W. Litwin, "Linear Hashing: A New Tool for File and Table Addressing", VLDB 1980 */
#ifndef STORE_COLD_IDS_H
#define STORE_COLD_IDS_H

#include "store/apply/model/fsm_state.h"

typedef struct store_cold_id {
    uint64_t seq; /* 0 if no cold entry matches */
    bool has_attachments;
    uint64_t deleted_seq; /* a match from before the chat was deleted, which no recall can confirm; or 0 */
} store_cold_id;

store_cold_id store_cold_ids_find(store_fsm *fsm, const char *chat, const char *sender, const char *client_msg_id);
/* Builds the key of the row that store_cold_ids_find reads. The chat must have cold entries. */
void store_cold_ids_key(store_key *key, const store_fsm *fsm, const store_chat *chat, const char *sender,
                        const char *client_msg_id);

/* After these two functions, the caller saves the chat. */
void store_cold_ids_add(store_fsm *fsm, store_chat *chat, const Mesh__Entry *entry);
void store_cold_ids_remove(store_fsm *fsm, store_chat *chat, const Mesh__Entry *entry);

#endif

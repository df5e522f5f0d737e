/* The index of a chat's cold blocks (table 'C'). An entry is either local or in exactly one block of the index.
 * The table also holds the chat's filter packs (store/apply/cold/cold_pack.h), which only store_cold_index_get finds.
 */
#ifndef STORE_COLD_INDEX_H
#define STORE_COLD_INDEX_H

#include "store/apply/model/fsm_state.h"

/* Decodes and validates a row of the index. Returns NULL if it is malformed. */
Store__ColdBlockRow *store_cold_index_unpack(mesh_slice value, mesh_arena *arena);

/* Finds the block that contains seq. If there is none, finds the nearest block above seq if `up` is set, and otherwise
 * the nearest one below. Does not see the writes of the current log entry. *row_p is NULL on error. Errors:
 * MESH_NOT_FOUND, MESH_CORRUPT, MESH_IO. */
mesh_err store_cold_index_seek(store_kv *kv, mesh_arena *arena, mesh_slot slot, const char *chat, uint64_t seq, bool up,
                               Store__ColdBlockRow **row_p);
/* Like store_cold_index_seek, but finds only the block that contains seq, or the pack with that number. */
mesh_err store_cold_index_get(store_kv *kv, mesh_arena *arena, mesh_slot slot, const char *chat, uint64_t seq,
                              Store__ColdBlockRow **row_p);
/* Returns the block that contains the entry, or NULL if the entry is not cold. The result is valid until the next
 * lookup of a cold entry. An unreadable row sets fsm->error. */
const Store__ColdBlockRow *store_cold_index_find(store_fsm *fsm, const char *chat, uint64_t seq);
/* Like store_cold_index_find, but selects the block as store_cold_index_seek does. */
const Store__ColdBlockRow *store_cold_index_nearest(store_fsm *fsm, const store_chat *chat, uint64_t seq, bool up);
/* Deletes the row of a block or a pack, and has the purge destroy its key. */
void store_cold_index_remove(store_fsm *fsm, const store_chat *chat, const Store__ColdBlockRow *row);

/* Sets the counts and user hashes of `row` from the block's entries. Allocates from fsm->arena. */
void store_cold_index_summarize(store_fsm *fsm, Store__ColdBlockRow *row, Mesh__Entry *const *entries, size_t n);
/* Returns Entry.count of an entry in the block. */
uint64_t store_cold_index_count(const Store__ColdBlockRow *row, uint64_t seq);
/* Returns false if no entry of the block is by the user, is forwarded from the user or mentions the user. */
bool store_cold_index_may_name(const store_fsm *fsm, const Store__ColdBlockRow *row, const char *user);

#endif

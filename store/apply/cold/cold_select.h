/* Decides which entries may be offloaded. The leader uses these rules to build a block, and every replica checks them
 * again when it applies the offload. */
#ifndef STORE_COLD_SELECT_H
#define STORE_COLD_SELECT_H

#include "store/apply/model/fsm_state.h"

/* The entries that chat lists and `chat.create` read, and that must therefore stay local: entry 1, the head, the pins,
 * the avatar, each former member's last entry, the chat list previews, and the messages that these entries refer to. */
typedef struct store_cold_kept {
    uint64_t *seqs; /* ascending */
    size_t n;
} store_cold_kept;

/* Allocates the result from arena, and resets fsm->row_arena. An unreadable row sets fsm->error. */
store_cold_kept store_cold_select_kept(store_fsm *fsm, mesh_arena *arena, const store_chat *chat);
/* Returns true if any entry from `first` to `last` must stay local. */
bool store_cold_select_keeps(store_cold_kept kept, uint64_t first, uint64_t last);

/* Returns the time since which the entry has not been used, or UINT64_MAX if it must never be offloaded. */
uint64_t store_cold_select_idle_since(const Mesh__Entry *entry);

/* Replaces the contents of `plain` with the plaintext block of the entries from `first` to `last`. Returns false if one
 * of them is not local, or if they exceed the limits of a block. Resets fsm->row_arena. An unreadable row sets
 * fsm->error. */
MESH_MUST bool store_cold_select_pack(store_fsm *fsm, const store_chat *chat, uint64_t first, uint64_t last,
                                      mesh_buf *plain);

#endif

/* Decides which entries may be offloaded. The leader uses these rules to build a block, and every replica checks them
 * again when it applies the offload. */
#ifndef STORE_COLD_SELECT_H
#define STORE_COLD_SELECT_H

#include "store/apply/model/fsm_state.h"

#define STORE_COLD_DAY_MS UINT64_C(86400000)

/* Returns false while the chat is deleted or moving, or while a conversion of old data still needs its rows. */
bool store_cold_select_allows(const store_fsm *fsm, const store_chat *chat);

/* The entries that must stay local, so that chat lists, `chat.create` and the list of reports never wait: entry 1, the
 * pins, the avatar, the last entry and preview of the chat and of each former member, and the messages that previews
 * and reported messages quote. */
typedef struct store_cold_kept {
    uint64_t *seqs; /* ascending */
    size_t n;
} store_cold_kept;

/* Allocates the result from arena, and resets fsm->row_arena. An unreadable row sets fsm->error. */
store_cold_kept store_cold_select_kept(store_fsm *fsm, mesh_arena *arena, const store_chat *chat);
/* Returns true if any entry from `first` to `last` must stay local. */
bool store_cold_select_keeps(store_cold_kept kept, uint64_t first, uint64_t last);

/* Returns the time since which the entry has not been used, or UINT64_MAX if it must never be offloaded. */
uint64_t store_cold_select_idle_since(const store_fsm *fsm, const Mesh__Entry *entry);
/* Returns true if the time is less than a day before the current log entry. */
bool store_cold_select_is_recent(const store_fsm *fsm, uint64_t time_ms);
/* Records a use of the stored entry, unless it was stored or used recently. */
void store_cold_select_touch(store_fsm *fsm, const store_chat *chat, Mesh__Entry *entry);
/* Returns true if an entry above `after` quotes or changes one in `range`, or if there are too many to check. */
bool store_cold_select_is_referenced(store_fsm *fsm, const store_chat *chat, uint64_t after, store_span range);

/* Replaces the contents of `plain` with the plaintext block of the entries from `first` to `last`. Returns false if one
 * of them is not local, or if they exceed the limits of a block. Resets fsm->row_arena. An unreadable row sets
 * fsm->error. With the numbers of a filter pack, it builds that pack. */
MESH_MUST bool store_cold_select_pack(store_fsm *fsm, const store_chat *chat, uint64_t first, uint64_t last,
                                      mesh_buf *plain);

#endif

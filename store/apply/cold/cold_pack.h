/* Finds and reads filter packs. A pack holds the rows of the search index (store/apply/search/search_index.h) of up to
 * 128 consecutive blocks of a chat, so that they need not stay local.
 *
 * A pack is a cold block whose entries are SearchFilterRows. It is numbered from STORE_COLD_PACK_BASE on, with one
 * number for each filter, so it is fetched, cached, verified, recalled and swept like any other block. A filter is
 * either local or in one pack, never both. */
#ifndef STORE_COLD_PACK_H
#define STORE_COLD_PACK_H

#include "store/apply/cold/cold_block.h"
#include "store/apply/model/fsm_state.h"

/* Returns the number under which a pack holds the filter of the entry `seq`. */
uint64_t store_cold_pack_number(uint64_t seq);
/* Returns the seqs of the entries whose filters have the numbers from `first` to `last`. */
store_span store_cold_pack_seqs(uint64_t first, uint64_t last);

/* Returns the pack with the filter of the entry `seq`, or NULL. Does not see the writes of the current log entry. The
 * result is valid until the next lookup of a cold entry. An unreadable row sets fsm->error. */
const Store__ColdBlockRow *store_cold_pack_find(store_fsm *fsm, const store_chat *chat, uint64_t seq);

/* Remembers the pack that a read request is in. Start with all fields zero. */
typedef struct store_cold_pack_reader {
    uint64_t first; /* the number that identifies the pack */
    store_span seqs;
    const Store__ColdBlock *cached; /* NULL if the pack must be fetched */
} store_cold_pack_reader;

/* Moves to the pack with the filter of the entry `seq`. Returns false if there is none. */
bool store_cold_pack_enter(store_cold_pack_reader *reader, store_fsm *fsm, const store_chat *chat, uint64_t seq);
/* Returns that filter in fsm->row_arena, which it resets. Returns NULL if the pack is not cached or is malformed. */
const Store__SearchFilterRow *store_cold_pack_filter(const store_cold_pack_reader *reader, store_fsm *fsm,
                                                     uint64_t seq);

#endif

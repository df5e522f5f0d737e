/* Reads a chat's search index from the newest block down, and finds the blocks that a search can skip. */
#ifndef STORE_SEARCH_SKIPPER_H
#define STORE_SEARCH_SKIPPER_H

#include "store/apply/cold/cold_pack.h"
#include "store/apply/read/search_filter.h"

typedef struct store_search_skipper {
    store_fsm *fsm;
    const store_chat *chat;
    store_search_filter_query query;
    const Mesh__SearchCriteria *criteria; /* or NULL */
    uint32_t format;
    store_scan scan;
    store_cold_pack_reader pack; /* the last one that a test has entered */
} store_search_skipper;

typedef enum store_search_verdict {
    STORE_SEARCH_MAY_MATCH,
    STORE_SEARCH_EXCLUDED,  /* no entry of the block can match */
    STORE_SEARCH_NEEDS_PACK /* its filter is in skipper->pack, which is not cached */
} store_search_verdict;

/* Borrows fsm, chat and criteria. Close the skipper before returning to the event loop. */
store_search_skipper store_search_skipper_open(store_fsm *fsm, const store_chat *chat, const store_search_text *search,
                                               const Mesh__SearchCriteria *criteria);
/* Returns err, or the error of reading the index if err is MESH_OK. Errors: MESH_CORRUPT, MESH_IO. */
mesh_err store_search_skipper_close(store_search_skipper *skipper, mesh_err err);
/* Tests the filter of the block at first_seq. Resets fsm->row_arena. */
store_search_verdict store_search_skipper_test(store_search_skipper *skipper, uint64_t first_seq);

#endif

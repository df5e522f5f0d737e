/* The conditions that a search sets besides its words: sender, time and files (Mesh__SearchCriteria). */
#ifndef STORE_SEARCH_CRITERIA_H
#define STORE_SEARCH_CRITERIA_H

#include "store/apply/model/fsm_state.h"
#include "store/apply/read/search_text.h"

/* Returns true if the request is a search, and not a request for a page of history. */
bool store_search_criteria_is_search(const Mesh__History *history);
/* Parses the words to find and to exclude. Returns false if there are too many, or if the search has no condition at
 * all. Call store_search_text_fini in either case. */
bool store_search_criteria_parse(const Mesh__History *history, store_search_text *text);

/* The remaining functions ignore `exclude`, which is part of the text. `criteria` may be NULL. */

bool store_search_criteria_use_index(const Mesh__SearchCriteria *criteria); /* true if any criterion is set */
bool store_search_criteria_admit(const Mesh__SearchCriteria *criteria, const Mesh__Entry *entry);
/* Returns true if the index row of the block at first_seq shows that no message of the block meets the criteria. */
bool store_search_criteria_exclude_block(const store_fsm *fsm, const Mesh__SearchCriteria *criteria, uint64_t first_seq,
                                         const Store__SearchFilterRow *row);

#endif

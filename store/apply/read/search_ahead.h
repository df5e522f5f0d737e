/* Finds the cold blocks that a search will need after the one that it has missed, so that the leader can fetch them at
 * the same time. */
#ifndef STORE_SEARCH_AHEAD_H
#define STORE_SEARCH_AHEAD_H

#include "store/apply/read/search_skipper.h"

#define STORE_SEARCH_AHEAD_PREFETCH 3 /* the limit for a chat that the search has not reached yet */

/* Adds the blocks and packs for the entries from `seqs.to` down to `seqs.from` to fsm->cold_miss.ahead. It tests no
 * more filters than one read of a search may. It stops after `limit` blocks and packs, at most
 * STORE_COLD_MISS_AHEAD, including cached ones. */
void store_search_ahead_plan(store_search_skipper *skipper, store_span seqs, size_t limit);

#endif

/* The rows from which a new leader continues the work of the search indexer (store/leader/search_indexer.h). They need
 * feature level 14.
 *
 * The *journal* has one row for each log entry that has filled or changed blocks. A *checkpoint* deletes the rows that
 * the leader has finished, and stores the position of its pass. Applying either reads nothing. */
#ifndef STORE_SEARCH_JOURNAL_H
#define STORE_SEARCH_JOURNAL_H

#include "store/apply/search/search_index.h"

/* Danger: these values affect how log entries are applied. */
#define STORE_SEARCH_JOURNAL_FINISHED_MAX 4096 /* rows that one checkpoint may delete */
/* Blocks per row from level 15 on, so that the row fits in a snapshot's chunk. A new leader that finds a partial row
 * starts a pass. */
#define STORE_SEARCH_JOURNAL_BLOCKS_MAX 2048

void store_search_journal_settle(store_fsm *fsm); /* call at the end of a log entry, once fsm->applied is its index */

/* The results of these two functions borrow from fsm->row_arena. An unreadable row sets fsm->error. */
const Mesh__SearchCheckpoint *store_search_journal_checkpoint(store_fsm *fsm); /* NULL if there is none */
typedef void store_search_journal_visitor(void *arg, uint64_t index, const store_search_block *blocks, bool is_partial);
void store_search_journal_read(store_fsm *fsm, uint64_t first_index, store_search_journal_visitor *visit, void *arg);

bool store_search_journal_validate(const Mesh__Msg *msg);
store_fsm_handler store_search_journal_apply; /* handles a SearchCheckpoint */

#endif

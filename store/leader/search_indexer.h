/* Builds the filters of the search index (docs/internals/search-index.md), and hands them to the Raft log. Runs on the
 * shard leader, in short steps between requests.
 *
 * It learns of a block in two ways. Applying a log entry reports the blocks that it has filled or changed, and these go
 * into a queue. A pass over all chats finds the rest: older history, the chats of a slot that has arrived, and what a
 * full queue has left out. With `store.search_index = off`, the pass removes the filters instead.
 *
 * A new leader restores the queue and the pass from the journal and the checkpoint
 * (store/apply/search/search_journal.h). It starts a pass if there is no checkpoint for its format, era and slots.
 *
 * The pass goes from each chat's newest block down. It also runs when a slot has
 * arrived and when the queue has overflowed. It fetches a cold block that has no filter, one at a time. If that fails,
 * another pass runs an hour later. The end of a stream or of a disappearing message queues its block again. */
#ifndef STORE_SEARCH_INDEXER_H
#define STORE_SEARCH_INDEXER_H

#include "store/cold/cold.h"

#define STORE_SEARCH_INDEXER_QUEUE_MAX 4096 /* blocks; beyond this, a pass finds them */
/* A block waits this long in the queue, so that a series of changes causes one rebuild. A pass waits as long. */
#define STORE_SEARCH_INDEXER_DELAY_MS 1000
#define STORE_SEARCH_INDEXER_RETRY_MS (3600 * 1000) /* until the next pass, if a cold block could not be read */
#define STORE_SEARCH_INDEXER_STEP_MS 5              /* pause after a step that has read entries */
#define STORE_SEARCH_INDEXER_IDLE_STEP_MS 25        /* pause after a step that has only found current filters */
#define STORE_SEARCH_INDEXER_CHECKPOINT_MS 10000    /* progress is logged after this time */

typedef struct store_search_indexer store_search_indexer;

/* Borrows fsm, and `cold`, which fetches the cold blocks that have no filter yet. */
store_search_indexer *store_search_indexer_new(store_fsm *fsm, store_cold *cold, store_cold_logger *log, void *log_arg);
void store_search_indexer_destroy(store_search_indexer **indexer_p);

void store_search_indexer_after_entry(store_search_indexer *indexer, mesh_time now); /* for this leader's entries */
void store_search_indexer_applied(store_search_indexer *indexer);                    /* for each SearchFilter */
/* Runs a step if one is due, and returns the next deadline. An unreadable row sets fsm->error. */
mesh_ms store_search_indexer_turn(store_search_indexer *indexer, mesh_time now);
/* Returns the number of blocks that are known to need a filter, plus 1 until the pass has finished. */
size_t store_search_indexer_backlog(const store_search_indexer *indexer);

#endif

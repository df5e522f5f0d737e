/* Fetches the blocks that requests and waiting jobs need. A read gets its block through the cache. For a write or a
 * job, the block is recalled. All who need the same block share one fetch.
 *
 * Tenants and users share the STORE_COLD_FETCHES_MAX fetches (mesh/fairness/fair_queue.h). The fetches of further
 * requests are queued, so that a free slot does not simply go to the client that retries most often.
 *
 * The block's filter pack is recalled before it, because a change to a message would otherwise drop the pack, and all
 * its filters would be built again. The block does not wait for a pack that cannot be read.
 *
 * A circuit breaker opens after STORE_COLD_FAILURES_MAX consecutive failures. Misses then fail immediately, until a
 * probe reaches the cold store again. Consecutive failures of one segment count once. */
#ifndef STORE_COLD_FETCH_H
#define STORE_COLD_FETCH_H

#include "store/cold/context.h"

#define STORE_COLD_FAILURES_MAX 5
#define STORE_COLD_RETRY_MS 1000 /* interval between probes, and between fetches of a block that failed */
#define STORE_COLD_JOB_FETCHES 8 /* a waiting job starts no fetch while this many are active */
#define STORE_COLD_QUEUED_MAX 96 /* fetches that wait for a slot, each for at most STORE_COLD_FETCH_MS */
#define STORE_COLD_AHEAD_FETCHES (3 * STORE_COLD_FETCHES_MAX / 4) /* a search fetches ahead while fewer are active */

typedef enum store_cold_need { STORE_COLD_READ, STORE_COLD_WAITING_JOB, STORE_COLD_WRITE } store_cold_need;
typedef struct store_cold_fetcher store_cold_fetcher;

store_cold_fetcher *store_cold_fetch_new(store_cold_context *cx); /* cx is borrowed */
void store_cold_fetch_destroy(store_cold_fetcher **fetcher_p);
/* Asks for the block that starts at first_seq. The caller repeats the call for as long as it needs the block. Returns
 * false if waiting is pointless, because the cold store is down or the block has just failed. A new fetch counts
 * toward the share of `payer`, which is NULL for a job or a request that no user pays for. */
bool store_cold_fetch_want(store_cold_fetcher *fetcher, const char *chat, uint64_t first_seq, store_cold_need need,
                           const Mesh__Payer *payer);
/* Like store_cold_fetch_want, for a block that a later read will need. Returns true if it has started a fetch. */
bool store_cold_fetch_ahead(store_cold_fetcher *fetcher, const char *chat, uint64_t first_seq,
                            const Mesh__Payer *payer);
void store_cold_fetch_recalled(store_cold_fetcher *fetcher, const Mesh__ColdRecall *applied);
mesh_ms store_cold_fetch_turn(store_cold_fetcher *fetcher); /* returns the next deadline */
bool store_cold_fetch_is_down(const store_cold_fetcher *fetcher);

#endif

/* Tracks the cold block that a request needs.
 *
 * Reading a cold entry (store/apply/common/entry.h) returns MESH_NOT_FOUND and records a miss, unless a read request
 * finds the block in the cache. A separate error code would be dangerous, because callers treat unknown codes as
 * corruption. Instead, every reader takes a store_on_cold. To tell a cold entry from a missing one, compare
 * fsm->cold_misses before and after the read. */
#ifndef STORE_COLD_MISS_H
#define STORE_COLD_MISS_H

#include "store/apply/model/fsm_state.h"

/* The caller's reaction to a miss. */
typedef enum store_on_cold {
    /* The miss becomes pending. The response of a read, or the fault of a write, becomes FAULT_COLD, and the leader
     * fetches or recalls the block for the retry. A write must fail before it changes any row. Also use this for an
     * entry that must be local, so that store_cold_miss_expect_none reports a violation. */
    STORE_ON_COLD_FAIL,
    /* The caller continues without the entry, and nothing is fetched. The outbox, webhooks and push notifications read
     * outside any request, so they have no other choice. */
    STORE_ON_COLD_SKIP,
    /* The caller ends its page before the entry, and the leader fetches the block for the next page. Only for reads. */
    STORE_ON_COLD_END_PAGE
} store_on_cold;

/* Records a miss of the block that starts at first_seq. Never replaces or cancels a pending miss. */
void store_cold_miss_record(store_fsm *fsm, const char *chat, uint64_t first_seq, store_on_cold on_cold);
/* Records a pending miss and returns true if the entry is cold. */
bool store_cold_miss_require(store_fsm *fsm, const char *chat, uint64_t seq);
/* Reads the row of an entry that is not local from the block cache, if the request may use it. Otherwise records a miss
 * if the entry is cold, and returns false. */
bool store_cold_miss_lookup(store_fsm *fsm, const char *chat, uint64_t seq, store_on_cold on_cold, mesh_slice *value);

bool store_cold_miss_is_pending(const store_fsm *fsm);
/* Forgets the miss between two requests. Handlers must not call this. */
void store_cold_miss_clear(store_fsm *fsm);
/* Call after work that cannot be retried. A miss that is still pending is a bug, so this counts and logs it. */
void store_cold_miss_expect_none(store_fsm *fsm);

#endif

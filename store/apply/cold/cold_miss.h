/* Tracks the cold block that a request needs.
 *
 * Reading a cold entry (store/apply/common/entry.h) returns MESH_NOT_FOUND and records a miss, unless a read request
 * finds the block in the cache. A separate error code would be dangerous, because callers treat unknown codes as
 * corruption. The code that caused the miss has three options:
 * - Fail. The response of a read, or the fault of a write, becomes FAULT_COLD, and the leader fetches or recalls the
 *   block for the retry. A write must fail before it changes any row.
 * - Continue without the entry, and call store_cold_miss_clear.
 * - End a page early, and set fsm->cold_miss.handled. The leader fetches the block for the next page.
 *
 * The outbox, webhooks and push notifications read outside any request, and use only local entries. */
#ifndef STORE_COLD_MISS_H
#define STORE_COLD_MISS_H

#include "store/apply/model/fsm_state.h"

/* Records that the request needs the block that starts at first_seq, unless a miss is already pending. */
void store_cold_miss_record(store_fsm *fsm, const char *chat, uint64_t first_seq);
/* Records a miss and returns true if the entry is cold. */
bool store_cold_miss_require(store_fsm *fsm, const char *chat, uint64_t seq);
/* Reads the row of an entry that is not local from the block cache, if the request may use it. Otherwise records a miss
 * if the entry is cold, and returns false. */
bool store_cold_miss_lookup(store_fsm *fsm, const char *chat, uint64_t seq, mesh_slice *value);

bool store_cold_miss_is_pending(const store_fsm *fsm);
/* Forgets the miss. Returns true if one was pending. */
bool store_cold_miss_clear(store_fsm *fsm);
/* Call after work that cannot be retried. A miss that is still pending is a bug, so this counts and logs it. */
void store_cold_miss_expect_none(store_fsm *fsm);

#endif

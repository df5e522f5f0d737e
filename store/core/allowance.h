/* Limits the work that one user causes on a shard. Runs on the leader, and is not replicated.
 *
 * An edge can price a request only by its size and its response. It therefore names the user in Msg.payer, and the
 * leader deducts the counted work (store/kv/work.h) from that user's balance, whether or not the request succeeds or
 * the client still waits. A balance refills like the edge's token bucket, but has no lower limit. While it is negative,
 * requests are rejected. Each user has separate balances for messages, other writes, searches, other reads,
 * logins, and the chat lists of logins.
 *
 * The cost of a write is known only after it commits. Each uncommitted write therefore reserves a fixed amount. If the
 * balance does not cover another one, the user's writes are held, in order, until the earlier ones are charged. */
#ifndef STORE_ALLOWANCE_H
#define STORE_ALLOWANCE_H

#include "mesh/base/table.h"
#include "mesh/os/stats.h"
#include "store/core/batch.h"

#define STORE_ALLOWANCE_USERS 65536                  /* beyond this, the least recently active user is forgotten */
#define STORE_ALLOWANCE_HELD_MAX (16u * 1024 * 1024) /* bytes of held writes; one user may fill a quarter */

typedef struct store_allowance store_allowance;

typedef struct store_held_write {
    struct store_held_write *next;
    store_waiter waiter;
    size_t size;
    uint8_t packed[];
} store_held_write;

/* Borrows batch and stats. */
store_allowance *store_allowance_new(const mesh_hash_key *key, const store_batch *batch, mesh_stats *stats);
void store_allowance_destroy(store_allowance **allowance_p);

/* Returns true if msg has no payer or a valid one. The other functions require this. */
bool store_allowance_validate(const Mesh__Msg *msg);
/* Returns 0 if the request may run, and otherwise the delay after which the client should retry. */
uint32_t store_allowance_delay_ms(store_allowance *allowance, const Mesh__Msg *msg, mesh_ms now);
/* Returns true if that delay is not 0, without counting a rejection. */
bool store_allowance_is_exhausted(store_allowance *allowance, const Mesh__Msg *msg, mesh_ms now);
void store_allowance_charge(store_allowance *allowance, const Mesh__Msg *msg, uint64_t units, mesh_ms now);
/* Charges for a later step of a write. Does nothing if the user has not paid for a request recently. */
void store_allowance_charge_step(store_allowance *allowance, const char *user, uint64_t units, mesh_ms now);

/* Call after adding a write to the batch. */
void store_allowance_reserve(store_allowance *allowance, const Mesh__Msg *msg, mesh_ms now);
/* Returns MESH_OK if the write may go into the batch now, and MESH_AGAIN if a copy of it is held. Errors: MESH_FULL. */
mesh_err store_allowance_admit(store_allowance *allowance, const Mesh__Msg *msg, mesh_slice packed, store_waiter waiter,
                               mesh_ms now);
/* Returns a held write whose turn has come, or NULL. With an empty batch, that is true of all. The caller frees it. */
store_held_write *store_allowance_release(store_allowance *allowance);
void store_allowance_cancel_peer(store_allowance *allowance, mesh_peer peer); /* cancels all responses to peer */

/* Loads the accounts of these users into the CPU's cache. */
void store_allowance_prefetch(const store_allowance *allowance, mesh_table_batch *users);

#endif

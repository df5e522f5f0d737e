/* Decides whether this cluster owns the cold store or the file store, from the objects of mesh/msg/owner.h. Each shard
 * has its own claim on the cold store. Shard 0 keeps the claim on the file store for all edges.
 *
 * - The owner regularly writes a new random value to the claim, and logs each value before it writes it. Two copies of
 *   one cluster draw different values, so the one that looks second finds a value that is not in its log.
 * - That cluster writes the dispute, which stops the first one too. Neither can tell which of them is the original, so
 *   both wait for an operator.
 * - A restore drops the values. A restored cluster therefore owns nothing until it adopts the store.
 * - From level 12 on, a claim also names its history and has a rank, which each adoption raises. A copy thus learns
 * that it has been replaced (store/core/generation.h), and a cluster that the store's contents are not its own.
 *
 * Danger: the constants affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#ifndef STORE_OWNERSHIP_H
#define STORE_OWNERSHIP_H

#include "mesh/msg/owner.h"
#include "store/apply/model/fsm_state.h"
#include "store/apply/validate.h"

#define STORE_OWNERSHIP_RENEW_MS (5 * 60 * 1000)
#define STORE_OWNERSHIP_ACTIVE_MS (15 * 60 * 1000)      /* a cluster counts as running for this long after a renewal */
#define STORE_OWNERSHIP_LAPSE_MS (7 * 24 * 3600 * 1000) /* see mesh_owner_record.lapses */
/* A shorter media.keep_days waits this long, in which the original notices a clone that has renewed first. Every other
 * deletion that only one of them would make has a delay of days. */
#define STORE_OWNERSHIP_SHORTENED_MS (3600 * 1000)
/* Reads and writes of the claim can be late, so any recent value proves ownership. Edges renew at most once a second,
 * which makes the values outlast every request. */
#define STORE_OWNERSHIP_VALUES 64

store_fsm_handler store_ownership_check, store_ownership_adopt;
store_field_validator store_ownership_validate;

/* Returns the row, or an empty one. An unreadable row sets fsm->error. */
Store__OwnerRow store_ownership_load(store_fsm *fsm, mesh_arena *arena, Mesh__OwnerStore store);
/* Returns the result of the last check, or OWNER_UNKNOWN if no node checks the store any more. */
Mesh__OwnerState store_ownership_state(const Store__OwnerRow *row, uint64_t now_ms);
uint64_t store_ownership_rank(store_fsm *fsm, Mesh__OwnerStore store); /* the rank that this cluster's claim has */
/* Returns the time for which another cluster still counts as running, or 0. */
uint64_t store_ownership_rival_ms(const Store__OwnerRow *row, uint64_t now_ms);

#endif

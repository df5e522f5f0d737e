/* Chains: tasks that are too long for one log entry (docs/internals/chains.md). A step of a chain is a notice that a
 * user or chat, the chain's owner, sends to itself through the outbox. Each step does bounded work and queues the next.
 *
 * The outbox repeats a delivery whose confirmation is late, and each copy of a step would continue the chain to its
 * end. A queued step therefore also has a row in its owner's slot. A step runs only if it can delete that row.
 *
 * Below STORE_GROUP_LEVEL_V1_3, no rows are written and every copy runs. */
#ifndef STORE_CHAIN_H
#define STORE_CHAIN_H

#include "store/apply/model/fsm_state.h"

/* Queues a copy of `step`, to run once in a later log entry. step->to is the owner. This shard must have served it at
 * some point of the current log entry. */
void store_chain_queue(store_fsm *fsm, const Mesh__Marks *step);
/* Returns false if the notice is a step that has already run. store_notice_dispatch calls it for every notice. */
bool store_chain_admit(store_fsm *fsm, const Mesh__Marks *marks);

/* A notice from another user or chat, the origin, can start a chain. The origin may be on another shard, so it cannot
 * write a row for that notice. Instead, the owner permanently records the last start from each origin. */
typedef struct store_chain_start {
    const char *owner, *origin;
    uint64_t number; /* differs for each chain that the origin starts */
} store_chain_start;

typedef enum store_chain_state { STORE_CHAIN_NEW, STORE_CHAIN_RUNNING, STORE_CHAIN_FINISHED } store_chain_state;

/* Records the start, and returns the chain's previous state. Run the first step only for STORE_CHAIN_NEW. For
 * STORE_CHAIN_FINISHED, report the result again, because a restore may have undone it at the origin. */
store_chain_state store_chain_begin(store_fsm *fsm, store_chain_start start);
/* Call in the last step of such a chain. */
void store_chain_finish(store_fsm *fsm, store_chain_start start);
/* Deletes the record of a finished chain, for an owner that was deleted. A repeated start then runs the chain again. */
void store_chain_forget(store_fsm *fsm, store_chain_start start);

#endif

/* A pass checks who owns the cold store, and then visits every slot of the shard that has chats, starting at a random
 * one. It holds one slot's inventory and one segment in memory at a time, and stores no progress: a new leader starts
 * over. */
#ifndef STORE_COLD_PASS_H
#define STORE_COLD_PASS_H

#include "store/cold/owner.h"
#include "store/cold/sweep.h"

/* Each step has a budget of rows, which follows from cold.pass_rate. A KiB of text counts as one more row. */
#define STORE_COLD_PASS_STEP_MS 10 /* interval between steps */
#define STORE_COLD_PASS_BUSY_MS 50 /* that interval while clients are writing */
#define STORE_COLD_PASS_FAILURES 5 /* consecutive failed visits that end a pass */

typedef struct store_cold_census { /* what the last visit of each slot found */
    store_cold_usage total, slots[MESH_SLOTS];
} store_cold_census;

typedef struct store_cold_pass {
    store_cold_task task;
    store_cold_owner_wish wish;
    bool done;
    unsigned passed; /* of MESH_SLOTS */
    /* private */
    store_cold_census *census;
    store_cold_owner *owner;
    enum { STORE_COLD_UNCHECKED, STORE_COLD_CHECKING, STORE_COLD_CHECKED } check;
    store_cold_visit visit;
    bool visiting;
    unsigned first_slot, stage, failures;
    mesh_ms step_at;
    mesh_ms resume_at; /* until then, the pass yields to requests */
    bool complete[MESH_SLOTS];
} store_cold_pass;

/* Borrows all arguments. The caller then fills in `task` and `wish`. */
store_cold_pass *store_cold_pass_new(store_cold_context *cx, store_cold_owner *owner, store_cold_census *census);
void store_cold_pass_destroy(store_cold_pass **pass_p);
/* Abandons the current visit and forgets any error. The next turn starts on the slots that are not complete. */
void store_cold_pass_rewind(store_cold_pass *pass);
mesh_ms store_cold_pass_turn(store_cold_pass *pass);                                     /* returns the next deadline */
void store_cold_pass_offloaded(store_cold_pass *pass, const Mesh__ColdOffload *offload); /* it has taken effect */
/* Removes the slots that have left the shard from the census. */
void store_cold_pass_prune(store_cold_census *census, const store_fsm *fsm);
/* Returns the oldest verified_ms of the slots, or UINT64_MAX. */
uint64_t store_cold_pass_verified_ms(const store_cold_census *census);

#endif

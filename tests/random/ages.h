/* The state of a run with copies of different ages, shared by its workload (ages.c) and its checks (ages_check.c). */
#ifndef TESTS_RANDOM_AGES_H
#define TESTS_RANDOM_AGES_H

#include "tests/random/plan.h"

#define AGES_USERS 6 /* each has one device, in plan.client */
#define AGES_GROUPS 2
#define AGES_MOVES_MAX 64
#define AGES_WAIT_MS 120000
#define AGES_SECRET "secret of " /* followed by the user ID, this is the text of an author's messages */

typedef struct ages_move {
    unsigned slot;
    uint32_t from;
} ages_move;

typedef struct ages {
    plan *p;
    const sim_op *groups[AGES_GROUPS]; /* the requests that created them; the creator never leaves */
    sim_client *author;                /* an extra user, whose messages are forwarded and erased in this round */
    bool is_erased;                    /* the author */
    bool is_copied[MESH_NODES_MAX];    /* by shard: it will return to a copy, so it must not receive a slot */
    ages_move moves[AGES_MOVES_MAX];   /* the moves that this round has requested */
    unsigned n_moves;
    mesh_ms recovered_at; /* when the last shard returned; no setting or membership changes until the checks */
} ages;

/* Heals all faults, and waits until no request, slot move, membership operation or reconciliation is in progress. */
void ages_calm(ages *a);

/* Call these checks after sim_settle. Each describes its rule in ages_check.c. */
void ages_check_slots(ages *a);
void ages_check_messages(ages *a);
void ages_check_settings(ages *a);
void ages_check_erased(ages *a);
void ages_check_restorable(ages *a);

#endif

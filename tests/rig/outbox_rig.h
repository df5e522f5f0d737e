/* tests/rig/outbox_rig.h: a store's outbox, with routers and shards behind them that work, are silent or refuse.
 * For the tests of deferred deliveries. */
#ifndef TESTS_RIG_OUTBOX_RIG_H
#define TESTS_RIG_OUTBOX_RIG_H

#include "store/apply/model/fsm_state.h"
#include "tests/rig/store_rig.h"

#define STEP_MS 50
#define USERS 8 /* of each kind */

typedef enum manner { WORKS, SILENT, REFUSES } manner;

/* The routers, and the shards behind them: this store stands for both. The lower half of the slots is stored here, the
 * upper half by shard 1. */
typedef struct post {
    rig *r;
    size_t at;           /* what of seen was looked at */
    manner by_router[4]; /* by peer: of the router */
    manner by_shard[2];  /* of the shard, whichever the router */
    bool two;            /* router2 renews its lease */
    unsigned sent[2];    /* deliveries, by shard */
    unsigned confirmed[2];
    mesh_slot moved;                        /* of the upper half, and stored by shard 0 now */
    mesh_slot by_two;                       /* of the user of shard 1 of whom router2 heard last */
    const char *here[USERS], *there[USERS]; /* names of users of shard 0, of shard 1 */
    unsigned said[2 * USERS];               /* to oneself, by user: here, then there */
} post;

mesh_slot post_slot_of(rig *r, const char *name);
post *post_new(bool two);
void post_destroy(post *p);
uint64_t post_metric(post *p, enum store_metric which);
/* One round trip: what was sent before is answered, and nothing that comes of the answers. */
void post_round_trip(post *p);
/* Everything that can be done at this moment. */
void post_work(post *p);
void post_step(post *p);
void post_pass(post *p, mesh_ms ms);
/* A note to oneself: one delivery. */
void post_say_text(post *p, bool there, unsigned who, const char *text);
void post_say(post *p, bool there, unsigned who);
/* Of shard 1, n of them, 20 in each step. */
void post_say_there(post *p, unsigned n);
/* Turns that the store wants at once, without an answer from anybody: how many. */
unsigned post_follow(post *p);
/* Every entry of the user's inbox is seq 1, 2, 3 ... n of its chat. */
void post_assert_whole(post *p, const char *user, uint64_t n);
void post_assert_all_there(post *p);

#endif

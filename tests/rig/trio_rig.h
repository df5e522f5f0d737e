/* tests/rig/trio_rig.h: three replicas of a shard in one process, on real databases, asked like a router asks.
 * Time is made up and passes fast; disks are waited for. */
#ifndef TESTS_RIG_TRIO_RIG_H
#define TESTS_RIG_TRIO_RIG_H

#include "mesh/alloc.h"
#include "mesh/wire.h"
#include "store/apply/model/metrics.h"
#include "store/core.h"
#include "tests/rig/rig.h"

#define TRIO 3 /* peers 0, 1, 2; then the router */
#define TRIO_ROUTER 3
#define TRIO_TURNS 20000 /* beyond: it does not come */

typedef struct trio {
    mesh_conf *conf;
    char root[128];
    store_kv *kv[TRIO];
    store_core *core[TRIO]; /* NULL: down */
    mesh_out *out[TRIO];
    bool deaf[TRIO + 1][TRIO + 1]; /* [from][to]: nothing arrives */
    uint32_t level;                /* what the replicas say they know; 0: the truth */
    mesh_time now;
    uint64_t seed, corr;
    uint64_t answered; /* corr of the last Sent */
} trio;

char *trio_path(const trio *t, size_t i, char out[160]);
void trio_start(trio *t, size_t i);
void trio_stop(trio *t, size_t i);
trio *trio_new(const char *root);
void trio_destroy(trio *t);
void trio_turn(trio *t);
uint64_t trio_stat(trio *t, size_t i, unsigned metric);

/* Who leads; TRIO: nobody. */
size_t trio_leader(trio *t);

/* A leader, and all have a vote and the same rows. */
void trio_settle(trio *t);

/* Ann says something to Bob. Returns the request's corr. */
uint64_t trio_say(trio *t, size_t leader);
void trio_say_acked(trio *t);

#endif

/* Says whether a replica is fit to lead its shard. Handovers, leader balancing, rolling restarts and the status all use
 * this one verdict. It never limits votes, so an unfit replica leads if no other can.
 *
 * The replicas report their state to each other (store/replica/group.h). They are compared only by their apply lag
 * (store/replica/apply_lag.h), because all of them apply the same entries. Only a leader serves reads, so their times
 * have absolute limits (store/core/handover.h). */
#ifndef STORE_FITNESS_H
#define STORE_FITNESS_H

#include "store/replica/group.h"

/* A replica lags if it applies entries this much later than the fastest one. */
#define STORE_FITNESS_LAG_MS 1000
#define STORE_FITNESS_LAG_ENTRIES 1024 /* or if it lacks more entries than this, which only the leader knows */

/* A replica's worst fault, ordered from the best to the worst. */
typedef enum store_fitness {
    STORE_FIT,
    STORE_UNFIT_SLOW_READS, /* it has recently given up the leadership over slow reads */
    STORE_UNFIT_LAGGING,
    STORE_UNFIT_NO_ROUTER, /* routers reach another replica, but not this one */
    STORE_UNFIT_SPACE_LOW,
    STORE_UNFIT_DISK_STALLED,
    STORE_UNFIT_NO_VOTE, /* it is down, or not a voter */
    STORE_FITNESSES
} store_fitness;

const char *store_fitness_name(store_fitness fitness);
store_fitness store_fitness_of(const store_group *group, const store_consensus *cons, mesh_peer peer); /* or of self */
/* Returns the Raft ID of the fittest other replica that has responded to this leader, or 0 if even that is worse than
 * `worst`. Ties go to the better rank (store/replica/rank.h), and among fit ones to the better home region. Then the
 * lower apply lag decides, and then the longer log. */
uint64_t store_fitness_successor(const store_group *group, const store_consensus *cons, store_fitness worst);
/* Returns the number of other replicas that are no worse than `worst`. */
size_t store_fitness_count(const store_group *group, const store_consensus *cons, store_fitness worst);
/* Transfers leadership to `node` or, if `node` is "", to the fittest successor, or else to any voter. Errors:
 * MESH_NOT_FOUND if `node` is not a voter; others as store_consensus_transfer. */
mesh_err store_fitness_transfer(const store_group *group, store_consensus *cons, const char *node, mesh_time now);

#endif

/* Decides when a leader transfers its leadership. The first reason that applies counts:
 *
 *   (stopping)    The process is stopping. Any voter will do.
 *   disk_stalled  The other replicas committed an entry STORE_DISK_STALLED_MS ago that is still not on this disk. Or a
 *                 flush or read has stalled (store/core/disk_health.h).
 *   slow_reads    For STORE_DISK_GIVE_UP_MS, reads have taken STORE_DISK_SLOW_READ_US, including their wait for a
 *                 thread. The log says disk_stalled if they are that slow without the wait.
 *   lagging       The new leader still applies old entries, which another replica has applied much sooner.
 *   no_router     For STORE_HANDOVER_CUT_OFF_MS, routers have reached another replica, but not this one.
 *   space_low     The disk is low on space.
 *   balance       A preferred leader is healthy (store/replica/balance.h).
 *
 * A leader that keeps running hands over only to a replica that would serve better (store/replica/fitness.h). A stalled
 * disk cannot sync a vote, so its leader also stays unless the other replicas form a majority. */
#ifndef STORE_HANDOVER_H
#define STORE_HANDOVER_H

#include "store/core/core.h"
#include "store/replica/apply_lag.h"
#include "store/replica/balance.h"

/* Longer than the stores of a shard can disagree on a router that starts or stops. */
#define STORE_HANDOVER_CUT_OFF_MS 3000

/* libraft abandons a transfer after one election timeout, and new entries would then keep a slow successor behind for
 * ever. A sick leader therefore repeats the transfer for this long, and then serves for as long again. */
#define STORE_HANDOVER_INSIST_MS 2000
/* A slow disk looks well as a follower, and slow reads can be due to the load, which follows the leadership. A store
 * that has given up over them is therefore unfit for this long. */
#define STORE_HANDOVER_SLOW_READS_MS 600000

typedef struct store_handover { /* all zeros before the first use */
    mesh_ms tried_at;           /* the time of the last transfer due to stopping or space */
    mesh_ms slow_reads_until;   /* see STORE_HANDOVER_SLOW_READS_MS */
    store_apply_lag apply_lag;
    mesh_ms apply_lag_ms;
    uint64_t leadership; /* the next fields belong to this value of store_consensus_leadership */
    uint64_t committed;  /* the commit index at committed_at */
    mesh_ms committed_at;
    mesh_ms queued_ms, observed_at; /* grows while reads are slow or queue, and shrinks while they are not */
    mesh_ms routed_at;              /* when this replica was last not cut off */
    uint64_t successor;             /* of the last transfer due to sickness, which began at insisted_at; or 0 */
    mesh_ms insisted_at;
    store_balance balance;
} store_handover;

/* Call in every turn of every replica, to keep its report to the others current. */
void store_handover_report(store_core *core);
void store_handover_turn(store_core *core); /* call in every turn of a leader, whether or not it is ready */

#endif

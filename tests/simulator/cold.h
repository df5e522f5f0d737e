/* The simulated cold store: an in-memory bucket that delays, fails and corrupts, and the `parley cold` commands. */
#ifndef TESTS_SIM_COLD_H
#define TESTS_SIM_COLD_H

#include "tests/simulator/sim.h"

typedef struct sim_object {
    struct sim_object *next;
    char name[STORE_COLD_NAME_MAX + 1];
    mesh_buf bytes;
    /* Of the cluster that wrote it. All simulated clusters have one hash key, so this keeps their owner objects apart.
     */
    uint64_t seed;
} sim_object;

typedef struct sim_bucket_faults { /* sim_settle clears them */
    mesh_ms delay_ms;              /* maximum extra duration of a job */
    unsigned failing;              /* percentage of jobs that fail; half of these still take effect */
    unsigned corrupting;           /* percentage of reads and writes with a flipped bit */
    bool hanging;                  /* no job finishes */
    bool unmounted;                /* an empty directory takes the place of the bucket */
    bool error_page;               /* every GET succeeds with other bytes */
    bool read_only;
    const char *stuck;   /* no job on this object finishes */
    const char *refused; /* every job on this object fails */
} sim_bucket_faults;

/* Several clusters may share a bucket through sim_conf.bucket. It must outlive them. Tests may change all fields. */
struct sim_bucket {
    store_cold_conf conf; /* the settings of the stores that start from now on */
    sim_bucket_faults faults;
    /* Delays each write until all devices but the checker's have received everything, as they would have after 35
     * days. These devices must then never resync. */
    bool waits_for_devices;
    bool timed_ids;                /* most client_msg_ids are ULIDs, of which some come from a wrong clock */
    sim_object *objects;           /* the segments, newest first */
    sim_object *owners;            /* the owner objects */
    sim_object *strays;            /* what was written while `unmounted` */
    unsigned jobs[STORE_COLD_OPS]; /* except for owner objects */
};

sim_bucket *sim_bucket_new(uint64_t seed); /* with the default settings, except that no segment is too small */
void sim_bucket_destroy(sim_bucket **bucket_p);

typedef struct sim_cold_result {
    Mesh__ColdReport sum; /* the numbers of all shards */
    char error[512], damaged[STORE_COLD_NAME_MAX + 1];
} sim_cold_result;

/* Runs a command on every shard, and waits for it. `segment` is "" except for COLD_DROP and its preview. */
sim_cold_result sim_cold_command(sim *s, Mesh__ColdOp op, const char *segment);
/* Has the current leaders offload the entries that are older than `ms`, and does not wait. */
void sim_cold_start_offload(sim *s, mesh_ms ms);
/* The next two need a cluster without faults, and do nothing if it has no bucket. */
void sim_cold_offload_all(sim *s);
void sim_cold_recall_all(sim *s); /* restarts the stores with cold.recall_all, and waits until no block is left */
size_t sim_cold_blocks(sim *s);   /* counts the blocks in the leaders' indexes */

#endif

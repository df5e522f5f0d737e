/* Calculates the nodes, machines, memory, disk and network that a workload needs. Performs no I/O. */
#ifndef SIZE_MODEL_H
#define SIZE_MODEL_H

#include "command/size/history.h"
#include "command/size/upkeep.h"

#define SIZE_DAY_S 86400.0
#define SIZE_MIB 1048576.0
#define SIZE_REGIONS 3
#define SIZE_TURN_US 750         /* the value of cluster.turn_us that a large plan assumes */
#define SIZE_VOLUME_IOPS 40000.0 /* a machine that needs more is assumed to need local SSDs */

/* The totals of all nodes of one role. */
typedef struct size_tier {
    double nodes, cores, memory_bytes, network_bytes_s;
    double frame_cores; /* the part of `cores` for size_plan.extra_frames, which ZeroMQ's I/O thread mostly handles */
    double purge_cores; /* the part of `cores` for size_plan.purge, which runs outside the event loop */
    double disk_reads;  /* per second */
    /* for_cpu is the number of nodes that the message rate requires. for_capacity is the number of edges or routers
     * that the connections require, or the number of shard leaders that the stored data requires. */
    double for_cpu, for_capacity;
} size_tier;

/* The continuous archive, just before its oldest base expires. */
typedef struct size_archive {
    double bases, log_days, bytes;
} size_archive;

typedef struct size_plan {
    double mean_rate, peak_rate, delivery_rate, sockets;
    size_history history;
    double replica_bytes, disk_bytes; /* disk space of one replica of one shard, and of all stores together */
    double index_bytes;               /* memory for the indexes and filters of all stores' tables */
    double extra_frames;              /* per second, beyond those of routers with one edge and one shard */
    size_archive archive;
    size_purge purge; /* of each store, with the period that the ceilings advise */
    size_tier tiers[SIZE_ROLES], total;
    size_tier standbys; /* the routers of the other regions, which `total` includes */
    double machines, for_cores, for_memory, for_disk;
    double for_iops;     /* 0 without a limit; no more than give each store its own machine */
    double machine_iops; /* that the busiest machine needs, so that its reads stay within the utilization */
    /* the most stores on one machine, and the least time to rebuild them all at once from other replicas */
    double machine_stores, rebuild_s;
    /* the number of machines if memory were no limit, and the memory that each of them then needs */
    double fewest_machines, machine_memory_bytes;
    /* visits per second at the peak, and the share of the data that is not in memory */
    double visit_rate, uncached;
    size_reads visit_reads; /* the mean of returning and new devices */
} size_plan;

/* Returns the cores that a node uses at this rate. CPU use is not proportional to the rate, because larger batches make
 * each message cheaper under load. The function therefore interpolates between the measured points. Beyond the last
 * point, it uses that point's cost per message. */
double size_model_cores(const size_role_costs *costs, double rate);
size_plan size_model_plan(const size_input *in, const size_costs *costs);
size_plan size_model_plan_without_cold(const size_input *in, const size_costs *costs);

#endif

/* Calculates the nodes, machines, memory, disk and network that a workload needs. Performs no I/O. */
#ifndef SIZE_MODEL_H
#define SIZE_MODEL_H

#include "command/size/costs.h"

#define SIZE_DAY_S 86400.0
/* The bytes of a message in cold storage, as measured by `make bench-cold`. */
#define SIZE_COLD_INDEX_BYTES 9.7    /* in each replica */
#define SIZE_COLD_MESSAGE_BYTES 76.5 /* in the cold store */
#define SIZE_COLD_BODY_BYTES 58.0    /* mean body of the measured messages */

/* The workload and the hardware. Counts are doubles because all arithmetic on them is approximate. */
typedef struct size_input {
    double users, messages;  /* daily users; messages that each sends per day */
    double peak;             /* the peak rate as a multiple of the mean rate */
    double online;           /* connections at the peak per 100 users */
    double recipients, body; /* mean number of recipients of a message; mean body size in bytes */
    double days;             /* length of the history */
    double cold_days;        /* age at which messages move to cold storage; 0 for never */
    double search_bytes;     /* of search index per message, whether that is local or cold */
    double rate, stored;     /* if not 0, these replace the peak rate and the number of stored messages */
    double replicas;
    double edges, routers, shards; /* if not 0, these replace the calculated counts */
    /* the percentage of CPU capacity and of each connection limit that may be in use at the peak */
    double utilization;
    double edge_sockets, router_sockets, shard_gb;
    double machine_cores, machine_memory_gb, machine_disk_gb;
    bool tls; /* the edges terminate TLS; needs costs with has_tls */
} size_input;

/* The totals of all nodes of one role. */
typedef struct size_tier {
    double nodes, cores, memory_bytes, network_bytes_s;
    /* for_cpu is the number of nodes that the message rate requires. for_capacity is the number of edges or routers
     * that the connections require, or the number of shard leaders that the stored data requires. */
    double for_cpu, for_capacity;
} size_tier;

typedef struct size_plan {
    double mean_rate, peak_rate, delivery_rate, sockets, stored;
    /* disk space: of one message, of one copy of all data, and of all replicas together */
    double message_bytes, copy_bytes, disk_bytes;
    /* cold storage: its share of the `stored` messages, and the space of one and of all of them there */
    double cold_stored, cold_message_bytes, cold_bytes;
    size_tier tiers[SIZE_ROLES], total;
    double machines, for_cores, for_memory, for_disk;
} size_plan;

/* Returns the cores that a node uses at this rate. CPU use is not proportional to the rate, because larger batches make
 * each message cheaper under load. The function therefore interpolates between the measured points. Beyond the last
 * point, it uses that point's cost per message. */
double size_model_cores(const size_role_costs *costs, double rate);
size_plan size_model_plan(const size_input *in, const size_costs *costs);
size_plan size_model_plan_without_cold(const size_input *in, const size_costs *costs);

#endif

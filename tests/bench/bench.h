/* Shared by all benchmarks: cluster management, metrics and result output. */
#ifndef TESTS_BENCH_H
#define TESTS_BENCH_H

#include <stdbool.h>
#include <sys/types.h>

#include "command/load/driver.h"
#include "mesh/base/id.h"

#define BENCH_NODES 16
/* Each round of a comparison measures both sides, so that changes in the host's speed affect both. */
#define BENCH_ROUNDS 3

typedef struct bench_options {
    const char *build; /* directory with the binaries */
    const char *dir;   /* parent directory for cluster data */
    double seconds;    /* duration of each round of the full_store benchmark */
    bool quick;
    bool json_clients;      /* WebSocket clients use JSON instead of protobuf */
    unsigned pairs, window; /* for the 1:1 saturation load */
    unsigned subscribers;   /* subscribers of the large channel; 0 for the default */
    uint64_t stored;        /* number of messages that the fill_store benchmark stores */
    const char *stored_dir; /* directory of the cluster that fill_store fills; kept after the run */
} bench_options;

/* ---- cluster.c ---- */

typedef struct cluster_plan {
    unsigned edges, routers, shards, replicas, push;
    uint16_t hook_port;   /* port of the event webhook on 127.0.0.1; 0 for none */
    const char *kept_dir; /* if set, the cluster is created or reopened there, and cluster_stop does not remove it */
} cluster_plan;

typedef struct cluster_node {
    char name[33], role[16];
    unsigned shard; /* stores only */
    pid_t pid;      /* 0 if the node is not running */
} cluster_node;

typedef struct cluster {
    const bench_options *options;
    char dir[64];
    uint16_t port;
    cluster_plan plan;
    mesh_buf token_key;
    cluster_node nodes[BENCH_NODES];
    unsigned n;
} cluster;

/* Creates keys and a config in a new directory and starts all nodes. Waits until a message has been delivered and the
 * cluster is healthy, or exits on failure. cluster_start uses two edges, one router and one store. */
void cluster_start(cluster *c, const bench_options *options);
void cluster_start_as(cluster *c, const bench_options *options, const cluster_plan *plan);
/* starts only the stores */
void cluster_start_stores(cluster *c, const bench_options *options, const cluster_plan *plan);
void cluster_stop(cluster *c); /* stops all nodes and removes the directory */
driver *cluster_driver(const cluster *c, const char *prefix, unsigned clients);
void cluster_kill(cluster *c, unsigned node); /* kill -9; waits for the process to exit */
void cluster_wipe(cluster *c, unsigned node); /* removes the directory of a stopped store */
void cluster_run(cluster *c, unsigned node);  /* starts a stopped node */
/* Suspends or resumes all nodes. Keep a pause well below LINK_DEAD_MS, or the nodes disconnect from each other. */
void cluster_pause(const cluster *c, bool paused);
/* Read and write a number in the file `name` in `kept_dir`, the directory of a cluster that is kept between runs. A
 * missing file reads as 0. */
uint64_t cluster_note_read(const char *kept_dir, const char *name);
void cluster_note_write(const char *kept_dir, const char *name, uint64_t value);

/* ---- cluster_stats.c ---- */

/* The functions below query the metrics of every node over node links, with the operator's key. A query takes under 0.1
 * s if all nodes are up, and about 2 s otherwise. */

/* Returns the index of the shard's leader, or BENCH_NODES if it has none. */
unsigned cluster_leader(const cluster *c, unsigned shard);

typedef struct cluster_progress { /* initialize with {0} */
    uint64_t commit[BENCH_NODES]; /* the leader's commit index at the previous health check, by shard */
} cluster_progress;

/* Returns true if the cluster matches its config (command/operator/view.h) and every store is up to date. A store is up
 * to date if it has the newest ring and has applied the log up to the commit index that the previous call saved in
 * `progress`. */
bool cluster_is_healthy(const cluster *c, cluster_progress *progress);

typedef struct cluster_store_counts {
    uint64_t messages, syncs, entries, acks, resent;
} cluster_store_counts;

/* Returns the counters of all shard leaders, summed. */
cluster_store_counts cluster_store_counted(const cluster *c);
uint64_t cluster_counted(const cluster *c, const char *metric); /* the sum over all nodes */
uint64_t cluster_elections(const cluster *c);                   /* number of elections won, over all shards */
uint64_t cluster_rss(const cluster *c, const char *role);       /* bytes, sum over the role's processes */
double cluster_cpu(const cluster *c, const char *role);         /* CPU seconds used so far */
double cluster_cpu_exact(const cluster *c, const char *role);   /* like cluster_cpu, but not rounded to clock ticks */

/* ---- result.c ---- */

/* Loads the results of earlier runs, so that running only some benchmarks keeps the results of the others. */
void result_load(const char *path);
/* Records one round of a result. Call it at most 64 times per name; the result's value is the median. */
void result_put(const char *name, double value, const char *unit);
void result_save(const char *path);
void result_command(const char *command);

/* ---- benchmarks ---- */

void figure_fill_store(const bench_options *options); /* run_full_store.c */
void figure_full_store(const bench_options *options);
void figure_pipelining(const bench_options *options); /* run_pairs.c */
void figure_fsyncs(const bench_options *options);
void figure_replicas(const bench_options *options);    /* run_replicas.c */
void figure_store_users(const bench_options *options); /* run_store.c */
void figure_leader_kill(const bench_options *options); /* run_kills.c */
void figure_router_kill(const bench_options *options);
void figure_overload(const bench_options *options);   /* run_overload.c */
void figure_storm(const bench_options *options);      /* run_storm.c */
void figure_presence(const bench_options *options);   /* run_presence.c */
void figure_push_sent(const bench_options *options);  /* run_push_node.c */
void figure_slots_move(const bench_options *options); /* run_slots.c */
void figure_slot_pause(const bench_options *options);
void figure_copy(const bench_options *options);    /* run_snapshot.c */
void figure_http(const bench_options *options);    /* run_http.c */
void figure_poll(const bench_options *options);    /* run_poll.c */
void figure_tls(const bench_options *options);     /* run_tls.c */
void figure_logins(const bench_options *options);  /* run_logins.c */
void figure_hooks(const bench_options *options);   /* run_webhooks.c */
void figure_channel(const bench_options *options); /* run_channel.c */
void channel_cost(const bench_options *options);   /* run_channel_cost.c */

/* Stores at least `messages` new 1:1 messages (run_store.c). All nodes other than the stores must be stopped. */
void store_alone_fill(const cluster *c, uint64_t messages);
/* Like store_alone_fill, but stores the messages in one slot of shard 0. The cluster must have two shards, and its
 * router must be stopped. */
void store_alone_fill_slot(const cluster *c, mesh_slot slot, uint64_t messages);

#endif

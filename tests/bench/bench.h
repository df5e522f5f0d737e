/* tests/bench/bench.h: what the figures share: a cluster to measure, and where results go. */
#ifndef TESTS_BENCH_H
#define TESTS_BENCH_H

#include <stdbool.h>
#include <sys/types.h>

#include "tests/bench/driver.h"

#define BENCH_NODES 16

typedef struct bench_options {
    const char *build; /* directory of the programs */
    const char *dir;   /* clusters are made in here */
    double seconds;    /* of the sustained run */
    bool quick;
    unsigned pairs, window; /* of 1:1 at saturation */
    const char *command;    /* that was given, for the results */
} bench_options;

/* ---- cluster.c ---- */

typedef struct cluster_plan {
    unsigned edges, routers, shards, replicas, push;
    uint16_t hook_port;   /* the app's backend is told of messages at this port of 127.0.0.1; 0: there is none */
    uint16_t before_port; /* it is asked before each message there; 0: there is none. Not both */
    bool api_key;         /* api.key in the cluster's directory is one, for the rights send and as */
} cluster_plan;

typedef struct cluster_node {
    char name[33], role[16];
    unsigned shard; /* of a store */
    pid_t pid;      /* 0: it does not run */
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

/* Make keys and config in a fresh directory, start every node, wait for a real message, and until the cluster is whole.
 * Exits when that fails. cluster_start: with one router and one store. */
void cluster_start(cluster *c, const bench_options *options, unsigned edges);
void cluster_start_as(cluster *c, const bench_options *options, const cluster_plan *plan);
void cluster_start_stores(cluster *c, const bench_options *options, const cluster_plan *plan); /* and nothing else */
void cluster_stop(cluster *c); /* SIGTERM, wait, remove the directory */
driver *cluster_driver(const cluster *c, const char *prefix, unsigned clients);
void cluster_kill(cluster *c, unsigned node); /* kill -9; it is gone when this returns */
void cluster_wipe(cluster *c, unsigned node); /* remove a store's directory; it must not run */
void cluster_run(cluster *c, unsigned node);  /* start one that does not run */

/* ---- cluster_stats.c ---- */

/* Each of these asks every node for its metrics, over node links with the operator's key: within a tenth of a second
 * when all are up, and about two where one is not. */

/* The node that leads a shard; BENCH_NODES: nobody says so. */
unsigned cluster_leader(const cluster *c, unsigned shard);

typedef struct cluster_progress { /* {0} at first */
    uint64_t commit[BENCH_NODES]; /* by shard: the leader's, at the last look */
} cluster_progress;

/* One look: is all as the config says (command/operator/view.h), has every store applied what its leader had committed
 * at the look before, and does it know the newest ring? */
bool cluster_is_whole(const cluster *c, cluster_progress *progress);

typedef struct cluster_store_counts {
    uint64_t messages, rows, row_bytes, syncs, entries, appends, append_dups, left, acks, trimmed, resent;
} cluster_store_counts;

/* What the leaders of all shards have counted, summed. */
cluster_store_counts cluster_store_counted(const cluster *c);
uint64_t cluster_counted(const cluster *c, const char *metric); /* the sum over all nodes */
void cluster_print_stores(const cluster *c);              /* log entries, batches and syncs of each, since its start */
uint64_t cluster_reigns(const cluster *c);                /* times that a store became leader, of all shards */
uint64_t cluster_rss(const cluster *c, const char *role); /* bytes, sum over the role's processes */
double cluster_cpu(const cluster *c, const char *role);   /* seconds of CPU so far */

/* ---- cluster_threads.c ---- */

typedef enum cluster_thread {
    CLUSTER_LOOP, /* of the role */
    CLUSTER_ZMQ,
    CLUSTER_OTHER, /* a store's writer, and LevelDB's own */
    CLUSTER_THREADS
} cluster_thread;

typedef struct cluster_threads {
    double cpu[CLUSTER_THREADS];      /* seconds so far */
    double switches[CLUSTER_THREADS]; /* times that a thread went to sleep and was woken */
} cluster_threads;

cluster_threads cluster_threads_counted(const cluster *c, const char *role); /* sum over the role's processes */

/* ---- result.c ---- */

void result_load(const char *path); /* what an earlier run wrote is kept for figures that are not measured now */
void result_put(const char *name, double value, const char *unit);
void result_save(const char *path);
double result_median(const double *values, size_t n); /* at most 16 */
void result_command(const char *command);

/* ---- the figures ---- */

void figure_one_to_one(const bench_options *options); /* run_pairs.c */
void figure_latency(const bench_options *options);
void figure_ratio(const bench_options *options);
void figure_fsyncs(const bench_options *options);
void figure_idle(const bench_options *options);     /* run_many.c */
void figure_receipts(const bench_options *options); /* run_receipts.c */
void figure_group_receipts(const bench_options *options);
void figure_storm(const bench_options *options);
void figure_group(const bench_options *options);
void figure_paced(const bench_options *options);    /* run_paced.c */
void figure_replicas(const bench_options *options); /* run_replicas.c */
void figure_cross_shard(const bench_options *options);
void figure_store_alone(const bench_options *options); /* run_store.c */
void figure_leader_kill(const bench_options *options); /* run_kills.c */
void figure_router_kill(const bench_options *options);
void figure_overload(const bench_options *options); /* run_overload.c */
void figure_typing(const bench_options *options);   /* run_typing.c */
void figure_presence(const bench_options *options); /* run_presence.c */
void figure_push_p99(const bench_options *options); /* run_push.c */
void figure_push_asleep(const bench_options *options);
void figure_push_sent(const bench_options *options);   /* run_push_node.c */
void figure_push_outage(const bench_options *options); /* run_outage.c */
void figure_slots_move(const bench_options *options);  /* run_slots.c */
void figure_copy(const bench_options *options);        /* run_snapshot.c */
void figure_http(const bench_options *options);        /* run_http.c */
void figure_poll(const bench_options *options);        /* run_poll.c */
void figure_tls(const bench_options *options);         /* run_tls.c */
void figure_logins(const bench_options *options);      /* run_logins.c */
void figure_hooks(const bench_options *options);       /* run_webhooks.c */
void figure_before(const bench_options *options);      /* run_moderation.c */

#endif

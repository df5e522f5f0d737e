/* Measures two costs against one unreplicated shard: that of three replicas, and that of delivery when a chat and an
 * inbox are on different shards. */
#include <stdio.h>

#include "tests/bench/bench.h"
#include "tests/bench/load.h"

#define PACED_PER_S 500

typedef struct measured {
    double rate, p50;
} measured;

static void put(const char *cluster_name, const char *suffix, double value, const char *unit)
{
    char name[64];
    (void)snprintf(name, sizeof name, "%s_%s", cluster_name, suffix);
    result_put(name, value, unit);
}

/* Starts a cluster, and measures it while no other cluster runs. `name` is the prefix of its results. */
static measured measure(const bench_options *options, const char *name, unsigned shards, unsigned replicas)
{
    cluster c;
    load l;
    double seconds = options->quick ? 4 : 15;
    cluster_start_as(&c, options, &(cluster_plan){ .edges = 2, .routers = 1, .shards = shards, .replicas = replicas });
    driver *d = load_driver(&c, "p", options->pairs);
    load_init(&l, d, options->pairs, options->window);
    load_warm_up(&l, 2);
    cluster_store_counts before = cluster_store_counted(&c);
    double cpu[3] = { cluster_cpu(&c, "edge"), cluster_cpu(&c, "router"), cluster_cpu(&c, "store") };
    double rate = load_rate(&l, seconds);
    cpu[0] = cluster_cpu(&c, "edge") - cpu[0];
    cpu[1] = cluster_cpu(&c, "router") - cpu[1];
    cpu[2] = cluster_cpu(&c, "store") - cpu[2];
    load_settle(&l);
    cluster_store_counts after = cluster_store_counted(&c);
    l.window = 0;
    l.per_s = PACED_PER_S;
    load_run(&l, 1);
    load_settle(&l);
    load_take_latency(&l, (size_t)(seconds * PACED_PER_S * 2));
    load_run(&l, seconds);
    load_settle(&l);
    measured m = { rate, load_latency(&l, 50) };
    put(name, "throughput", m.rate, "messages/s");
    put(name, "latency_p50", m.p50, "ms");
    put(name, "latency_p99", load_latency(&l, 99), "ms");
    printf("    %.1f messages per log entry; cores used: edges %.2f router %.2f stores %.2f\n",
           (double)(after.messages - before.messages) / (double)(after.entries - before.entries), cpu[0] / seconds,
           cpu[1] / seconds, cpu[2] / seconds);
    load_fini(&l);
    driver_destroy(&d);
    cluster_stop(&c);
    return m;
}

static void compare(const bench_options *options, const char *name, unsigned shards, unsigned replicas, measured one)
{
    measured m = measure(options, name, shards, replicas);
    put(name, "of_one", m.rate / one.rate, "ratio");
    put(name, "latency_of_one", m.p50 / one.p50, "ratio");
}

void figure_replicas(const bench_options *options)
{
    for (int i = 0; i < BENCH_ROUNDS; i++) {
        measured one = measure(options, "one_replica", 1, 1);
        compare(options, "three_replicas", 1, 3, one);
        /* Chats and users are placed by hash, so only a quarter of the chats are on the same shard as both inboxes. */
        compare(options, "cross_shard", 2, 1, one);
    }
}

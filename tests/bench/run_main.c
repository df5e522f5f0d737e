/* The main benchmarks, whose results `make bench-compare` compares between commits (scripts/bench/compare.mjs). Their
 * loads are fixed and ignore --pairs and --window; --seconds sets the duration. These benchmarks must also work with
 * the binaries of older commits. */
#include <stdio.h>

#include "mesh/clock.h"
#include "tests/bench/bench.h"
#include "tests/bench/load.h"

#define PAIRS 100
#define WINDOW 4
#define WARM_S 1
#define PACED_PER_S 1000
#define IDLE_CLIENTS 10000
#define IDLE_WARM 200      /* clients connected before the first memory sample, to exclude one-time allocations */
#define HEARTBEAT_MS 30000 /* the default of edge.heartbeat_ms */

static double all_cpu(const cluster *c)
{
    return cluster_cpu_exact(c, "edge") + cluster_cpu_exact(c, "router") + cluster_cpu_exact(c, "store");
}

static double all_rss(const cluster *c)
{
    return (double)(cluster_rss(c, "edge") + cluster_rss(c, "router") + cluster_rss(c, "store"));
}

static void saturate(const bench_options *options, const cluster_plan *plan, const char *rate_name,
                     const char *cpu_name)
{
    cluster c;
    load l;
    cluster_start_as(&c, options, plan);
    driver *d = load_driver(&c, "p", PAIRS);
    load_init(&l, d, PAIRS, WINDOW);
    load_warm_up(&l, WARM_S);
    double cpu = all_cpu(&c);
    uint64_t arrived = l.arrived;
    result_put(rate_name, load_rate(&l, options->main_seconds), "messages/s");
    result_put(cpu_name, (all_cpu(&c) - cpu) * 1e6 / (double)(l.arrived - arrived), "us/message");
    load_settle(&l);
    load_fini(&l);
    driver_destroy(&d);
    cluster_stop(&c);
}

void figure_main_direct(const bench_options *options)
{
    static const cluster_plan plan = { .edges = 2, .routers = 1, .shards = 1, .replicas = 1 };
    saturate(options, &plan, "main_direct", "main_direct_cpu");
}

void figure_main_cluster(const bench_options *options)
{
    static const cluster_plan plan = { .edges = 2, .routers = 2, .shards = 2, .replicas = 3 };
    saturate(options, &plan, "main_cluster", "main_cluster_cpu");
}

void figure_main_group(const bench_options *options)
{
    result_put("main_group", group_delivery_rate(options, options->main_seconds), "deliveries/s");
}

void figure_main_paced(const bench_options *options)
{
    cluster c;
    load l;
    cluster_start(&c, options, 2);
    driver *d = load_driver(&c, "p", PAIRS);
    load_init(&l, d, PAIRS, 0);
    /* Warm up at the fixed rate too. In a warm-up at full speed, a faster build would store more messages, and would
     * start the measurement with more rows to flush. */
    l.per_s = PACED_PER_S;
    load_run(&l, WARM_S);
    load_settle(&l);
    load_take_latency(&l, (size_t)(options->main_seconds * PACED_PER_S * 2));
    double cpu = all_cpu(&c);
    uint64_t begin = mesh_clock_us();
    load_run(&l, options->main_seconds);
    result_put("main_paced_cpu", (all_cpu(&c) - cpu) * 1e6 / (double)(mesh_clock_us() - begin), "cores");
    load_settle(&l);
    result_put("main_paced_p50", load_latency(&l, 50), "ms");
    result_put("main_paced_p99", load_latency(&l, 99), "ms");
    result_put("main_paced_max", load_latency(&l, 100), "ms");
    load_fini(&l);
    driver_destroy(&d);
    cluster_stop(&c);
}

void figure_main_idle(const bench_options *options)
{
    unsigned n = options->quick ? IDLE_CLIENTS / 10 : IDLE_CLIENTS;
    cluster c;
    cluster_start(&c, options, 2);
    driver *d = cluster_driver(&c, "i", n);
    driver_connect(d, 0, IDLE_WARM);
    double before = all_rss(&c);
    driver_connect(d, IDLE_WARM, n);
    driver_rest(d, options->main_seconds, HEARTBEAT_MS);
    result_put("main_idle", (all_rss(&c) - before) / (n - IDLE_WARM), "bytes/connection");
    driver_destroy(&d);
    cluster_stop(&c);
}

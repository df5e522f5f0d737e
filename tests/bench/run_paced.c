/* Cost per message under light load: 1,000 messages per second, sent one at a time. */
#include <stdio.h>

#include "tests/bench/bench.h"
#include "tests/bench/load.h"

#define PAIRS 100
#define PER_S 1000

static const char *const roles[3] = { "edge", "router", "store" };

typedef struct counted {
    cluster_threads of[3]; /* by role */
} counted;

static counted count(const cluster *c)
{
    counted now;
    for (int i = 0; i < 3; i++) {
        now.of[i] = cluster_threads_counted(c, roles[i]);
    }
    return now;
}

/* Prints the cost of each kind of thread. Returns the totals: CPU seconds per 1,000 messages in *cpu_p, and voluntary
 * context switches per message in *switches_p. */
static void compare(const counted *before, const counted *after, double n, double *cpu_p, double *switches_p)
{
    static const char *const threads[CLUSTER_THREADS] = { "loop", "ZeroMQ", "others" };
    *cpu_p = *switches_p = 0;
    for (int i = 0; i < 3; i++) {
        printf("    %-6s", roles[i]);
        for (int k = 0; k < CLUSTER_THREADS; k++) {
            double cpu = (after->of[i].cpu[k] - before->of[i].cpu[k]) * 1000 / n;
            double switches = (after->of[i].switches[k] - before->of[i].switches[k]) / n;
            printf("  %s %.3f s, %.1f sleeps", threads[k], cpu, switches);
            *cpu_p += cpu;
            *switches_p += switches;
        }
        printf("\n");
    }
}

static void put(const char *plan, const char *what, double value, const char *unit)
{
    char name[64];
    (void)snprintf(name, sizeof name, "paced_%s_%s", plan, what);
    result_put(name, value, unit);
}

static void put_latencies(const char *name, load *l)
{
    put(name, "ack_p50", load_answer_latency(l, 50), "ms");
    put(name, "ack_p99", load_answer_latency(l, 99), "ms");
    put(name, "delivery_p50", load_latency(l, 50), "ms");
    put(name, "delivery_p99", load_latency(l, 99), "ms");
}

static void measure(const bench_options *options, const cluster_plan *plan, const char *name)
{
    cluster c;
    load l;
    double seconds = options->quick ? 5 : 30, cpu, switches;
    cluster_start_as(&c, options, plan);
    driver *d = load_driver(&c, "p", PAIRS);
    load_init(&l, d, PAIRS, 0);
    load_warm_up(&l, 1);
    l.per_s = PER_S;
    load_run(&l, 2);
    cluster_store_counts stored = cluster_store_counted(&c);
    load_take_latency(&l, (size_t)(seconds * PER_S * 2));
    uint64_t arrived = l.arrived;
    counted before = count(&c);
    load_run(&l, seconds);
    counted after = count(&c);
    double n = (double)(l.arrived - arrived);
    load_settle(&l);
    cluster_store_counts now = cluster_store_counted(&c);
    compare(&before, &after, n, &cpu, &switches);
    printf("    leader: %.2f fsyncs, %.2f log entries, %.2f cursor moves per message\n",
           (double)(now.syncs - stored.syncs) / n, (double)(now.entries - stored.entries) / n,
           (double)(now.acks - stored.acks) / n);
    put(name, "cpu", cpu, "CPU s/1,000 messages");
    put(name, "sleeps", switches, "/message");
    put_latencies(name, &l);
    load_fini(&l);
    driver_destroy(&d);
    cluster_stop(&c);
}

void figure_paced(const bench_options *options)
{
    static const cluster_plan one = { .edges = 2, .routers = 1, .shards = 1, .replicas = 1 };
    static const cluster_plan three = { .edges = 2, .routers = 2, .shards = 1, .replicas = 3 };
    measure(options, &one, "one");
    measure(options, &three, "three");
}

/* 1:1 benchmarks: throughput at saturation, the effect of pipelining, and messages per fsync. */
#include <stdio.h>
#include <time.h>

#include "mesh/clock.h"
#include "tests/bench/bench.h"
#include "tests/bench/load.h"

#define LATENCIES 1000000

static const char *const roles[3] = { "edge", "router", "store" };

static void take_cpu(const cluster *c, double cpu[4])
{
    for (int i = 0; i < 3; i++) {
        cpu[i] = cluster_cpu(c, roles[i]);
    }
    cpu[3] = (double)clock() / CLOCKS_PER_SEC;
}

static void print_cpu(const cluster *c, const double before[4], double seconds, double rate)
{
    double now[4];
    take_cpu(c, now);
    printf("    CPU of the nodes: %.1f us/message\n",
           (now[0] + now[1] + now[2] - before[0] - before[1] - before[2]) * 1e6 / (rate * seconds));
    printf("    cores used: edges %.2f router %.2f store %.2f driver %.2f\n", (now[0] - before[0]) / seconds,
           (now[1] - before[1]) / seconds, (now[2] - before[2]) / seconds, (now[3] - before[3]) / seconds);
}

void figure_one_to_one(const bench_options *options)
{
    cluster c;
    load l;
    cluster_start(&c, options, 2);
    driver *d = load_driver(&c, "p", options->pairs);
    load_init(&l, d, options->pairs, options->window);
    load_warm_up(&l, 2);
    cluster_store_counts before = cluster_store_counted(&c);
    double cpu[4];
    take_cpu(&c, cpu);
    uint64_t acks = driver_counted(d)->acks;
    double seconds = options->seconds;
    load_take_latency(&l, LATENCIES);
    double rate = load_rate(&l, seconds);
    double pause = (double)l.longest_us / 1e3;
    print_cpu(&c, cpu, seconds, rate);
    load_settle(&l);
    cluster_store_counts after = cluster_store_counted(&c);
    double n = (double)(after.messages - before.messages);
    result_put("one_to_one_throughput", rate, "messages/s");
    result_put("one_to_one_longest_pause", pause, "ms");
    double trimmed = (double)(after.trimmed - before.trimmed);
    result_put("one_to_one_rows", ((double)(after.rows - before.rows) - trimmed) / n, "rows/message");
    result_put("one_to_one_rows_trimmed", trimmed / n, "rows deleted/message");
    result_put("one_to_one_row_bytes", (double)(after.row_bytes - before.row_bytes) / n, "bytes/message");
    result_put("one_to_one_messages_per_fsync", n / (double)(after.syncs - before.syncs), "messages");
    printf("    ack p50 %.1f p99 %.1f ms, delivery p50 %.1f p99 %.1f ms, %.1f%% of the appends repeated\n",
           load_answer_latency(&l, 50), load_answer_latency(&l, 99), load_latency(&l, 50), load_latency(&l, 99),
           (double)(after.append_dups - before.append_dups) * 100 / n);
    printf("    %.0f messages, per 100: %.1f client acks, %.1f cursor moves, %.2f log entries, %.2f redeliveries\n", n,
           (double)(driver_counted(d)->acks - acks) * 100 / n, (double)(after.acks - before.acks) * 100 / n,
           (double)(after.entries - before.entries) * 100 / n, (double)(after.resent - before.resent) * 100 / n);
    load_fini(&l);
    driver_destroy(&d);
    cluster_stop(&c);
}

/* Returns the throughput with `window` messages in flight per sender. */
static double rate_with_window(load *l, unsigned window, double seconds)
{
    l->window = window;
    load_warm_up(l, 0.5);
    double rate = load_rate(l, seconds);
    load_settle(l);
    return rate;
}

void figure_pipelining(const bench_options *options)
{
    cluster c;
    load l;
    double seconds = options->quick ? 2 : 10;
    cluster_start(&c, options, 2);
    driver *d = load_driver(&c, "p", options->pairs);
    load_init(&l, d, options->pairs, 1);
    for (int i = 0; i < BENCH_ROUNDS; i++) {
        double one = rate_with_window(&l, 1, seconds);
        result_put("pipelining_16_of_1", rate_with_window(&l, 16, seconds) / one, "ratio");
    }
    load_fini(&l);
    driver_destroy(&d);
    cluster_stop(&c);
}

void figure_fsyncs(const bench_options *options)
{
    static const unsigned senders[] = { 1, 100, 1000 };
    cluster c;
    cluster_start(&c, options, 2);
    for (size_t i = 0; i < sizeof senders / sizeof *senders; i++) {
        char prefix[16], name[64];
        load l;
        (void)snprintf(prefix, sizeof prefix, "s%zu-", i);
        driver *d = load_driver(&c, prefix, senders[i]);
        load_init(&l, d, senders[i], 1);
        l.by_answer = true;
        load_warm_up(&l, 1);
        cluster_store_counts before = cluster_store_counted(&c);
        double rate = load_rate(&l, options->quick ? 3 : 10);
        load_settle(&l);
        cluster_store_counts after = cluster_store_counted(&c);
        (void)snprintf(name, sizeof name, "messages_per_fsync_%u_senders", senders[i]);
        result_put(name, (double)(after.messages - before.messages) / (double)(after.syncs - before.syncs), "messages");
        printf("    %.0f messages/s\n", rate);
        load_fini(&l);
        driver_destroy(&d);
    }
    cluster_stop(&c);
}

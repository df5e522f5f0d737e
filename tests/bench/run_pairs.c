/* 1:1 benchmarks: the effect of pipelining, and messages per fsync. */
#include <stdio.h>

#include "tests/bench/bench.h"
#include "tests/bench/load.h"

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
    cluster_start(&c, options);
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

static double messages_per_fsync(const cluster *c, load *l, double seconds)
{
    cluster_store_counts before = cluster_store_counted(c);
    load_run(l, seconds);
    load_settle(l);
    cluster_store_counts after = cluster_store_counted(c);
    return (double)(after.messages - before.messages) / (double)(after.syncs - before.syncs);
}

void figure_fsyncs(const bench_options *options)
{
    static const unsigned senders[] = { 1, 100, 1000 };
    cluster c;
    cluster_start(&c, options);
    for (size_t i = 0; i < sizeof senders / sizeof *senders; i++) {
        char prefix[16], name[64];
        load l;
        (void)snprintf(prefix, sizeof prefix, "s%zu-", i);
        driver *d = load_driver(&c, prefix, senders[i]);
        load_init(&l, d, senders[i], 1);
        l.by_answer = true;
        load_warm_up(&l, 1);
        (void)snprintf(name, sizeof name, "messages_per_fsync_%u_senders", senders[i]);
        for (int round = 0; round < BENCH_ROUNDS; round++) {
            result_put(name, messages_per_fsync(&c, &l, options->quick ? 2 : 10), "messages");
        }
        load_fini(&l);
        driver_destroy(&d);
    }
    cluster_stop(&c);
}

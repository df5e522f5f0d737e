/* Webhooks for every message: the events per second that the backend receives, and the effect of an unresponsive
 * backend on message latency. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "mesh/clock.h"
#include "tests/bench/backend.h"
#include "tests/bench/load.h"

#define ROUNDS 3
#define PAIRS 100
#define PER_S 300       /* messages per second while latency is measured */
#define PER_S_QUICK 100 /* PER_S for quick runs; low enough for a busy machine */
#define HEARTBEAT_MS 5000
#define BEHIND_S 120 /* time limit for the backend to catch up */

typedef struct stage {
    cluster c;
    driver *d;
    load l;
} stage;

/* Starts a cluster whose webhook calls the backend on `port`, or a cluster without a webhook if `port` is 0. */
static void start(stage *s, const bench_options *options, uint16_t port)
{
    cluster_start_as(
        &s->c, options,
        &(cluster_plan){ .edges = 2, .routers = 1, .shards = 1, .replicas = 1, .push = 1, .hook_port = port });
    s->d = cluster_driver(&s->c, "h", 2 * PAIRS);
    driver_connect(s->d, 0, 2 * PAIRS);
    load_init(&s->l, s->d, PAIRS, 1);
    s->l.by_answer = true;
    load_warm_up(&s->l, 1);
}

static void stop(stage *s)
{
    load_fini(&s->l);
    driver_destroy(&s->d);
    cluster_stop(&s->c);
}

/* Measures the event rate while users send at saturation. */
static void take_events(const bench_options *options)
{
    backend b;
    stage s;
    double seconds = options->quick ? 6 : 30;
    backend_start(&b, false);
    start(&s, options, b.port);
    uint64_t events = atomic_load(&b.events), calls = atomic_load(&b.calls), begin = mesh_clock_us();
    double messages = load_rate(&s.l, seconds);
    double took = (double)(mesh_clock_us() - begin) / 1e6;
    events = atomic_load(&b.events) - events;
    calls = atomic_load(&b.calls) - calls;
    load_settle(&s.l);
    uint64_t behind = s.l.arrived - atomic_load(&b.events);
    begin = mesh_clock_us();
    while (atomic_load(&b.events) < s.l.arrived && mesh_clock_us() - begin < BEHIND_S * UINT64_C(1000000)) {
        driver_rest(s.d, 0.1, HEARTBEAT_MS);
    }
    double rest = (double)(mesh_clock_us() - begin) / 1e6;
    if (atomic_load(&b.events) < s.l.arrived) {
        fprintf(stderr, "bench: the backend has %" PRIuFAST64 " of %" PRIu64 " messages\n", atomic_load(&b.events),
                s.l.arrived);
        exit(1);
    }
    result_put("hooks_events", (double)events / took, "events/s at saturation");
    result_put("hooks_events_of_messages", (double)events / took / messages, "of the message rate");
    printf("    %.1f events per call; the remaining %" PRIu64 " within %.1f s\n",
           (double)events / (double)(calls > 0 ? calls : 1), behind, rest);
    stop(&s);
    backend_stop(&b);
}

/* Returns the p99 delivery latency in ms. */
static double measure(stage *s, double per_s, double seconds)
{
    s->l.window = 0;
    s->l.per_s = per_s;
    load_run(&s->l, 1);
    load_take_latency(&s->l, (size_t)(seconds * per_s * 1.2));
    load_run(&s->l, seconds);
    load_settle(&s->l);
    return load_latency(&s->l, 99);
}

/* Compares the latency of two clusters: the first has no webhook, and the second has a webhook backend that never
 * responds. Each cluster idles while the other is measured. */
static void take_p99(const bench_options *options)
{
    backend b;
    stage none, dead;
    double seconds = options->quick ? 8 : 30, per_s = options->quick ? PER_S_QUICK : PER_S;
    double without[ROUNDS], with[ROUNDS], ratio[ROUNDS];
    backend_start(&b, true);
    start(&none, options, 0);
    start(&dead, options, b.port);
    for (int i = 0; i < ROUNDS; i++) {
        without[i] = measure(&none, per_s, seconds);
        with[i] = measure(&dead, per_s, seconds);
        ratio[i] = with[i] / without[i];
    }
    result_put("hooks_p99_none", result_median(without, ROUNDS), "ms delivery latency, without a webhook");
    result_put("hooks_p99_dead", result_median(with, ROUNDS), "ms, with an unresponsive backend");
    result_put("hooks_p99_dead_of_none", result_median(ratio, ROUNDS), "ratio");
    stop(&dead);
    stop(&none);
    backend_stop(&b);
}

void figure_hooks(const bench_options *options)
{
    take_events(options);
    take_p99(options);
}

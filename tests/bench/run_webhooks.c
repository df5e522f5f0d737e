/* Webhooks for every message: the events per second that the backend receives while users send at saturation. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "mesh/base/clock.h"
#include "tests/bench/backend.h"
#include "tests/bench/load.h"

#define PAIRS 100
#define HEARTBEAT_MS 5000
#define BEHIND_S 120 /* time limit for the backend to catch up */

static void measure(const bench_options *options)
{
    backend b;
    cluster c;
    load l;
    double seconds = options->quick ? 6 : 30;
    backend_start(&b);
    cluster_start_as(
        &c, options,
        &(cluster_plan){ .edges = 2, .routers = 1, .shards = 1, .replicas = 1, .push = 1, .hook_port = b.port });
    driver *d = load_driver(&c, "h", PAIRS);
    load_init(&l, d, PAIRS, 1);
    l.by_answer = true;
    load_warm_up(&l, 1);
    uint64_t events = atomic_load(&b.events), calls = atomic_load(&b.calls), begin = mesh_clock_us();
    double messages = load_rate(&l, seconds);
    double took = (double)(mesh_clock_us() - begin) / 1e6;
    events = atomic_load(&b.events) - events;
    calls = atomic_load(&b.calls) - calls;
    load_settle(&l);
    uint64_t behind = l.arrived - atomic_load(&b.events);
    begin = mesh_clock_us();
    while (atomic_load(&b.events) < l.arrived && mesh_clock_us() - begin < BEHIND_S * UINT64_C(1000000)) {
        driver_rest(d, 0.1, HEARTBEAT_MS);
    }
    double rest = (double)(mesh_clock_us() - begin) / 1e6;
    if (atomic_load(&b.events) < l.arrived) {
        fprintf(stderr, "bench: the backend has %" PRIuFAST64 " of %" PRIu64 " messages\n", atomic_load(&b.events),
                l.arrived);
        exit(1);
    }
    result_put("hooks_events", (double)events / took, "events/s at saturation");
    result_put("hooks_messages", messages, "messages/s during that time");
    printf("    %.1f events per call; the remaining %" PRIu64 " within %.1f s\n",
           (double)events / (double)(calls > 0 ? calls : 1), behind, rest);
    load_fini(&l);
    driver_destroy(&d);
    cluster_stop(&c);
    backend_stop(&b);
}

void figure_hooks(const bench_options *options)
{
    for (int i = 0; i < BENCH_ROUNDS; i++) {
        measure(options);
    }
}

/* Live delivery in one large channel: the latency of a post, and the deliveries per second. */
#include <stdio.h>

#include "mesh/base/clock.h"
#include "tests/bench/audience.h"

#define FLOOD_WINDOW 64 /* posts in flight; the same as in the workload of a group of 100 */

static void measure_latency(audience *a, unsigned posts)
{
    a->latency = (load_histogram){ 0 };
    audience_post(a, posts, 1);
    result_put("channel_latency_p50", (double)load_histogram_quantile(&a->latency, 0.5) / 1e3, "ms to a viewer");
    result_put("channel_latency_p99", (double)load_histogram_quantile(&a->latency, 0.99) / 1e3, "ms to a viewer");
}

static void measure_large_channel(const bench_options *options)
{
    bool quick = options->quick;
    unsigned size = options->subscribers > 0 ? options->subscribers : quick ? 10000 : 100000;
    unsigned viewers = (size + 19) / 20;
    cluster c;
    audience a;
    cluster_start(&c, options);
    uint64_t begin = mesh_clock_us();
    audience_open(&a, &c, "v", true, size, viewers);
    audience_settle(&a);
    printf("    added %u subscribers in %.1f s; %u watch\n", size, (double)(mesh_clock_us() - begin) / 1e6, viewers);
    audience_watch(&a, viewers);
    audience_post(&a, 1, 1); /* only the first post notifies all subscribers */
    for (int i = 0; i < BENCH_ROUNDS; i++) {
        audience_settle(&a);
        measure_latency(&a, quick ? 2 : 8);
        result_put("channel_deliveries", audience_flood(&a, FLOOD_WINDOW, quick ? 1 : 3), "deliveries/s");
    }
    audience_close(&a);
    cluster_stop(&c);
}

void figure_channel(const bench_options *options)
{
    measure_large_channel(options);
    channel_cost(options);
}

/* Benchmarks of one large channel (docs/operations/performance.md). All parts use the same cluster. */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/clock.h"
#include "mesh/num.h"
#include "tests/bench/audience.h"
#include "tests/bench/load.h"

#define PARTS "pass,latency,cpu,deliveries,memory,cost"
#define SMALL_CHANNEL 1000
#define DIRECT_PER_S 1000 /* 1:1 messages */
#define DIRECT_PAIRS 100
#define DIRECT_SAMPLES 1000000
#define PASS_TIMEOUT_S 900
#define FLOOD_WINDOW 64 /* posts in flight; the same as in the benchmark of a group of 100 */
#define CPU_POSTS_PER_S 10
#define GROWTH 10 /* the memory part multiplies the subscribers by this factor */
#define MIB (1024.0 * 1024)

static bool wants(const bench_options *options, const char *part)
{
    return options->parts == NULL || strstr(options->parts, part) != NULL;
}

/* ---- the notification pass ---- */

typedef struct pass {
    audience *a;
    uint64_t notices; /* the pass is complete when the store's count of sent notices reaches this value */
    atomic_bool over;
} pass;

static bool is_over(void *arg)
{
    return atomic_load(&((pass *)arg)->over);
}

/* The viewers have their own thread, so that they do not delay the 1:1 clients. */
static void *listen_to_channel(void *arg)
{
    audience_listen(((pass *)arg)->a, PASS_TIMEOUT_S);
    return NULL;
}

static void *post_and_await_pass(void *arg)
{
    pass *p = arg;
    audience_post(p->a, 1, 1);
    while (!atomic_load(&p->a->stop) && cluster_counted(p->a->c, "parley_store_channel_notices_total") < p->notices) {
        audience_listen(p->a, 2);
    }
    atomic_store(&p->over, true);
    return NULL;
}

typedef struct phase {
    double seconds, store_cpu;
} phase;

/* Runs the 1:1 load while the function `beside` runs in a second thread. */
static phase run_phase(load *l, pass *p, void *(*beside)(void *arg), double seconds)
{
    pthread_t thread;
    uint64_t begin = mesh_clock_us();
    double cpu = cluster_cpu_exact(p->a->c, "store");
    atomic_store(&p->over, false);
    if (pthread_create(&thread, NULL, beside, p) != 0) {
        fprintf(stderr, "bench: cannot start a thread\n");
        exit(1);
    }
    load_run(l, seconds);
    load_settle(l);
    phase result = { (double)(mesh_clock_us() - begin) / 1e6, cluster_cpu_exact(p->a->c, "store") - cpu };
    atomic_store(&p->a->stop, true);
    pthread_join(thread, NULL);
    atomic_store(&p->a->stop, false);
    return result;
}

/* Measures a notification pass. Call it before anything else posts to the channel. A subscriber gets no second notice
 * until they read the channel, so only the first post notifies all subscribers. */
static void measure_pass(audience *a, double baseline_s)
{
    pass p = { .a = a, .notices = cluster_counted(a->c, "parley_store_channel_notices_total") + a->size };
    driver *d = load_driver(a->c, "p", DIRECT_PAIRS);
    load l;
    load_init(&l, d, DIRECT_PAIRS, 0);
    load_warm_up(&l, 0.2);
    audience_settle(a);
    l.per_s = DIRECT_PER_S;
    l.done = is_over;
    l.done_arg = &p;
    load_take_latency(&l, DIRECT_SAMPLES);
    phase without = run_phase(&l, &p, listen_to_channel, baseline_s);
    double p50 = load_latency(&l, 50), p99 = load_latency(&l, 99);
    load_take_latency(&l, DIRECT_SAMPLES);
    phase with = run_phase(&l, &p, post_and_await_pass, PASS_TIMEOUT_S);
    printf("    1:1 p50: %.2f ms without a pass, %.2f ms during it\n", p50, load_latency(&l, 50));
    result_put("channel_pass_p99_without", p99, "ms for 1:1 messages without a pass");
    result_put("channel_pass_p99", load_latency(&l, 99), "ms for 1:1 messages during a pass");
    result_put("channel_pass_duration", with.seconds, "s");
    result_put("channel_pass_cpu",
               (with.store_cpu - without.store_cpu * with.seconds / without.seconds) / a->size * 1e6,
               "us of store CPU per notice");
    load_fini(&l);
    driver_destroy(&d);
}

/* ---- live delivery ---- */

static void measure_latency(audience *a, unsigned posts)
{
    a->latency = (load_histogram){ 0 };
    audience_post(a, posts, 1);
    result_put("channel_latency_p50", (double)load_histogram_quantile(&a->latency, 0.5) / 1e3, "ms to a viewer");
    result_put("channel_latency_p99", (double)load_histogram_quantile(&a->latency, 0.99) / 1e3, "ms to a viewer");
}

static void measure_deliveries(audience *a, double seconds)
{
    result_put("channel_deliveries", audience_flood(a, FLOOD_WINDOW, seconds), "deliveries/s");
    audience_settle(a);
}

/* ---- store CPU per post ---- */

/* Returns the store's CPU seconds for one second of posts, or for one idle second. */
static double cpu_of_second(audience *a, bool posts)
{
    double before = cluster_cpu_exact(a->c, "store");
    if (posts) {
        audience_post(a, CPU_POSTS_PER_S, CPU_POSTS_PER_S);
    } else {
        audience_listen(a, 1);
    }
    return cluster_cpu_exact(a->c, "store") - before;
}

/* Compares the store's CPU time per post in a large and a small channel. The measurements alternate between the
 * channels, so that a change in the machine's speed affects both. */
static void measure_cpu(audience *large, unsigned rounds)
{
    audience small;
    unsigned viewers = (unsigned)mesh_min(large->viewers, SMALL_CHANNEL);
    audience_open(&small, large->c, "s", true, SMALL_CHANNEL, viewers);
    audience_watch(&small, viewers);
    audience_post(&small, 1, CPU_POSTS_PER_S);
    audience_settle(&small);
    double of_large[16], of_small[16], idle[16];
    for (unsigned i = 0; i < rounds; i++) {
        of_large[i] = cpu_of_second(large, true);
        of_small[i] = cpu_of_second(&small, true);
        idle[i] = cpu_of_second(large, false);
    }
    double large_us = (result_median(of_large, rounds) - result_median(idle, rounds)) / CPU_POSTS_PER_S * 1e6;
    double small_us = (result_median(of_small, rounds) - result_median(idle, rounds)) / CPU_POSTS_PER_S * 1e6;
    result_put("channel_cpu", large_us, "us of store CPU per post");
    result_put("channel_cpu_small", small_us, "us of store CPU per post with 1,000 subscribers");
    audience_close(&small);
}

/* ---- store memory ---- */

/* Measures the store's memory as the channel grows. LevelDB's memory-mapped files are reported separately, because the
 * kernel can drop their pages at any time. */
static void measure_memory(audience *a)
{
    unsigned step = a->size;
    for (unsigned i = 1; i <= GROWTH; i++) {
        audience_grow(a, i * step);
        if (i == 1 || i == GROWTH) {
            audience_settle(a);
        }
        char name[48];
        (void)snprintf(name, sizeof name, "channel_memory_%u", a->size);
        result_put(name, (double)cluster_memory(a->c, "store", "RssAnon:") / MIB, "MiB of anonymous store memory");
        printf("    and %.0f MiB of mapped files\n", (double)cluster_memory(a->c, "store", "RssFile:") / MIB);
    }
}

static void measure_large_channel(const bench_options *options)
{
    bool quick = options->quick;
    unsigned size = options->subscribers > 0 ? options->subscribers : quick ? 10000 : 100000;
    unsigned viewers = (size + 19) / 20;
    cluster c;
    audience a;
    cluster_start(&c, options, 2);
    uint64_t begin = mesh_clock_us();
    audience_open(&a, &c, "v", true, size, viewers);
    audience_settle(&a);
    printf("    added %u subscribers in %.1f s; %u watch\n", size, (double)(mesh_clock_us() - begin) / 1e6, viewers);
    audience_watch(&a, viewers);
    if (wants(options, "pass")) {
        measure_pass(&a, quick ? 4 : 15);
    } else if (wants(options, "latency") || wants(options, "cpu") || wants(options, "deliveries")) {
        audience_post(&a, 1, 1);
    }
    audience_settle(&a);
    if (wants(options, "latency")) {
        measure_latency(&a, quick ? 3 : 15);
    }
    if (wants(options, "cpu")) {
        measure_cpu(&a, quick ? 2 : 5);
    }
    if (wants(options, "deliveries")) {
        measure_deliveries(&a, quick ? 1 : 4);
    }
    if (wants(options, "memory")) {
        measure_memory(&a);
    }
    audience_close(&a);
    cluster_stop(&c);
}

static bool parts_are_known(const char *list)
{
    for (const char *at = list; at != NULL; at = strchr(at, ',')) {
        char part[32];
        at += *at == ',' ? 1 : 0;
        (void)snprintf(part, sizeof part, ",%.*s,", (int)strcspn(at, ","), at);
        if (strstr("," PARTS ",", part) == NULL) {
            return false;
        }
    }
    return true;
}

void figure_channel(const bench_options *options)
{
    if (!parts_are_known(options->parts)) {
        fprintf(stderr, "bench: --parts %s names an unknown part; the parts are " PARTS "\n", options->parts);
        exit(2);
    }
    if (options->parts == NULL || strcmp(options->parts, "cost") != 0) {
        measure_large_channel(options);
    }
    if (wants(options, "cost")) {
        channel_cost(options);
    }
}

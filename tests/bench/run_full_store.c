/* Compares the 1:1 throughput of a store that holds many messages with that of an empty store. */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "mesh/base/num.h"
#include "tests/bench/bench.h"
#include "tests/bench/load.h"

#define PAIRS 100
#define WINDOW 4
#define ROUNDS 8
#define TURN_S 0.5
#define COLD_START_S 10
/* Progress is saved after each step of this many messages, so that an interrupted fill can resume. */
#define FILL_STEP 1000000
#define IDLE_CORES 0.1 /* a store that uses less CPU has finished its compactions */
#define IDLE_WAIT_S 600

static cluster_plan plan_at(const char *kept_dir)
{
    return (cluster_plan){ .edges = 2, .routers = 1, .shards = 1, .replicas = 1, .kept_dir = kept_dir };
}

static void wait_for_compactions(const cluster *c)
{
    for (int i = 0; i < IDLE_WAIT_S; i++) {
        double cpu = cluster_cpu_exact(c, "store");
        (void)sleep(1);
        if (cluster_cpu_exact(c, "store") - cpu < IDLE_CORES) {
            return;
        }
    }
    printf("    the store is still busy after %d s\n", IDLE_WAIT_S);
}

/* Adds messages to the cluster in options->stored_dir until it has options->stored. Returns the number of messages
 * stored by this and all earlier fills. */
static uint64_t fill(const bench_options *options)
{
    const cluster_plan plan = plan_at(options->stored_dir);
    uint64_t stored = cluster_note_read(plan.kept_dir, "messages");
    if (stored >= options->stored) {
        return stored;
    }
    cluster c;
    cluster_start_stores(&c, options, &plan);
    while (stored < options->stored) {
        uint64_t step = mesh_min(options->stored - stored, FILL_STEP);
        time_t begin = time(NULL);
        uint64_t before = cluster_store_counted(&c).messages;
        store_alone_fill(&c, step);
        if (cluster_store_counted(&c).messages - before < step) {
            fprintf(stderr, "bench: the store acknowledged more messages than it stored\n");
            exit(1);
        }
        stored += step;
        cluster_note_write(plan.kept_dir, "messages", stored);
        printf("    %llu messages stored in %s; the last step took %.0f s\n", (unsigned long long)stored, plan.kept_dir,
               difftime(time(NULL), begin));
        (void)fflush(stdout);
    }
    wait_for_compactions(&c);
    cluster_stop(&c);
    return stored;
}

/* Starts the full cluster, and connects the pairs of the load. */
static void start(const bench_options *options, cluster *c, load *l)
{
    const cluster_plan plan = plan_at(options->stored_dir);
    /* The load expects each pair's messages to be numbered from 1, so it needs users that no earlier run has used. */
    char prefix[16];
    (void)snprintf(prefix, sizeof prefix, "%06x-", (unsigned)(mesh_rand_seed() & 0xffffff));
    cluster_start_as(c, options, &plan);
    load_init(l, load_driver(c, prefix, PAIRS), PAIRS, 1);
    /* A store whose tables are not in the kernel's cache is slow at first, and the edge then responds with `busy`. Only
     * this kind of load retries. */
    l->by_answer = true;
    load_warm_up(l, COLD_START_S);
    l->by_answer = false;
    l->window = WINDOW;
}

static void stop(cluster *c, load *l)
{
    load_settle(l);
    load_fini(l);
    driver_destroy(&l->d);
    cluster_stop(c);
}

/* Runs one turn of the load on a suspended cluster, and returns its throughput in messages per second. */
static double run_turn(const cluster *c, load *l)
{
    cluster_pause(c, false);
    double rate = load_rate(l, TURN_S);
    cluster_pause(c, true);
    return rate;
}

/* Measures the highest throughput of the full store and of empty stores, in messages per second.
 *
 * A measurement must include several of LevelDB's compaction cycles, but the speed of a shared host varies from one
 * minute to the next. The full cluster and an empty one therefore alternate in short turns. Each is suspended during
 * the other's turn, so that it cannot compact then. Every round uses a new empty cluster. The full store is not
 * restarted, because that would change when it compacts. */
static void measure(const bench_options *options, double *full_p, double *empty_p)
{
    const cluster_plan empty_plan = plan_at(NULL);
    const unsigned turns = 1 + (unsigned)(options->seconds / TURN_S);
    cluster full, empty[ROUNDS];
    load on_full, on_empty;
    start(options, &full, &on_full);
    /* Start all empty clusters now, because a start takes longer than the full cluster can be suspended. */
    for (int round = 0; round < ROUNDS; round++) {
        cluster_start_as(&empty[round], options, &empty_plan);
    }
    /* A fill leaves unusually large tables at level 0. The warm-up keeps their compaction out of the result. */
    load_warm_up(&on_full, options->seconds);
    cluster_pause(&full, true);
    *full_p = *empty_p = 0;
    for (int round = 0; round < ROUNDS; round++) {
        double full_rate = 0, empty_rate = 0;
        load_init(&on_empty, load_driver(&empty[round], "p", PAIRS), PAIRS, WINDOW);
        for (unsigned turn = 0; turn < turns; turn++) {
            full_rate += run_turn(&full, &on_full) / turns;
            empty_rate += run_turn(&empty[round], &on_empty) / turns;
        }
        load_fini(&on_empty);
        driver_destroy(&on_empty.d);
        printf("    full store: %.0f messages/s; empty store: %.0f messages/s\n", full_rate, empty_rate);
        result_put("full_store_rounds", full_rate / empty_rate, "ratio");
        *full_p += full_rate / ROUNDS;
        *empty_p += empty_rate / ROUNDS;
    }
    cluster_pause(&full, false);
    stop(&full, &on_full);
    for (int round = 0; round < ROUNDS; round++) {
        cluster_pause(&empty[round], false);
        cluster_stop(&empty[round]);
    }
}

void figure_fill_store(const bench_options *options)
{
    (void)fill(options);
}

void figure_full_store(const bench_options *options)
{
    uint64_t stored = fill(options);
    double full, empty;
    measure(options, &full, &empty);
    result_put("full_store_messages", (double)stored, "messages");
    result_put("full_store_throughput", full, "messages/s");
    result_put("full_store_of_empty", full / empty, "ratio");
}

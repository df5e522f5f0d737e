/* Failover time: how long until users are served again after kill -9 of a leader or a router, under a light, steady
 * load. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/clock.h"
#include "mesh/base/rand.h"
#include "tests/bench/bench.h"
#include "tests/bench/load.h"

#define PAIRS 24
#define PAUSE_MS 50
#define KILLS 25
#define KILLS_QUICK 3
#define FAILOVER_MAX_S 30
#define WHOLE_US (60u * 1000000) /* time limit for a restarted node to recover */

typedef struct run {
    cluster c;
    driver *d;
    load l;
    uint64_t sent_before[PAIRS]; /* messages that each pair had sent before the last kill */
    mesh_rand rand;
} run;

static void begin(run *r, const bench_options *options, const cluster_plan *plan)
{
    *r = (run){ .rand = { mesh_rand_seed() } };
    cluster_start_as(&r->c, options, plan);
    r->d = cluster_driver(&r->c, "k", 2 * PAIRS);
    driver_connect(r->d, 0, 2 * PAIRS);
    load_init_retrying(&r->l, r->d, PAIRS, PAUSE_MS);
    load_run(&r->l, 1);
}

static void end(run *r)
{
    load_settle(&r->l);
    printf("    %llu messages, each acked and delivered once; %llu retries\n", (unsigned long long)r->l.arrived,
           (unsigned long long)r->l.retries);
    load_fini(&r->l);
    driver_destroy(&r->d);
    cluster_stop(&r->c);
}

static bool any_acked(void *arg)
{
    const run *r = arg;
    for (unsigned i = 0; i < PAIRS; i++) {
        if (r->l.pairs[i].answered > r->sent_before[i]) {
            return true;
        }
    }
    return false;
}

static bool all_served(void *arg)
{
    const run *r = arg;
    for (unsigned i = 0; i < PAIRS; i++) {
        if (r->l.pairs[i].answered <= r->sent_before[i] || r->l.pairs[i].arrived <= r->sent_before[i]) {
            return false;
        }
    }
    return true;
}

/* Kills the node, and returns the seconds until the messages that were first sent after the kill satisfy `recovered`.
 */
static double measure_kill(run *r, unsigned node, bool (*recovered)(void *arg))
{
    uint64_t at = mesh_clock_us();
    cluster_kill(&r->c, node);
    for (unsigned i = 0; i < PAIRS; i++) {
        r->sent_before[i] = r->l.pairs[i].sent;
    }
    r->l.done = recovered;
    r->l.done_arg = r;
    load_run(&r->l, FAILOVER_MAX_S);
    r->l.done = NULL;
    if (!recovered(r)) {
        fprintf(stderr, "bench: no failover within %d s of killing %s\n", FAILOVER_MAX_S, r->c.nodes[node].name);
        exit(1);
    }
    return (double)(mesh_clock_us() - at) / 1e6;
}

/* Restarts the node and keeps up the load until the cluster is healthy. */
static void restore(run *r, unsigned node)
{
    cluster_progress progress = { 0 };
    uint64_t begun = mesh_clock_us();
    cluster_run(&r->c, node);
    while (!cluster_is_healthy(&r->c, &progress)) {
        if (mesh_clock_us() - begun > WHOLE_US) {
            fprintf(stderr, "bench: %s did not recover\n", r->c.nodes[node].name);
            exit(1);
        }
        load_run(&r->l, 0.2);
    }
    load_run(&r->l, 0.3 + (double)mesh_rand_below(&r->rand, 400) / 1e3);
}

void figure_leader_kill(const bench_options *options)
{
    const cluster_plan plan = { .edges = 2, .routers = 1, .shards = 1, .replicas = 3 };
    run r;
    begin(&r, options, &plan);
    for (unsigned left = options->quick ? KILLS_QUICK : KILLS; left > 0;) {
        unsigned leader = cluster_leader(&r.c, 0);
        load_run(&r.l, 0.1);
        if (leader == BENCH_NODES) {
            continue;
        }
        result_put("leader_kill_p50", measure_kill(&r, leader, any_acked), "s");
        restore(&r, leader);
        left--;
    }
    end(&r);
}

/* Kills routers and measures the time until all users are served again, including users whose slots belong to the other
 * routers. */
void figure_router_kill(const bench_options *options)
{
    const cluster_plan plan = { .edges = 2, .routers = 3, .shards = 1, .replicas = 1 };
    run r;
    begin(&r, options, &plan);
    for (unsigned left = options->quick ? KILLS_QUICK : KILLS, node = 0; left > 0; node = (node + 1) % r.c.n) {
        if (strcmp(r.c.nodes[node].role, "router") != 0) {
            continue;
        }
        result_put("router_kill_p50", measure_kill(&r, node, all_served), "s");
        restore(&r, node);
        left--;
    }
    end(&r);
}

/* Effect of push notifications on messages: latency while the push service is unresponsive, and throughput when all
 * recipients are offline. */
#include <stdio.h>
#include <stdlib.h>

#include "mesh/alloc.h"
#include "mesh/clock.h"
#include "mesh/fault.h"
#include "tests/bench/gateway.h"
#include "tests/bench/load.h"
#include "tests/bench/phones.h"

#define ROUNDS 3
#define PAIRS 100
#define STREAMS 1000      /* concurrent streams that APNs allows */
#define HEARTBEAT_MS 5000 /* for idle clients */

static cluster start(const bench_options *options, gateway *g)
{
    cluster c;
    gateway_start(g, STREAMS);
    cluster_start_as(&c, options, &(cluster_plan){ .edges = 2, .routers = 1, .shards = 1, .replicas = 1, .push = 1 });
    return c;
}

/* ---- an unresponsive push service ---- */

#define PHONES 5000
#define PER_S 300       /* messages per second between online users, and also to offline users */
#define PER_S_QUICK 100 /* PER_S for quick runs; low enough for a busy machine */

typedef struct caller { /* an extra client that sends to each offline user in turn */
    driver *d;
    uint64_t begin_us, said;
    unsigned per_s;
} caller;

/* Sends messages to the offline users during the load. It is installed as the load's `done` callback, but never ends
 * the run. */
static bool send_to_offline(void *arg)
{
    caller *w = arg;
    for (uint64_t due = (mesh_clock_us() - w->begin_us) * w->per_s / 1000000; w->said < due; w->said++) {
        driver_send(w->d, driver_get(w->d, 2 * PAIRS), NULL, phones_name((unsigned)(w->said % PHONES)).s, "wake up");
    }
    return false;
}

/* Returns the p99 delivery latency between online users, in ms. */
static double measure(load *l, double seconds)
{
    load_run(l, 2);
    load_take_latency(l, (size_t)(seconds * l->per_s * 1.2));
    load_run(l, seconds);
    load_settle(l);
    return load_latency(l, 99);
}

/* Waits until the push node sends a notification again. The node backs off after timeouts, so it stays idle for a while
 * after the push service has recovered. */
static void wait_for_notification(const cluster *c, driver *d)
{
    uint64_t before = cluster_counted(c, "parley_store_push_sent_total");
    for (uint64_t begin = mesh_clock_us(); cluster_counted(c, "parley_store_push_sent_total") == before;) {
        if (mesh_clock_us() - begin > 180u * 1000000) {
            fprintf(stderr, "bench: no push notification was sent\n");
            exit(1);
        }
        driver_rest(d, 0.5, HEARTBEAT_MS);
    }
}

void figure_push_p99(const bench_options *options)
{
    gateway g;
    load l;
    double seconds = options->quick ? 8 : 30, healthy[ROUNDS], dead[ROUNDS], ratio[ROUNDS];
    cluster c = start(options, &g);
    phones_register(&c, PHONES);
    driver *d = cluster_driver(&c, "p", 2 * PAIRS + 1);
    driver_connect(d, 0, 2 * PAIRS + 1);
    load_init(&l, d, PAIRS, 0);
    load_warm_up(&l, 1);
    caller w = { .d = d, .begin_us = mesh_clock_us(), .per_s = options->quick ? PER_S_QUICK : PER_S };
    l.per_s = w.per_s;
    l.done = send_to_offline;
    l.done_arg = &w;
    /* alternates a healthy and a stalled push service, so that background noise affects both */
    for (int i = 0; i < ROUNDS; i++) {
        load_run(&l, 3);
        /* Finish all deliveries first, because the load does not count those that arrive during the wait below. */
        load_settle(&l);
        wait_for_notification(&c, d);
        /* skips the messages that were due during the wait */
        w.said = (mesh_clock_us() - w.begin_us) * w.per_s / 1000000;
        healthy[i] = measure(&l, seconds);
        gateway_stall(&g, 1);
        dead[i] = measure(&l, seconds);
        gateway_stall(&g, 0);
        ratio[i] = dead[i] / healthy[i];
    }
    result_put("push_p99_healthy", result_median(healthy, ROUNDS), "ms");
    result_put("push_p99_dead", result_median(dead, ROUNDS), "ms");
    result_put("push_p99_dead_of_healthy", result_median(ratio, ROUNDS), "ratio");
    printf("    %llu messages to phones, %llu notifications sent\n", (unsigned long long)w.said,
           (unsigned long long)cluster_counted(&c, "parley_store_push_sent_total"));
    load_fini(&l);
    driver_destroy(&d);
    cluster_stop(&c);
    gateway_stop(&g);
}

/* ---- offline recipients ---- */

enum { AWAKE, ASLEEP, ABSENT, KINDS }; /* online; offline with a push token; offline without one */

typedef struct writers {
    driver *d; /* PAIRS senders and PAIRS online recipients */
    int to;
    unsigned window, waiting[PAIRS];
    uint64_t answered, refused;
    uint64_t pause_us; /* backoff deadline after a busy error */
} writers;

static void on_sent(void *arg, driver_conn *c, uint64_t id, const Client__Sent *sent)
{
    (void)id;
    (void)sent;
    writers *w = arg;
    w->waiting[c->index]--;
    w->answered++;
}

static void on_fault(void *arg, driver_conn *c, uint64_t id, const Client__Error *error)
{
    (void)id;
    writers *w = arg;
    if (error->code != FAULT_BUSY) {
        fprintf(stderr, "bench: client %s: error %u %s\n", c->user, error->code, error->message);
        exit(1);
    }
    w->waiting[c->index]--;
    w->pause_us = mesh_clock_us() + 1000u * error->after_ms;
    w->refused++;
}

static bool write_on(void *arg, uint64_t now)
{
    static const char body[] = "sixty-four bytes of text, as one line of a lively room may be...";
    writers *w = arg;
    for (unsigned i = 0; i < PAIRS && now >= w->pause_us; i++) {
        phone_name name = phones_name(i);
        if (w->to == AWAKE) {
            (void)snprintf(name.s, sizeof name.s, "%.23s", driver_get(w->d, PAIRS + i)->user);
        } else if (w->to == ABSENT) {
            (void)snprintf(name.s, sizeof name.s, "nobody%u", i);
        }
        for (; w->waiting[i] < w->window; w->waiting[i]++) {
            driver_send(w->d, driver_get(w->d, i), NULL, name.s, body);
        }
    }
    return true;
}

static double rate_to(writers *w, int kind, double seconds)
{
    static const driver_handler handler = { .sent = on_sent, .fault = on_fault, .turn = write_on };
    w->to = kind;
    driver_run(w->d, &handler, w, mesh_clock_us() + 2000000, 0);
    uint64_t before = w->answered, begin = mesh_clock_us();
    driver_run(w->d, &handler, w, begin + (uint64_t)(seconds * 1e6), 0);
    return (double)(w->answered - before) / ((double)(mesh_clock_us() - begin) / 1e6);
}

void figure_push_asleep(const bench_options *options)
{
    gateway g;
    double rates[KINDS][ROUNDS];
    cluster c = start(options, &g);
    phones_register(&c, PAIRS);
    writers w = { .d = cluster_driver(&c, "w", 2 * PAIRS), .window = options->window };
    driver_connect(w.d, 0, 2 * PAIRS);
    for (int i = 0; i < ROUNDS; i++) {
        for (int kind = 0; kind < KINDS; kind++) {
            rates[kind][i] = rate_to(&w, kind, options->quick ? 4 : 15);
        }
    }
    double awake = result_median(rates[AWAKE], ROUNDS), asleep = result_median(rates[ASLEEP], ROUNDS);
    result_put("push_asleep", asleep, "messages/s to users who get push notifications");
    result_put("push_asleep_of_awake", asleep / awake, "of the rate to online users");
    result_put("push_asleep_of_absent", asleep / result_median(rates[ABSENT], ROUNDS),
               "of the rate to offline users without a push token");
    printf("    %llu messages acked, %llu rejected\n", (unsigned long long)w.answered, (unsigned long long)w.refused);
    driver_destroy(&w.d);
    cluster_stop(&c);
    gateway_stop(&g);
}

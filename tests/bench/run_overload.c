/* Finds the highest rate that is delivered without rejections, and then repeatedly offers three times that rate.
 * Measures how many messages arrive in time, whether the leader changes, and how soon latency recovers. The shard has
 * three replicas, to test that a busy leader still sends its heartbeats. The load is open-loop: clients send on
 * schedule regardless of earlier results and never retry. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/clock.h"
#include "mesh/wire/fault.h"
#include "tests/bench/bench.h"
#include "tests/bench/load.h"

#define SENDERS 1000
#define TIMES 3 /* overload as a multiple of the sustainable rate */
#define ROUNDS 10
#define FIRST_PER_S 4000.0  /* first rate in the search */
#define STEP 1.25           /* rate increase per step */
#define IN_TIME_US 1000000u /* a slower delivery counts as late */
#define SLOW_US 250000u     /* latency above which an ack or a delivery counts as abnormal in the recovery phase */
#define CALM_US 1000000u    /* the cluster has recovered after this long without an abnormal response */
#define AFTER_S 15          /* longest recovery phase */

typedef struct flood {
    driver *d;
    uint64_t begin_us, sent, acked, in_time, late, busy, other;
    uint64_t odd_us;  /* time of the last abnormal response: an error, or one slower than SLOW_US */
    uint64_t calm_us; /* start of the first CALM_US without an abnormal response; 0 if none yet */
    double per_s;
    bool until_calm;
} flood;

static int64_t backlog; /* messages of any phase that were neither delivered nor rejected */

static void on_sent(void *arg, driver_conn *c, uint64_t id, const Client__Sent *sent)
{
    (void)c;
    (void)id;
    flood *f = arg;
    uint64_t now = mesh_clock_us(), took = now - strtoull(sent->client_msg_id, NULL, 16);
    f->acked++;
    f->odd_us = took > SLOW_US ? now : f->odd_us;
}

static void on_message(void *arg, driver_conn *c, const Client__Message *message, uint64_t now)
{
    flood *f = arg;
    if (c->index % 2 == 1) { /* not the sender's own copy */
        uint64_t took = now - strtoull(message->body, NULL, 16);
        backlog--;
        f->in_time += took <= IN_TIME_US;
        f->late += took > IN_TIME_US;
        f->odd_us = took > SLOW_US ? now : f->odd_us;
    }
}

static void on_fault(void *arg, driver_conn *c, uint64_t id, const Client__Error *error)
{
    (void)c;
    (void)id;
    flood *f = arg;
    backlog--;
    f->busy += error->code == FAULT_BUSY;
    f->other += error->code != FAULT_BUSY;
    f->odd_us = mesh_clock_us();
}

static bool on_turn(void *arg, uint64_t now)
{
    flood *f = arg;
    if (now > f->begin_us + SLOW_US && (double)backlog > f->per_s * SLOW_US / 1e6) {
        f->odd_us = now; /* a silent cluster has not recovered */
    }
    if (f->calm_us == 0 && now >= f->odd_us + CALM_US) {
        f->calm_us = f->odd_us;
    }
    while ((double)f->sent < (double)(now - f->begin_us) * f->per_s / 1e6) {
        char id[40], body[LOAD_BODY + 1];
        unsigned i = 2 * (unsigned)(f->sent % SENDERS);
        (void)snprintf(id, sizeof id, "%016" PRIx64 "%016" PRIx64, now, f->sent++);
        id[16] = '.';
        memset(body, 'x', LOAD_BODY);
        memcpy(body, id, 16);
        body[LOAD_BODY] = '\0';
        backlog++;
        driver_send_as(f->d, driver_get(f->d, i), id, driver_get(f->d, i + 1)->user, body);
    }
    return !f->until_calm || f->calm_us == 0;
}

static void run(flood *f, double seconds)
{
    static const driver_handler handler = {
        .sent = on_sent, .message = on_message, .fault = on_fault, .turn = on_turn
    };
    f->begin_us = f->odd_us = mesh_clock_us();
    driver_run(f->d, &handler, f, f->begin_us + (uint64_t)(seconds * 1e6), 500);
}

/* Sends `per_s` messages per second for `seconds`. Responses that arrive after that period are not counted. */
static flood offer(driver *d, double per_s, double seconds)
{
    flood f = { .d = d, .per_s = per_s };
    run(&f, seconds);
    printf(
        "    %.0f/s offered: %.0f/s acked, %.0f/s delivered in time, %.0f/s late, %.0f/s busy, %.0f/s other errors\n",
        per_s, (double)f.acked / seconds, (double)f.in_time / seconds, (double)f.late / seconds,
        (double)f.busy / seconds, (double)f.other / seconds);
    return f;
}

/* Returns the seconds until the cluster serves `per_s` normally. */
static double recover(driver *d, double per_s)
{
    flood f = { .d = d, .per_s = per_s, .until_calm = true };
    run(&f, AFTER_S);
    return f.calm_us != 0 ? (double)(f.calm_us - f.begin_us) / 1e6 : AFTER_S;
}

/* Prints how well the cluster has batched its work since the previous call. */
static void print_batches(const cluster *c)
{
    static cluster_store_counts before;
    static uint64_t writes_before;
    cluster_store_counts now = cluster_store_counted(c);
    uint64_t writes = cluster_counted(c, "parley_edge_ws_messages_total");
    double messages = (double)(now.messages - before.messages);
    printf("      %.0f messages per fsync; per message %.2f WebSocket messages, %.2f inbox acks, %.2f redeliveries\n",
           messages / (double)(now.syncs - before.syncs), (double)(writes - writes_before) / messages,
           (double)(now.acks - before.acks) / messages, (double)(now.resent - before.resent) / messages);
    before = now;
    writes_before = writes;
}

static bool sustains(const cluster *c, driver *d, double per_s, double seconds)
{
    flood f = offer(d, per_s, seconds);
    double draining = recover(d, 0);
    print_batches(c);
    return f.busy + f.other + f.late == 0 && draining == 0;
}

/* Raises the rate in short trials until one fails, and then lowers it until a long trial passes. */
static double find_sustainable(const cluster *c, driver *d, double seconds)
{
    double per_s = FIRST_PER_S;
    while (sustains(c, d, per_s, seconds / 2)) {
        per_s *= STEP;
    }
    do {
        per_s /= STEP;
    } while (per_s > 100 && !sustains(c, d, per_s, 2 * seconds));
    return per_s;
}

void figure_overload(const bench_options *options)
{
    cluster c;
    load l;
    const cluster_plan plan = { .edges = 2, .routers = 2, .shards = 1, .replicas = 3 };
    double seconds = options->quick ? 5 : 15;
    unsigned quick = 0;
    cluster_start_as(&c, options, &plan);
    driver *d = load_driver(&c, "o", SENDERS);
    load_init(&l, d, SENDERS, 1);
    l.by_answer = true;
    load_warm_up(&l, 2);
    load_settle(&l);
    print_batches(&c);
    double rate = find_sustainable(&c, d, seconds);
    uint64_t leaders = cluster_elections(&c);
    for (unsigned i = 0; i < ROUNDS; i++) {
        double in_time = (double)offer(d, TIMES * rate, seconds).in_time / seconds / rate;
        double recovery = recover(d, rate / 2);
        quick += recovery < 2;
        result_put("overload_in_time", in_time, "of the sustainable rate");
        result_put("overload_recovery", recovery, "s");
        (void)recover(d, 0); /* reading the metrics blocks the clients, so nothing may be in flight */
        print_batches(&c);
    }
    result_put("overload_peak", rate, "messages/s");
    result_put("overload_leader_changes", (double)(cluster_elections(&c) - leaders), "changes");
    result_put("overload_recovered_in_2s", quick, "of 10 rounds");
    load_fini(&l);
    driver_destroy(&d);
    cluster_stop(&c);
}

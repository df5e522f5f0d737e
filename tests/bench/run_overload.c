/* Offers three times the peak throughput, and measures how many acks arrive in time, whether the leader changes, and
 * how soon latency recovers. The shard has three replicas, to test that a busy leader still sends its heartbeats. The
 * load is open-loop: clients send on schedule regardless of earlier results and never retry. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/alloc.h"
#include "mesh/clock.h"
#include "mesh/fault.h"
#include "tests/bench/bench.h"
#include "tests/bench/load.h"

#define SENDERS 1000
#define TIMES 3             /* overload as a multiple of the peak */
#define FIRST_PER_S 4000.0  /* first rate in the search for the peak */
#define STEP 1.25           /* rate increase per step */
#define WORSE_MAX 2         /* the search for the peak ends after this many steps without higher throughput */
#define STEP_OF_FLOOD 3     /* the overload lasts this many times as long as a search step */
#define REST_S 2            /* pause after each step */
#define IN_TIME_US 1000000u /* a slower ack counts as late */
#define SLOW_US 250000u     /* latency above which an ack counts as abnormal in the recovery phase */
#define CALM_US 1000000u    /* the cluster has recovered after this long without an abnormal response */
#define AFTER_S 15          /* duration of the recovery phase */

typedef struct flood {
    driver *d;
    uint64_t begin_us, sent, in_time, late, busy, unavailable, other;
    uint64_t odd_us;  /* time of the last abnormal response: an error, or an ack slower than SLOW_US */
    uint64_t calm_us; /* start of the first CALM_US without an abnormal response; 0 if none yet */
    double per_s;
} flood;

static void on_sent(void *arg, driver_conn *c, uint64_t id, const Client__Sent *sent)
{
    (void)c;
    (void)id;
    flood *f = arg;
    uint64_t now = mesh_clock_us(), took = now - strtoull(sent->client_msg_id, NULL, 16);
    f->in_time += took <= IN_TIME_US;
    f->late += took > IN_TIME_US;
    f->odd_us = took > SLOW_US ? now : f->odd_us;
}

static void on_fault(void *arg, driver_conn *c, uint64_t id, const Client__Error *error)
{
    (void)c;
    (void)id;
    flood *f = arg;
    f->busy += error->code == FAULT_BUSY;
    f->unavailable += error->code == FAULT_UNAVAILABLE;
    f->other += error->code != FAULT_BUSY && error->code != FAULT_UNAVAILABLE;
    f->odd_us = mesh_clock_us();
}

static bool on_turn(void *arg, uint64_t now)
{
    flood *f = arg;
    if (f->calm_us == 0 && now >= f->odd_us + CALM_US) {
        f->calm_us = f->odd_us;
    }
    while ((double)f->sent < (double)(now - f->begin_us) * f->per_s / 1e6) {
        char id[40], body[LOAD_BODY + 1];
        unsigned i = 2 * (unsigned)(f->sent % SENDERS);
        (void)snprintf(id, sizeof id, "%016" PRIx64 "%016" PRIx64, now, f->sent++);
        id[16] = '.';
        memset(body, 'x', LOAD_BODY);
        body[LOAD_BODY] = '\0';
        driver_send_as(f->d, driver_get(f->d, i), id, driver_get(f->d, i + 1)->user, body);
    }
    return true;
}

/* Sends `per_s` messages per second for `seconds`. Responses that arrive after that period are not counted. */
static flood offer(driver *d, double per_s, double seconds)
{
    static const driver_handler handler = { .sent = on_sent, .fault = on_fault, .turn = on_turn };
    uint64_t now = mesh_clock_us();
    flood f = { .d = d, .per_s = per_s, .begin_us = now, .odd_us = now };
    driver_run(d, &handler, &f, f.begin_us + (uint64_t)(seconds * 1e6), 500);
    printf("    %.0f/s offered for %.0f s: %.0f/s acked in time, %.0f/s late, %.0f/s busy, %.0f/s unavailable, %.0f/s "
           "other\n",
           per_s, seconds, (double)f.in_time / seconds, (double)f.late / seconds, (double)f.busy / seconds,
           (double)f.unavailable / seconds, (double)f.other / seconds);
    return f;
}

/* Returns the peak throughput: the highest rate of timely acks at any offered load.
 *
 * The search raises the load in short steps. The best of several short samples tends to be too high, so the best load
 * is measured again for the full duration. The search uses the same clients and sending pattern as the overload phase,
 * so that the clients use the same amount of CPU in both. */
static double find_peak(driver *d, double seconds)
{
    double peak = 0, best_per_s = 0;
    unsigned worse = 0;
    for (double per_s = FIRST_PER_S; worse < WORSE_MAX; per_s *= STEP) {
        flood f = offer(d, per_s, seconds / STEP_OF_FLOOD);
        double in_time = (double)f.in_time / seconds * STEP_OF_FLOOD;
        worse = in_time > peak ? 0 : worse + 1;
        best_per_s = in_time > peak ? per_s : best_per_s;
        peak = in_time > peak ? in_time : peak;
        (void)offer(d, 0, REST_S);
    }
    flood f = offer(d, best_per_s, seconds);
    (void)offer(d, 0, REST_S);
    return (double)f.in_time / seconds;
}

void figure_overload(const bench_options *options)
{
    cluster c;
    load l;
    const cluster_plan plan = { .edges = 2, .routers = 2, .shards = 1, .replicas = 3 };
    double seconds = options->quick ? 10 : 30;
    cluster_start_as(&c, options, &plan);
    driver *d = load_driver(&c, "o", SENDERS);
    load_init(&l, d, SENDERS, 1);
    l.by_answer = true;
    load_warm_up(&l, 2);
    load_settle(&l);
    double peak = find_peak(d, seconds);
    cluster_store_counts before = cluster_store_counted(&c);
    uint64_t leaders = cluster_elections(&c);
    flood f = offer(d, TIMES * peak, seconds);
    flood after = offer(d, peak / 2, AFTER_S);
    cluster_store_counts stored = cluster_store_counted(&c);
    result_put("overload_peak", peak, "messages/s");
    result_put("overload_in_time", (double)f.in_time / seconds / peak, "of the peak");
    result_put("overload_leader_changes", (double)(cluster_elections(&c) - leaders), "changes");
    double recovery = after.calm_us != 0 ? (double)(after.calm_us - after.begin_us) / 1e6 : AFTER_S;
    result_put("overload_recovery", recovery, "s");
    printf("    stored: %" PRIu64 ", acked in time: %" PRIu64 "\n", stored.messages - before.messages,
           f.in_time + after.in_time);
    load_fini(&l);
    driver_destroy(&d);
    cluster_stop(&c);
}

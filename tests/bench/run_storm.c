/* A storm of logins and chat lists, as after the outage of a mobile network. Finds the highest rate of such visits, and
 * then offers three times that rate. Meanwhile a user who stays online sends messages, and never retries. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/clock.h"
#include "tests/bench/bench.h"

#define VISITORS 10000
#define SENDER VISITORS /* the client who stays online, followed by the recipient */
#define CLIENTS (VISITORS + 2)
#define STARTED_CHATS 4 /* each visitor has twice as many chats */
#define FILL_AT_ONCE 100
#define FIRST_PER_S 400.0
#define STEP 1.5
#define TIMES 3
#define SEND_EVERY_US 20000
#define SENDS_MAX 1000
#define RETRY_US 1000000 /* after a list that was rejected or incomplete */

typedef struct visitor {
    bool is_visiting;
    uint64_t retry_us; /* 0 if no retry is due */
} visitor;

typedef struct storm {
    driver *d;
    visitor *visitors;
    unsigned next;
    /* The current trial. */
    double per_s;
    uint64_t begin_us, end_us, started, completed;
    size_t sends, acked;
    uint64_t ack_us[SENDS_MAX];
} storm;

static void ask_for_list(storm *s, driver_conn *c)
{
    Client__Chats chats = CLIENT__CHATS__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_CHATS;
    request.chats = &chats;
    s->visitors[c->index].retry_us = 0;
    driver_request(s->d, c, &request);
}

static void on_live(void *arg, driver_conn *c)
{
    storm *s = arg;
    if (s->visitors[c->index].is_visiting) {
        ask_for_list(s, c);
    }
}

static void on_fault(void *arg, driver_conn *c, uint64_t id, const Client__Error *error)
{
    (void)id, (void)error;
    storm *s = arg;
    if (s->visitors[c->index].is_visiting) {
        s->visitors[c->index].retry_us = mesh_clock_us() + RETRY_US;
    }
}

static void on_event(void *arg, driver_conn *c, const Client__Event *event, uint64_t now)
{
    storm *s = arg;
    if (event->body_case != CLIENT__EVENT__BODY_CHATS) {
        return;
    }
    for (size_t i = 0; i < event->chats->n_chats; i++) {
        if (event->chats->chats[i]->unavailable) {
            s->visitors[c->index].retry_us = now + RETRY_US;
            return;
        }
    }
    s->visitors[c->index].is_visiting = false;
    s->completed += now < s->end_us;
}

static void on_sent(void *arg, driver_conn *c, uint64_t id, const Client__Sent *sent)
{
    (void)c, (void)id;
    storm *s = arg;
    s->ack_us[s->acked++] = mesh_clock_us() - strtoull(sent->client_msg_id, NULL, 16);
}

/* Returns true if any visit is unfinished. */
static bool retry_lists(storm *s, uint64_t now)
{
    bool is_any = false;
    for (unsigned i = 0; i < VISITORS; i++) {
        is_any |= s->visitors[i].is_visiting;
        if (s->visitors[i].retry_us != 0 && s->visitors[i].retry_us <= now) {
            ask_for_list(s, driver_get(s->d, i));
        }
    }
    return is_any;
}

/* A visitor who is still waiting does not start again, so at most VISITORS visits are unfinished. */
static bool on_turn(void *arg, uint64_t now)
{
    storm *s = arg;
    for (; now < s->end_us && (double)s->started < (double)(now - s->begin_us) * s->per_s / 1e6; s->started++) {
        const unsigned i = s->next++ % VISITORS;
        if (!s->visitors[i].is_visiting) {
            s->visitors[i].is_visiting = true;
            driver_redial(s->d, driver_get(s->d, i));
        }
    }
    if (now < s->end_us && s->sends < SENDS_MAX && now >= s->begin_us + s->sends * SEND_EVERY_US) {
        char id[20];
        (void)snprintf(id, sizeof id, "%016" PRIx64, now);
        driver_send_as(s->d, driver_get(s->d, SENDER), id, driver_get(s->d, SENDER + 1)->user, "online");
        s->sends++;
    }
    return retry_lists(s, now) || now < s->end_us;
}

/* Returns the visits that were completed per second. Also waits for the unfinished ones, but does not count them. */
static double offer(storm *s, double per_s, double seconds)
{
    static const driver_handler handler = {
        .live = on_live, .sent = on_sent, .fault = on_fault, .turn = on_turn, .event = on_event
    };
    *s = (storm){ .d = s->d, .visitors = s->visitors, .next = s->next, .per_s = per_s, .begin_us = mesh_clock_us() };
    s->end_us = s->begin_us + (uint64_t)(seconds * 1e6);
    driver_run(s->d, &handler, s, s->end_us + 60000000u, 2000);
    driver_run(s->d, &(driver_handler){ .sent = on_sent, .fault = on_fault }, s, mesh_clock_us() + 1000000u, 0);
    printf("    %.0f visits/s offered: %.0f/s completed, %zu of %zu online sends acked\n", per_s,
           (double)s->completed / seconds, s->acked, s->sends);
    return (double)s->completed / seconds;
}

static bool is_unacked(void *arg, uint64_t now)
{
    (void)now;
    const storm *s = arg;
    return driver_counted(s->d)->sent < s->started;
}

static void start_chats(storm *s)
{
    for (unsigned i = 0; i < VISITORS; i++) {
        for (unsigned k = 1; k <= STARTED_CHATS; k++, s->started++) {
            driver_send(s->d, driver_get(s->d, i), NULL, driver_get(s->d, (i + k) % VISITORS)->user, "hello");
        }
        if ((i + 1) * STARTED_CHATS % FILL_AT_ONCE == 0) {
            driver_run(s->d, &(driver_handler){ .turn = is_unacked }, s, mesh_clock_us() + 10000000u, 0);
        }
    }
}

static int compare_times(const void *left, const void *right)
{
    const uint64_t a = *(const uint64_t *)left, b = *(const uint64_t *)right;
    return (a > b) - (a < b);
}

static double find_peak(storm *s, double seconds)
{
    double peak = 0, per_s = FIRST_PER_S;
    for (bool keeps_up = true; keeps_up; per_s *= STEP) {
        const double completed = offer(s, per_s, seconds);
        peak = completed > peak ? completed : peak;
        keeps_up = completed >= 0.9 * per_s;
    }
    return peak;
}

void figure_storm(const bench_options *options)
{
    cluster c;
    const double seconds = options->quick ? 5 : 15;
    setenv("PARLEY_EDGE_ADDRESS_HELLOS", "0", 1);
    cluster_start_as(&c, options, &(cluster_plan){ .edges = 2, .routers = 2, .shards = 1, .replicas = 3 });
    unsetenv("PARLEY_EDGE_ADDRESS_HELLOS");
    storm s = { .d = cluster_driver(&c, "v", CLIENTS), .visitors = mesh_alloc(CLIENTS * sizeof *s.visitors) };
    driver_want_reconnect(s.d);
    driver_connect(s.d, 0, CLIENTS);
    start_chats(&s);
    const double peak = find_peak(&s, seconds);
    const uint64_t leaders = cluster_elections(&c);
    for (unsigned i = 0; i < BENCH_ROUNDS; i++) {
        result_put("storm_of_peak", offer(&s, TIMES * peak, seconds) / peak, "of the highest rate");
        qsort(s.ack_us, s.acked, sizeof *s.ack_us, compare_times);
        result_put("storm_p99", (double)s.ack_us[s.acked * 99 / 100] / 1000, "ms until an online send's ack");
        result_put("storm_lost", (double)(s.sends - s.acked), "online sends");
    }
    result_put("storm_peak", peak, "visits/s");
    result_put("storm_leader_changes", (double)(cluster_elections(&c) - leaders), "changes");
    free(s.visitors);
    driver_destroy(&s.d);
    cluster_stop(&c);
}

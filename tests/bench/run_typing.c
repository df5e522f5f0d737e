/* Typing indicators from 10,000 users: the number of hint frames that the routers send, and the effect on message
 * latency for other users. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/alloc.h"
#include "mesh/clock.h"
#include "tests/bench/load.h"

#define PEOPLE 10000
#define PAIRS 100       /* pairs that send messages; the driver's first clients */
#define SAY_US 3000000  /* interval at which each user starts or stops typing */
#define PER_S 300       /* messages per second while latency is measured */
#define PER_S_QUICK 100 /* PER_S for quick runs; low enough for a busy machine */
#define ASKS 100        /* maximum requests in flight while the chats are created */

typedef struct typists {
    driver *d;
    char (*chats)[80]; /* the direct chat of each pair */
    unsigned asked, known;
    uint64_t begin_us, said;
} typists;

static driver_conn *person(const typists *t, unsigned i)
{
    return driver_get(t->d, 2 * PAIRS + i);
}

static void on_sent(void *arg, driver_conn *c, uint64_t id, const Client__Sent *sent)
{
    (void)id;
    typists *t = arg;
    (void)snprintf(t->chats[(c->index - 2 * PAIRS) / 2], sizeof *t->chats, "%s", sent->chat);
    t->known++;
}

/* Creates the chats by sending their first messages. Returns false when all exist. */
static bool ask_on(void *arg, uint64_t now)
{
    (void)now;
    typists *t = arg;
    for (; t->asked < PEOPLE / 2 && t->asked - t->known < ASKS; t->asked++) {
        driver_send(t->d, person(t, 2 * t->asked), NULL, person(t, 2 * t->asked + 1)->user, "hi");
    }
    return t->known < PEOPLE / 2;
}

/* Creates a direct chat for each pair of users and focuses it on both sides. */
static void make_chats(typists *t)
{
    static const driver_handler handler = { .sent = on_sent, .turn = ask_on };
    static const driver_handler nothing;
    driver_run(t->d, &handler, t, mesh_clock_us() + 30u * 1000000, 1000);
    if (t->known < PEOPLE / 2) {
        fprintf(stderr, "bench: only %u chats were created\n", t->known);
        exit(1);
    }
    for (unsigned i = 0; i < PEOPLE; i++) {
        Client__Focus focus = CLIENT__FOCUS__INIT;
        Client__Request request = CLIENT__REQUEST__INIT;
        focus.chat = t->chats[i / 2];
        request.body_case = CLIENT__REQUEST__BODY_FOCUS;
        request.focus = &focus;
        driver_request(t->d, person(t, i), &request);
    }
    driver_run(t->d, &nothing, NULL, mesh_clock_us() + 3u * 1000000, 0);
}

/* Sends typing indicators during the load. It is installed as the load's `done` callback, but never ends the run. */
static bool type_on(void *arg)
{
    typists *t = arg;
    uint64_t due = (mesh_clock_us() - t->begin_us) * PEOPLE / SAY_US;
    for (; t->said < due; t->said++) {
        unsigned i = (unsigned)(t->said % PEOPLE);
        Client__Typing typing = CLIENT__TYPING__INIT;
        Client__Request request = CLIENT__REQUEST__INIT;
        typing.chat = t->chats[i / 2];
        typing.off = t->said / PEOPLE % 2 != 0;
        request.body_case = CLIENT__REQUEST__BODY_TYPING;
        request.typing = &typing;
        driver_request(t->d, person(t, i), &request);
    }
    return false;
}

static double cpu(const cluster *c)
{
    return cluster_cpu(c, "edge") + cluster_cpu(c, "router") + cluster_cpu(c, "store");
}

/* Returns the p99 delivery latency in ms, with or without typing. */
static double measure(load *l, typists *t, bool typing, double seconds)
{
    l->done = typing ? type_on : NULL;
    l->done_arg = t;
    t->begin_us = mesh_clock_us();
    t->said = 0;
    load_run(l, 1);
    load_take_latency(l, (size_t)(seconds * l->per_s * 1.2));
    load_run(l, seconds);
    l->done = NULL;
    load_settle(l);
    return load_latency(l, 99);
}

void figure_typing(const bench_options *options)
{
    cluster c;
    load l;
    double seconds = options->quick ? 6 : 20;
    cluster_start(&c, options, 2);
    driver *d = cluster_driver(&c, "t", 2 * PAIRS + PEOPLE);
    typists t = { .d = d, .chats = mesh_alloc(PEOPLE / 2 * sizeof *t.chats) };
    driver_connect(d, 0, 2 * PAIRS + PEOPLE);
    make_chats(&t);
    load_init(&l, d, PAIRS, 0);
    load_warm_up(&l, 1);
    l.per_s = options->quick ? PER_S_QUICK : PER_S;
    enum { ROUNDS = 7 }; /* runs with and without typing alternate, so that background noise affects both */
    double without[ROUNDS], with[ROUNDS], ratio[ROUNDS];
    double frames = 0;
    double told = 0;
    double cores[2] = { 0 };
    for (int i = 0; i < ROUNDS; i++) {
        double before = cpu(&c);
        uint64_t quiet = mesh_clock_us();
        without[i] = measure(&l, &t, false, seconds);
        cores[0] += (cpu(&c) - before) * 1e6 / (double)(mesh_clock_us() - quiet) / ROUNDS;
        before = cpu(&c);
        uint64_t frames_before = cluster_counted(&c, "parley_router_hints_total");
        uint64_t told_before = cluster_counted(&c, "parley_edge_hints_total");
        uint64_t begin = mesh_clock_us();
        with[i] = measure(&l, &t, true, seconds);
        ratio[i] = with[i] / without[i];
        double took = (double)(mesh_clock_us() - begin) / 1e6;
        cores[1] += (cpu(&c) - before) / took / ROUNDS;
        frames += (double)(cluster_counted(&c, "parley_router_hints_total") - frames_before) / took / ROUNDS;
        told += (double)(cluster_counted(&c, "parley_edge_hints_total") - told_before) / took / ROUNDS;
    }
    result_put("typing_frames", frames, "frames/s");
    result_put("typing_told", told, "hints to clients/s");
    result_put("typing_latency_p99", result_median(with, ROUNDS), "ms");
    result_put("typing_latency_p99_without", result_median(without, ROUNDS), "ms");
    result_put("typing_latency_of_none", result_median(ratio, ROUNDS), "of the p99 without typing");
    printf("    cores used by the nodes: %.2f, without typing %.2f; %llu frames dropped\n", cores[1], cores[0],
           (unsigned long long)cluster_counted(&c, "parley_hints_dropped_total"));
    load_fini(&l);
    free(t.chats);
    driver_destroy(&d);
    cluster_stop(&c);
}

/* Typing indicators from 10,000 users: the number of hint frames that the routers send. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/alloc.h"
#include "mesh/clock.h"
#include "tests/bench/bench.h"

#define PEOPLE 10000
#define SAY_US 3000000 /* interval at which each user starts or stops typing */
#define ASKS 100       /* maximum requests in flight while the chats are created */

typedef struct typists {
    driver *d;
    char (*chats)[80]; /* the direct chat of each pair */
    unsigned asked, known;
    uint64_t begin_us, said;
} typists;

static void on_sent(void *arg, driver_conn *c, uint64_t id, const Client__Sent *sent)
{
    (void)id;
    typists *t = arg;
    (void)snprintf(t->chats[c->index / 2], sizeof *t->chats, "%s", sent->chat);
    t->known++;
}

/* Creates the chats by sending their first messages. Returns false when all exist. */
static bool ask_on(void *arg, uint64_t now)
{
    (void)now;
    typists *t = arg;
    for (; t->asked < PEOPLE / 2 && t->asked - t->known < ASKS; t->asked++) {
        driver_send(t->d, driver_get(t->d, 2 * t->asked), NULL, driver_get(t->d, 2 * t->asked + 1)->user, "hi");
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
        driver_request(t->d, driver_get(t->d, i), &request);
    }
    driver_run(t->d, &nothing, NULL, mesh_clock_us() + 3u * 1000000, 0);
}

/* Sends the typing indicators that are due. */
static bool type_on(void *arg, uint64_t now)
{
    typists *t = arg;
    uint64_t due = (now - t->begin_us) * PEOPLE / SAY_US;
    for (; t->said < due; t->said++) {
        unsigned i = (unsigned)(t->said % PEOPLE);
        Client__Typing typing = CLIENT__TYPING__INIT;
        Client__Request request = CLIENT__REQUEST__INIT;
        typing.chat = t->chats[i / 2];
        typing.off = t->said / PEOPLE % 2 != 0;
        request.body_case = CLIENT__REQUEST__BODY_TYPING;
        request.typing = &typing;
        driver_request(t->d, driver_get(t->d, i), &request);
    }
    return true;
}

void figure_typing(const bench_options *options)
{
    static const driver_handler handler = { .turn = type_on };
    cluster c;
    cluster_start(&c, options, 2);
    typists t = { .d = cluster_driver(&c, "t", PEOPLE), .chats = mesh_alloc(PEOPLE / 2 * sizeof *t.chats) };
    driver_connect(t.d, 0, PEOPLE);
    make_chats(&t);
    uint64_t frames = cluster_counted(&c, "parley_router_hints_total");
    uint64_t told = cluster_counted(&c, "parley_edge_hints_total");
    unsigned seconds = options->quick ? 6 : 30;
    t.begin_us = mesh_clock_us();
    driver_run(t.d, &handler, &t, t.begin_us + seconds * UINT64_C(1000000), 1000);
    frames = cluster_counted(&c, "parley_router_hints_total") - frames;
    told = cluster_counted(&c, "parley_edge_hints_total") - told;
    result_put("typing_frames", (double)frames / seconds, "frames/s");
    result_put("typing_told", (double)told / seconds, "hints to clients/s");
    printf("    %llu frames dropped\n", (unsigned long long)cluster_counted(&c, "parley_hints_dropped_total"));
    free(t.chats);
    driver_destroy(&t.d);
    cluster_stop(&c);
}

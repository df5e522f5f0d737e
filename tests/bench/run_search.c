/* Measures searches that find nothing in a long chat, and their effect on the message latency of other users of the
 * same shard. */
#include <stdio.h>
#include <stdlib.h>

#include "mesh/clock.h"
#include "tests/bench/load.h"

#define PAIRS 100
#define SEARCHERS 20
#define MESSAGES 5200    /* messages in the searched chat; too many for one search request to scan */
#define SEARCHES_PER_S 5 /* by all searchers together */
#define PER_S 300        /* messages per second while latency is measured */
#define WINDOW 50        /* messages in flight while the chat is filled */
#define ROUNDS 5         /* runs with and without searches alternate, so that background noise affects both */

typedef struct searchers {
    driver *d;
    char chat[80];
    unsigned sent, acked;
    uint64_t begin_us, searches;
} searchers;

static driver_conn *searcher(const searchers *s, uint64_t i)
{
    return driver_get(s->d, 2 * PAIRS + (unsigned)(i % SEARCHERS));
}

static void on_sent(void *arg, driver_conn *c, uint64_t id, const Client__Sent *sent)
{
    (void)c;
    (void)id;
    searchers *s = arg;
    (void)snprintf(s->chat, sizeof s->chat, "%s", sent->chat);
    s->acked++;
}

/* Sends messages until the chat has MESSAGES. Returns false once all are acked. s->acked also counts the ack of
 * chat.create. */
static bool fill_on(void *arg, uint64_t now)
{
    (void)now;
    searchers *s = arg;
    for (; s->acked > 0 && s->sent < MESSAGES && s->sent < s->acked + WINDOW; s->sent++) {
        driver_send(s->d, searcher(s, s->sent), s->chat, NULL,
                    "Shall we meet at the café near the station, at about nine?");
    }
    return s->acked <= MESSAGES;
}

static void fill_chat(searchers *s)
{
    static const driver_handler handler = { .sent = on_sent, .turn = fill_on };
    static const driver_handler nothing;
    char *members[SEARCHERS - 1];
    for (unsigned i = 1; i < SEARCHERS; i++) {
        members[i - 1] = searcher(s, i)->user;
    }
    Client__ChatCreate create = CLIENT__CHAT_CREATE__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    create.client_msg_id = create.name = (char *)"searched";
    create.members = members;
    create.n_members = SEARCHERS - 1;
    request.body_case = CLIENT__REQUEST__BODY_CHAT_CREATE;
    request.chat_create = &create;
    driver_request(s->d, searcher(s, 0), &request);
    driver_run(s->d, &handler, s, mesh_clock_us() + 30u * 1000000, 1000);
    if (s->acked <= MESSAGES) {
        fprintf(stderr, "bench: only %u messages were stored\n", s->acked);
        exit(1);
    }
    driver_run(s->d, &nothing, NULL, mesh_clock_us() + 1000000, 0);
}

/* Sends searches during the load. It is installed as the load's `done` callback, but never ends the run. */
static bool search_on(void *arg)
{
    searchers *s = arg;
    uint64_t due = (mesh_clock_us() - s->begin_us) * SEARCHES_PER_S / 1000000 + 1;
    for (; s->searches < due; s->searches++) {
        Client__Search search = CLIENT__SEARCH__INIT;
        Client__Request request = CLIENT__REQUEST__INIT;
        search.chat = s->chat;
        search.query = (char *)"\"nine cafe\""; /* the search index cannot rule this out */
        request.body_case = CLIENT__REQUEST__BODY_SEARCH;
        request.search = &search;
        driver_request(s->d, searcher(s, s->searches), &request);
    }
    return false;
}

/* Returns the p99 delivery latency in ms, with or without searches. */
static double measure(load *l, searchers *s, bool searching, double seconds)
{
    l->done = searching ? search_on : NULL;
    l->done_arg = s;
    s->begin_us = mesh_clock_us();
    s->searches = 0;
    load_take_latency(l, (size_t)(seconds * l->per_s * 1.2));
    load_run(l, seconds);
    l->done = NULL;
    load_settle(l);
    return load_latency(l, 99);
}

void figure_search(const bench_options *options)
{
    cluster c;
    load l;
    double seconds = options->quick ? 1.5 : 10;
    cluster_start(&c, options, 1);
    driver *d = cluster_driver(&c, "s", 2 * PAIRS + SEARCHERS);
    searchers s = { .d = d };
    driver_connect(d, 0, 2 * PAIRS + SEARCHERS);
    fill_chat(&s);
    load_init(&l, d, PAIRS, 0);
    load_warm_up(&l, 1);
    l.per_s = PER_S;
    for (int i = 0; i < ROUNDS; i++) {
        double without = measure(&l, &s, false, seconds);
        uint64_t reads = cluster_counted(&c, "parley_store_reads_total");
        double with = measure(&l, &s, true, seconds);
        reads = cluster_counted(&c, "parley_store_reads_total") - reads;
        result_put("search_reads", (double)reads / seconds, "store reads/s");
        result_put("search_latency_p99", with, "ms");
        result_put("search_latency_of_none", with / without, "of the p99 without searches");
    }
    load_fini(&l);
    driver_destroy(&d);
    cluster_stop(&c);
}

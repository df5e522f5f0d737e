/* Compares sending over WebSocket with POST /v1/send, alternating between them with the same users and messages. Each
 * sender waits for the response before it sends again. Recipients use a WebSocket in both cases. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/clock.h"
#include "mesh/text/ulid.h"
#include "tests/bench/bench.h"
#include "tests/bench/web.h"

typedef struct writers {
    driver *d; /* client 2i sends to client 2i + 1 */
    web *w;    /* one connection per sender */
    unsigned pairs, waiting;
    bool by_http, over;
    uint64_t answered;
} writers;

static void write_to(writers *w, unsigned i)
{
    static const char text[] = "sixty-four bytes of text, as one line of a lively room may be...";
    driver_conn *from = driver_get(w->d, 2 * i), *to = driver_get(w->d, 2 * i + 1);
    w->waiting++;
    if (w->by_http) {
        char body[256], id[MESH_ULID_SIZE];
        mesh_ulid_new((uint64_t)mesh_clock_now().wall, id);
        int n =
            snprintf(body, sizeof body, "{\"to\":\"%s\",\"client_msg_id\":\"%s\",\"body\":\"%s\"}", to->user, id, text);
        web_post(w->w, i, "/v1/send", from->token, "application/json",
                 (mesh_slice){ (const uint8_t *)body, (size_t)n });
    } else {
        driver_send(w->d, from, NULL, to->user, text);
    }
}

static void on_answer(writers *w, unsigned i)
{
    w->waiting--;
    w->answered++;
    if (!w->over) {
        write_to(w, i);
    }
}

static void on_sent(void *arg, driver_conn *c, uint64_t id, const Client__Sent *sent)
{
    (void)id;
    (void)sent;
    on_answer(arg, c->index / 2);
}

static void on_http(void *arg, unsigned i, unsigned status, mesh_slice body)
{
    if (status != 200 || memmem(body.data, body.size, "\"dup\"", 5) != NULL) {
        fprintf(stderr, "bench: a send failed with %u %.*s\n", status, (int)body.size, (const char *)body.data);
        exit(1);
    }
    on_answer(arg, i);
}

/* Returns false once sending has stopped and all responses have arrived. */
static bool on_turn(void *arg, uint64_t now)
{
    (void)now;
    writers *w = arg;
    web_turn(w->w);
    return !w->over || w->waiting > 0;
}

/* Returns the acked messages per second. */
static double measure(writers *w, bool by_http, double seconds)
{
    static const driver_handler handler = { .sent = on_sent, .turn = on_turn };
    w->by_http = by_http;
    w->over = false;
    for (unsigned i = 0; i < w->pairs; i++) {
        write_to(w, i);
    }
    driver_run(w->d, &handler, w, mesh_clock_us() + 1000000, 0);
    uint64_t before = w->answered, begin = mesh_clock_us();
    driver_run(w->d, &handler, w, begin + (uint64_t)(seconds * 1e6), 0);
    double rate = (double)(w->answered - before) / ((double)(mesh_clock_us() - begin) / 1e6);
    w->over = true;
    driver_run(w->d, &handler, w, mesh_clock_us() + 10u * 1000000, 0);
    return rate;
}

static bool not_all_arrived(void *arg, uint64_t now)
{
    (void)now;
    const writers *w = arg;
    return driver_counted(w->d)->messages < 2 * w->answered; /* senders receive their own messages too */
}

void figure_http(const bench_options *options)
{
    static const driver_handler rest = { .turn = not_all_arrived };
    cluster c;
    double seconds = options->quick ? 4 : 15;
    cluster_start(&c, options);
    writers w = { .d = cluster_driver(&c, "h", 2 * options->pairs), .pairs = options->pairs };
    w.w = web_new(c.port, w.pairs, on_http, &w);
    driver_connect(w.d, 0, 2 * w.pairs);
    driver_also(w.d, web_fd(w.w));
    (void)measure(&w, false, 1); /* warm-up: creates the chats */
    for (int i = 0; i < BENCH_ROUNDS; i++) {
        double rate[2], cpu_us[2];
        for (int by_http = 0; by_http < 2; by_http++) {
            uint64_t answered = w.answered;
            double before = cluster_cpu_exact(&c, "edge");
            rate[by_http] = measure(&w, by_http != 0, seconds);
            cpu_us[by_http] = (cluster_cpu_exact(&c, "edge") - before) * 1e6 / (double)(w.answered - answered);
        }
        result_put("http_sends", rate[1], "messages/s by POST /v1/send");
        result_put("http_sends_of_frames", rate[1] / rate[0], "of the WebSocket rate");
        result_put("http_edge_cpu", cpu_us[1], "us of edge CPU per message");
        result_put("http_edge_cpu_of_frames", cpu_us[1] / cpu_us[0], "of the edge CPU over WebSocket");
    }
    driver_run(w.d, &rest, &w, mesh_clock_us() + 10u * 1000000, 1000);
    if (driver_counted(w.d)->messages != 2 * w.answered) {
        fprintf(stderr, "bench: %llu of %llu messages have arrived\n",
                (unsigned long long)driver_counted(w.d)->messages, (unsigned long long)(2 * w.answered));
        exit(1);
    }
    web_destroy(&w.w);
    driver_destroy(&w.d);
    cluster_stop(&c);
}

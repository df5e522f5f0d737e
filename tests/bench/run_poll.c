/* Compares delivery to 1,000 long polling clients with delivery to 1,000 WebSocket clients, alternating between them.
 * The same WebSocket clients send to both, so only the recipients' transport differs. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/clock.h"
#include "mesh/wire/fault.h"
#include "tests/bench/polls.h"

#define READERS 1000
#define IN_FLIGHT 200   /* messages in flight at saturation */
#define WRITERS 100     /* senders (the driver's first clients); each has READERS / WRITERS recipients per transport */
#define PER_S 1000      /* messages per second while latency is measured */
#define PER_S_QUICK 300 /* PER_S for quick runs; low enough for a busy machine */
#define TIMES_MAX 65536

enum { BY_WEBSOCKET, BY_POLL, WAYS };

typedef struct stage {
    driver *d;
    polls *p;
    int way;      /* transport of the current recipients */
    double per_s; /* messages per second; if 0, each delivery triggers the next message */
    bool over;
    unsigned next;     /* the next recipient */
    unsigned refused;  /* messages rejected as busy */
    uint64_t pause_us; /* backoff deadline after a busy error */
    uint64_t begin_us, paced, sent, arrived;
    uint32_t us[TIMES_MAX]; /* delivery latencies */
    size_t n;
} stage;

typedef struct measured { /* results of one run */
    double rate, p99, cpu;
} measured;

static void write_on(stage *s)
{
    char text[65];
    unsigned i = s->next++ % READERS;
    (void)snprintf(text, sizeof text, "%016" PRIx64 "%048d", mesh_clock_us(), 0);
    const char *to = s->way == BY_POLL ? polls_user(s->p, i) : driver_get(s->d, WRITERS + i)->user;
    driver_send(s->d, driver_get(s->d, i % WRITERS), NULL, to, text);
    s->sent++;
}

static void on_arrival(stage *s, const Client__Message *message)
{
    uint64_t sent_us = 0;
    if (sscanf(message->body, "%16" SCNx64, &sent_us) == 1 && s->n < TIMES_MAX) {
        s->us[s->n++] = (uint32_t)(mesh_clock_us() - sent_us);
    }
    s->arrived++;
    if (s->per_s == 0 && !s->over) {
        write_on(s);
    }
}

static void on_poll(void *arg, unsigned i, const Client__Message *message)
{
    (void)i;
    on_arrival(arg, message);
}

static void on_message(void *arg, driver_conn *c, const Client__Message *message, uint64_t now)
{
    (void)now;
    if (c->index >= WRITERS) { /* ignores the sender's own copy */
        on_arrival(arg, message);
    }
}

static void on_fault(void *arg, driver_conn *c, uint64_t id, const Client__Error *error)
{
    (void)id;
    stage *s = arg;
    if (error->code != FAULT_BUSY) {
        fprintf(stderr, "bench: client %s: error %u %s\n", c->user, error->code, error->message);
        exit(1);
    }
    s->sent--;
    s->refused++;
    s->pause_us = mesh_clock_us() + 1000u * error->after_ms;
}

/* Returns false once sending has stopped and all messages have arrived. */
static bool on_turn(void *arg, uint64_t now)
{
    stage *s = arg;
    polls_turn(s->p);
    while (!s->over && (double)s->paced < (double)(now - s->begin_us) * s->per_s / 1e6) {
        write_on(s);
        s->paced++;
    }
    for (; !s->over && s->refused > 0 && now >= s->pause_us; s->refused--) {
        write_on(s);
    }
    return !s->over || s->arrived < s->sent;
}

static void run(stage *s, double seconds)
{
    static const driver_handler handler = { .message = on_message, .fault = on_fault, .turn = on_turn };
    driver_run(s->d, &handler, s, mesh_clock_us() + (uint64_t)(seconds * 1e6), s->per_s > 0 ? 500 : 0);
}

static void settle(stage *s)
{
    s->over = true;
    run(s, 10);
    if (s->arrived != s->sent) {
        fprintf(stderr, "bench: %" PRIu64 " of %" PRIu64 " messages have arrived\n", s->arrived, s->sent);
        exit(1);
    }
}

static int by_size(const void *a, const void *b)
{
    uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    return (x > y) - (x < y);
}

/* Measures delivery over the transport `way`. If per_s is 0, sends as fast as possible with IN_FLIGHT messages in
 * flight. */
static measured measure(stage *s, const cluster *c, int way, double per_s, double seconds)
{
    s->way = way;
    s->per_s = per_s;
    s->over = false;
    s->paced = 0;
    s->refused = 0;
    s->begin_us = mesh_clock_us();
    for (unsigned i = 0; i < IN_FLIGHT && per_s == 0; i++) {
        write_on(s);
    }
    run(s, 1);
    s->n = 0;
    uint64_t arrived = s->arrived, begin = mesh_clock_us();
    double cpu = cluster_cpu_exact(c, "edge");
    run(s, seconds);
    double n = (double)(s->arrived - arrived);
    measured m = { .rate = n / ((double)(mesh_clock_us() - begin) / 1e6),
                   .cpu = (cluster_cpu_exact(c, "edge") - cpu) / n * 1e6 };
    settle(s);
    qsort(s->us, s->n, sizeof *s->us, by_size);
    m.p99 = s->us[s->n * 99 / 100] / 1e3;
    return m;
}

void figure_poll(const bench_options *options)
{
    cluster c;
    double per_s = options->quick ? PER_S_QUICK : PER_S, seconds = options->quick ? 3 : 15;
    cluster_start(&c, options);
    stage *s = mesh_alloc(sizeof *s);
    s->d = cluster_driver(&c, "w", WRITERS + READERS);
    driver_connect(s->d, 0, WRITERS + READERS);
    s->p = polls_new(&c, "p", READERS, on_poll, s);
    driver_also(s->d, polls_fd(s->p));
    for (int way = 0; way < WAYS; way++) {
        (void)measure(s, &c, way, 0, 2); /* warm-up: creates the chats */
    }
    for (int i = 0; i < BENCH_ROUNDS; i++) {
        double rate[WAYS];
        measured paced[WAYS];
        for (int way = 0; way < WAYS; way++) {
            rate[way] = measure(s, &c, way, 0, seconds).rate;
            paced[way] = measure(s, &c, way, per_s, seconds);
        }
        result_put("poll_messages", rate[BY_POLL], "messages/s to 1,000 long polling clients");
        result_put("poll_messages_of_websocket", rate[BY_POLL] / rate[BY_WEBSOCKET], "of the WebSocket rate");
        result_put("poll_p99", paced[BY_POLL].p99, "ms delivery latency");
        result_put("poll_p99_websocket", paced[BY_WEBSOCKET].p99, "ms, by WebSocket");
        result_put("poll_edge_cpu", paced[BY_POLL].cpu, "us of edge CPU per message");
        result_put("poll_edge_cpu_of_websocket", paced[BY_POLL].cpu / paced[BY_WEBSOCKET].cpu, "ratio");
    }
    printf("    %" PRIu64 " polls, %" PRIu64 " messages\n", polls_answered(s->p), s->arrived);
    polls_destroy(&s->p);
    driver_destroy(&s->d);
    free(s);
    cluster_stop(&c);
}

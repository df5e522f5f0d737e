/* Cost of the moderation webhook. Compares the ack latency of two clusters: one has no webhook, and the other has a
 * backend that allows every message immediately. The measurements alternate, so that both clusters see the same machine
 * conditions. The backend also sends its own messages with an API key. These are not moderated, and the benchmark
 * checks that they are not delayed. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/clock.h"
#include "mesh/file.h"
#include "tests/bench/backend.h"
#include "tests/bench/load.h"
#include "tests/bench/web.h"

#define ROUNDS 5
#define PAIRS 100
#define PER_S 300 /* rate of user messages */
#define PER_S_QUICK 100
#define KEY_US 20000     /* the backend sends its next message this long after an ack */
#define KEY_TIMES 100000 /* latency samples kept for the backend's messages */

typedef struct stage {
    cluster c;
    driver *d;
    load l;
    web *w;
    mesh_buf key;
    uint64_t asked_us, next_us, number; /* for the backend's messages; asked_us is 0 if none is in flight */
    double times[KEY_TIMES];            /* ack latencies of the backend's messages, in ms */
    size_t n;
} stage;

typedef struct figures { /* results of one round, ms */
    double ack, ack_99, key;
} figures;

static void on_answer(void *arg, unsigned i, unsigned status, mesh_slice body)
{
    stage *s = arg;
    uint64_t now = mesh_clock_us();
    (void)i;
    if (status != 200) {
        fprintf(stderr, "bench: a send failed with %u %.*s\n", status, (int)body.size, (const char *)body.data);
        exit(1);
    }
    if (s->n < KEY_TIMES) {
        s->times[s->n++] = (double)(now - s->asked_us) / 1e3;
    }
    s->asked_us = 0;
    s->next_us = now + KEY_US;
}

/* Sends the backend's own messages during the user load. */
static bool on_turn(void *arg)
{
    stage *s = arg;
    uint64_t now = mesh_clock_us();
    web_turn(s->w);
    if (s->asked_us == 0 && now >= s->next_us) {
        char body[128];
        int n = snprintf(body, sizeof body,
                         "{\"as\":\"shop\",\"to\":\"buyer\",\"client_msg_id\":\"k%llu\",\"body\":\"hi\"}",
                         (unsigned long long)++s->number);
        s->asked_us = now;
        web_post(s->w, 0, "/v1/send", (const char *)s->key.data, "application/json",
                 (mesh_slice){ (const uint8_t *)body, (size_t)n });
    }
    return false;
}

static void start(stage *s, const bench_options *options, uint16_t port)
{
    char path[96];
    cluster_start_as(
        &s->c, options,
        &(cluster_plan){
            .edges = 2, .routers = 1, .shards = 1, .replicas = 1, .push = 1, .before_port = port, .api_key = true });
    (void)snprintf(path, sizeof path, "%s/api.key", s->c.dir);
    if (mesh_file_read(path, 256, &s->key) != MESH_OK || s->key.size < 2) {
        fprintf(stderr, "bench: cannot read the API key\n");
        exit(1);
    }
    s->key.data[s->key.size - 1] = '\0'; /* strips the newline */
    s->d = cluster_driver(&s->c, "b", 2 * PAIRS);
    driver_connect(s->d, 0, 2 * PAIRS);
    s->w = web_new(s->c.port, 1, on_answer, s);
    driver_also(s->d, web_fd(s->w));
    load_init(&s->l, s->d, PAIRS, 1);
    s->l.by_answer = true;
    load_warm_up(&s->l, 1);
    s->l.done = on_turn;
    s->l.done_arg = s;
}

static void stop(stage *s)
{
    web_destroy(&s->w);
    load_fini(&s->l);
    driver_destroy(&s->d);
    mesh_buf_fini(&s->key);
    cluster_stop(&s->c);
}

static int by_size(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

static figures measure(stage *s, double per_s, double seconds)
{
    s->l.window = 0;
    s->l.per_s = per_s;
    load_run(&s->l, 1);
    load_take_latency(&s->l, (size_t)(seconds * per_s * 1.2));
    s->n = 0;
    load_run(&s->l, seconds);
    load_settle(&s->l);
    if (s->n == 0) {
        fprintf(stderr, "bench: the backend's messages were not acked\n");
        exit(1);
    }
    qsort(s->times, s->n, sizeof *s->times, by_size);
    return (figures){ load_answer_latency(&s->l, 50), load_answer_latency(&s->l, 99), s->times[s->n / 2] };
}

void figure_before(const bench_options *options)
{
    backend b;
    stage *none = calloc(1, sizeof *none), *asked = calloc(1, sizeof *asked);
    double seconds = options->quick ? 5 : 20, per_s = options->quick ? PER_S_QUICK : PER_S;
    double with[ROUNDS], without[ROUNDS], adds[ROUNDS], adds_99[ROUNDS], others[ROUNDS];
    if (none == NULL || asked == NULL) {
        exit(1);
    }
    backend_start(&b, false);
    start(none, options, 0);
    start(asked, options, b.port);
    uint64_t sent = asked->l.arrived, questions = atomic_load(&b.calls);
    for (int i = 0; i < ROUNDS; i++) {
        figures plain = measure(none, per_s, seconds), held = measure(asked, per_s, seconds);
        without[i] = plain.ack;
        with[i] = held.ack;
        adds[i] = held.ack - plain.ack;
        adds_99[i] = held.ack_99 - plain.ack_99;
        others[i] = held.key / plain.key;
    }
    if (atomic_load(&b.calls) - questions != asked->l.arrived - sent) {
        fprintf(stderr, "bench: the webhook was not called exactly once per user message\n");
        exit(1);
    }
    result_put("before_ack", result_median(with, ROUNDS), "ms from send to ack, with the moderation webhook");
    result_put("before_ack_none", result_median(without, ROUNDS), "ms, without the webhook");
    result_put("before_adds", result_median(adds, ROUNDS), "ms added, median");
    result_put("before_adds_p99", result_median(adds_99, ROUNDS), "ms added, p99");
    result_put("before_others_of_none", result_median(others, ROUNDS),
               "ack latency of unmoderated messages, relative to no webhook");
    stop(asked);
    stop(none);
    free(asked);
    free(none);
    backend_stop(&b);
}

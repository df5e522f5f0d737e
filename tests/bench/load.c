/* Generates 1:1 load for the run_*.c files, verifies the messages that arrive, and measures throughput and latency. */
#include "tests/bench/load.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/clock.h"
#include "mesh/wire/fault.h"

#define RETRY_US 20000     /* retry delay if the error specifies none */
#define TIMEOUT_US 6000000 /* retry delay if there is no response */

void load_init(load *l, driver *d, unsigned pairs, unsigned window)
{
    *l = (load){ .d = d, .n = pairs, .window = window, .body = LOAD_BODY, .rand = { 1 } };
    l->pairs = mesh_alloc(pairs * sizeof *l->pairs);
    l->marked = mesh_alloc(pairs * sizeof *l->marked);
}

void load_init_retrying(load *l, driver *d, unsigned pairs, unsigned pause_ms)
{
    load_init(l, d, pairs, 0);
    l->retrying = true;
    l->pause_us = (uint64_t)pause_ms * 1000;
    for (unsigned i = 0; i < pairs; i++) { /* staggers the senders */
        l->pairs[i].due_us = mesh_clock_us() + l->pause_us * i / pairs;
    }
}

void load_fini(load *l)
{
    free(l->pairs);
    free(l->marked);
    free(l->arrivals.us);
}

static void note(load_times *times, uint64_t sent_us)
{
    if (times->n < times->max) {
        times->us[times->n++] = (uint32_t)(mesh_clock_us() - sent_us);
    }
}

static void mark(load *l, unsigned i)
{
    if (!l->pairs[i].marked) {
        l->pairs[i].marked = true;
        l->marked[l->n_marked++] = i;
    }
}

static void send_one(load *l, unsigned i, uint64_t now)
{
    char body[LOAD_BODY_MAX + 1];
    int n = snprintf(body, sizeof body, "%016" PRIx64 " %016" PRIx64 " ", now, ++l->pairs[i].sent);
    memset(body + n, 'x', (size_t)((int)l->body - n));
    /* A body longer than the default gets random text, so that it does not compress. */
    for (unsigned k = (unsigned)n; k < l->body && l->body > LOAD_BODY; k++) {
        body[k] = (char)('#' + (int)mesh_rand_below(&l->rand, 90));
    }
    body[l->body] = '\0';
    driver_send(l->d, driver_get(l->d, 2 * i), NULL, driver_get(l->d, 2 * i + 1)->user, body);
}

/* Sends the pair's current message with its idempotency key, and returns the request ID. */
static uint64_t attempt(load *l, unsigned i, uint64_t now)
{
    pair *p = &l->pairs[i];
    driver_conn *c = driver_get(l->d, 2 * i);
    char body[64], id[64];
    (void)snprintf(id, sizeof id, "%s-%" PRIu64, c->user, p->sent);
    (void)snprintf(body, sizeof body, "%016" PRIx64 " %016" PRIx64, p->first_us, p->sent);
    p->due_us = now + TIMEOUT_US;
    return driver_send_as(l->d, c, id, driver_get(l->d, 2 * i + 1)->user, body);
}

static void send_due(load *l, uint64_t now, bool only_retries)
{
    for (unsigned i = 0; l->retrying && i < l->n; i++) {
        pair *p = &l->pairs[i];
        if (now >= p->due_us && p->answered < p->sent) {
            l->retries++;
            (void)attempt(l, i, now);
        } else if (now >= p->due_us && !only_retries) {
            p->sent++;
            p->first_us = now;
            p->first_id = attempt(l, i, now);
        }
    }
}

/* Returns true if request `id` was an attempt to send a message that has since been acked. */
static bool is_late(const pair *p, uint64_t id)
{
    return p->answered == p->sent || id < p->first_id;
}

static void on_sent(void *arg, driver_conn *c, uint64_t id, const Client__Sent *sent)
{
    (void)sent;
    load *l = arg;
    pair *p = &l->pairs[c->index / 2];
    if (l->retrying) {
        if (is_late(p, id)) {
            return;
        }
        p->due_us = mesh_clock_us() + l->pause_us;
    }
    p->answered++;
    if (l->by_answer) {
        mark(l, c->index / 2);
    }
}

/* Schedules a retry. A load with a window retries only what the edge rejected as busy. That requires a window of 1,
 * because otherwise a later message could overtake the rejected one. */
static void on_fault(void *arg, driver_conn *c, uint64_t id, const Client__Error *error)
{
    load *l = arg;
    pair *p = &l->pairs[c->index / 2];
    if (l->retrying && error->retry == CLIENT__RETRY__RETRY_SAME) {
        if (c->index % 2 == 0 && !is_late(p, id)) {
            p->due_us = mesh_clock_us() + (error->after_ms > 0 ? error->after_ms * 1000u : RETRY_US);
        }
        return;
    }
    if (error->code != FAULT_BUSY || l->window != 1 || !l->by_answer) {
        fprintf(stderr, "bench: client %s: error %u %s\n", c->user, error->code, error->message);
        exit(1);
    }
    p->sent--;
    p->again_us = mesh_clock_us() + 1000u * error->after_ms;
    l->refused++;
}

static void on_message(void *arg, driver_conn *c, const Client__Message *message, uint64_t now)
{
    (void)now;
    load *l = arg;
    pair *p = &l->pairs[c->index / 2];
    if (c->index % 2 == 0) {
        return; /* ignores the copy that is delivered to the sender */
    }
    char *rest;
    uint64_t sent_us = strtoull(message->body, &rest, 16);
    if (strtoull(rest, NULL, 16) != p->arrived + 1) {
        fprintf(stderr, "bench: %s: message out of order\n", c->user);
        exit(1);
    }
    p->arrived++;
    l->arrived++;
    note(&l->arrivals, sent_us);
    if (!l->by_answer) {
        mark(l, c->index / 2);
    }
}

static bool on_turn(void *arg, uint64_t now)
{
    load *l = arg;
    for (unsigned k = 0; k < l->n_marked; k++) {
        unsigned i = l->marked[k];
        pair *p = &l->pairs[i];
        p->marked = false;
        while (l->window > 0 && p->sent - (l->by_answer ? p->answered : p->arrived) < l->window) {
            send_one(l, i, now);
        }
    }
    l->n_marked = 0;
    for (unsigned i = 0; i < l->n && l->refused > 0; i++) {
        if (l->pairs[i].again_us != 0 && now >= l->pairs[i].again_us) {
            l->pairs[i].again_us = 0;
            l->refused--;
            send_one(l, i, now);
        }
    }
    while (l->per_s > 0 && (double)l->paced < (double)(now - l->begin_us) * l->per_s / 1e6) {
        send_one(l, (unsigned)(l->paced++ % l->n), now);
    }
    send_due(l, now, false);
    return l->done == NULL || !l->done(l->done_arg);
}

static const driver_handler handler = { .sent = on_sent, .fault = on_fault, .message = on_message, .turn = on_turn };

void load_run(load *l, double seconds)
{
    l->begin_us = mesh_clock_us();
    l->paced = 0;
    l->refused = 0;
    for (unsigned i = 0; i < l->n && l->window > 0; i++) {
        l->pairs[i].again_us = 0;
        mark(l, i);
    }
    on_turn(l, l->begin_us);
    driver_run(l->d, &handler, l, l->begin_us + (uint64_t)(seconds * 1e6), l->per_s > 0 ? 500 : l->retrying ? 1000 : 0);
}

static bool all_arrived(const load *l)
{
    for (unsigned i = 0; i < l->n; i++) {
        if (l->pairs[i].arrived != l->pairs[i].sent || l->pairs[i].answered != l->pairs[i].sent) {
            return false;
        }
    }
    return true;
}

static bool on_settling_turn(void *arg, uint64_t now)
{
    send_due(arg, now, true);
    return !all_arrived(arg);
}

/* Waits until every message has been acked and delivered. */
void load_settle(load *l)
{
    driver_handler quiet = handler;
    quiet.turn = on_settling_turn;
    driver_run(l->d, &quiet, l, mesh_clock_us() + (l->retrying ? 30u : 10u) * 1000000, 1000);
    l->n_marked = 0;
    for (unsigned i = 0; i < l->n; i++) {
        l->pairs[i].marked = false;
    }
    if (!all_arrived(l)) {
        fprintf(stderr, "bench: some messages were not acked or delivered\n");
        exit(1);
    }
}

double load_rate(load *l, double seconds)
{
    uint64_t arrived = l->arrived, begin = mesh_clock_us();
    load_run(l, seconds);
    return (double)(l->arrived - arrived) / ((double)(mesh_clock_us() - begin) / 1e6);
}

void load_warm_up(load *l, double seconds)
{
    unsigned window = l->window;
    l->window = window > 0 ? window : 1;
    load_run(l, seconds);
    load_settle(l);
    l->window = window;
}

driver *load_driver(const cluster *c, const char *prefix, unsigned pairs)
{
    driver *d = cluster_driver(c, prefix, 2 * pairs);
    driver_connect(d, 0, 2 * pairs);
    return d;
}

void load_take_latency(load *l, size_t most)
{
    free(l->arrivals.us);
    l->arrivals = (load_times){ .us = mesh_alloc(most * sizeof *l->arrivals.us), .max = most };
}

static int by_size(const void *a, const void *b)
{
    uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    return (x > y) - (x < y);
}

double load_latency(load *l, unsigned percent)
{
    load_times *times = &l->arrivals;
    if (times->n == 0) {
        fprintf(stderr, "bench: no message has arrived\n");
        exit(1);
    }
    qsort(times->us, times->n, sizeof *times->us, by_size);
    size_t at = times->n * percent / 100;
    return times->us[at < times->n ? at : times->n - 1] / 1e3;
}

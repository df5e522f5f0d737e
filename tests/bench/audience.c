/* Creates a chat for the channel benchmarks, posts to it and verifies what its viewers receive. */
#include "tests/bench/audience.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/clock.h"
#include "mesh/base/num.h"

#define BATCH 1000          /* the most users that one request can add */
#define BACKLOG_MAX 10000   /* add_users pauses while the outbox has more items than this */
#define TIMEOUT_US 60000000 /* for any one step */
#define QUIET_CORES 0.05    /* a store that uses less CPU has no background work */
#define SETTLE_STEP_S 0.2

/* One call of audience_post or audience_flood. */
typedef struct posting {
    audience *a;
    uint64_t begin_us, end_us;
    unsigned n, sent;
    double per_s;
    unsigned window;
} posting;

static void die(const driver_conn *c, const char *what)
{
    fprintf(stderr, "bench: %s: %s\n", c->user, what);
    exit(1);
}

/* ---- events ---- */

static void deliver(audience *a, const driver_conn *c, const Client__Message *message)
{
    if (c->index == 0 || message->kind != CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT) {
        return;
    }
    uint64_t sent_us = strtoull(message->body, NULL, 16);
    if (sent_us < a->since_us) {
        return;
    }
    if (a->seq[c->index] != 0 && message->seq != a->seq[c->index] + 1) {
        die(c, "a post is missing or duplicated");
    }
    a->seq[c->index] = message->seq;
    a->deliveries++;
    a->missing--;
    load_histogram_add(&a->latency, mesh_clock_us() - sent_us, 1);
}

static void on_event(void *arg, driver_conn *c, const Client__Event *event, uint64_t now)
{
    (void)now;
    audience *a = ((posting *)arg)->a;
    if (event->body_case == CLIENT__EVENT__BODY_ERROR) {
        die(c, event->error->message);
    } else if (event->body_case == CLIENT__EVENT__BODY_ACK) {
        (void)snprintf(a->chat, sizeof a->chat, "%s", event->ack->chat);
        a->unanswered--;
    } else if (event->body_case == CLIENT__EVENT__BODY_MESSAGE && !a->channel) {
        deliver(a, c, event->message);
    } else if (event->body_case == CLIENT__EVENT__BODY_POSTS) {
        if (a->seq[c->index] == 0) {
            a->seq[c->index] = event->posts->last_seq;
            a->watching++;
        }
        for (size_t i = 0; i < event->posts->n_messages; i++) {
            deliver(a, c, event->posts->messages[i]);
        }
    }
}

static void on_closed(void *arg, driver_conn *c, const char *why)
{
    (void)arg;
    die(c, why);
}

static void post(posting *p)
{
    char body[65];
    (void)snprintf(body, sizeof body, "%016" PRIx64 " and some text, to make a line of sixty-four....",
                   mesh_clock_us());
    driver_send(p->a->d, driver_get(p->a->d, 0), p->a->chat, NULL, body);
    p->sent++;
    p->a->unanswered++;
    p->a->missing += p->a->viewers;
}

static bool is_waiting(const audience *a)
{
    return a->unanswered > 0 || a->missing > 0 || (a->channel && a->watching < a->viewers);
}

static bool on_turn(void *arg, uint64_t now)
{
    posting *p = arg;
    const audience *a = p->a;
    while (p->sent < p->n && p->sent <= (double)(now - p->begin_us) * p->per_s / 1e6) {
        post(p);
    }
    while (now < p->end_us && a->unanswered < p->window && a->missing < (uint64_t)p->window * a->viewers) {
        post(p);
    }
    return now < p->end_us || p->sent < p->n || is_waiting(a);
}

/* Runs for `seconds`, and then until all requests are answered and all posts are delivered. */
static void run(posting p, double seconds)
{
    static const driver_handler handler = { .event = on_event, .closed = on_closed, .turn = on_turn };
    p.begin_us = mesh_clock_us();
    p.end_us = p.begin_us + (uint64_t)(seconds * 1e6);
    on_turn(&p, p.begin_us);
    driver_run(p.a->d, &handler, &p, p.end_us + TIMEOUT_US, 0);
    if (is_waiting(p.a)) {
        die(driver_get(p.a->d, 0), "a request was not answered, or a post was not delivered");
    }
}

void audience_listen(audience *a, double seconds)
{
    run((posting){ .a = a }, seconds);
}

void audience_post(audience *a, unsigned n, double per_s)
{
    run((posting){ .a = a, .n = n, .per_s = per_s }, n / per_s);
}

double audience_flood(audience *a, unsigned window, double seconds)
{
    uint64_t before = a->deliveries, begin = mesh_clock_us();
    run((posting){ .a = a, .window = window }, seconds);
    return (double)(a->deliveries - before) / ((double)(mesh_clock_us() - begin) / 1e6);
}

/* ---- setup ---- */

static void ask(audience *a, Client__Request *request)
{
    driver_request(a->d, driver_get(a->d, 0), request);
    a->unanswered++;
    audience_listen(a, 0);
}

static void add_batch(audience *a, unsigned n)
{
    char names[BATCH][32], *users[BATCH];
    for (unsigned i = 0; i < n; i++) {
        (void)snprintf(names[i], sizeof names[i], "%s%u", a->prefix, ++a->size);
        users[i] = names[i];
    }
    Client__ChatAdd add = CLIENT__CHAT_ADD__INIT;
    add.chat = a->chat;
    add.client_msg_id = names[0];
    add.n_members = n;
    add.members = users;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_CHAT_ADD;
    request.chat_add = &add;
    ask(a, &request);
}

static void add_users(audience *a, unsigned size)
{
    while (a->size < size) {
        add_batch(a, (unsigned)mesh_min(size - a->size, BATCH));
        while (a->size % BACKLOG_MAX == 0 && cluster_counted(a->c, "parley_store_outbox_items") > BACKLOG_MAX) {
            audience_listen(a, 0.05);
        }
    }
}

void audience_open(audience *a, const cluster *c, const char *prefix, bool channel, unsigned size, unsigned viewers)
{
    *a = (audience){ .c = c, .d = cluster_driver(c, prefix, 1 + viewers), .prefix = prefix, .channel = channel };
    a->seq = mesh_alloc((1 + viewers) * sizeof *a->seq);
    driver_want_channels(a->d);
    /* This option also enables heartbeats, which are all that is needed here. A lost connection still ends the run. */
    driver_want_reconnect(a->d);
    driver_connect(a->d, 0, 1);
    Client__ChatCreate create = CLIENT__CHAT_CREATE__INIT;
    create.client_msg_id = "room";
    create.name = "room";
    create.kind = CLIENT__CHAT_KIND__CHAT_KIND_GROUP;
    create.channel = channel;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_CHAT_CREATE;
    request.chat_create = &create;
    ask(a, &request);
    add_users(a, size);
}

void audience_close(audience *a)
{
    driver_destroy(&a->d);
    free(a->seq);
}

void audience_watch(audience *a, unsigned viewers)
{
    a->viewers = viewers;
    a->since_us = mesh_clock_us();
    driver_connect(a->d, 1, 1 + viewers);
    Client__Focus focus = CLIENT__FOCUS__INIT;
    focus.chat = a->chat;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_FOCUS;
    request.focus = &focus;
    for (unsigned i = 1; i <= viewers; i++) {
        driver_request(a->d, driver_get(a->d, i), &request);
    }
    audience_listen(a, 0);
}

void audience_settle(audience *a)
{
    double cpu;
    do {
        cpu = cluster_cpu_exact(a->c, "store");
        audience_listen(a, SETTLE_STEP_S);
    } while (cluster_cpu_exact(a->c, "store") - cpu > QUIET_CORES * SETTLE_STEP_S ||
             cluster_counted(a->c, "parley_store_channel_passes_due") > 0 ||
             cluster_counted(a->c, "parley_store_outbox_items") > 0);
}

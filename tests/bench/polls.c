/* The long polling clients of polls.h. They use web.c for HTTP and the driver's frame encoding. */
#include "tests/bench/polls.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "edge/auth/jwt.h"
#include "mesh/base/alloc.h"
#include "mesh/base/clock.h"
#include "tests/bench/web.h"

typedef struct person {
    char user[24];
    char *token;
    bool live;
    uint64_t era, inbox_seq, attempt; /* era is 0 until there is a cursor */
    char session[24];                 /* from the last response */
    uint64_t answer;
} person;

struct polls {
    web *w;
    person *people;
    unsigned n, live;
    mesh_buf out;
    mesh_arena *arena;
    polls_message *message;
    void *arg;
    uint64_t answered;
};

static void give_up(const person *who, const char *what)
{
    fprintf(stderr, "bench: long polling client %s: %s\n", who->user, what);
    exit(1);
}

static void ask(polls *p, unsigned i)
{
    person *who = &p->people[i];
    Client__Cursor cursor = CLIENT__CURSOR__INIT;
    cursor.era = who->era;
    cursor.inbox_seq = who->inbox_seq;
    Client__Polled last = CLIENT__POLLED__INIT;
    last.session = who->session;
    last.answer = who->answer;
    Client__Hello hello = CLIENT__HELLO__INIT;
    hello.device = "bench";
    hello.attempt = ++who->attempt;
    hello.cursor = who->era != 0 ? &cursor : NULL;
    hello.last = who->answer != 0 ? &last : NULL;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_HELLO;
    request.hello = &hello;
    mesh_buf_clear(&p->out);
    driver_put_frame(&request, &p->out);
    web_post(p->w, i, "/v1/poll", who->token, "application/x-protobuf", mesh_buf_slice(&p->out));
}

static void on_polled(person *who, const Client__Polled *polled)
{
    if (who->answer != 0 && (strcmp(polled->session, who->session) != 0 || polled->answer != who->answer + 1)) {
        give_up(who, "the session changed, or a response is missing");
    }
    (void)snprintf(who->session, sizeof who->session, "%s", polled->session);
    who->answer = polled->answer;
}

static void on_event(polls *p, unsigned i, const Client__Event *event)
{
    person *who = &p->people[i];
    switch (event->body_case) {
    case CLIENT__EVENT__BODY_RESYNC:
        who->era = event->resync->era;
        who->inbox_seq = event->resync->inbox_seq;
        break;
    case CLIENT__EVENT__BODY_LIVE:
        p->live += who->live ? 0 : 1;
        who->live = true;
        break;
    case CLIENT__EVENT__BODY_MESSAGE:
        if (event->message->inbox_seq != who->inbox_seq + 1) {
            give_up(who, "an inbox entry is missing or duplicated");
        }
        who->inbox_seq++;
        p->message(p->arg, i, event->message);
        break;
    case CLIENT__EVENT__BODY_POLLED:
        on_polled(who, event->polled);
        break;
    case CLIENT__EVENT__BODY_ERROR:
        give_up(who, event->error->message);
        break;
    default:
        break;
    }
}

static void on_answer(void *arg, unsigned i, unsigned status, mesh_slice body)
{
    polls *p = arg;
    if (status != 200) {
        give_up(&p->people[i], "a poll was rejected");
    }
    p->answered++;
    while (body.size > 0) {
        mesh_arena_reset(p->arena);
        const Client__Event *event = driver_take_event(&body, p->arena);
        if (event == NULL) {
            give_up(&p->people[i], "malformed event");
        }
        on_event(p, i, event);
    }
    ask(p, i);
}

polls *polls_new(const cluster *c, const char *prefix, unsigned n, polls_message *message, void *arg)
{
    polls *p = mesh_alloc(sizeof *p);
    *p = (polls){ .n = n, .message = message, .arg = arg, .arena = mesh_arena_new() };
    p->people = mesh_alloc(n * sizeof *p->people);
    p->w = web_new(c->port, n, on_answer, p);
    for (unsigned i = 0; i < n; i++) {
        person *who = &p->people[i];
        (void)snprintf(who->user, sizeof who->user, "%s%u", prefix, i);
        who->token =
            edge_jwt_create(mesh_buf_slice(&c->token_key), who->user, NULL, NULL, (int64_t)time(NULL), 24 * 3600);
        ask(p, i);
    }
    for (uint64_t begin = mesh_clock_us(); p->live < n;) {
        struct pollfd ready = { .fd = web_fd(p->w), .events = POLLIN };
        (void)poll(&ready, 1, 100);
        web_turn(p->w);
        if (mesh_clock_us() - begin > 60u * 1000000) {
            fprintf(stderr, "bench: only %u of %u long polling clients are live after a minute\n", p->live, n);
            exit(1);
        }
    }
    return p;
}

void polls_destroy(polls **p_p)
{
    polls *p = *p_p;
    web_destroy(&p->w);
    for (unsigned i = 0; i < p->n; i++) {
        free(p->people[i].token);
    }
    free(p->people);
    mesh_buf_fini(&p->out);
    mesh_arena_destroy(&p->arena);
    free(p);
    *p_p = NULL;
}

int polls_fd(const polls *p)
{
    return web_fd(p->w);
}

void polls_turn(polls *p)
{
    web_turn(p->w);
}

const char *polls_user(const polls *p, unsigned i)
{
    return p->people[i].user;
}

uint64_t polls_answered(const polls *p)
{
    return p->answered;
}

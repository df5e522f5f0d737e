/* Long polling for simulated clients. sim_client.c sees an ordinary socket, which this file implements as a sequence of
 * poll requests, as a client library does. Some responses are lost; the client sees only that the request failed.
 *
 * Call order: sim_poll_send -> poll_now -> the edge (edge/core/api_request.h) -> sim_poll_flush -> sim_poll_answer ->
 * the next poll */
#include "tests/simulator/impl.h"

#include "edge/codec/codec.h"
#include "edge/common/close_codes.h"
#include "edge/core/api_request.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CALLERS_EACH (UINT64_C(1) << 32) /* number of HTTP request IDs reserved for each socket */
#define LOST_ONE_IN 20

struct sim_polls {
    uint64_t caller; /* ID of the latest request; caller / CALLERS_EACH is the socket's number */
    mesh_buf hello;  /* the client's hello, serialized */
    mesh_buf said;   /* client frames to send with the next poll */
    bool planned;
    char session[17]; /* session ID from the last poll response; `answer` is that response's number */
    uint64_t answer;
};

void sim_poll_open(sim_socket *k)
{
    k->polls = mesh_alloc(sizeof *k->polls);
    k->polls->caller = ++k->s->poll_sockets * CALLERS_EACH;
}

void sim_poll_fini(sim_socket *k)
{
    if (k->polls) {
        mesh_buf_fini(&k->polls->hello);
        mesh_buf_fini(&k->polls->said);
        free(k->polls);
    }
}

/* ---- from the client ---- */

static const char *put_hello(sim_socket *k, mesh_arena *arena, mesh_buf *out)
{
    sim_client *c = k->client;
    struct sim_polls *p = k->polls;
    ProtobufCMessage *message = NULL;
    mesh_err err = mesh_wire_unpack(&client__request__descriptor, mesh_buf_slice(&p->hello), arena, &message);
    assert(!err);
    Client__Request *request = (Client__Request *)message;
    Client__Hello hello = *request->hello;
    Client__Cursor cursor = CLIENT__CURSOR__INIT;
    Client__Polled last = CLIENT__POLLED__INIT;
    const char *token = hello.token;
    hello.token = (char *)"";
    cursor.era = c->era;
    cursor.inbox_seq = c->cursor;
    cursor.state_seq = c->state_seq;
    hello.cursor = c->has_cursor ? &cursor : NULL;
    last.session = p->session;
    last.answer = p->answer;
    hello.last = p->answer ? &last : NULL;
    hello.attempt = hello.attempt ? c->attempt++ : 0;
    c->acked = c->cursor > c->acked ? c->cursor : c->acked;
    request->hello = &hello;
    edge_codec_put_request(k->codec, request, out);
    return token;
}

static void poll_now(sim *s, void *arg, uint64_t tag)
{
    sim_socket *k = arg;
    struct sim_polls *p = k->polls;
    (void)tag;
    p->planned = false;
    if (!k->client) {
        return;
    }
    mesh_arena *arena = mesh_arena_new();
    sim_item *item = sim_pipe_put(s, &k->up, SIM_POLL, sim_latency(s), sim_socket_arrive_up, k, 0);
    item->span = ++p->caller;
    mesh_buf frames = { 0 };
    const char *token = put_hello(k, arena, &frames);
    mesh_buf_puts(&item->bytes, token);
    mesh_buf_put(&item->bytes, "\n", 1); /* ends the header */
    mesh_buf_put(&item->bytes, frames.data, frames.size);
    mesh_buf_put(&item->bytes, p->said.data, p->said.size);
    mesh_buf_clear(&p->said);
    mesh_buf_fini(&frames);
    mesh_arena_destroy(&arena);
}

static void plan(sim_socket *k, sim_us after)
{
    if (!k->polls->planned) {
        k->polls->planned = true;
        sim_at(k->s, k->s->now + after, poll_now, k, 0);
    }
}

void sim_poll_send(sim_socket *k, mesh_slice bytes)
{
    struct sim_polls *p = k->polls;
    if (p->hello.size == 0) {
        mesh_arena *arena = mesh_arena_new();
        edge_codec_reader r;
        Client__Request *hello = NULL;
        uint64_t id;
        uint32_t fault;
        char detail[96];
        edge_codec_open(&r, k->codec, bytes);
        mesh_err err = edge_codec_request(&r, arena, &hello, &id, &fault, detail, sizeof detail);
        assert(!err && hello->body_case == CLIENT__REQUEST__BODY_HELLO);
        mesh_wire_pack(hello, &p->hello);
        bytes = r.rest;
        mesh_arena_destroy(&arena);
    }
    mesh_buf_put(&p->said, bytes.data, bytes.size);
    plan(k, sim_between(k->s, 0, 2000));
}

/* ---- at the edge ---- */

static void answer(sim_socket *k, uint64_t caller, unsigned status, mesh_buf *body)
{
    sim *s = k->s;
    bool lost = sim_random(s, LOST_ONE_IN) == 0;
    sim_item *item = sim_pipe_put(s, &k->down, SIM_POLL, sim_latency(s), sim_socket_arrive_down, k, 0);
    item->span = caller;
    item->boot = lost ? 0 : status;
    item->bytes = *body;
    *body = (mesh_buf){ 0 };
}

void sim_poll_input(sim_node *edge, sim_input *in, mesh_time now)
{
    sim_socket *k = in->socket;
    if (in->kind == IN_CLOSED) {
        edge_api_request_gone(edge->edge, k->polls->caller, now, edge->out);
        return;
    }
    const uint8_t *end = memchr(in->bytes.data, '\n', in->bytes.size);
    size_t head = (size_t)(end - in->bytes.data);
    edge_api_request call = { .caller = in->boot,
                              .name = { (const uint8_t *)"poll", 4 },
                              .token = { in->bytes.data, head },
                              .codec = k->codec,
                              .body = { end + 1, in->bytes.size - head - 1 } };
    if (edge_api_request_take(edge->edge, &call, now, edge->out) != MESH_OK) {
        answer(k, call.caller, 503, &(mesh_buf){ 0 });
    }
}

void sim_poll_flush(sim_node *edge, mesh_time now)
{
    edge_reply reply;
    sim_call_work(edge, now);
    sim_moderation_work(edge);
    while (edge_api_request_next(edge->edge, now, edge->out, &reply)) {
        if (reply.caller < CALLERS_EACH) {
            sim_call_answer(edge->s, &reply);
            continue;
        }
        sim_socket *k = edge->s->sockets;
        while (k && !(k->polls && k->polls->caller / CALLERS_EACH == reply.caller / CALLERS_EACH)) {
            k = k->next;
        }
        assert(k);
        sim_mix(edge->s, edge->self, reply.body.size);
        answer(k, reply.caller, reply.status, &reply.body);
    }
}

/* ---- back at the client ---- */

/* Finds the `polled` frame that ends a poll response, and returns its offset. Sets *polled_p to the decoded frame,
 * which is allocated in `arena`. */
static size_t find_end(const sim_socket *k, mesh_slice bytes, mesh_arena *arena, Client__Polled **polled_p)
{
    edge_codec_reader r;
    Client__Event *event = NULL;
    edge_codec_open(&r, k->codec, bytes);
    size_t at = 0;
    while (edge_codec_event(&r, arena, &event) == MESH_OK && event->body_case != CLIENT__EVENT__BODY_POLLED) {
        at = bytes.size - r.rest.size;
    }
    assert(event && event->body_case == CLIENT__EVENT__BODY_POLLED && r.rest.size == 0);
    *polled_p = event->polled;
    return at;
}

static void cut(sim_socket *k, uint16_t code)
{
    sim_client *c = k->client;
    k->client = NULL;
    sim_client_cut(c, code);
}

static void take(sim_socket *k, mesh_slice bytes)
{
    struct sim_polls *p = k->polls;
    mesh_arena *arena = mesh_arena_new();
    Client__Polled *polled = NULL;
    size_t end = find_end(k, bytes, arena, &polled);
    if (p->answer && strcmp(polled->session, p->session) != 0) {
        cut(k, EDGE_CLOSE_DRAINING); /* the edge no longer has this connection's session */
    } else if (polled->answer > p->answer) {
        p->answer = polled->answer;
        snprintf(p->session, sizeof p->session, "%s", polled->session);
        sim_client_event(k->client, (mesh_slice){ bytes.data, end });
    }
    mesh_arena_destroy(&arena);
}

void sim_poll_answer(sim_socket *k, const sim_item *item)
{
    unsigned status = (unsigned)item->boot;
    bool latest = item->span == k->polls->caller;
    if (status == 200) {
        take(k, mesh_buf_slice(&item->bytes));
    } else if (status != 0 && latest) {
        if (item->bytes.size) {
            sim_client_event(k->client, mesh_buf_slice(&item->bytes));
        }
        if (k->client) {
            cut(k, status == 409 ? EDGE_CLOSE_REPLACED : EDGE_CLOSE_DRAINING);
        }
    }
    if (k->client && latest) {
        plan(k, status == 0 ? sim_between(k->s, 1000, 100000) : 0);
    }
}

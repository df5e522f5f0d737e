/* A simulated moderation webhook backend that edges call before each message. It rewrites "damn" to a different text
 * each time, rejects "spam", and sometimes does not respond. */
#include "tests/simulator/impl.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "edge/handler/moderation.h"

#define CALL_MS 80 /* maximum round-trip time */

typedef struct question {
    sim_node *edge;
    uint64_t ticket;
    edge_verdict_kind kind;
    char text[32];
} question;

static void answer(sim *s, void *arg, uint64_t boot)
{
    question *q = arg;
    const edge_verdict verdict = { q->kind, q->text };
    if (q->edge->alive && q->edge->boot == boot) {
        edge_moderation_on_verdict(q->edge->edge, q->ticket, &verdict, sim_time(s), q->edge->out);
        sim_node_wake(q->edge, s->now);
    }
    free(q);
}

static bool is(ProtobufCBinaryData body, const char *word)
{
    return body.len == strlen(word) && memcmp(body.data, word, body.len) == 0;
}

static ProtobufCBinaryData body_of(const Mesh__Msg *msg)
{
    if (msg->body_case == MESH__MSG__BODY_STREAM_WRITE) {
        return (ProtobufCBinaryData){ strlen(msg->stream_write->body), (uint8_t *)msg->stream_write->body };
    }
    if (msg->body_case == MESH__MSG__BODY_SEND_MORE && msg->send_more->forwarded != NULL) {
        return (ProtobufCBinaryData){ 0 }; /* this backend ignores a forward's original */
    }
    return msg->body_case == MESH__MSG__BODY_CHANGE ? msg->change->body : msg->send->body;
}

void sim_moderation_work(sim_node *edge)
{
    sim *s = edge->s;
    uint64_t ticket;
    const Mesh__Msg *msg;
    while (edge_moderation_next(edge->edge, &ticket, &msg)) {
        ProtobufCBinaryData body = body_of(msg);
        question *q = mesh_alloc(sizeof *q);
        *q = (question){ .edge = edge, .ticket = ticket, .kind = EDGE_VERDICT_ALLOW };
        s->hook.asked++;
        const bool is_broken = sim_is_broken(s, mesh_msg_body_text(msg, "user"));
        if (is_broken) {
            q->kind = EDGE_VERDICT_NONE;
        } else if (is(body, SIM_CHANGED)) {
            q->kind = EDGE_VERDICT_CHANGE;
            (void)snprintf(q->text, sizeof q->text, "d%u", (unsigned)sim_random(s, 1000000));
        } else if (is(body, SIM_REFUSED)) {
            q->kind = EDGE_VERDICT_REFUSE;
            (void)snprintf(q->text, sizeof q->text, "no spam");
        }
        if (sim_random(s, 100) < s->hook.silent || (is_broken && s->hook.hangs)) {
            free(q); /* no response: the edge times out */
        } else {
            sim_at(s, s->now + sim_between(s, 0, CALL_MS * 1000), answer, q, edge->boot);
        }
    }
}

void sim_moderation_silent(sim *s, unsigned of_100)
{
    s->hook.silent = of_100;
}

unsigned sim_moderation_calls(const sim *s)
{
    return s->hook.asked;
}

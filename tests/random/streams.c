/* Streams messages during faults. tests/simulator/model_streams.c computes what they must contain. */
#include "tests/random/streams.h"

#include <stdio.h>
#include <string.h>

#include "tests/random/backend.h"
#include "tests/simulator/impl.h"
#include "tests/simulator/model.h"

#define TIMEOUT_MS 120000

static const sim_op *start(plan *p, sim_client *sender, const char *chat)
{
    char id[32], *mentioned = plan_client(p)->user;
    Client__Send send = CLIENT__SEND__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    snprintf(id, sizeof id, "stream%u", ++p->texts);
    send.chat = (char *)chat;
    send.client_msg_id = id;
    send.stream = true;
    send.mentions = &mentioned;
    send.n_mentions = plan_pick(p, 2);
    const Client__Message *last = sender->n_got ? sender->got[sender->n_got - 1].message : NULL;
    if (last && last->thread_only && strcmp(last->chat, chat) == 0) {
        send.reply_to = last->seq;
        send.thread_only = true;
    }
    request.body_case = CLIENT__REQUEST__BODY_SEND;
    request.send = &send;
    return sim_ask(sender, &request, true);
}

static const sim_op *append(plan *p, plan_stream *stream, const Client__Sent *sent)
{
    char text[640];
    Client__StreamAppend piece = CLIENT__STREAM_APPEND__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    snprintf(text, sizeof text, "%s%u]%*s", stream->pieces ? "[" : MODEL_TAG, ++p->texts, plan_pick(p, 3) ? 1 : 600,
             "");
    piece.chat = sent->chat;
    piece.seq = sent->seq;
    piece.index = ++stream->pieces;
    char patch[PLAN_OBJECT_SIZE];
    if (plan_pick(p, 4) == 0) {
        piece.metadata_patch = plan_backend_object(p, patch);
    }
    piece.text = text;
    request.body_case = CLIENT__REQUEST__BODY_STREAM_APPEND;
    request.stream_append = &piece;
    return sim_ask(stream->start->by, &request, true);
}

static const sim_op *finish(sim_client *sender, const Client__Sent *sent)
{
    Client__StreamFinish body = CLIENT__STREAM_FINISH__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    body.chat = sent->chat;
    body.seq = sent->seq;
    request.body_case = CLIENT__REQUEST__BODY_STREAM_FINISH;
    request.stream_finish = &body;
    return sim_ask(sender, &request, true);
}

static void stop(sim_client *reader, const Client__Sent *sent)
{
    Client__StreamStop body = CLIENT__STREAM_STOP__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    body.chat = sent->chat;
    body.seq = sent->seq;
    request.body_case = CLIENT__REQUEST__BODY_STREAM_STOP;
    request.stream_stop = &body;
    sim_ask(reader, &request, true);
}

static bool is_running(const plan_stream *stream)
{
    return stream->start && stream->last->state == OP_DONE &&
           (stream->last == stream->start ||
            stream->last->answer->stream->state == CLIENT__STREAM_STATE__STREAM_STATE_OPEN);
}

void plan_streams_step(plan *p, plan_stream *stream, sim_client *sender, const char *chat)
{
    unsigned n = plan_pick(p, 40);
    if (stream->start && stream->last->state == OP_WAITING) {
        return;
    }
    if (!is_running(stream) || n == 0) {
        stream->start = stream->last = start(p, sender, chat);
        stream->pieces = 0;
    } else if (n < 6) {
        stream->last = finish(stream->start->by, sim_sent(stream->start));
    } else if (n < 10 && stream->pieces > 0) {
        sim_again(stream->start->by, stream->last);
    } else {
        stream->last = append(p, stream, sim_sent(stream->start));
        if (n < 13) {
            stop(plan_client(p), sim_sent(stream->start));
        }
    }
}

void plan_streams_settle(plan *p)
{
    const mesh_ms timeout = TIMEOUT_MS + p->s->went_back; /* stores time streams with the wall clock */
    bool waited = false;
    for (const sim_op *op = sim_ops(p->s); op; op = op->next_all) {
        bool streams =
            op->request->body_case == CLIENT__REQUEST__BODY_SEND && op->request->send->stream && sim_sent(op);
        for (mesh_ms end = sim_now(p->s) + timeout; streams && !sim_model_stream_end(op); sim_run(p->s, 1000)) {
            waited = true;
            if (sim_now(p->s) >= end) {
                sim_violation(p->s, "the abandoned stream %s does not end", op->request->send->client_msg_id);
                return;
            }
        }
    }
    if (waited) {
        sim_settle(p->s);
    }
}

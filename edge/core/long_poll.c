/* Long polling: resumes or creates the session for a poll, and passes its frames to edge_core_input.
 * edge/core/api_request.c builds the response. */
#include "edge/core/long_poll.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "edge/common/features.h"
#include "edge/common/metrics.h"
#include "edge/core/core.h"
#include "edge/core/key_wait.h"
#include "edge/core/sse.h"
#include "edge/handler/hello.h"
#include "edge/presence/focus.h"
#include "edge/session/core_state.h"
#include "edge/session/http_session.h"
#include "mesh/wire/fault.h"

void edge_long_poll_due(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    if (s->web->caller == 0 || s->web->unverified) {
        edge_session_close(turn, core, s, EDGE_CLOSE_SILENT);
        return;
    }
    s->web->wait_expired = true;
    s->web->until = MESH_NEVER;
    edge_session_ready(core, s);
}

void edge_long_poll_mark_response(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    edge_http_session *web = s->web;
    char session[17];
    snprintf(session, sizeof session, "%016" PRIx64, s->id);
    Client__Polled polled = CLIENT__POLLED__INIT;
    polled.session = session;
    polled.answer = ++web->n_responses;
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_POLLED;
    event.polled = &polled;
    /* Server-sent events need no `polled` event, because the SSE event ID carries the same information. */
    if (!web->sse) {
        edge_session_put(turn, core, s, &event);
    }
    const edge_focus *focus = TAILQ_FIRST(&s->focuses);
    web->cursors[web->n_responses & 1] =
        (edge_poll_cursor){ s->has_cursor, s->era, s->forwarded, s->state_seq,
                            focus != NULL ? edge_channel_position(&focus->viewer) : 0 };
}

/* ---- finding the session of a poll ---- */

static bool is_events(const edge_api_request *call)
{
    return call->get;
}

static const char *token_of(const mesh_turn *turn, const Client__Hello *hello, const edge_api_request *call)
{
    return hello->token[0] != '\0' ? hello->token : edge_http_session_token(turn, call);
}

/* Returns true if this poll continues session s. The poll's `hello` must acknowledge one of the session's last two
 * responses. Its inbox cursor must also match the entries that were sent up to that response. */
static bool is_next(const edge_session *s, const Client__Hello *hello)
{
    const edge_http_session *web = s->web;
    uint64_t answer = hello->last->answer;
    if (answer != web->n_responses && (answer + 1 != web->n_responses || answer == 0 || web->last_response.size == 0)) {
        return false;
    }
    const edge_poll_cursor *had = &web->cursors[answer & 1];
    const Client__Cursor *cursor = hello->cursor;
    if (cursor == NULL) {
        return !had->has_cursor;
    }
    bool has_entries = cursor->inbox_seq == had->inbox_seq ||
                       (hello->last->inbox_seq >= had->inbox_seq && cursor->inbox_seq < had->inbox_seq);
    return cursor->era == had->era && has_entries &&
           ((s->features & EDGE_FEATURE_STATE) == 0 || cursor->state_seq == had->state_seq);
}

/* Returns the session that this poll resumes, or NULL if that session is not on this edge or the client has missed
 * events. */
static edge_session *find_last(const mesh_turn *turn, edge_core *core, const Client__Hello *hello,
                               const edge_api_request *call)
{
    uint64_t id = 0;
    if (hello->last == NULL || strlen(hello->last->session) != 16 ||
        sscanf(hello->last->session, "%16" SCNx64, &id) != 1) {
        return NULL;
    }
    edge_session *s = edge_session_find(core, id);
    bool resumable = s != NULL && s->web != NULL && s->web->long_poll && s->web->sse == is_events(call) &&
                     s->codec == call->codec && s->state != EDGE_CLOSED && s->device != NULL &&
                     strcmp(s->device, hello->device) == 0 && is_next(s, hello);
    return resumable && edge_hello_renew(turn, core, s, token_of(turn, hello, call)) ? s : NULL;
}

/* Responds to a poll with an error, using a temporary session. */
static void refuse(const mesh_turn *turn, edge_core *core, const edge_api_request *call, uint32_t fault,
                   uint32_t after_ms)
{
    edge_session_error_after(turn, core, edge_http_session_open(turn, core, call), 0, fault, after_ms);
}

/* Resumes s with this poll. Returns false if the poll was rejected. */
static bool resume(const mesh_turn *turn, edge_core *core, edge_session *s, const Client__Hello *hello,
                   const edge_api_request *call)
{
    uint32_t after_ms;
    if (hello->attempt != 0 && hello->attempt < s->web->attempt) { /* the client has already sent a newer poll */
        refuse(turn, core, call, FAULT_REPLACED, 0);
        return false;
    }
    if (!edge_token_bucket_take(&s->limit, core->rate, core->burst, EDGE_TOKEN_BUCKET_REQUEST, turn->now.mono,
                                &after_ms)) {
        mesh_stats_add(core->stats, EDGE_METRIC_LIMITED, 1);
        refuse(turn, core, call, FAULT_RATE_LIMITED, after_ms);
        return false;
    }
    edge_api_request before = { .caller = s->web->caller, .codec = s->codec };
    edge_http_session_await(core, s, call->caller);
    if (before.caller != 0) {
        refuse(turn, core, &before, FAULT_REPLACED, 0);
    }
    /* Record the client's attempt counter, which orders its polls. The router knows only an older value, so it may
     * wrongly conclude that a newer session has replaced this one. edge_attach_failed then attaches again with this
     * value. */
    s->web->attempt = hello->attempt;
    s->web->gzip = call->gzip;
    s->web->resend = hello->last->answer != s->web->n_responses;
    if (!s->web->resend) {
        mesh_buf_fini(&s->web->last_response);
    }
    if (hello->cursor != NULL && hello->cursor->inbox_seq > s->acked) {
        s->acked = hello->cursor->inbox_seq;
        edge_session_queue_ack(core, s);
    }
    return true;
}

static edge_session *begin(const mesh_turn *turn, edge_core *core, const edge_api_request *call, bool is_patient)
{
    edge_session *s = edge_http_session_open(turn, core, call);
    s->web->long_poll = true;
    s->web->sse = is_events(call);
    s->web->patient = is_patient;
    mesh_stats_add(core->stats, EDGE_METRIC_OPENED, 1);
    return s;
}

/* Handles the frames of a poll and starts waiting for events. */
static void take_frames(const mesh_turn *turn, edge_core *core, edge_session *s, mesh_slice frames)
{
    edge_core_input(core, s->id, frames, turn->now, turn->out);
    if (s->state == EDGE_HELLO) { /* the poll did not begin with a valid hello */
        if (edge_sendq_size(&s->queue) == 0) {
            edge_session_error(turn, core, s, 0, FAULT_HELLO_FIRST, NULL);
        }
        edge_session_close(turn, core, s, EDGE_CLOSE_MALFORMED);
    }
    s->web->until = turn->now.mono + EDGE_LONG_POLL_WAIT_MS;
    edge_session_schedule(core, s);
    if (s->web->resend || edge_sendq_size(&s->queue) > 0 || s->state == EDGE_CLOSED) {
        edge_session_ready(core, s);
    }
}

mesh_err edge_long_poll_take(const mesh_turn *turn, edge_core *core, const edge_api_request *call)
{
    edge_codec_reader reader;
    Client__Request *first = NULL;
    uint64_t id;
    uint32_t fault;
    char detail[96];
    edge_session *s = NULL;
    bool is_patient = false;
    mesh_stats_add(core->stats, EDGE_METRIC_POLLS, 1);
    edge_codec_open(&reader, call->codec, call->body);
    if (edge_codec_request(&reader, turn->arena, &first, &id, &fault, detail, sizeof detail) == MESH_OK &&
        first->body_case == CLIENT__REQUEST__BODY_HELLO) {
        if (edge_key_wait_hold_call(turn, core, call, token_of(turn, first->hello, call))) {
            return MESH_OK;
        }
        is_patient = first->hello->patient;
        s = find_last(turn, core, first->hello, call);
    }
    if (s != NULL) {
        if (resume(turn, core, s, first->hello, call)) {
            /* Handle the frames after `hello`, except for server-sent events. An SSE client sends no frames: the edge
             * builds them from the URL, and adds at most a `focus` request, which the resumed session has already
             * handled. */
            take_frames(turn, core, s, is_events(call) ? (mesh_slice){ reader.rest.data, 0 } : reader.rest);
        }
        return MESH_OK;
    }
    if (core->sends_away || !edge_http_session_has_capacity(core)) {
        return MESH_FULL;
    }
    take_frames(turn, core, begin(turn, core, call, is_patient), call->body);
    return MESH_OK;
}

mesh_err edge_long_poll_take_events(const mesh_turn *turn, edge_core *core, const edge_api_request *call)
{
    mesh_buf hello = { 0 };
    edge_sse_put_hello(turn, call, &hello);
    edge_api_request poll = *call;
    poll.body = mesh_buf_slice(&hello);
    mesh_err err = edge_long_poll_take(turn, core, &poll);
    mesh_buf_fini(&hello);
    return err;
}

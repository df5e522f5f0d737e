/* Session lifecycle: creation, state transitions, deadlines, queueing of events and errors, and closing. */
#include "edge/session/session.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "edge/common/features.h"
#include "edge/common/metrics.h"
#include "edge/session/core_state.h"
#include "edge/session/http_types.h"
#include "edge/session/user_ban.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/wire/fault.h"

void edge_session_drop_token(edge_core *core, edge_session *s)
{
    core->token_bytes -= s->token == NULL ? 0 : strlen(s->token);
    free(s->token);
    s->token = NULL;
}

edge_session *edge_session_new(edge_core *core, edge_codec_kind codec, const char *token, mesh_time now)
{
    edge_session *s = mesh_alloc(sizeof *s);
    do {
        s->id = mesh_rand_next(&core->rand);
    } while (s->id == 0 || edge_session_find(core, s->id) != NULL);
    s->codec = codec;
    s->token = token == NULL ? NULL : mesh_strdup(token);
    core->token_bytes += token == NULL ? 0 : strlen(token);
    s->router = MESH_NO_PEER;
    s->activity.now = MESH__ACTIVITY_STATE__ACTIVITY_ACTIVE;
    s->opened_at = s->client_seen_at = s->progress_at = now.mono;
    s->token_until = s->drain_at = MESH_NEVER;
    edge_token_bucket_init(&s->limit, core->burst, now.mono);
    edge_token_bucket_init(&s->flood_budget, EDGE_LIMITED_MAX, now.mono);
    TAILQ_INIT(&s->requests);
    TAILQ_INIT(&s->held);
    TAILQ_INIT(&s->timed);
    TAILQ_INIT(&s->focuses);
    mesh_table_put(core->sessions, mesh_table_u64(&s->id), s);
    TAILQ_INSERT_TAIL(&core->all, s, all);
    edge_timer_wheel_put(&core->wheel, s, s->opened_at + EDGE_HELLO_MS);
    return s;
}

size_t edge_session_count(const edge_core *core)
{
    return mesh_table_size(core->sessions);
}

edge_session *edge_session_find(const edge_core *core, edge_session_id id)
{
    return mesh_table_get(core->sessions, mesh_table_u64(&id));
}

edge_session *edge_session_find_attached(const mesh_turn *turn, edge_core *core, mesh_peer from, edge_session_id id)
{
    edge_session *s = edge_session_find(core, id);
    if (s == NULL || s->attach_state != EDGE_ATTACH_DONE || s->router != from) {
        mesh_stats_add(core->stats, EDGE_METRIC_STRAYS, 1);
        return NULL;
    }
    s->router_seen_at = turn->now.mono;
    return s;
}

/* ---- state ---- */

#define TO(state) (1u << (state))

static const uint32_t next_states[EDGE_STATES] = {
    [EDGE_HELLO] = TO(EDGE_SINGLE_REQUEST) | TO(EDGE_ATTACHING) | TO(EDGE_CLOSED),
    [EDGE_SINGLE_REQUEST] = TO(EDGE_CLOSED),
    [EDGE_ATTACHING] = TO(EDGE_REPLAYING) | TO(EDGE_DRAINING) | TO(EDGE_CLOSED),
    [EDGE_REPLAYING] = TO(EDGE_LIVE) | TO(EDGE_DRAINING) | TO(EDGE_CLOSED),
    [EDGE_LIVE] = TO(EDGE_REPLAYING) | TO(EDGE_DRAINING) | TO(EDGE_CLOSED),
    [EDGE_DRAINING] = TO(EDGE_CLOSED),
    [EDGE_CLOSED] = 0,
};

void edge_session_move(edge_session *s, edge_state to)
{
    assert((next_states[s->state] & TO(to)) != 0);
    s->state = to;
}

bool edge_session_is_active(const edge_session *s)
{
    return s->activity.is_explicit && s->activity.now == MESH__ACTIVITY_STATE__ACTIVITY_ACTIVE;
}

bool edge_session_accepts_compression(const edge_session *s)
{
    return s->web != NULL ? s->web->gzip : (s->features & EDGE_FEATURE_DEFLATE) != 0;
}

mesh_ms edge_session_silence(const edge_core *core)
{
    return core->heartbeat_ms * 5 / 2;
}

/* Returns the session's next deadline, at which edge/core/session_timeout.c must check it. */
static mesh_ms due(const edge_core *core, const edge_session *s)
{
    switch (s->state) {
    case EDGE_CLOSED:
        return s->closed_at + EDGE_CLOSE_MS;
    case EDGE_DRAINING:
        return s->closed_at;
    case EDGE_HELLO:
        return s->opened_at + EDGE_HELLO_MS;
    case EDGE_SINGLE_REQUEST:
        return s->web->erase != NULL ? s->web->erase_at : s->opened_at + EDGE_CALL_MS;
    default:
        break;
    }
    mesh_ms at = s->web != NULL ? s->web->until
                                : mesh_earlier(s->client_seen_at + edge_session_silence(core),
                                               mesh_later(s->next_ping_at, s->client_seen_at + core->heartbeat_ms));
    at = mesh_earlier(at, s->token_until);
    at = mesh_earlier(at, s->drain_at);
    if (s->gate != NULL) {
        at = mesh_earlier(at, s->gate->deadline);
    }
    if (s->attach_state == EDGE_ATTACH_WAIT) {
        at = mesh_earlier(at, s->attach_at);
    } else if (s->attach_state == EDGE_ATTACH_DONE) {
        at = mesh_earlier(at, s->router_seen_at + EDGE_ROUTER_SILENCE_MS);
    }
    if (edge_sendq_size(&s->queue) > 0) {
        at = mesh_earlier(at, s->progress_at + 2 * core->heartbeat_ms);
    }
    return at;
}

void edge_session_schedule(edge_core *core, edge_session *s)
{
    edge_timer_wheel_remove(&core->wheel, s);
    edge_timer_wheel_put(&core->wheel, s, due(core, s));
}

static bool has_unsent_ack(const edge_session *s)
{
    return s->acked > s->acked_sent || edge_session_is_active(s) != s->active_sent;
}

void edge_session_unqueue_ack(edge_core *core, edge_session *s)
{
    if (s->ack_queued) {
        TAILQ_REMOVE(&core->ack_queue, s, ack);
        s->ack_queued = false;
    }
}

void edge_session_queue_ack(edge_core *core, edge_session *s)
{
    if (has_unsent_ack(s)) {
        edge_session_unqueue_ack(core, s);
        s->ack_queued = true;
        s->ack_due = 0;
        TAILQ_INSERT_HEAD(&core->ack_queue, s, ack);
    }
}

void edge_session_defer_ack(edge_core *core, edge_session *s, mesh_ms due)
{
    if (has_unsent_ack(s) && !s->ack_queued) {
        s->ack_queued = true;
        s->ack_due = due;
        TAILQ_INSERT_TAIL(&core->ack_queue, s, ack);
    }
}

/* ---- sending events ---- */

void edge_session_unready(edge_core *core, edge_session *s)
{
    if (s->ready_state == EDGE_READY) {
        TAILQ_REMOVE(s->web != NULL ? &core->web_ready : &core->ready, s, ready);
    } else if (s->ready_state == EDGE_DELAYED) {
        TAILQ_REMOVE(&core->write_delay.sessions, s, ready);
    }
    s->ready_state = EDGE_IDLE;
}

void edge_session_ready(edge_core *core, edge_session *s)
{
    if (s->ready_state == EDGE_IDLE || s->ready_state == EDGE_DELAYED) {
        edge_session_unready(core, s);
        s->ready_state = EDGE_READY;
        TAILQ_INSERT_TAIL(s->web != NULL ? &core->web_ready : &core->ready, s, ready);
    }
}

/* Prepares the send queue for a new event. Returns false if the session is closed and accepts no more events. */
static bool begin_put(const mesh_turn *turn, edge_session *s)
{
    if (edge_sendq_size(&s->queue) == 0) {
        s->progress_at = turn->now.mono;
    }
    return s->state != EDGE_CLOSED;
}

static void end_put(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    if (edge_sendq_size(&s->queue) > EDGE_SENDQ_HARD_MAX) {
        edge_sendq_drop(&s->queue);
        edge_session_close(turn, core, s, EDGE_CLOSE_SLOW);
        return;
    }
    edge_session_ready(core, s);
}

static void encode(edge_session *s, const Client__Event *event)
{
    size_t from = s->queue.frames.size;
    edge_codec_put_event(s->codec, event, &s->queue.frames);
    edge_sendq_classify(&s->queue, event->body_case, from, s->state == EDGE_REPLAYING);
}

void edge_session_put(const mesh_turn *turn, edge_core *core, edge_session *s, const Client__Event *event)
{
    if (begin_put(turn, s)) {
        core->on_event(core, s, event, turn->now.mono);
        Client__Event copy = *event;
        if (s->state == EDGE_SINGLE_REQUEST) { /* a single HTTP request has no request ID */
            copy.id = 0;
        }
        encode(s, &copy);
        end_put(turn, core, s);
    }
}

void edge_session_put_ready(const mesh_turn *turn, edge_core *core, edge_session *s, mesh_slice frames)
{
    if (begin_put(turn, s)) {
        mesh_buf_put(&s->queue.frames, frames.data, frames.size);
        end_put(turn, core, s);
    }
}

static void end_put_delayed(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    if (!edge_write_delay_try(&core->write_delay, s, turn->now.mono)) {
        end_put(turn, core, s);
    }
}

void edge_session_put_delayed(const mesh_turn *turn, edge_core *core, edge_session *s, const Client__Event *event)
{
    if (begin_put(turn, s)) {
        encode(s, event);
        end_put_delayed(turn, core, s);
    }
}

void edge_session_put_ready_delayed(const mesh_turn *turn, edge_core *core, edge_session *s, mesh_slice frames)
{
    if (begin_put(turn, s)) {
        mesh_buf_put(&s->queue.frames, frames.data, frames.size);
        end_put_delayed(turn, core, s);
    }
}

mesh_ms edge_session_release_delayed(edge_core *core, mesh_ms now)
{
    edge_session *s;
    while ((s = TAILQ_FIRST(&core->write_delay.sessions)) != NULL && s->write_at <= now) {
        edge_session_ready(core, s);
    }
    return s != NULL ? s->write_at : MESH_NEVER;
}

void edge_session_push(const mesh_turn *turn, edge_core *core, edge_session *s, edge_form form, uint64_t inbox_seq)
{
    if (edge_sendq_size(&s->queue) == 0) {
        s->progress_at = turn->now.mono;
    }
    edge_codec_push_put(&core->push[form], s->codec, inbox_seq, &s->queue.frames);
    edge_sendq_classify(&s->queue, CLIENT__EVENT__BODY_MESSAGE, 0, s->state == EDGE_REPLAYING);
    edge_session_ready(core, s);
}

static Client__Error error_of(uint32_t fault, uint32_t after_ms, const char *detail, const char *chat_limit)
{
    const mesh_fault_info *cause = mesh_fault_get(fault);
    const mesh_fault_info *shown = cause->code >= FAULT_NOT_OWNER ? mesh_fault_get(FAULT_UNAVAILABLE) : cause;
    Client__Error error = CLIENT__ERROR__INIT;
    error.code = (uint32_t)shown->code;
    error.name = (char *)(uintptr_t)shown->name;
    error.message = (char *)(uintptr_t)(detail == NULL || detail[0] == '\0' ? shown->message : detail);
    error.chat_limit = (char *)(uintptr_t)chat_limit;
    error.retry = (Client__Retry)shown->retry;
    error.after_ms = after_ms != 0 ? after_ms : cause->after_ms;
    return error;
}

static void put_error(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, Client__Error error)
{
    Client__Event event = CLIENT__EVENT__INIT;
    event.id = id;
    event.body_case = CLIENT__EVENT__BODY_ERROR;
    event.error = &error;
    edge_metrics_record_error(core->stats, error.code);
    if (s->web != NULL) {
        s->web->status = edge_close_status(error.code);
        s->web->after_ms = error.after_ms;
    }
    edge_session_put(turn, core, s, &event);
}

void edge_session_error(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, uint32_t fault,
                        const char *detail)
{
    put_error(turn, core, s, id, error_of(fault, 0, detail, ""));
}

void edge_session_error_after(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, uint32_t fault,
                              uint32_t after_ms)
{
    put_error(turn, core, s, id, error_of(fault, after_ms, NULL, ""));
}

void edge_session_refuse(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, uint32_t fault,
                         uint32_t after_ms, const char *detail)
{
    put_error(turn, core, s, id, error_of(fault, after_ms, detail, ""));
}

void edge_session_cold_unavailable(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                                   const char *detail)
{
    put_error(turn, core, s, id, error_of(FAULT_UNAVAILABLE, 0, detail, "cold_storage"));
}

void edge_session_chat_limited(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, uint32_t after_ms,
                               const char *detail, const char *chat_limit)
{
    put_error(turn, core, s, id, error_of(FAULT_RATE_LIMITED, after_ms, detail, chat_limit));
}

void edge_session_logged_out(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id)
{
    Client__Error error = error_of(FAULT_UNAUTHORIZED, 0, "token: revoked by a logout; log in again", "");
    error.logged_out = true;
    put_error(turn, core, s, id, error);
}

void edge_session_tenant_erased(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id)
{
    Client__Error error = error_of(FAULT_UNAUTHORIZED, 0, "token: its tenant has been erased", "");
    error.logged_out = true;
    put_error(turn, core, s, id, error);
}

static bool is_from_code(const edge_session *s)
{
    return s->jti != NULL && strncmp(s->jti, EDGE_SESSION_CODE_JTI, strlen(EDGE_SESSION_CODE_JTI)) == 0;
}

Mesh__Token edge_session_token(const edge_session *s)
{
    Mesh__Token token = MESH__TOKEN__INIT;
    token.issued_ms = (uint64_t)s->issued_ms;
    token.account = s->account;
    token.jti = s->jti != NULL ? s->jti : (char *)"";
    token.device = s->token_device != NULL ? s->token_device : (char *)"";
    token.by_password = s->account != 0 && !is_from_code(s);
    /* Exchanging a one-time code again issues a token with the same jti and a later expiry. */
    token.until_ms = is_from_code(s) ? 0 : (uint64_t)s->token_ends_ms;
    return token;
}

void edge_session_restricted(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, uint32_t fault,
                             const Mesh__Restriction *restriction)
{
    Client__Error error = error_of(fault, 0, edge_user_ban_restriction_message(turn->arena, restriction), "");
    error.restriction = edge_user_ban_restriction(turn->arena, restriction);
    put_error(turn, core, s, id, error);
}

void edge_session_unanswered(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id)
{
    if (id == 0) {
        s->state_read = EDGE_STATE_READ_NONE;
        s->awaited_state_seq = 0; /* unreadable state must not stop the delivery of messages */
    } else {
        edge_session_error(turn, core, s, id, FAULT_UNAVAILABLE, NULL);
    }
    core->on_unanswered(turn, core, s);
}

void edge_session_done(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id)
{
    if (id != 0) {
        Client__Done done = CLIENT__DONE__INIT;
        Client__Event event = CLIENT__EVENT__INIT;
        event.id = id;
        event.body_case = CLIENT__EVENT__BODY_DONE;
        event.done = &done;
        edge_session_put(turn, core, s, &event);
    }
}

/* ---- closing ---- */

static edge_metrics close_stat(edge_close code)
{
    switch (code) {
    case EDGE_CLOSE_REPLACED:
        return EDGE_METRIC_CLOSED_REPLACED;
    case EDGE_CLOSE_HELLO_TIMEOUT:
        return EDGE_METRIC_CLOSED_HELLO;
    case EDGE_CLOSE_SILENT:
        return EDGE_METRIC_CLOSED_SILENT;
    case EDGE_CLOSE_SLOW:
        return EDGE_METRIC_CLOSED_SLOW;
    case EDGE_CLOSE_FLOOD:
        return EDGE_METRIC_CLOSED_FLOOD;
    case EDGE_CLOSE_DRAINING:
        return EDGE_METRIC_CLOSED_DRAINING;
    case EDGE_CLOSE_UNAUTHORIZED:
    case EDGE_CLOSE_TOKEN_EXPIRED:
        return EDGE_METRIC_CLOSED_TOKEN;
    default:
        return EDGE_METRIC_CLOSED_OTHER;
    }
}

void edge_session_close(const mesh_turn *turn, edge_core *core, edge_session *s, edge_close code)
{
    if (s->state == EDGE_CLOSED) {
        return;
    }
    if (s->web != NULL && s->web->unverified) {
        edge_sendq_drop(&s->queue); /* do not leak queued events to a poll whose token was never accepted */
    }
    edge_session_move(s, EDGE_CLOSED);
    s->close_code = (uint16_t)code;
    s->closed_at = turn->now.mono;
    core->on_close(turn, core, s);
    edge_session_schedule(core, s);
    edge_session_ready(core, s);
    mesh_stats_add(core->stats, (unsigned)close_stat(code), 1);
}

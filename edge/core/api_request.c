/* HTTP API requests: authenticates and parses them, dispatches them like WebSocket frames, and builds the HTTP response
 * from the session's send queue. Long polls are passed to edge/core/long_poll.c. */
#include "edge/core/api_request.h"

#include <stdlib.h>
#include <string.h>

#include "edge/api/api_audit.h"
#include "edge/api/api_key_request.h"
#include "edge/api/revocation_check.h"
#include "edge/auth/request_types.h"
#include "edge/codec/json.h"
#include "edge/common/metrics.h"
#include "edge/core/compression.h"
#include "edge/core/core.h"
#include "edge/core/dispatch.h"
#include "edge/core/key_wait.h"
#include "edge/core/long_poll.h"
#include "edge/core/sse.h"
#include "edge/handler/hello.h"
#include "edge/inbox/attach.h"
#include "edge/limit/auth_throttle.h"
#include "edge/session/core_state.h"
#include "edge/session/http_session.h"
#include "edge/session/request_log.h"
#include "edge/session/stall.h"
#include "mesh/base/alloc.h"
#include "mesh/os/log_writer.h"
#include "mesh/text/utf8.h"
#include "mesh/wire/fault.h"

void edge_api_request_refuse(uint32_t fault, const char *detail, edge_reply *reply)
{
    const mesh_fault_info *info = mesh_fault_get(fault);
    Client__Error error = CLIENT__ERROR__INIT;
    error.code = fault;
    error.name = (char *)(uintptr_t)info->name;
    error.message = (char *)(uintptr_t)(detail != NULL ? detail : info->message);
    error.retry = (Client__Retry)info->retry;
    error.after_ms = info->after_ms;
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_ERROR;
    event.error = &error;
    *reply = (edge_reply){ .status = edge_close_status(fault), .after_ms = info->after_ms, .type = "application/json" };
    edge_codec_put_event(EDGE_JSON, &event, &reply->body);
}

bool edge_api_request_has_valid_token(edge_core *core, mesh_slice token, uint64_t address, mesh_time now)
{
    char text[EDGE_CALL_TOKEN_MAX + 1];
    edge_jwt_claims claims;
    edge_jwt_reason reason;
    if (token.size == 0 || token.size > EDGE_CALL_TOKEN_MAX) {
        return false;
    }
    if (edge_api_key_has_prefix(token)) {
        return edge_api_keys_find(&core->api_keys, token) != NULL;
    }
    memcpy(text, token.data, token.size);
    text[token.size] = '\0';
    if (!edge_auth_throttle_allows(core, address, text, now)) {
        return false;
    }
    bool good = edge_jwt_check(&core->token_rules, text, now.wall, &claims, &reason) == MESH_OK;
    bool lacks_key = !good && edge_jwt_lacks_key(reason);
    core->key_missing = core->key_missing || lacks_key;
    edge_auth_throttle_record(core, address, text, good, now);
    return good || (lacks_key && edge_key_wait_is_open(core));
}

/* ---- closed connections ---- */

void edge_api_request_gone(edge_core *core, uint64_t caller, mesh_time now, mesh_out *out)
{
    edge_session *s = mesh_table_get(core->callers, mesh_table_u64(&caller));
    if (s == NULL) {
        edge_key_wait_forget(core, caller);
        return;
    }
    edge_http_session_await(core, s, 0);
    if (s->web->long_poll && s->state != EDGE_HELLO) {
        s->web->until = now.mono + EDGE_LONG_POLL_GAP_MS; /* keep the session for the client's next poll */
        edge_session_schedule(core, s);
    } else {
        edge_core_closed(core, s->id, now, out);
    }
}

/* ---- single requests ---- */

/* Imported history has a sender name only from `as_name`, so that readers otherwise see the author's current name. */
static void drop_name_of_import(edge_session *s, const Client__Request *request)
{
    if (!s->web->as_name && ((unsigned)edge_request_types_permissions(request) & EDGE_RIGHT_IMPORT) != 0) {
        free(s->name);
        s->name = NULL;
    }
}

static void take_request(const mesh_turn *turn, edge_core *core, edge_session *s, const edge_api_request *call,
                         const Client__Request *request)
{
    const edge_request_type *type = edge_request_types_get(request->body_case);
    edge_request_class kind = type->request_class;
    if (kind == EDGE_REQUEST_CONNECTION) {
        edge_session_error(turn, core, s, 0, FAULT_UNKNOWN_TYPE,
                           "This request needs a WebSocket or long polling (/v1/poll).");
    } else if (call->get && !edge_request_types_accepts_get(type)) {
        edge_session_error(turn, core, s, 0, FAULT_INVALID,
                           kind == EDGE_REQUEST_WRITE ? "This request changes data and must be sent with POST."
                                                      : "This request can carry a secret and must be sent with POST.");
        s->web->status = 405;
    } else {
        drop_name_of_import(s, request);
        edge_dispatch(turn, core, s, request);
    }
}

/* Saves the names of the request's ignored fields for the response. In strict mode, an ignored field is an error: the
 * function sends the error response and returns false. */
static bool accept_ignored(const mesh_turn *turn, edge_core *core, edge_session *s, const edge_json_ignored *ignored)
{
    if (ignored->count == 0) {
        return true;
    }
    /* Clear the saved names of unknown fields first. A request that waited for its token's revocation check is parsed
     * twice, and would otherwise list each name twice. */
    mesh_buf_clear(&s->web->ignored);
    edge_json_print_ignored(ignored, &s->web->ignored);
    if (ignored->strict) {
        char why[EDGE_JSON_IGNORED_NAME + 96];
        mesh_utf8_format(why, sizeof why, "%s: this request has no such field; remove it, or set strict to false",
                         ignored->names[0]);
        edge_session_error(turn, core, s, 0, FAULT_INVALID, why);
    }
    return !ignored->strict;
}

/* Parses the request. The caller sets as->reads_tenant. Responds with an error and returns NULL if the request is
 * malformed. Also rejects write requests just after this process was stalled, because a delayed write could undo a
 * newer one (edge/session/stall.h). */
static const Client__Request *parse(const mesh_turn *turn, edge_core *core, edge_session *s,
                                    const edge_api_request *call, edge_json_as *as)
{
    char detail[96] = "";
    edge_json_error error = { FAULT_NONE, detail, sizeof detail };
    Client__Request *request;
    edge_json_ignored ignored;
    ignored.count = 0;
    ignored.strict = true;
    if (edge_json_http_parse(call->name, call->get, call->query, call->body, turn->arena, &request, as, &ignored,
                             &error) != MESH_OK) {
        mesh_stats_add(core->stats, EDGE_METRIC_MALFORMED, 1);
        edge_session_error(turn, core, s, 0, error.fault, detail);
        return NULL;
    }
    /* An `as` in that body would have no effect. If the request needs POST, take_request says so instead. */
    if (call->get && call->body.size > 0 &&
        edge_request_types_accepts_get(edge_request_types_get(request->body_case))) {
        edge_session_error(turn, core, s, 0, FAULT_INVALID,
                           "A GET request must have its fields in the URL, not in the body.");
        return NULL;
    }
    edge_request_log_begin(s, request, turn->now.mono);
    if (as->name != NULL && !s->by_key && !edge_api_key_has_prefix(call->token)) {
        edge_json_ignored_add(&ignored, "", "as_name");
    }
    return !accept_ignored(turn, core, s, &ignored) || edge_stall_reject(turn, core, s, request) ? NULL : request;
}

/* Like parse, but for a request with a user token. The fields `as` and `tenant` may name only the token's own. */
static const Client__Request *parse_own(const mesh_turn *turn, edge_core *core, edge_session *s,
                                        const edge_api_request *call)
{
    edge_json_as as = { .reads_tenant = true };
    const Client__Request *request = parse(turn, core, s, call, &as);
    if (request != NULL && as.tenant != NULL &&
        !(mesh_tenant_valid(as.tenant) && mesh_tenant_matches(as.tenant, s->user))) {
        edge_session_error(turn, core, s, 0, FAULT_DENIED, "tenant: this token is for another tenant");
        return NULL;
    }
    if (request != NULL && as.user != NULL && strcmp(as.user, mesh_qid_bare(s->user)) != 0) {
        edge_session_error(turn, core, s, 0, FAULT_DENIED, "as: only an API key can act for other users");
        return NULL;
    }
    return request;
}

/* Runs the saved HTTP request once the user's store has confirmed that its token is not revoked. */
static bool on_token_checked(const edge_ctx *ctx, const Mesh__Msg *response, mesh_slice saved)
{
    edge_session *s = ctx->session;
    (void)saved;
    if (response->body_case == MESH__MSG__BODY_FAULT) {
        bool revoked = response->fault->code == FAULT_UNAUTHORIZED;
        if (revoked) {
            edge_attach_revoked(ctx->turn, ctx->core, s, response->fault->revoked_ms);
        }
        return revoked;
    }
    if (edge_revocation_check_add(ctx->turn, ctx->core, s, response, on_token_checked)) {
        return true;
    }
    edge_api_request call = edge_revocation_check_take(ctx->turn, ctx->core, s);
    const Client__Request *request = parse_own(ctx->turn, ctx->core, s, &call);
    if (request != NULL) {
        take_request(ctx->turn, ctx->core, s, &call, request);
    }
    return true;
}

static bool is_name(const edge_api_request *call, const char *name)
{
    return call->name.size == strlen(name) && memcmp(call->name.data, name, call->name.size) == 0;
}

static void take_by_token(const mesh_turn *turn, edge_core *core, edge_session *s, const edge_api_request *call)
{
    const bool is_logout = !call->get && is_name(call, "account.logout");
    const Client__Request *request =
        edge_hello_authenticate_http(turn, core, s, is_logout) ? parse_own(turn, core, s, call) : NULL;
    if (request != NULL && edge_revocation_check_ask(turn, core, s, call, on_token_checked)) {
        take_request(turn, core, s, call, request);
    }
}

/* Returns true if the sender's display name must be fetched from the user's store: the session has no name yet, and the
 * request may create a chat entry. */
static bool needs_display_name(const edge_session *s, const Client__Request *request)
{
    edge_right right = edge_request_types_permissions(request);
    return s->name == NULL && ((unsigned)right & (EDGE_RIGHT_SEND | EDGE_RIGHT_MANAGE)) != 0;
}

/* Returns true if a request with an API key must wait for the store of the user that it acts as. */
static bool needs_user_lookup(const edge_core *core, const edge_session *s, const Client__Request *request)
{
    return s->moderated || s->web->as_other || edge_revocation_check_registers_users(core) ||
           needs_display_name(s, request);
}

static void take_by_key(const mesh_turn *turn, edge_core *core, edge_session *s, const edge_api_request *call)
{
    edge_json_as as = { .reads_tenant = true };
    const edge_api_key *key = edge_api_key_request_key(turn, core, s);
    s->web->of_family = key != NULL && mesh_tenant_is_family(key->tenant);
    /* Reject a POST with a query string. POST ignores the query, so a backend that put `as` there would act as the
     * wrong user without noticing. */
    if (key != NULL && !call->get && call->query.size > 0) {
        edge_session_error(turn, core, s, 0, FAULT_INVALID,
                           "A POST request must have its fields in the body, not in the URL.");
        return;
    }
    if (key != NULL && mesh_log_writer_is_congested()) {
        edge_session_error(turn, core, s, 0, FAULT_UNAVAILABLE, "This edge cannot write its audit log. Retry later.");
        return;
    }
    const Client__Request *request = key != NULL ? parse(turn, core, s, call, &as) : NULL;
    if (request != NULL) {
        edge_api_audit_begin(s, key, &as, call->name, request);
        if (edge_api_key_request_enter(turn, core, s, key, &as, request) &&
            (!needs_user_lookup(core, s, request) ||
             edge_revocation_check_ask(turn, core, s, call, on_token_checked))) {
            take_request(turn, core, s, call, request);
        }
    }
}

/* Handles the request and returns true if its type needs no token. Otherwise returns false. */
static bool take_public(const mesh_turn *turn, edge_core *core, edge_session *s, const edge_api_request *call)
{
    if (!edge_request_types_is_public(call->name, call->get)) {
        return false;
    }
    /* A credential grants nothing here, but a backend sends `tenant` with every request. */
    edge_json_as ignored = { .reads_tenant = call->token.size > 0 };
    const Client__Request *request = parse(turn, core, s, call, &ignored);
    if (request != NULL) {
        edge_dispatch_to_handler(&(edge_ctx){ turn, core, s, request->id }, request);
    }
    return true;
}

static mesh_err take_call(const mesh_turn *turn, edge_core *core, const edge_api_request *call)
{
    if (!edge_http_session_has_capacity(core)) {
        return MESH_FULL;
    }
    if (edge_key_wait_is_open(core) && edge_key_wait_hold_call(turn, core, call, edge_http_session_token(turn, call))) {
        return MESH_OK;
    }
    edge_session *s = edge_http_session_open(turn, core, call);
    mesh_stats_add(core->stats, EDGE_METRIC_CALLS, 1);
    if (take_public(turn, core, s, call)) {
        return MESH_OK;
    }
    if (is_name(call, "send")) {
        edge_request_log_begin_unparsed(s, 0, turn->now.mono);
    }
    if (edge_api_key_has_prefix(call->token)) {
        take_by_key(turn, core, s, call);
    } else {
        take_by_token(turn, core, s, call);
    }
    return MESH_OK;
}

mesh_err edge_api_request_take(edge_core *core, const edge_api_request *call, mesh_time now, mesh_out *out)
{
    const mesh_turn turn = { now, out, core->arena };
    mesh_arena_reset(core->arena);
    if (call->get && is_name(call, "events")) {
        return edge_long_poll_take_events(&turn, core, call);
    }
    return !call->get && is_name(call, "poll") ? edge_long_poll_take(&turn, core, call) : take_call(&turn, core, call);
}

static void release(const mesh_turn *turn, edge_core *core, const edge_api_request *input, edge_session_id session)
{
    edge_session *s = input->caller == 0 ? edge_session_find(core, session) : NULL;
    if (s != NULL) {
        s->waits_for_key = false;
        edge_core_input(core, session, input->body, turn->now, turn->out);
    } else if (input->caller != 0 && edge_api_request_take(core, input, turn->now, turn->out) != MESH_OK) {
        edge_session_error(turn, core, edge_http_session_open(turn, core, input), 0, FAULT_BUSY, NULL);
    }
}

mesh_ms edge_api_request_release_held(edge_core *core, mesh_time now, mesh_out *out)
{
    return edge_key_wait_turn(&(mesh_turn){ now, out, core->arena }, core, release);
}

/* ---- responses ---- */

static unsigned status_of_close(uint16_t code)
{
    switch (code) {
    case EDGE_CLOSE_TOO_BIG:
        return 413;
    case EDGE_CLOSE_MALFORMED:
        return 400;
    case EDGE_CLOSE_REPLACED:
        return 409;
    case EDGE_CLOSE_SUSPENDED:
        return 403;
    case EDGE_CLOSE_FLOOD:
        return 429;
    case EDGE_CLOSE_UNAUTHORIZED:
    case EDGE_CLOSE_TOKEN_EXPIRED:
        return 401;
    default:
        return 503;
    }
}

static unsigned status_of(const edge_session *s)
{
    if (s->web->long_poll) {
        return s->state == EDGE_CLOSED ? status_of_close(s->close_code) : 200;
    }
    return s->web->status != 0 ? s->web->status : 200;
}

static const char *type_of(const edge_session *s)
{
    return s->web->sse                 ? "text/event-stream"
           : s->codec == EDGE_PROTOBUF ? "application/x-protobuf"
           : s->web->long_poll         ? "application/x-ndjson"
                                       : "application/json";
}

/* Fills `reply` with a copy of the session's previous long-poll response, which the client has not acknowledged. */
static void repeat_response(edge_session *s, edge_reply *reply)
{
    *reply = (edge_reply){ .caller = s->web->caller, .status = 200, .type = type_of(s) };
    mesh_buf_put(&reply->body, s->web->last_response.data, s->web->last_response.size);
}

/* Inserts the names of the ignored fields at the end of a JSON frame. */
static void name_ignored(const mesh_buf *ignored, mesh_buf *frame)
{
    static const char end[] = "}\n";
    size_t n = sizeof end - 1;
    if (ignored->size > 0 && frame->size > n && memcmp(frame->data + frame->size - n, end, n) == 0) {
        frame->size -= n;
        mesh_buf_put(frame, ignored->data, ignored->size);
        mesh_buf_puts(frame, end);
    }
}

/* Builds the response to the session's open HTTP request. The body consists of the events in the session's send
 * queue. */
static void answer(const mesh_turn *turn, edge_core *core, edge_session *s, edge_reply *reply)
{
    edge_http_session *web = s->web;
    if (web->long_poll && s->state != EDGE_CLOSED) {
        edge_long_poll_mark_response(turn, core, s);
    }
    *reply = (edge_reply){ .caller = web->caller, .status = status_of(s), .type = type_of(s), .body = s->queue.frames };
    edge_api_audit_end(s, reply->status);
    if (s->codec == EDGE_JSON) {
        name_ignored(&web->ignored, &reply->body);
    }
    if (reply->status >= 400) {
        reply->after_ms = web->after_ms;
    }
    if (web->sse) {
        edge_sse_wrap(s, reply);
    }
    web->status = 0;
    web->after_ms = 0;
    if (web->long_poll) {
        mesh_buf_fini(&web->last_response);
        mesh_buf_put(&web->last_response, reply->body.data, reply->body.size);
    }
    edge_compression_reply(turn, core, s, reply);
    s->queue = (edge_sendq){ 0 };
}

bool edge_api_request_next(edge_core *core, mesh_time now, mesh_out *out, edge_reply *reply)
{
    const mesh_turn turn = { now, out, core->arena };
    edge_session *s;
    while ((s = TAILQ_FIRST(&core->web_ready)) != NULL) {
        bool closed = s->state == EDGE_CLOSED;
        bool waits = s->web->caller != 0 && (closed || !s->web->unverified);
        bool again = waits && !closed && s->web->resend;
        bool responds =
            waits && (closed || again || s->web->wait_expired || edge_sendq_size(&s->queue) > s->web->deferred_bytes);
        edge_session_unready(core, s);
        if (responds) {
            if (again) {
                repeat_response(s, reply);
            } else {
                answer(&turn, core, s, reply);
            }
            s->web->wait_expired = s->web->resend = s->web->patient = false;
            s->web->deferred_bytes = 0;
            s->web->until = now.mono + EDGE_LONG_POLL_GAP_MS;
            edge_http_session_await(core, s, 0);
        }
        if (closed || (responds && !s->web->long_poll)) {
            edge_core_closed(core, s->id, now, out);
        } else if (responds) {
            edge_session_schedule(core, s);
            edge_core_wrote(core, s->id, 0, now, out); /* the queue is empty now */
        }
        if (responds) {
            return true;
        }
    }
    return false;
}

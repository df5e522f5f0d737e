/* Moderation webhook: holds each message until the webhook's verdict arrives. Also implements the timeout and
 * the circuit breaker. moderation_scope.c selects the content, and moderation_verdict.c applies the verdict. */
#include "edge/handler/moderation.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "edge/common/metrics.h"
#include "edge/common/unicode.h"
#include "edge/handler/moderation_priv.h"
#include "edge/session/core_state.h"
#include "edge/session/request_log.h"
#include "edge/upstream/upstream.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/msg/content_check.h"
#include "mesh/msg/forward_source.h"
#include "mesh/os/log.h"
#include "mesh/text/utf8.h"

#define TENANT_PROBES 2

struct edge_held_message {
    edge_session *session; /* NULL if the session has closed during the call */
    mesh_fair_item share;  /* waits for a call, has one, or is idle once there is a verdict */
    mesh_fair_owner owner;
    uint64_t id;      /* ID of the client's request */
    mesh_buf msg;     /* the encoded mesh message */
    uint64_t ticket;  /* identifies the running webhook call, or is 0 */
    mesh_ms deadline; /* when the wait for the verdict times out */
    bool called;      /* the message has left the list of calls for the I/O layer */
    bool is_event;
    bool is_reading;                       /* a forward that waits for its original; `share` is idle meanwhile */
    const edge_media_multipart_job *check; /* checks one of the uploads, or is NULL; `share` is idle meanwhile */
    size_t n_checked;                      /* uploads that are known to be complete */
    edge_verdict_kind kind;
    /* the replacement text, rejection reason or error (see edge_verdict); NULL without a call */
    char *text;
    edge_on_response *on_response;             /* see edge_moderation_submit_profile */
    TAILQ_ENTRY(edge_held_message) of_session; /* link in the session's list of held messages */
    TAILQ_ENTRY(edge_held_message) asked;      /* link in awaiting_verdict */
    TAILQ_ENTRY(edge_held_message) call;       /* link in the list of messages not yet passed to the I/O layer */
};

void edge_moderation_init(edge_core *core)
{
    edge_moderation *b = core->moderation = mesh_alloc(sizeof *b);
    b->hook = mesh_conf_int(core->conf, "cluster.trial") != 0 ? NULL : mesh_conf_moderation_hook(core->conf);
    b->tickets = mesh_table_new(mesh_conf_hash_key(core->conf));
    b->shares = mesh_fair_queue_new(mesh_conf_hash_key(core->conf));
    b->breaker = mesh_breaker_new(EDGE_MODERATION_FAILURES);
    TAILQ_INIT(&b->awaiting_verdict);
    TAILQ_INIT(&b->calls);
}

void edge_moderation_print(const edge_core *core, const char *node, mesh_buf *out)
{
    const edge_moderation *b = core->moderation;
    char why[EDGE_MODERATION_ERROR_MAX + 1];
    if (b->error_at == 0) {
        return;
    }
    for (size_t i = 0; i < sizeof why; i++) {
        bool plain = (uint8_t)b->error[i] >= ' ' && b->error[i] != '"' && b->error[i] != '\\';
        why[i] = plain || b->error[i] == '\0' ? b->error[i] : '\'';
    }
    mesh_buf_printf(out,
                    "# HELP parley_edge_before_error_time_seconds When the webhook's last error occurred, in Unix "
                    "seconds, with the cause in reason.\n"
                    "# TYPE parley_edge_before_error_time_seconds gauge\n"
                    "parley_edge_before_error_time_seconds{node=\"%s\",reason=\"%s\"} %" PRIu64 "\n",
                    node, why, (uint64_t)b->error_at / 1000);
}

void edge_moderation_fini(edge_core *core)
{
    assert(core->moderation->n == 0);
    for (edge_held_message *held; (held = mesh_table_take(core->moderation->tickets)) != NULL;) {
        free(held);
    }
    mesh_fair_queue_destroy(&core->moderation->shares);
    mesh_breaker_destroy(&core->moderation->breaker);
    mesh_table_destroy(&core->moderation->tickets);
    mesh_buf_fini(&core->moderation->scratch);
    free(core->moderation);
}

/* ---- circuit breaker ---- */

static bool is_paused(const edge_moderation *b, uint64_t tenant, mesh_ms now)
{
    return now < mesh_breaker_paused_until(b->breaker, tenant);
}

/* Returns true if the circuit breaker allows a call to the webhook. Once the breaker has opened and the backoff delay
 * has passed, two calls of a tenant at a time test whether the webhook has recovered, and three in a general outage.
 * They are for different users, so that the slow calls of one user or tenant cannot keep the breaker open. */
static bool may_ask(const edge_moderation *b, mesh_fair_owner owner, mesh_ms now)
{
    if (!mesh_breaker_is_open(b->breaker, owner.tenant)) {
        return true;
    }
    const bool is_outage = mesh_breaker_is_open(b->breaker, MESH_BREAKER_ALL);
    if (is_paused(b, owner.tenant, now) || (is_outage && mesh_fair_queue_running(b->shares) > TENANT_PROBES)) {
        return false;
    }
    unsigned probes = 0;
    for (const edge_held_message *p = TAILQ_FIRST(&b->awaiting_verdict); p != NULL; p = TAILQ_NEXT(p, asked)) {
        if (p->owner.tenant == owner.tenant && (p->owner.user == owner.user || ++probes == TENANT_PROBES)) {
            return false;
        }
    }
    return true;
}

static void report_error(edge_core *core, const char *why, mesh_time now)
{
    edge_moderation *b = core->moderation;
    mesh_stats_add(core->stats, EDGE_METRIC_BEFORE_FAILED, 1);
    b->error_at = now.wall;
    mesh_utf8_format(b->error, sizeof b->error, "%s", why);
    mesh_log(MESH_WARN, "before_hook_error", "hook=%s reason=%s before_default=%s", b->hook->name, why,
             b->hook->before_default == MESH_MODERATION_ALLOW ? "allow" : "refuse");
}

static void fail(edge_core *core, const edge_held_message *held, mesh_breaker_cause cause, const char *why,
                 mesh_time now)
{
    edge_moderation *b = core->moderation;
    report_error(core, why, now);
    if (mesh_stats_get(core->stats, EDGE_METRIC_BEFORE_FAILS_FROM) == 0) {
        mesh_stats_set(core->stats, EDGE_METRIC_BEFORE_FAILS_FROM, (uint64_t)now.wall / 1000);
    }
    const mesh_breaker_failure failure = { held->owner, cause, EDGE_MODERATION_BACKOFF_MS,
                                           EDGE_MODERATION_BACKOFF_MAX_MS };
    if (mesh_breaker_fail(b->breaker, &failure, now.mono) == MESH_BREAKER_OPENED) {
        const char *tenant = mesh_breaker_is_open(b->breaker, MESH_BREAKER_ALL) ? "*" : held->session->user;
        mesh_log(MESH_WARN, "before_hook_failing", "hook=%s reason=%s next=%s tenant=%.*s", b->hook->name, why,
                 b->hook->before_default == MESH_MODERATION_ALLOW ? "messages are allowed without moderation"
                                                                  : "messages are rejected until the webhook recovers",
                 (int)strcspn(tenant, "/"), tenant);
        mesh_stats_set(core->stats, EDGE_METRIC_BEFORE_FAILING, 1);
    }
}

/* Records a successful call that started at asked_at (monotonic), and closes the tenant's circuit breaker. */
static void recover(edge_core *core, uint64_t tenant, mesh_ms asked_at, mesh_time now)
{
    edge_moderation *b = core->moderation;
    uint64_t took = (uint64_t)(now.mono - asked_at), before = mesh_stats_get(core->stats, EDGE_METRIC_BEFORE_MS);
    bool first = mesh_stats_get(core->stats, EDGE_METRIC_BEFORE_OK_AT) == 0;
    mesh_stats_set(core->stats, EDGE_METRIC_BEFORE_MS, first ? took : (7 * before + took) / 8);
    mesh_stats_set(core->stats, EDGE_METRIC_BEFORE_OK_AT, (uint64_t)now.wall / 1000);
    mesh_breaker_succeed(b->breaker, tenant, now.mono);
    if (mesh_breaker_has_open(b->breaker)) {
        return;
    }
    mesh_stats_set(core->stats, EDGE_METRIC_BEFORE_FAILS_FROM, 0);
    if (mesh_stats_get(core->stats, EDGE_METRIC_BEFORE_FAILING) != 0) {
        mesh_log(MESH_INFO, "before_hook_back", "hook=%s", b->hook->name);
        mesh_stats_set(core->stats, EDGE_METRIC_BEFORE_FAILING, 0);
    }
}

/* ---- held messages ---- */

/* Returns the user who is accountable for msg. All sign-ups count as one user, because the client chooses the ID. */
static mesh_fair_owner owner_of(const edge_ctx *ctx, const Mesh__Msg *msg)
{
    const char *user = ctx->session->user;
    return mesh_fair_queue_owner(user, msg->body_case == MESH__MSG__BODY_USER_ADD ? "sign-up" : user);
}

static size_t max_calls(const edge_moderation *b)
{
    if (!b->is_multiplexed) {
        return EDGE_MODERATION_CALLS;
    }
    return mesh_min(EDGE_MODERATION_CALLS_PER_USER * (mesh_fair_queue_users(b->shares) + 1), EDGE_MODERATION_MAX);
}

/* Returns true if the message's tenant or user must leave the remaining connections free for other active ones. */
static bool has_used_share(const edge_moderation *b, const edge_held_message *held, mesh_ms now)
{
    if (b->is_multiplexed) {
        return !mesh_fair_queue_has_slot(b->shares, held->owner.tenant, EDGE_MODERATION_MAX, now);
    }
    return !mesh_fair_queue_has_slot(b->shares, held->owner.tenant, EDGE_MODERATION_CALLS, now) ||
           (mesh_fair_queue_is_shared(b->shares, now) &&
            mesh_fair_queue_user_running(&held->share) >= EDGE_MODERATION_CALLS_PER_USER);
}

static void start_calls(edge_moderation *b, mesh_ms now)
{
    edge_held_message *held;
    while (mesh_fair_queue_running(b->shares) < max_calls(b) && (held = mesh_fair_queue_next(b->shares)) != NULL &&
           !has_used_share(b, held, now)) {
        mesh_fair_queue_set(&held->share, MESH_FAIR_RUNNING);
        held->ticket = ++b->last_ticket;
        held->deadline = now + b->hook->before_ms;
        mesh_table_put(b->tickets, mesh_table_u64(&held->ticket), held);
        TAILQ_INSERT_TAIL(&b->awaiting_verdict, held, asked);
        TAILQ_INSERT_TAIL(&b->calls, held, call);
    }
}

static void take_call(edge_moderation *b, edge_held_message *held)
{
    if (!held->called) {
        TAILQ_REMOVE(&b->calls, held, call);
        held->called = true;
    }
}

static void end_call(edge_moderation *b, edge_held_message *held)
{
    mesh_table_remove(b->tickets, mesh_table_u64(&held->ticket));
    TAILQ_REMOVE(&b->awaiting_verdict, held, asked);
    take_call(b, held);
    held->ticket = 0;
    mesh_fair_queue_set(&held->share, MESH_FAIR_IDLE);
}

static void destroy(edge_moderation *b, edge_held_message *held)
{
    mesh_fair_queue_remove(b->shares, &held->share);
    free(held->text);
    free(held);
}

static edge_on_response on_original;

/* Returns the request that reads the original of a forward, or NULL if it has ended. */
static edge_request *find_read(const edge_held_message *held)
{
    edge_request *r = TAILQ_FIRST(&held->session->requests);
    while (r != NULL && (r->on_response != on_original || memcmp(r->saved.data, &held, sizeof held) != 0)) {
        r = TAILQ_NEXT(r, of_session);
    }
    return r;
}

/* Removes a message from its session. A running call still occupies a connection, so it counts until it ends. */
static void drop(edge_core *core, edge_held_message *held)
{
    edge_moderation *b = core->moderation;
    edge_request *read = held->is_reading ? find_read(held) : NULL;
    if (read != NULL) {
        edge_pending_remove(core, read);
    }
    TAILQ_REMOVE(&held->session->held, held, of_session);
    held->session->n_held--;
    held->session = NULL;
    b->n--;
    b->bytes -= held->msg.size;
    mesh_stats_set(core->stats, EDGE_METRIC_BEFORE_WAITING, b->n);
    mesh_buf_fini(&held->msg);
    if (held->ticket != 0) {
        take_call(b, held);
    } else {
        destroy(b, held);
    }
}

void edge_moderation_forget(edge_core *core, edge_session *s)
{
    edge_held_message *held;
    while ((held = TAILQ_FIRST(&s->held)) != NULL) {
        drop(core, held);
    }
}

static Mesh__Msg *unpack(const edge_held_message *held, mesh_arena *arena)
{
    ProtobufCMessage *message = NULL;
    mesh_err err = mesh_wire_unpack(&mesh__msg__descriptor, mesh_buf_slice(&held->msg), arena, &message);
    assert(err == MESH_OK); /* this module encoded the message itself */
    return (Mesh__Msg *)message;
}

static bool has_verdict(const edge_held_message *held)
{
    return held->share.state == MESH_FAIR_IDLE && !held->is_reading && held->check == NULL;
}

/* Sends the held messages of s in order, and stops at the first one without a verdict. If a message fails, sending the
 * error may close s. The remaining messages are then dropped. */
static void release(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    edge_held_message *held;
    while ((held = TAILQ_FIRST(&s->held)) != NULL && has_verdict(held)) {
        Mesh__Msg *msg = unpack(held, turn->arena);
        uint64_t id = held->id;
        edge_verdict verdict = { held->kind, held->text != NULL ? mesh_arena_strdup(turn->arena, held->text) : "" };
        edge_on_response *on_response = held->on_response;
        drop(core, held);
        edge_moderation_apply_verdict(&(edge_ctx){ turn, core, s, id }, msg, &verdict, on_response);
    }
}

/* Adds msg to the session's held messages. Unless the caller queues a call, it waits only for the earlier ones. */
static edge_held_message *hold(const edge_ctx *ctx, const Mesh__Msg *msg, edge_on_response *on_response)
{
    edge_moderation *b = ctx->core->moderation;
    const mesh_fair_owner owner = owner_of(ctx, msg);
    edge_held_message *held = mesh_alloc(sizeof *held);
    held->owner = owner;
    mesh_fair_queue_add(b->shares, &held->share, owner, held);
    mesh_fair_queue_note_user(b->shares, owner.user, ctx->turn->now.mono);
    mesh_fair_queue_note_tenant(b->shares, owner.tenant, ctx->turn->now.mono);
    held->is_event = is_event(msg);
    held->kind = EDGE_VERDICT_NONE;
    held->on_response = on_response;
    held->session = ctx->session;
    held->id = ctx->id;
    edge_request_log_wait(ctx->session, ctx->id, EDGE_WAIT_MODERATION, ctx->turn->now.mono);
    Mesh__Msg shown = *msg; /* `guest` is only for the webhook; the request to the store gets the token's value */
    shown.guest = ctx->session->guest || (ctx->session->web != NULL && ctx->session->web->as_guest);
    mesh_wire_pack(&shown, &held->msg);
    TAILQ_INSERT_TAIL(&ctx->session->held, held, of_session);
    ctx->session->n_held++;
    b->n++;
    b->bytes += held->msg.size;
    mesh_stats_set(ctx->core->stats, EDGE_METRIC_BEFORE_WAITING, b->n);
    return held;
}

/* Queues the webhook's call, unless the circuit breaker is open. The message then has no verdict. */
static void ask(edge_moderation *b, edge_held_message *held, mesh_ms now)
{
    if (may_ask(b, held->owner, now)) {
        mesh_fair_queue_set(&held->share, MESH_FAIR_WAITING);
        start_calls(b, now);
    }
}

/* ---- forwards ---- */

/* Puts the original's content into a held forward, if the store's response has any that can be forwarded. */
static void add_original(const edge_ctx *ctx, edge_held_message *held, const Mesh__Msg *response)
{
    edge_moderation *b = ctx->core->moderation;
    Mesh__Msg *msg = unpack(held, ctx->turn->arena);
    Mesh__Forwarded *of = msg->send_more->forwarded;
    const Mesh__Entry *original = mesh_forward_source_find(response, of->seq);
    of->checked = true;
    if (original != NULL && mesh_forward_source_obstacle(original) == NULL) {
        of->checked_version = mesh_forward_source_version(original);
        mesh_forward_source_copy(ctx->turn->arena, original, msg->send_more);
    }
    mesh_buf packed = { 0 };
    mesh_wire_pack(msg, &packed);
    b->bytes = b->bytes - held->msg.size + packed.size;
    mesh_buf_fini(&held->msg);
    held->msg = packed;
}

/* `saved` is a pointer to the held forward. It is valid, because dropping the forward cancels the read. */
static bool on_original(const edge_ctx *ctx, const Mesh__Msg *response, mesh_slice saved)
{
    edge_moderation *b = ctx->core->moderation;
    edge_held_message *held;
    memcpy(&held, saved.data, sizeof held);
    held->is_reading = false;
    const bool has_failed = mesh_forward_source_has_failed(response);
    if (has_failed) {
        drop(ctx->core, held);
    } else if (b->bytes >= EDGE_MODERATION_BYTES) {
        drop(ctx->core, held);
        edge_upstream_busy(ctx);
    } else {
        edge_request_log_wait(ctx->session, ctx->id, EDGE_WAIT_MODERATION, ctx->turn->now.mono);
        add_original(ctx, held, response);
        ask(b, held, ctx->turn->now.mono);
    }
    release(ctx->turn, ctx->core, ctx->session);
    return !has_failed;
}

static void hold_forward(const edge_ctx *ctx, const Mesh__Msg *msg)
{
    Mesh__History history = mesh_forward_source_query(msg->send_more);
    MESH_MSG(read, HISTORY, history, &history);
    read.n_targets = msg->n_targets;
    read.targets = msg->targets;
    edge_request *r = edge_upstream_send(ctx, &read, history.chat, MESH__MSG__BODY_PAGE);
    if (r == NULL) {
        return;
    }
    edge_held_message *held = hold(ctx, msg, NULL);
    held->is_reading = true;
    r->on_response = on_original;
    mesh_buf_put(&r->saved, &held, sizeof held);
    edge_request_log_wait(ctx->session, ctx->id, EDGE_WAIT_CLUSTER, ctx->turn->now.mono);
}

void edge_moderation_on_unanswered(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    for (edge_held_message *held = TAILQ_FIRST(&s->held), *next; held != NULL; held = next) {
        next = TAILQ_NEXT(held, of_session);
        if (held->is_reading && find_read(held) == NULL) {
            drop(core, held);
        }
    }
    release(turn, core, s);
}

/* ---- uploads ---- */

static void check_upload(const edge_ctx *ctx, edge_held_message *held, const Mesh__Attachment *file)
{
    edge_media_multipart_job *job = edge_media_multipart_add(ctx->core->multipart, ctx->session->user, file->ref,
                                                             file->size, 0, EDGE_MULTIPART_CHECK);
    job->session = ctx->session->id;
    job->client_id = ctx->id;
    held->check = job;
}

/* The files are checked one at a time, so that a message needs room for only one job. */
static void hold_with_uploads(const edge_ctx *ctx, const Mesh__Msg *msg)
{
    const char *user = ctx->session->user;
    if (!edge_media_multipart_has_room(ctx->core->multipart, user, mesh_conf_in_family(ctx->core->conf, user))) {
        edge_upstream_busy(ctx);
        return;
    }
    check_upload(ctx, hold(ctx, msg, NULL), edge_moderation_upload(msg, 0));
    edge_request_log_wait(ctx->session, ctx->id, EDGE_WAIT_OTHER, ctx->turn->now.mono);
}

void edge_moderation_on_upload_checked(const edge_ctx *ctx, const edge_media_multipart_job *job)
{
    edge_held_message *held = TAILQ_FIRST(&ctx->session->held);
    while (held != NULL && held->check != job) {
        held = TAILQ_NEXT(held, of_session);
    }
    if (held == NULL) { /* another user's message has displaced it */
        return;
    }
    held->check = NULL;
    const Mesh__Attachment *next = edge_moderation_upload(unpack(held, ctx->turn->arena), ++held->n_checked);
    if (job->call.err != MESH_OK) {
        held->kind = job->call.err == MESH_NOT_FOUND ? EDGE_VERDICT_NO_FILE : EDGE_VERDICT_NO_STORAGE;
    } else if (next != NULL) {
        check_upload(ctx, held, next);
    } else {
        edge_request_log_wait(ctx->session, ctx->id, EDGE_WAIT_MODERATION, ctx->turn->now.mono);
        ask(ctx->core->moderation, held, ctx->turn->now.mono);
    }
    release(ctx->turn, ctx->core, ctx->session);
}

/* ---- messages ---- */

static bool has_session(const void *data)
{
    const edge_held_message *held = data;
    return held->session != NULL;
}

/* A custom event matters less than a message, so it displaces only the messages of a flood. */
static bool yields_to_event(const void *data)
{
    const edge_held_message *held = data;
    return held->session != NULL &&
           (held->is_event || mesh_fair_queue_user_items(&held->share) > EDGE_MODERATION_FLOOD);
}

static bool is_full(const edge_moderation *b, size_t limit)
{
    return b->n >= limit || b->bytes >= EDGE_MODERATION_BYTES;
}

/* Returns true if msg can be held. At a limit, rejects the newest messages of users who have more than their share. */
static bool make_room(const edge_ctx *ctx, const Mesh__Msg *msg)
{
    edge_moderation *b = ctx->core->moderation;
    size_t limit = is_event(msg) ? EDGE_MODERATION_EVENTS_MAX : EDGE_MODERATION_MAX;
    for (; is_full(b, limit); limit = EDGE_MODERATION_MAX) {
        edge_held_message *held =
            mesh_fair_queue_excess(b->shares, owner_of(ctx, msg), is_event(msg) ? yields_to_event : has_session);
        if (held == NULL) {
            return false;
        }
        const edge_ctx displaced = { ctx->turn, ctx->core, held->session, held->id };
        drop(ctx->core, held);
        edge_upstream_busy(&displaced);
    }
    return true;
}

static void moderate(const edge_ctx *ctx, Mesh__Msg *msg, edge_on_response *on_response, bool checked)
{
    edge_moderation *b = ctx->core->moderation;
    const bool can_ask = may_ask(b, owner_of(ctx, msg), ctx->turn->now.mono);
    if (!can_ask && TAILQ_EMPTY(&ctx->session->held)) {
        edge_moderation_apply_default(ctx, msg, on_response);
    } else if (!make_room(ctx, msg)) {
        edge_upstream_busy(ctx);
    } else if (!checked) {
        hold(ctx, msg, on_response)->kind = EDGE_VERDICT_ALLOW;
    } else if (can_ask && is_forward(msg)) {
        hold_forward(ctx, msg);
    } else if (can_ask && ctx->core->multipart != NULL && edge_moderation_upload(msg, 0) != NULL) {
        hold_with_uploads(ctx, msg);
    } else {
        ask(b, hold(ctx, msg, on_response), ctx->turn->now.mono);
    }
}

void edge_moderation_submit(const edge_ctx *ctx, Mesh__Msg *msg)
{
    if (edge_upstream_charge(ctx, msg)) {
        edge_moderation_submit_charged(ctx, msg);
    }
}

static void submit(const edge_ctx *ctx, Mesh__Msg *msg, edge_on_response *on_response)
{
    const bool checked = edge_moderation_applies(ctx, msg);
    if (checked || (!TAILQ_EMPTY(&ctx->session->held) && edge_moderation_keeps_order(msg))) {
        moderate(ctx, msg, on_response, checked);
    } else {
        edge_moderation_allow(ctx, msg, on_response);
    }
}

void edge_moderation_submit_charged(const edge_ctx *ctx, Mesh__Msg *msg)
{
    submit(ctx, msg, NULL);
}

void edge_moderation_submit_profile(const edge_ctx *ctx, Mesh__Msg *msg, edge_on_response *on_response)
{
    submit(ctx, msg, on_response);
}

/* ---- verdicts ---- */

/* Whether to reject a message whose call has failed, because its size is the likely cause. Not every backend responds
 * with 413: some close the connection, time out or respond with 500. */
static bool blames_size(const edge_moderation *b, const edge_held_message *held)
{
    return b->hook->before_default == MESH_MODERATION_ALLOW && !mesh_breaker_is_open(b->breaker, held->owner.tenant) &&
           held->msg.size > EDGE_MODERATION_LARGE_BYTES;
}

/* Returns the verdict on content that the webhook cannot check. The end of a stream adds no text, and a rejection would
 * delete the approved pieces. */
static edge_verdict uncheckable(const mesh_turn *turn, const edge_held_message *held)
{
    const Mesh__Msg *msg = unpack(held, turn->arena);
    if (is_piece(msg) && msg->stream_write->state != MESH__STREAM_STATE__STREAM_OPEN) {
        return (edge_verdict){ EDGE_VERDICT_ALLOW, "" };
    }
    return (edge_verdict){ EDGE_VERDICT_REFUSE, "Moderation cannot check this content. Shorten or change it." };
}

/* Updates the circuit breaker with the result of a call. Returns the verdict to apply: NONE, TRUNCATED, ALLOW, CHANGE
 * or REFUSE. */
static edge_verdict judge(const mesh_turn *turn, edge_core *core, const edge_held_message *held, edge_verdict result)
{
    static const edge_verdict none = { EDGE_VERDICT_NONE, "" };
    const edge_moderation *b = core->moderation;
    switch (result.kind) {
    case EDGE_VERDICT_UNREACHABLE:
        fail(core, held, MESH_BREAKER_SERVICE, result.text, turn->now);
        return none;
    case EDGE_VERDICT_NONE:
        fail(core, held, MESH_BREAKER_USER, result.text, turn->now);
        return blames_size(b, held) ? uncheckable(turn, held) : none;
    case EDGE_VERDICT_TRUNCATED:
        fail(core, held, MESH_BREAKER_USER, result.text, turn->now);
        return result;
    case EDGE_VERDICT_BAD_REQUEST:
        fail(core, held, MESH_BREAKER_USER, result.text, turn->now);
        return mesh_breaker_is_open(b->breaker, held->owner.tenant) ? none : uncheckable(turn, held);
    case EDGE_VERDICT_BAD_CONTENT:
        report_error(core, result.text, turn->now);
        return uncheckable(turn, held);
    case EDGE_VERDICT_CHANGE:
        if (edge_moderation_shows_no_text(unpack(held, turn->arena))) {
            result.kind = EDGE_VERDICT_ALLOW; /* the webhook has seen no text, so it has nothing to replace */
            break;
        }
        /* This error does not count towards opening the circuit breaker, because a user can cause it on purpose. For
         * example, the text of a forwarded message cannot be changed. */
        if (!edge_moderation_is_valid_text(unpack(held, turn->arena), result.text)) {
            report_error(core, "the returned `body` is not valid for this message", turn->now);
            /* A sender can pad a text so that its rewritten form is too long. */
            mesh_slice body = { (const uint8_t *)result.text, strlen(result.text) };
            return mesh_content_text(body) == MESH_TEXT_TOO_LONG ? uncheckable(turn, held) : none;
        }
        break;
    case EDGE_VERDICT_REFUSE:
        result.text = edge_unicode_is_name(result.text, EDGE_MODERATION_REASON) ? result.text : "";
        break;
    case EDGE_VERDICT_ALLOW:
    default:
        break;
    }
    recover(core, held->owner.tenant, held->deadline - b->hook->before_ms, turn->now);
    return result;
}

static void conclude(const mesh_turn *turn, edge_core *core, edge_held_message *held, edge_verdict verdict)
{
    mesh_fair_queue_set(&held->share, MESH_FAIR_IDLE);
    held->kind = verdict.kind;
    held->text = mesh_strdup(verdict.text);
    release(turn, core, held->session);
}

/* Returns a queued message that a failure of the tenant's call has paused, or NULL. */
static edge_held_message *next_paused(const edge_moderation *b, uint64_t tenant, mesh_ms now)
{
    if (is_paused(b, MESH_BREAKER_ALL, now)) {
        return mesh_fair_queue_next(b->shares);
    }
    return is_paused(b, tenant, now) ? mesh_fair_queue_next_of(b->shares, tenant) : NULL;
}

static void settle(const mesh_turn *turn, edge_core *core, edge_held_message *held, edge_verdict result)
{
    edge_moderation *b = core->moderation;
    const uint64_t tenant = held->owner.tenant;
    end_call(b, held);
    if (held->session == NULL) {
        destroy(b, held);
    } else {
        conclude(turn, core, held, judge(turn, core, held, result));
    }
    /* Once the circuit breaker is open, the queued messages must not wait for one timeout after another. */
    while ((held = next_paused(b, tenant, turn->now.mono)) != NULL) {
        conclude(turn, core, held, (edge_verdict){ EDGE_VERDICT_NONE, "" });
    }
    start_calls(b, turn->now.mono);
}

void edge_moderation_set_multiplexed(edge_core *core, bool is_multiplexed)
{
    core->moderation->is_multiplexed = is_multiplexed;
}

void edge_moderation_on_verdict(edge_core *core, uint64_t ticket, const edge_verdict *verdict, mesh_time now,
                                mesh_out *out)
{
    const mesh_turn turn = { now, out, core->arena };
    edge_held_message *held = mesh_table_get(core->moderation->tickets, mesh_table_u64(&ticket));
    if (held != NULL) { /* otherwise the call has timed out */
        mesh_arena_reset(core->arena);
        settle(&turn, core, held, *verdict);
    }
}

bool edge_moderation_next(edge_core *core, uint64_t *ticket_p, const Mesh__Msg **msg_p)
{
    edge_held_message *held = TAILQ_FIRST(&core->moderation->calls);
    if (held == NULL) {
        return false;
    }
    take_call(core->moderation, held);
    mesh_stats_add(core->stats, EDGE_METRIC_BEFORE_ASKED, 1);
    mesh_arena_reset(core->arena);
    *ticket_p = held->ticket;
    *msg_p = unpack(held, core->arena);
    return true;
}

mesh_ms edge_moderation_turn(const mesh_turn *turn, edge_core *core)
{
    edge_held_message *held;
    while ((held = TAILQ_FIRST(&core->moderation->awaiting_verdict)) != NULL && held->deadline <= turn->now.mono) {
        settle(turn, core, held, (edge_verdict){ EDGE_VERDICT_NONE, "timed out" });
    }
    return held != NULL ? held->deadline : MESH_NEVER;
}

/* Moderation webhook: holds each message until the webhook's verdict arrives. Also implements the timeout and
 * the circuit breaker. edge/handler/moderation_verdict.c applies the verdict. */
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
#include "edge/upstream/upstream.h"
#include "mesh/alloc.h"
#include "mesh/backoff.h"
#include "mesh/log.h"
#include "mesh/msg/content_check.h"
#include "mesh/utf8.h"

struct edge_held_message {
    edge_session *session;
    uint64_t id;      /* ID of the client's request */
    mesh_buf msg;     /* the encoded mesh message */
    uint64_t ticket;  /* identifies the webhook call; 0 once there is a verdict */
    mesh_ms deadline; /* when the wait for the verdict times out */
    bool called;      /* the I/O layer has taken the message in order to call the webhook */
    edge_verdict_kind kind;
    /* the replacement text, rejection reason or error; see edge_verdict */
    char *text;
    edge_on_response *on_response;             /* see edge_moderation_submit_profile */
    TAILQ_ENTRY(edge_held_message) of_session; /* link in the session's list of held messages */
    TAILQ_ENTRY(edge_held_message) asked;      /* link in the list of messages that have no verdict yet */
    TAILQ_ENTRY(edge_held_message) call;       /* link in the list of messages not yet passed to the I/O layer */
};

void edge_moderation_init(edge_core *core)
{
    edge_moderation *b = core->moderation = mesh_alloc(sizeof *b);
    b->hook = mesh_conf_moderation_hook(core->conf);
    b->tickets = mesh_table_new(mesh_conf_hash_key(core->conf));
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
                    "# HELP parley_edge_before_error_time_seconds Time and reason of the last moderation error.\n"
                    "# TYPE parley_edge_before_error_time_seconds gauge\n"
                    "parley_edge_before_error_time_seconds{node=\"%s\",reason=\"%s\"} %" PRIu64 "\n",
                    node, why, (uint64_t)b->error_at / 1000);
}

void edge_moderation_fini(edge_core *core)
{
    assert(core->moderation->n == 0);
    mesh_table_destroy(&core->moderation->tickets);
    mesh_buf_fini(&core->moderation->scratch);
    free(core->moderation);
}

/* ---- circuit breaker ---- */

/* Returns true if the circuit breaker allows a call to the webhook. Once the breaker has opened and the backoff delay
 * has passed, one call at a time is allowed, to test whether the webhook has recovered. */
static bool may_ask(const edge_moderation *b, mesh_ms now)
{
    return b->failures < EDGE_MODERATION_FAILURES || (now >= b->paused_until && TAILQ_EMPTY(&b->awaiting_verdict));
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

static void fail(edge_core *core, const char *why, mesh_time now)
{
    edge_moderation *b = core->moderation;
    report_error(core, why, now);
    if (mesh_stats_get(core->stats, EDGE_METRIC_BEFORE_FAILS_FROM) == 0) {
        mesh_stats_set(core->stats, EDGE_METRIC_BEFORE_FAILS_FROM, (uint64_t)now.wall / 1000);
    }
    if (is_paused(b, now.mono) || ++b->failures < EDGE_MODERATION_FAILURES) {
        /* Start no backoff if there are still too few failures to open the circuit breaker, or if a backoff is already
         * running. A call that fails during a backoff began before that backoff, so its failure must not extend the
         * backoff. */
        return;
    }
    if (b->failures == EDGE_MODERATION_FAILURES) {
        mesh_log(MESH_WARN, "before_hook_failing", "hook=%s reason=%s next=%s", b->hook->name, why,
                 b->hook->before_default == MESH_MODERATION_ALLOW ? "messages are allowed without moderation"
                                                                  : "messages are rejected until the webhook recovers");
    }
    size_t doublings = b->failures - EDGE_MODERATION_FAILURES;
    b->paused_until = now.mono + mesh_backoff(EDGE_MODERATION_BACKOFF_MS, EDGE_MODERATION_BACKOFF_MAX_MS, doublings);
    mesh_stats_set(core->stats, EDGE_METRIC_BEFORE_FAILING, 1);
}

/* Records a successful call that started at asked_at (monotonic), and closes the circuit breaker. */
static void recover(edge_core *core, mesh_ms asked_at, mesh_time now)
{
    edge_moderation *b = core->moderation;
    uint64_t took = (uint64_t)(now.mono - asked_at), before = mesh_stats_get(core->stats, EDGE_METRIC_BEFORE_MS);
    bool first = mesh_stats_get(core->stats, EDGE_METRIC_BEFORE_OK_AT) == 0;
    mesh_stats_set(core->stats, EDGE_METRIC_BEFORE_MS, first ? took : (7 * before + took) / 8);
    mesh_stats_set(core->stats, EDGE_METRIC_BEFORE_OK_AT, (uint64_t)now.wall / 1000);
    mesh_stats_set(core->stats, EDGE_METRIC_BEFORE_FAILS_FROM, 0);
    if (b->failures >= EDGE_MODERATION_FAILURES) {
        mesh_log(MESH_INFO, "before_hook_back", "hook=%s", b->hook->name);
        mesh_stats_set(core->stats, EDGE_METRIC_BEFORE_FAILING, 0);
    }
    b->failures = 0;
}

/* ---- held messages ---- */

static void settle(edge_core *core, edge_held_message *held, edge_verdict_kind kind, const char *text)
{
    edge_moderation *b = core->moderation;
    mesh_table_remove(b->tickets, mesh_table_u64(&held->ticket));
    TAILQ_REMOVE(&b->awaiting_verdict, held, asked);
    if (!held->called) {
        TAILQ_REMOVE(&b->calls, held, call);
    }
    held->ticket = 0;
    held->kind = kind;
    held->text = mesh_strdup(text);
}

static void drop(edge_core *core, edge_held_message *held)
{
    edge_moderation *b = core->moderation;
    if (held->ticket != 0) {
        settle(core, held, EDGE_VERDICT_NONE, "");
    }
    TAILQ_REMOVE(&held->session->held, held, of_session);
    held->session->n_held--;
    b->n--;
    b->bytes -= held->msg.size;
    mesh_stats_set(core->stats, EDGE_METRIC_BEFORE_WAITING, b->n);
    mesh_buf_fini(&held->msg);
    free(held->text);
    free(held);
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

/* Sends the held messages of s in order, and stops at the first one without a verdict. If a message fails, sending the
 * error may close s. The remaining messages are then dropped. */
static void release(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    edge_held_message *held;
    while ((held = TAILQ_FIRST(&s->held)) != NULL && held->ticket == 0) {
        Mesh__Msg *msg = unpack(held, turn->arena);
        uint64_t id = held->id;
        edge_verdict verdict = { held->kind, mesh_arena_strdup(turn->arena, held->text) };
        edge_on_response *on_response = held->on_response;
        drop(core, held);
        edge_moderation_apply_verdict(&(edge_ctx){ turn, core, s, id }, msg, &verdict, on_response);
    }
}

/* Adds msg to the session's held messages. If `checked` is true, msg waits for the webhook's verdict. Otherwise it
 * only waits until the session's earlier messages have been sent. */
static void hold(const edge_ctx *ctx, const Mesh__Msg *msg, edge_on_response *on_response, bool checked)
{
    edge_moderation *b = ctx->core->moderation;
    edge_held_message *held = mesh_alloc(sizeof *held);
    bool asks = checked && may_ask(b, ctx->turn->now.mono);
    held->on_response = on_response;
    held->session = ctx->session;
    held->id = ctx->id;
    mesh_wire_pack(msg, &held->msg);
    held->ticket = ++b->last_ticket;
    held->deadline = ctx->turn->now.mono + b->hook->before_ms;
    mesh_table_put(b->tickets, mesh_table_u64(&held->ticket), held);
    TAILQ_INSERT_TAIL(&b->awaiting_verdict, held, asked);
    TAILQ_INSERT_TAIL(&b->calls, held, call);
    TAILQ_INSERT_TAIL(&ctx->session->held, held, of_session);
    ctx->session->n_held++;
    b->n++;
    b->bytes += held->msg.size;
    mesh_stats_set(ctx->core->stats, EDGE_METRIC_BEFORE_WAITING, b->n);
    /* The circuit breaker is open or there is nothing to check, so the webhook is not called. The message is held only
     * to keep it behind the session's earlier messages. */
    if (!asks) {
        settle(ctx->core, held, checked ? EDGE_VERDICT_NONE : EDGE_VERDICT_ALLOW, "");
    }
}

/* ---- messages ---- */

/* Returns true if msg is a test message from `parley probe`, sent by a probe user to itself. Such messages skip
 * moderation. The token must also have the claim `app`: an end user could choose the probe's user ID, but cannot obtain
 * that claim. */
static bool is_probe(const edge_session *s, const Mesh__Msg *msg)
{
    return s->app_claim && !is_change(msg) && !is_of_chat(msg) && !is_event(msg) &&
           strcmp(msg->send->peer, msg->send->user) == 0 && mesh_id_is_probe(msg->send->user);
}

/* Whether msg publishes content that needs moderation. */
static bool writes_something(const edge_core *core, const Mesh__Msg *msg)
{
    if (is_change(msg)) {
        return msg->change->op == MESH__CHANGE_OP__CHANGE_EDIT;
    }
    if (is_event(msg)) { /* an event without a name is a typing indicator */
        return core->moderation->hook->before_custom_events != 0 && msg->chat_event->name[0] != '\0';
    }
    if (!is_of_chat(msg)) {
        return true;
    }
    return core->moderation->hook->before_chats != 0 &&
           (is_edit(msg) ? msg->chat_edit->name[0] != '\0' || msg->chat_edit->picture != NULL ||
                               msg->chat_edit->metadata[0] != '\0'
                         : msg->chat_create->name[0] != '\0' || msg->chat_create->metadata[0] != '\0');
}

static bool needs_moderation(const edge_core *core, const edge_session *s, const Mesh__Msg *msg)
{
    return core->moderation->hook != NULL && !s->by_key && writes_something(core, msg) && !is_probe(s, msg);
}

static void moderate(const edge_ctx *ctx, Mesh__Msg *msg, edge_on_response *on_response, bool checked)
{
    const edge_moderation *b = ctx->core->moderation;
    if (!may_ask(b, ctx->turn->now.mono) && TAILQ_EMPTY(&ctx->session->held)) {
        edge_moderation_apply_default(ctx, msg, on_response);
    } else if (b->n >= (is_event(msg) ? EDGE_MODERATION_EVENTS_MAX : EDGE_MODERATION_MAX) ||
               b->bytes >= EDGE_MODERATION_BYTES) {
        edge_upstream_busy(ctx);
    } else {
        hold(ctx, msg, on_response, checked);
    }
}

void edge_moderation_submit(const edge_ctx *ctx, Mesh__Msg *msg)
{
    if (!edge_upstream_charge(ctx, msg)) {
        return;
    }
    if (needs_moderation(ctx->core, ctx->session, msg)) {
        moderate(ctx, msg, NULL, true);
    } else {
        (void)edge_moderation_pass(ctx, msg);
    }
}

void edge_moderation_submit_profile(const edge_ctx *ctx, Mesh__Msg *msg, edge_on_response *on_response)
{
    const mesh_hook_conf *hook = ctx->core->moderation->hook;
    const char *text = profile_text(msg);
    bool checked = text != NULL && text[0] != '\0';
    /* Hold the update if it has text to check, or if the session has other held messages. An update without text, such
     * as a cleared status, could otherwise overtake an earlier status that is still held. The earlier status would then
     * overwrite the newer one. */
    if (hook != NULL && hook->before_profiles != 0 && !ctx->session->by_key &&
        (checked || !TAILQ_EMPTY(&ctx->session->held))) {
        moderate(ctx, msg, on_response, checked);
    } else {
        edge_moderation_allow(ctx, msg, on_response);
    }
}

/* Whether text is a valid replacement for the body of msg. */
static bool is_valid_text(const Mesh__Msg *msg, const char *text)
{
    mesh_slice body = { (const uint8_t *)text, strlen(text) };
    if (is_of_chat(msg) || is_event(msg) || profile_text(msg) != NULL) {
        return false;
    }
    bool has_files = !is_change(msg) && msg->send->n_attachments > 0;
    bool forwarded = !is_change(msg) && msg->send->forwarded != NULL;
    return !forwarded && mesh_content_text(body) == MESH_TEXT_VALID && (body.size > 0 || has_files);
}

void edge_moderation_on_verdict(edge_core *core, uint64_t ticket, const edge_verdict *verdict, mesh_time now,
                                mesh_out *out)
{
    const mesh_turn turn = { now, out, core->arena };
    edge_held_message *held = mesh_table_get(core->moderation->tickets, mesh_table_u64(&ticket));
    edge_verdict taken = *verdict;
    if (held == NULL) {
        return; /* the call timed out or the client disconnected */
    }
    mesh_arena_reset(core->arena);
    edge_session *s = held->session;
    bool unusable = taken.kind == EDGE_VERDICT_CHANGE && !is_valid_text(unpack(held, core->arena), taken.text);
    if (unusable) {
        taken = (edge_verdict){ EDGE_VERDICT_NONE, "the returned `body` is not valid for this message" };
    }
    if (taken.kind == EDGE_VERDICT_REFUSE && !edge_unicode_is_name(taken.text, EDGE_MODERATION_REASON)) {
        taken.text = "";
    }
    mesh_ms asked_at = held->deadline - core->moderation->hook->before_ms;
    settle(core, held, taken.kind, taken.text);
    if (unusable) {
        /* The webhook's verdict cannot be applied. Report the error, but do not count it towards opening the circuit
         * breaker, because a user could cause this error on purpose. For example, the user can forward a message that
         * the webhook will try to change. The text of a forwarded message cannot be changed. */
        report_error(core, taken.text, now);
    } else if (taken.kind == EDGE_VERDICT_NONE) {
        fail(core, taken.text, now);
    } else {
        recover(core, asked_at, now);
    }
    release(&turn, core, s);
}

bool edge_moderation_next(edge_core *core, uint64_t *ticket_p, const Mesh__Msg **msg_p)
{
    edge_held_message *held = TAILQ_FIRST(&core->moderation->calls);
    if (held == NULL) {
        return false;
    }
    TAILQ_REMOVE(&core->moderation->calls, held, call);
    held->called = true;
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
        edge_session *s = held->session;
        settle(core, held, EDGE_VERDICT_NONE, "");
        fail(core, "timed out", turn->now);
        release(turn, core, s);
    }
    return held != NULL ? held->deadline : MESH_NEVER;
}

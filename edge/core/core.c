/* Creates and configures the edge core, and implements its entry points for client connections. The entry points for
 * mesh messages and timers are in core_mesh.c. edge/session/core_state.h shows the path of a request. */
#include "edge/core/core.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>

#include "edge/api/api_audit.h"
#include "edge/api/login.h"
#include "edge/common/metrics.h"
#include "edge/core/dispatch.h"
#include "edge/core/health.h"
#include "edge/core/key_wait.h"
#include "edge/core/session_cleanup.h"
#include "edge/core/tenant_sync.h"
#include "edge/handler/discovery.h"
#include "edge/handler/moderation.h"
#include "edge/inbox/acks.h"
#include "edge/inbox/attach.h"
#include "edge/limit/auth_throttle.h"
#include "edge/limit/load_shed.h"
#include "edge/limit/login_share.h"
#include "edge/limit/rate_tenant.h"
#include "edge/limit/rate_user.h"
#include "edge/media/media_marks.h"
#include "edge/presence/focus.h"
#include "edge/presence/presence.h"
#include "edge/session/auth_gate.h"
#include "edge/session/core_state.h"
#include "edge/session/hint_source.h"
#include "edge/session/log_limit.h"
#include "edge/session/request_log.h"
#include "edge/session/stall.h"
#include "edge/session/token_cache.h"
#include "edge/upstream/backpressure.h"
#include "edge/upstream/pending.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/fairness/tenant_usage.h"
#include "mesh/os/log.h"
#include "mesh/wire/fault.h"

/* Builds the context for one call into the core. `out` is NULL if the call sends nothing to other nodes, such as a call
 * that rejects input or starts draining. */
static mesh_turn turn_of(const edge_core *core, mesh_time now, mesh_out *out)
{
    return (mesh_turn){ now, out, core->arena };
}

edge_core *edge_core_new(const edge_core_conf *conf, mesh_time now)
{
    assert(conf->keys != NULL);
    edge_core *core = mesh_alloc(sizeof *core);
    core->conf = conf->conf;
    core->self = conf->self;
    core->zones = conf->zones;
    core->distances = conf->distances;
    core->keys = conf->keys;
    core->token_rules = (edge_jwt_rules){ .keys = core->keys,
                                          .audience = mesh_conf_str(conf->conf, "edge.token_audience"),
                                          .issuer = mesh_conf_str(conf->conf, "edge.token_issuer"),
                                          .user_claim = mesh_conf_str(conf->conf, "edge.token_user_claim"),
                                          .name_claim = mesh_conf_str(conf->conf, "edge.token_name_claim"),
                                          .rights_claim = mesh_conf_str(conf->conf, "edge.token_rights_claim"),
                                          .skew_s = mesh_conf_int(conf->conf, "edge.token_skew_s") };
    core->heartbeat_ms = mesh_conf_int(conf->conf, "edge.heartbeat_ms");
    core->drain_ms = mesh_conf_int(conf->conf, "edge.drain_ms");
    core->ttl_ms = mesh_conf_int(conf->conf, "router.ttl_ms");
    core->receipts = mesh_conf_int(conf->conf, "edge.receipts") != 0;
    core->max_sessions = (size_t)mesh_conf_int(conf->conf, "edge.max_sockets");
    core->rand.state = conf->seed;
    core->ring = mesh_ring_new(conf->conf);
    core->stats = edge_metrics_new();
    core->log_limit = edge_log_limit_new(mesh_conf_hash_key(conf->conf));
    core->arena = mesh_arena_new();
    core->up = mesh_alloc(mesh_conf_capacity(conf->conf) * sizeof *core->up);
    core->sessions = mesh_table_new(mesh_conf_hash_key(conf->conf));
    core->requests = mesh_table_new(mesh_conf_hash_key(conf->conf));
    core->callers = mesh_table_new(NULL);
    core->user_rates = mesh_table_new(mesh_conf_hash_key(conf->conf));
    core->marks = edge_media_marks_new(mesh_conf_hash_key(conf->conf));
    core->load_shed = edge_load_shed_new(mesh_conf_shard_capacity(conf->conf));
    edge_load_shed_count_edges(core->load_shed, conf->conf);
    core->hint_sources = edge_hint_source_new(conf->conf);
    core->last_corr = mesh_rand_next(&core->rand);
    core->on_close = edge_session_cleanup_closed;
    core->on_unanswered = edge_moderation_on_unanswered;
    core->on_event = edge_request_log_end;
    edge_login_init(core, now);
    edge_login_share_init(core);
    edge_token_cache_init(core);
    edge_key_wait_init(core);
    edge_moderation_init(core);
    edge_auth_throttle_init(core);
    edge_tenant_sync_init(core);
    core->held_bytes = mesh_tenant_usage_new();
    edge_rate_tenant_init(core);
    edge_core_set_limits(core, conf->conf);
    edge_discovery_init(core, now);
    edge_health_init(core);
    edge_focus_init(core);
    edge_watch_init(core);
    edge_timer_wheel_init(&core->wheel, now.mono);
    TAILQ_INIT(&core->all);
    TAILQ_INIT(&core->idle_user_rates);
    TAILQ_INIT(&core->ready);
    TAILQ_INIT(&core->web_ready);
    TAILQ_INIT(&core->write_delay.sessions);
    TAILQ_INIT(&core->activity_cooldown);
    TAILQ_INIT(&core->attach_queue);
    TAILQ_INIT(&core->ack_queue);
    TAILQ_INIT(&core->waiting);
    TAILQ_INIT(&core->attaching);
    return core;
}

void edge_core_set_sockets(edge_core *core, size_t max)
{
    core->max_sessions = max;
    edge_rate_tenant_set_limits(core);
}

void edge_core_set_limits(edge_core *core, const mesh_conf *limits)
{
    core->limits = limits;
    core->rate = mesh_conf_int(limits, "edge.rate");
    core->burst = mesh_conf_int(limits, "edge.burst");
    edge_auth_throttle_set_limits(core);
    edge_rate_tenant_set_limits(core);
}

void edge_core_destroy(edge_core **core_p)
{
    edge_core *core = *core_p;
    if (core == NULL) {
        return;
    }
    for (edge_session *s = TAILQ_FIRST(&core->all); s != NULL; s = TAILQ_FIRST(&core->all)) {
        edge_session_cleanup(core, s);
    }
    edge_rate_user_fini(core);
    edge_login_fini(core);
    edge_login_share_fini(core);
    edge_token_cache_fini(core);
    edge_key_wait_fini(core);
    edge_moderation_fini(core);
    edge_auth_throttle_fini(core);
    edge_rate_tenant_fini(core);
    edge_tenant_sync_fini(core);
    edge_discovery_fini(core);
    edge_health_fini(core);
    edge_focus_fini(core);
    edge_watch_fini(core);
    edge_log_limit_destroy(&core->log_limit);
    free(core->hint_sources);
    edge_media_marks_destroy(&core->marks);
    mesh_buf_fini(&core->file_use_results);
    mesh_buf_fini(&core->owner_verdicts);
    mesh_table_destroy(&core->requests);
    mesh_table_destroy(&core->callers);
    mesh_tenant_usage_destroy(&core->held_bytes);
    edge_load_shed_destroy(&core->load_shed);
    mesh_table_destroy(&core->sessions);
    for (edge_form form = EDGE_FORM_PLAIN; form < EDGE_FORMS; form++) {
        edge_codec_push_fini(&core->push[form]);
    }
    free(core->up);
    mesh_arena_destroy(&core->arena);
    mesh_stats_destroy(&core->stats);
    mesh_ring_destroy(&core->ring);
    edge_jwt_keys_destroy(&core->keys);
    free(core);
    *core_p = NULL;
}

bool edge_core_key_missing(const edge_core *core)
{
    return core->key_missing;
}

void edge_core_clear_key_missing(edge_core *core)
{
    core->key_missing = false;
}

void edge_core_set_keys(edge_core *core, edge_jwt_keys **keys_p)
{
    edge_jwt_keys_destroy(&core->keys);
    core->token_rules.keys = core->keys = *keys_p;
    *keys_p = NULL;
}

void edge_core_set_api_keys(edge_core *core, const edge_api_keys *keys)
{
    edge_api_audit_keys(&core->api_keys, keys);
    core->api_keys = *keys;
}

bool edge_core_connected(const edge_core *core)
{
    for (size_t i = 0; i < mesh_conf_nodes(core->conf); i++) {
        if (core->up[i] && mesh_ring_has(core->ring, (mesh_peer)i)) {
            return true;
        }
    }
    return false;
}

bool edge_core_healthy(const edge_core *core)
{
    return !core->cut_off && edge_core_connected(core);
}

size_t edge_core_sessions(const edge_core *core)
{
    return edge_session_count(core);
}

mesh_stats *edge_core_stats(edge_core *core)
{
    return core->stats;
}

const mesh_ring *edge_core_ring(const edge_core *core)
{
    return core->ring;
}

/* ---- sockets ---- */

mesh_err edge_core_open(edge_core *core, edge_codec_kind codec, const char *token, mesh_time now,
                        edge_session_id *session_p)
{
    if (core->draining || core->sends_away || edge_core_sessions(core) >= core->max_sessions ||
        (token != NULL && core->token_bytes >= EDGE_HELLO_TOKENS_MAX)) {
        return MESH_FULL;
    }
    const edge_session *s = edge_session_new(core, codec, token, now);
    mesh_stats_add(core->stats, EDGE_METRIC_OPENED, 1);
    mesh_stats_set(core->stats, EDGE_METRIC_SESSIONS, edge_core_sessions(core));
    *session_p = s->id;
    return MESH_OK;
}

void edge_core_set_address(edge_core *core, edge_session_id session, uint64_t address)
{
    edge_session_find(core, session)->address = address;
}

/* Applies the session's frame rate limit. Over the limit, responds with an error and returns false. */
static bool within_rate(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, bool cheap)
{
    uint32_t after_ms;
    int64_t cost = cheap ? EDGE_TOKEN_BUCKET_ACK : EDGE_TOKEN_BUCKET_REQUEST;
    if (edge_token_bucket_take(&s->limit, core->rate, core->burst, cost, turn->now.mono, &after_ms)) {
        return true;
    }
    edge_rate_user_refuse(turn, core, s, id, cost, after_ms);
    return false;
}

/* Responds to a malformed frame. */
static void refuse(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, uint32_t fault,
                   const char *detail)
{
    mesh_stats_add(core->stats, EDGE_METRIC_MALFORMED, 1);
    edge_session_error(turn, core, s, id, fault, detail);
}

size_t edge_core_input_max(const edge_core *core, edge_session_id session)
{
    const edge_session *s = edge_session_find(core, session);
    return s != NULL && s->user != NULL ? EDGE_FRAME_MAX : EDGE_HELLO_FRAME_MAX;
}

void edge_core_input(edge_core *core, edge_session_id session, mesh_slice bytes, mesh_time now, mesh_out *out)
{
    const mesh_turn turn = turn_of(core, now, out);
    edge_session *s = edge_session_find(core, session);
    if (s == NULL) {
        return;
    }
    s->client_seen_at = now.mono;
    if (s->waits_for_key) {
        edge_key_wait_hold_more(&turn, core, s, bytes);
        return;
    }
    edge_codec_reader reader;
    edge_codec_open(&reader, s->codec, bytes);
    for (unsigned n = 0; s->state != EDGE_CLOSED; n++) {
        mesh_arena_reset(core->arena);
        Client__Request *request = NULL;
        uint64_t id;
        uint32_t fault;
        char detail[96];
        mesh_slice frame = reader.rest;
        mesh_err err = edge_codec_request(&reader, core->arena, &request, &id, &fault, detail, sizeof detail);
        if (err == MESH_AGAIN || (err == MESH_OK && edge_key_wait_hold_first(&turn, core, s, request, frame))) {
            break;
        }
        mesh_stats_add(core->stats, EDGE_METRIC_FRAMES, 1);
        if (err == MESH_OK) {
            edge_request_log_begin(s, request, now.mono);
        } else if (fault != FAULT_UNKNOWN_TYPE) {
            edge_request_log_begin_unparsed(s, id, now.mono);
        }
        bool ack = err == MESH_OK && request->body_case == CLIENT__REQUEST__BODY_ACK;
        if (!within_rate(&turn, core, s, id, ack)) {
            continue;
        }
        if (n >= EDGE_FRAMES_PER_MESSAGE) {
            refuse(&turn, core, s, id, FAULT_MALFORMED,
                   "Too many frames in one WebSocket message; the rest were ignored.");
            break;
        }
        frame.size -= reader.rest.size;
        if (err != MESH_OK) {
            refuse(&turn, core, s, id, fault, detail);
        } else if (edge_stall_reject(&turn, core, s, request)) {
            continue;
        } else if (s->gate != NULL) {
            edge_auth_gate_hold(&turn, core, s, id, frame);
        } else {
            edge_dispatch(&turn, core, s, request);
        }
    }
}

void edge_core_refuse(edge_core *core, edge_session_id session, uint32_t fault, mesh_time now)
{
    const mesh_turn turn = turn_of(core, now, NULL);
    edge_session *s = edge_session_find(core, session);
    if (s != NULL && s->state != EDGE_CLOSED) {
        bool before_hello = fault == FAULT_TOO_BIG && s->user == NULL;
        edge_request_log_begin_unparsed(s, 0, now.mono);
        refuse(&turn, core, s, 0, fault,
               before_hello ? "The message exceeds 20480 bytes, which is the limit before hello. A token can be at "
                              "most 16384 bytes long."
                            : NULL);
        edge_session_close(&turn, core, s, edge_close_of_fault(fault));
    }
}

static void log_end(const edge_session *s, mesh_time now)
{
    /* Unauthenticated sessions and single HTTP requests can be numerous, so they are logged at debug level. */
    mesh_log(s->device != NULL ? MESH_INFO : MESH_DEBUG, "session_ended",
             "session=%016" PRIx64 " user=%s device=%s reason=%s ms=%" PRId64, s->id, s->user, s->device,
             s->state == EDGE_CLOSED ? edge_close_get(s->close_code)->name : "left", now.mono - s->opened_at);
}

void edge_core_closed(edge_core *core, edge_session_id session, mesh_time now, mesh_out *out)
{
    edge_session *s = edge_session_find(core, session);
    if (s == NULL) {
        return;
    }
    edge_request_log_abandon(core, s, now.mono);
    log_end(s, now);
    const mesh_turn turn = { now, out, core->arena };
    /* Send the session's pending inbox ack before the detach below, because the router ignores an ack that follows
     * the detach. */
    edge_acks_flush(&turn, core, s);
    if (s->user != NULL && s->router != MESH_NO_PEER && core->up[s->router]) {
        Mesh__Detach detach = MESH__DETACH__INIT;
        detach.user = s->user;
        detach.session = s->id;
        MESH_MSG(msg, DETACH, detach, &detach);
        edge_pending_stamp(core, &msg, s->user);
        mesh_out_put(out, s->router, &msg);
    }
    edge_session_cleanup(core, s);
    mesh_stats_set(core->stats, EDGE_METRIC_SESSIONS, edge_core_sessions(core));
}

void edge_core_pong(edge_core *core, edge_session_id session, mesh_time at)
{
    edge_session *s = edge_session_find(core, session);
    if (s != NULL) {
        s->client_seen_at = mesh_later(s->client_seen_at, at.mono);
    }
}

bool edge_core_take_silent(edge_core *core, edge_session_id session)
{
    edge_session *s = edge_session_find(core, session);
    bool ask = s != NULL && s->ping_due && s->state != EDGE_CLOSED;
    if (ask) {
        s->ping_due = false;
    }
    return ask;
}

void edge_core_drain(edge_core *core, mesh_time now)
{
    const mesh_turn turn = turn_of(core, now, NULL);
    if (core->draining) {
        return;
    }
    core->draining = true;
    edge_discovery_soon(core, now);
    size_t n = edge_core_sessions(core);
    size_t i = 0;
    mesh_ms over = mesh_earlier(core->drain_ms, (mesh_ms)n * EDGE_DRAIN_EACH_MS);
    for (edge_session *s = TAILQ_FIRST(&core->all); s != NULL; s = TAILQ_NEXT(s, all)) {
        s->drain_at = now.mono + (mesh_ms)i++ * over / (mesh_ms)n;
        if (s->state == EDGE_HELLO) {
            edge_session_close(&turn, core, s, EDGE_CLOSE_DRAINING);
        } else {
            edge_session_schedule(core, s);
        }
    }
}

/* ---- output ---- */

bool edge_core_next_ready(edge_core *core, edge_session_id *session_p)
{
    edge_session *s = TAILQ_FIRST(&core->ready);
    if (s == NULL) {
        return false;
    }
    TAILQ_REMOVE(&core->ready, s, ready);
    s->ready_state = EDGE_TAKEN;
    *session_p = s->id;
    return true;
}

mesh_slice edge_core_pending(edge_core *core, edge_session_id session, uint16_t *close_code, const char **close_reason)
{
    *close_code = 0;
    *close_reason = "";
    edge_session *s = edge_session_find(core, session);
    if (s == NULL) {
        return (mesh_slice){ NULL, 0 };
    }
    mesh_slice chunk = edge_sendq_chunk(&s->queue, s->codec);
    if (s->state == EDGE_CLOSED && chunk.size == edge_sendq_size(&s->queue)) {
        *close_code = s->close_code;
        *close_reason = edge_close_get(s->close_code)->reason;
        s->close_reported = true;
    } else if (chunk.size == 0) {
        /* There is nothing to write. The session returns to the ready list when its next event is queued. */
        edge_session_unready(core, s);
    }
    return chunk;
}

void edge_core_wrote(edge_core *core, edge_session_id session, size_t bytes, mesh_time now, mesh_out *out)
{
    const mesh_turn turn = turn_of(core, now, out);
    edge_session *s = edge_session_find(core, session);
    if (s == NULL) {
        return;
    }
    if (bytes > 0) {
        s->progress_at = now.mono;
        edge_sendq_take(&s->queue, bytes);
        edge_write_delay_count(&core->write_delay, now.mono);
    }
    edge_session_unready(core, s);
    edge_presence_resume(core, s);
    if (edge_sendq_size(&s->queue) > 0 || (s->state == EDGE_CLOSED && !s->close_reported)) {
        edge_session_ready(core, s);
    }
    if (s->attach_state == EDGE_ATTACH_PAUSED && edge_sendq_size(&s->queue) < EDGE_SENDQ_MAX / 2) {
        edge_attach_send(&turn, core, s);
    }
    if (s->n_postponed > 0) {
        mesh_arena_reset(core->arena);
        edge_backpressure_resume(&turn, core, s);
    }
}

/* Sends echo messages through one edge and one shard (a "path"), and measures their latency. A session callback must
 * not destroy its own session. The callbacks therefore only record what arrives, and probe_path_turn opens and closes
 * the connections. */
#include "command/probe/path.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "edge/auth/jwt.h"
#include "mesh/base/num.h"
#include "mesh/base/rand.h"
#include "mesh/os/log.h"
#include "mesh/text/utf8.h"

#define CHECK_MS 10 /* polling interval for an echo in progress; it does not affect the measured latency */

const char *const probe_path_stage_names[PROBE_STAGES] = { "connect", "send", "delivery" };
const unsigned probe_path_bucket_ms[PROBE_BUCKETS] = { 1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000 };

static void on_state(void *arg, client_state state)
{
    probe_path *p = arg;
    p->live = p->live && state == CLIENT_READY;
}

static void on_welcome(void *arg, const Client__Welcome *welcome)
{
    probe_path *p = arg;
    p->wrong_edge = !p->any_edge && strcmp(welcome->node, p->edge) != 0;
    if (p->wrong_edge && p->active) {
        mesh_utf8_format(p->results.why, sizeof p->results.why, "the URL led to %s instead", welcome->node);
    }
}

static void on_live(void *arg, const Client__Live *live)
{
    (void)live;
    probe_path *p = arg;
    p->live = !p->wrong_edge;
}

static void on_message(void *arg, const Client__Message *message)
{
    probe_path *p = arg;
    if (p->active && p->delivered_us == 0 && strcmp(message->body, p->body) == 0) {
        p->delivered_us = mesh_clock_us();
    }
}

static void request_retention(probe_path *p, char *chat)
{
    Client__ChatRules rules = CLIENT__CHAT_RULES__INIT;
    rules.chat = chat;
    /* a fixed ID, so that the server deduplicates the request after a probe restart */
    rules.client_msg_id = (char *)"retention";
    rules.keep_days = PROBE_KEEP_DAYS;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_CHAT_RULES;
    request.chat_rules = &rules;
    if (client_session_request(client_conn_session(p->conn), &request, &p->rules_id) != MESH_OK) {
        p->rules_id = 0; /* request_retention is called again when the next echo is acknowledged. */
    }
}

static void on_answer(void *arg, uint64_t id, const Client__Event *event)
{
    probe_path *p = arg;
    bool acked = event->body_case == CLIENT__EVENT__BODY_ACK;
    if (id == p->rules_id) {
        p->rules_id = 0;
        p->expires = acked;
    } else if (id != p->send_id) {
        return;
    } else if (acked) {
        p->stage = PROBE_DELIVERY;
        if (!p->expires && p->rules_id == 0) {
            request_retention(p, event->ack->chat);
        }
    }
    if (!acked) {
        p->rejected = true;
        mesh_utf8_format(p->results.why, sizeof p->results.why, "rejected: %s",
                         event->body_case == CLIENT__EVENT__BODY_ERROR ? event->error->message : "unexpected response");
    }
}

static const client_handler handler = {
    .state = on_state, .welcome = on_welcome, .live = on_live, .message = on_message, .answer = on_answer
};

void probe_path_close(probe_path *p)
{
    if (p->conn != NULL) {
        client_conn_close(&p->conn);
    }
    p->live = p->wrong_edge = false;
    p->send_id = p->rules_id = 0;
}

static void open_session(probe_path *p, mesh_ms now)
{
    const probe_settings *s = p->settings;
    mesh_ms wall = mesh_clock_now().wall;
    int64_t ttl_s = 2 * (PROBE_SESSION_MS + s->interval_ms) / 1000; /* longer than any session */
    char *token = edge_jwt_issue(s->token_key, mesh_qid_bare(p->user.s), s->tenant, NULL, wall, ttl_s, EDGE_JWT_AS_APP);
    client_session_conf conf = { .token = token,
                                 .device = "probe",
                                 .software = "parley probe",
                                 .attempt = (uint64_t)wall,
                                 .seed = mesh_rand_seed() };
    p->conn = client_socket_open(s->socket, &p->url, NULL, &conf, &handler, p);
    p->opened_at = now;
    p->connects++;
    free(token);
}

static void begin_echo(probe_path *p, mesh_ms now)
{
    if (p->any_edge || now - p->opened_at >= PROBE_SESSION_MS) {
        probe_path_close(p);
    }
    p->active = true;
    p->stage = PROBE_CONNECT;
    p->deadline = now + p->settings->timeout_ms;
    p->due = now + p->settings->interval_ms;
    p->connects = 0;
    p->delivered_us = 0;
    p->rejected = false;
    p->results.why[0] = '\0';
    snprintf(p->body, sizeof p->body, "echo %016" PRIx64, mesh_rand_seed());
}

static void send_echo(probe_path *p)
{
    p->stage = PROBE_SEND;
    p->sent_us = mesh_clock_us();
    p->results.why[0] = '\0';
    client_session *session = client_conn_session(p->conn);
    p->rejected = client_session_send(session, NULL, mesh_qid_bare(p->user.s), NULL, p->body, &p->send_id) != MESH_OK;
}

static void record_delivery(probe_path *p)
{
    probe_results *r = &p->results;
    uint64_t us = p->delivered_us - p->sent_us;
    for (size_t i = 0; i < PROBE_BUCKETS; i++) {
        r->buckets[i] += us <= (uint64_t)probe_path_bucket_ms[i] * 1000;
    }
    if (!r->up && r->echoes > 0) {
        mesh_log(MESH_INFO, "probe_recovered", "edge=%s shard=%" PRIu32, p->edge, p->shard);
    }
    r->latency_sum_us += us;
    r->delivered++;
    r->echoes++;
    r->up = true;
    r->unreached = false;
    p->active = false;
}

static void record_failure(probe_path *p)
{
    probe_results *r = &p->results;
    if (r->why[0] == '\0') {
        const char *why = p->conn != NULL && !p->live ? client_session_why(client_conn_session(p->conn)) : "";
        mesh_utf8_format(r->why, sizeof r->why, "%s", why[0] != '\0' ? why : "timed out");
    }
    if (r->up || r->echoes == 0) {
        mesh_log(MESH_WARN, "probe_failed", "edge=%s shard=%" PRIu32 " stage=%s reason=%s", p->edge, p->shard,
                 probe_path_stage_names[p->stage], r->why);
    }
    r->failures[p->stage]++;
    r->echoes++;
    r->up = false;
    r->unreached = p->stage == PROBE_CONNECT;
    p->active = false;
    probe_path_close(p);
}

static void continue_echo(probe_path *p, mesh_ms now)
{
    bool stopped = p->conn != NULL && client_session_state(client_conn_session(p->conn)) == CLIENT_STOPPED;
    bool cannot_connect =
        p->conn == NULL && (p->stage != PROBE_CONNECT || p->connects >= PROBE_CONNECTS_PER_EDGE * p->settings->edges);
    if (p->stage == PROBE_DELIVERY && p->delivered_us != 0 && p->expires) {
        record_delivery(p);
    } else if (now >= p->deadline || p->rejected || stopped || cannot_connect) {
        record_failure(p);
    } else if (p->conn == NULL) {
        open_session(p, now);
    } else if (p->stage == PROBE_CONNECT && p->live) {
        send_echo(p);
    }
}

mesh_ms probe_path_turn(probe_path *p, mesh_ms now)
{
    if (p->user.s[0] == '\0') {
        return MESH_NEVER;
    }
    if (p->wrong_edge) {
        probe_path_close(p);
    }
    if (!p->active && now >= p->due) {
        begin_echo(p, now);
    }
    if (p->active) {
        continue_echo(p, now);
    }
    return p->active ? mesh_earlier(now + CHECK_MS, p->deadline) : p->due;
}

void probe_path_set_user(probe_path *p, const mesh_qid *user, mesh_ms now)
{
    probe_path_close(p);
    p->user = *user;
    p->expires = false;
    p->due = p->active ? now : p->due;
    p->active = false;
}

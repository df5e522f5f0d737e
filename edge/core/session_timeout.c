/* Handles the session deadlines that have passed. The conditions here must match the deadlines that
 * edge_session_schedule computes. */
#include "edge/core/session_timeout.h"

#include "edge/api/api_users.h"
#include "edge/common/metrics.h"
#include "edge/core/long_poll.h"
#include "edge/inbox/attach.h"
#include "edge/session/auth_gate.h"
#include "edge/session/core_state.h"
#include "mesh/base/num.h"
#include "mesh/wire/fault.h"

#define REGISTRY_AGE_INTERVAL_MS 5000

static void ask_to_reconnect(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    Client__Reconnect reconnect = CLIENT__RECONNECT__INIT;
    reconnect.jitter_ms = EDGE_DRAIN_JITTER_MS;
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_RECONNECT;
    event.reconnect = &reconnect;
    edge_session_put(turn, core, s, &event);
    if (s->state != EDGE_CLOSED) {
        edge_session_move(s, EDGE_DRAINING);
        s->closed_at = turn->now.mono + EDGE_LINGER_MS;
    }
}

static void check_open(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    if (turn->now.mono >= s->token_until) {
        edge_session_error(turn, core, s, 0, FAULT_TOKEN_EXPIRED, NULL);
        edge_session_close(turn, core, s, EDGE_CLOSE_TOKEN_EXPIRED);
    } else if (s->web != NULL && turn->now.mono >= s->web->until) {
        edge_long_poll_due(turn, core, s);
    } else if (s->web == NULL && turn->now.mono >= s->client_seen_at + edge_session_silence(core)) {
        edge_session_close(turn, core, s, EDGE_CLOSE_SILENT);
    } else if (s->web == NULL &&
               turn->now.mono >= mesh_later(s->next_ping_at, s->client_seen_at + core->heartbeat_ms)) {
        s->ping_due = true;
        s->next_ping_at = turn->now.mono + core->heartbeat_ms / EDGE_PINGS_PER_HEARTBEAT;
        edge_session_ready(core, s);
    } else if (s->web == NULL && edge_sendq_size(&s->queue) > 0 &&
               turn->now.mono >= s->progress_at + 2 * core->heartbeat_ms) {
        edge_sendq_drop(&s->queue);
        edge_session_close(turn, core, s, EDGE_CLOSE_SLOW);
    } else if (s->gate != NULL && turn->now.mono >= s->gate->deadline) {
        edge_auth_gate_expire(turn, core, s);
    } else if (turn->now.mono >= s->drain_at) {
        ask_to_reconnect(turn, core, s);
    } else if (s->attach_state == EDGE_ATTACH_WAIT && turn->now.mono >= s->attach_at) {
        edge_attach_again(core, s);
    } else if (s->attach_state == EDGE_ATTACH_DONE && turn->now.mono >= s->router_seen_at + EDGE_ROUTER_SILENCE_MS) {
        mesh_stats_add(core->stats, EDGE_METRIC_UNHEARD, 1);
        edge_attach_again(core, s);
    }
}

static void check(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    switch (s->state) {
    case EDGE_CLOSED:
        if (turn->now.mono >= s->closed_at + EDGE_CLOSE_MS) {
            edge_sendq_drop(&s->queue);
            edge_session_ready(core, s);
        }
        break;
    case EDGE_DRAINING:
        if (turn->now.mono >= s->closed_at) {
            edge_session_close(turn, core, s, EDGE_CLOSE_DRAINING);
        }
        break;
    case EDGE_HELLO:
        if (turn->now.mono >= s->opened_at + EDGE_HELLO_MS) {
            edge_session_close(turn, core, s, EDGE_CLOSE_HELLO_TIMEOUT);
        }
        break;
    case EDGE_SINGLE_REQUEST:
        if (turn->now.mono >= s->opened_at + EDGE_CALL_MS) {
            edge_session_error(turn, core, s, 0, FAULT_UNAVAILABLE, NULL);
            edge_session_close(turn, core, s, EDGE_CLOSE_SILENT);
        } else if (s->web->erase != NULL && turn->now.mono >= s->web->erase_at) {
            edge_api_users_due(turn, core, s);
        }
        break;
    default:
        check_open(turn, core, s);
        break;
    }
}

/* Updates the metric registry_age_ms. For each session, the edge records when its router last confirmed that it knows
 * the session. The metric is the age of the oldest such confirmation. Sessions with paused delivery are excluded,
 * because they wait for their slow client and not for the router. */
static void measure_registry_age(edge_core *core, mesh_ms now)
{
    mesh_ms oldest = now;
    for (const edge_session *s = TAILQ_FIRST(&core->all); s != NULL; s = TAILQ_NEXT(s, all)) {
        if (s->attached_once && s->attach_state != EDGE_ATTACH_NONE && s->attach_state != EDGE_ATTACH_PAUSED) {
            oldest = mesh_earlier(oldest, s->router_seen_at);
        }
    }
    mesh_stats_set(core->stats, EDGE_METRIC_REGISTRY_AGE, (uint64_t)(now - oldest));
    core->registry_age_due = now + REGISTRY_AGE_INTERVAL_MS;
}

void edge_session_timeout_turn(const mesh_turn *turn, edge_core *core)
{
    if (turn->now.mono >= core->registry_age_due) {
        measure_registry_age(core, turn->now.mono);
    }
    edge_session *s;
    while ((s = edge_timer_wheel_first(&core->wheel, turn->now.mono)) != NULL) {
        check(turn, core, s);
        edge_session_schedule(core, s);
    }
}

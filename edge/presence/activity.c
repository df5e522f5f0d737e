/* Forwards the activity state of sessions to routers, with throttling. */
#include "edge/presence/activity.h"

#include "edge/session/core_state.h"
#include "edge/upstream/pending.h"

Mesh__ActivityState edge_activity_of(Client__Activity state)
{
    switch (state) {
    case CLIENT__ACTIVITY__ACTIVITY_AWAY:
        return MESH__ACTIVITY_STATE__ACTIVITY_AWAY;
    case CLIENT__ACTIVITY__ACTIVITY_INACTIVE:
        return MESH__ACTIVITY_STATE__ACTIVITY_INACTIVE;
    default:
        return MESH__ACTIVITY_STATE__ACTIVITY_ACTIVE;
    }
}

static uint64_t idle_ms(const mesh_turn *turn, const edge_session *s)
{
    mesh_ms at = s->activity.active_at;
    return at != 0 && s->activity.now != MESH__ACTIVITY_STATE__ACTIVITY_ACTIVE ? (uint64_t)(turn->now.mono - at) + 1
                                                                               : 0;
}

static void report(const mesh_turn *turn, edge_core *core, edge_session *s, Mesh__ActivityState state, uint64_t idle)
{
    Mesh__Activity activity = MESH__ACTIVITY__INIT;
    activity.user = s->user;
    activity.session = s->id;
    activity.state = state;
    activity.idle_ms = idle;
    MESH_MSG(msg, ACTIVITY, activity, &activity);
    edge_pending_stamp(core, &msg, s->user);
    mesh_out_put(turn->out, s->router, &msg);
}

/* Reports the session's activity state to its router if the state has changed, and starts the minimum interval before
 * the next report. */
static void report_change(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    edge_activity *a = &s->activity;
    if (a->now == a->reported || s->router == MESH_NO_PEER || s->state == EDGE_CLOSED) {
        return;
    }
    report(turn, core, s, a->now, idle_ms(turn, s));
    a->reported = a->now;
    a->reported_at = turn->now.mono;
    a->in_cooldown = true;
    TAILQ_INSERT_TAIL(&core->activity_cooldown, s, activity.cooldown);
}

void edge_activity_set(const mesh_turn *turn, edge_core *core, edge_session *s, Client__Activity state)
{
    edge_activity *a = &s->activity;
    Mesh__ActivityState now = edge_activity_of(state);
    if (a->now == MESH__ACTIVITY_STATE__ACTIVITY_ACTIVE && now != a->now) {
        a->active_at = turn->now.mono;
    }
    a->now = now;
    a->is_explicit = true;
    if (!a->in_cooldown) {
        report_change(turn, core, s);
    }
    edge_session_queue_ack(core, s);
}

void edge_activity_attach(const mesh_turn *turn, edge_session *s, Mesh__Attach *attach)
{
    attach->activity = s->activity.reported = s->activity.now;
    attach->active = s->active_sent = edge_session_is_active(s);
    attach->idle_ms = idle_ms(turn, s);
}

void edge_activity_forget(edge_core *core, edge_session *s)
{
    if (s->activity.in_cooldown) {
        s->activity.in_cooldown = false;
        TAILQ_REMOVE(&core->activity_cooldown, s, activity.cooldown);
    }
}

void edge_activity_end(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    edge_activity_forget(core, s);
    if (s->close_code == EDGE_CLOSE_SILENT && s->router != MESH_NO_PEER) {
        report(turn, core, s, MESH__ACTIVITY_STATE__ACTIVITY_NONE, (uint64_t)(turn->now.mono - s->client_seen_at));
    }
}

mesh_ms edge_activity_turn(const mesh_turn *turn, edge_core *core)
{
    edge_session *s;
    while ((s = TAILQ_FIRST(&core->activity_cooldown)) != NULL &&
           s->activity.reported_at + EDGE_ACTIVITY_MS <= turn->now.mono) {
        edge_activity_forget(core, s);
        report_change(turn, core, s);
    }
    return s != NULL ? s->activity.reported_at + EDGE_ACTIVITY_MS : MESH_NEVER;
}

/* Tears down a session in two steps. When the session is closed, its requests and subscriptions are cancelled. Later,
 * when the connection has closed too, the session's memory is freed. */
#include "edge/core/session_cleanup.h"

#include <stdlib.h>

#include "edge/api/api_audit.h"
#include "edge/api/login.h"
#include "edge/api/revocation_check.h"
#include "edge/handler/moderation.h"
#include "edge/inbox/acks.h"
#include "edge/inbox/attach.h"
#include "edge/limit/rate_tenant.h"
#include "edge/limit/rate_user.h"
#include "edge/presence/activity.h"
#include "edge/presence/focus.h"
#include "edge/presence/watch.h"
#include "edge/session/auth_gate.h"
#include "edge/session/core_state.h"
#include "edge/session/http_session.h"
#include "edge/session/request_log.h"
#include "edge/upstream/pending.h"

/* Cancels the session's requests and subscriptions, and detaches it from its inbox. */
static void leave_mesh(edge_core *core, edge_session *s)
{
    edge_auth_gate_drop(core, s);
    edge_moderation_forget(core, s);
    edge_pending_cancel_all(core, s);
    edge_focus_forget(core, s);
    edge_watch_forget(core, s);
    edge_activity_forget(core, s);
    edge_attach_move(core, s, EDGE_ATTACH_NONE);
    edge_session_unqueue_ack(core, s);
}

void edge_session_cleanup_closed(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    edge_request_log_abandon(core, s, turn->now.mono);
    edge_acks_flush(turn, core, s);
    edge_activity_end(turn, core, s);
    leave_mesh(core, s);
}

void edge_session_cleanup(edge_core *core, edge_session *s)
{
    leave_mesh(core, s);
    edge_request_log_forget(s);
    edge_rate_user_leave(core, s);
    edge_rate_tenant_leave(core, s);
    edge_session_unready(core, s);
    edge_timer_wheel_remove(&core->wheel, s);
    TAILQ_REMOVE(&core->all, s, all);
    mesh_table_remove(core->sessions, mesh_table_u64(&s->id));
    edge_sendq_drop(&s->queue);
    if (s->web != NULL) {
        edge_http_session_await(core, s, 0);
        mesh_buf_fini(&s->web->last_response);
        mesh_buf_fini(&s->web->ignored);
        edge_revocation_check_drop(core, s);
        edge_login_drop(core, s);
        free(s->web->erase);
        free(s->web->agent);
        edge_api_audit_end(s, 0);
        free(s->web);
    }
    edge_session_drop_token(core, s);
    free(s->user);
    free(s->key_user);
    free(s->device);
    free(s->name);
    free(s->page_token);
    free(s->jti);
    free(s->token_device);
    free(s);
}

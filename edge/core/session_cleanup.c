/* The end of a session, for all who know it: edge/session.c calls it when a session is closed, edge/core.c when its
 * socket is gone. */
#include "edge/leave.h"

#include <stdlib.h>

#include "edge/account.h"
#include "edge/activity.h"
#include "edge/admit.h"
#include "edge/api_audit.h"
#include "edge/attach.h"
#include "edge/auth_gate.h"
#include "edge/caller.h"
#include "edge/export.h"
#include "edge/requests.h"
#include "edge/signin.h"
#include "edge/state.h"
#include "edge/tenant.h"

/* Take s out of all that waits for the mesh. */
static void leave_mesh(edge_core *core, edge_session *s)
{
    edge_auth_gate_drop(core, s);
    edge_before_forget(core, s);
    edge_requests_forget(core, s);
    edge_focus_forget(core, s);
    edge_watch_forget(core, s);
    edge_activity_forget(core, s);
    edge_attach_move(core, s, EDGE_ATTACH_NONE);
    if (s->ack_queued) {
        TAILQ_REMOVE(&core->ack_queue, s, ack);
        s->ack_queued = false;
    }
}

void edge_leave_closed(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    edge_activity_end(turn, core, s);
    leave_mesh(core, s);
}

void edge_leave(edge_core *core, edge_session *s)
{
    leave_mesh(core, s);
    edge_account_leave(core, s);
    edge_tenant_leave(s);
    edge_session_unready(core, s);
    edge_wheel_remove(&core->wheel, s);
    TAILQ_REMOVE(&core->all, s, all);
    mesh_table_remove(core->sessions, mesh_table_u64(&s->id));
    edge_sendq_drop(&s->queue);
    if (s->web != NULL) {
        edge_caller_await(core, s, 0);
        mesh_buf_fini(&s->web->kept);
        edge_admit_drop(core, s);
        edge_signin_drop(core, s);
        free(s->web->erase);
        edge_api_audit_end(s, 0);
        free(s->web);
    }
    free(s->token);
    free(s->user);
    free(s->device);
    free(s->name);
    edge_export_drop(s);
    free(s->jti);
    free(s->token_device);
    free(s);
}

/* Rejects the logins and closes the sessions of suspended tenants. */
#include "edge/limit/suspension.h"

#include "edge/common/metrics.h"
#include "edge/session/core_state.h"
#include "mesh/msg/tenant_table.h"
#include "mesh/wire/fault.h"

bool edge_suspension_covers(const edge_core *core, const char *tenant)
{
    return mesh_tenant_table_is_suspended(core->tenant_table, tenant);
}

bool edge_suspension_is_erased(const edge_core *core, const char *tenant)
{
    const mesh_tenant_row *row = mesh_tenant_table_get(core->tenant_table, tenant);
    return row != NULL && row->erased;
}

bool edge_suspension_rejects(const edge_ctx *ctx, const char *tenant)
{
    if (!edge_suspension_covers(ctx->core, tenant)) {
        return false;
    }
    mesh_stats_add(ctx->core->stats, EDGE_METRIC_TENANT_SUSPENDED, 1);
    edge_ctx_error(ctx, FAULT_SUSPENDED, NULL);
    return true;
}

void edge_suspension_close_sessions(const mesh_turn *turn, edge_core *core)
{
    for (edge_session *s = TAILQ_FIRST(&core->all); s != NULL; s = TAILQ_NEXT(s, all)) {
        const edge_ctx ctx = { turn, core, s, s->attached_once ? 0 : s->hello_id };
        const bool is_logged_in = s->state != EDGE_HELLO && s->state != EDGE_SINGLE_REQUEST && s->state != EDGE_CLOSED;
        if (is_logged_in && edge_suspension_rejects(&ctx, s->user)) {
            edge_session_close(turn, core, s, EDGE_CLOSE_SUSPENDED);
        }
    }
}

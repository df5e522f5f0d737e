/* Each API key has a user ID that it acts as by default. This file decides which tokens, login codes and requests may
 * also use that ID. */
#include "edge/handler/app_user.h"

#include <stdio.h>

#include "edge/session/core_state.h"
#include "edge/session/http_types.h"
#include "mesh/wire/fault.h"

bool edge_app_user_needs_claim(const edge_core *core, const char *user)
{
    return edge_api_keys_reserve_user(&core->api_keys, user);
}

bool edge_app_user_allows(const edge_core *core, const char *user, const edge_jwt_claims *claims)
{
    return claims->app || !edge_app_user_needs_claim(core, user);
}

bool edge_app_user_lacks_flag(const edge_ctx *ctx, const char *user)
{
    return edge_app_user_needs_claim(ctx->core, user) && !ctx->session->web->app_user;
}

bool edge_app_user_rejects(const edge_ctx *ctx, const char *field, const char *user)
{
    if (!edge_app_user_lacks_flag(ctx, user)) {
        return false;
    }
    char why[160 + MESH_USER_ID_MAX]; /* the importer and `undo` parse it */
    (void)snprintf(why, sizeof why,
                   "%s: %s is the user of an API key. Set app_user to true only if you mean that user, and not a "
                   "person with this ID.",
                   field, mesh_qid_bare(user));
    edge_ctx_error(ctx, FAULT_DENIED, why);
    return true;
}

void edge_app_user_expire_sessions(edge_core *core, const edge_api_keys *next)
{
    for (edge_session *s = TAILQ_FIRST(&core->all); s != NULL; s = TAILQ_NEXT(s, all)) {
        if (s->user != NULL && s->state != EDGE_SINGLE_REQUEST && edge_api_keys_reserve_user(next, s->user) &&
            !edge_api_keys_reserve_user(&core->api_keys, s->user)) {
            s->token_until = 0;
            edge_session_schedule(core, s);
        }
    }
}

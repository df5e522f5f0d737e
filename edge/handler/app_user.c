/* Each API key has a user ID that it acts as by default. This file decides which tokens and login codes may also use
 * that ID. It serves edge/handler/hello.c, edge/api/login.c and edge/reload.c. */
#include "edge/handler/app_user.h"

#include "edge/session/core_state.h"

bool edge_app_user_needs_claim(const edge_core *core, const char *user)
{
    return edge_api_keys_reserve_user(&core->api_keys, user);
}

bool edge_app_user_allows(const edge_core *core, const char *user, const edge_jwt_claims *claims)
{
    return claims->app || !edge_app_user_needs_claim(core, user);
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

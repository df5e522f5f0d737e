/* Creates sessions for single HTTP requests and long polls, and maps each open request to its session. */
#include "edge/session/http_session.h"

#include <string.h>

#include "edge/common/metrics.h"
#include "edge/session/core_state.h"
#include "mesh/base/alloc.h"

bool edge_http_session_has_capacity(const edge_core *core)
{
    return !core->draining && edge_session_count(core) < core->max_sessions;
}

const char *edge_http_session_token(const mesh_turn *turn, const edge_api_request *call)
{
    char *token = mesh_arena_alloc(turn->arena, call->token.size + 1);
    memcpy(token, call->token.size > 0 ? (const char *)call->token.data : "", call->token.size);
    token[call->token.size] = '\0';
    return token;
}

edge_session *edge_http_session_open(const mesh_turn *turn, edge_core *core, const edge_api_request *call)
{
    edge_session *s = edge_session_new(core, call->codec, edge_http_session_token(turn, call), turn->now);
    s->address = call->address;
    s->web = mesh_alloc(sizeof *s->web);
    s->web->until = MESH_NEVER;
    s->web->gzip = call->gzip;
    edge_http_session_await(core, s, call->caller);
    mesh_stats_set(core->stats, EDGE_METRIC_SESSIONS, edge_session_count(core));
    return s;
}

void edge_http_session_await(edge_core *core, edge_session *s, uint64_t caller)
{
    if (s->web->caller != 0) {
        mesh_table_remove(core->callers, mesh_table_u64(&s->web->caller));
    }
    s->web->caller = caller;
    if (caller != 0) {
        mesh_table_put(core->callers, mesh_table_u64(&s->web->caller), s);
    }
}

/* Opens sessions for edge/call.c and edge/poll.c, and remembers who waits for their answers. */
#include "edge/caller.h"

#include <string.h>

#include "edge/stat.h"
#include "edge/state.h"
#include "mesh/alloc.h"

bool edge_caller_has_room(const edge_core *core)
{
    return !core->draining && edge_core_sessions(core) < core->max_sessions;
}

const char *edge_caller_token(const mesh_turn *turn, const edge_call *call)
{
    char *token = mesh_arena_alloc(turn->arena, call->token.size + 1);
    memcpy(token, call->token.size > 0 ? (const char *)call->token.data : "", call->token.size);
    token[call->token.size] = '\0';
    return token;
}

edge_session *edge_caller_open(const mesh_turn *turn, edge_core *core, const edge_call *call)
{
    edge_session *s = edge_session_new(core, call->codec, edge_caller_token(turn, call), turn->now);
    s->address = call->address;
    s->web = mesh_alloc(sizeof *s->web);
    s->web->until = MESH_NEVER;
    edge_caller_await(core, s, call->caller);
    mesh_stats_set(core->stats, EDGE_STAT_SESSIONS, edge_core_sessions(core));
    return s;
}

void edge_caller_await(edge_core *core, edge_session *s, uint64_t caller)
{
    if (s->web->caller != 0) {
        mesh_table_remove(core->callers, mesh_table_u64(&s->web->caller));
    }
    s->web->caller = caller;
    if (caller != 0) {
        mesh_table_put(core->callers, mesh_table_u64(&s->web->caller), s);
    }
}

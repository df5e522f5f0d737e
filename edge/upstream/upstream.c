/* How a client's request becomes a message to the mesh: the files that know single requests call it,
 * edge/upstream/pending.c sends it to a router, and edge/core/response.c gets the answer. */
#include "edge/upstream/upstream.h"

#include <string.h>

#include "edge/common/metrics.h"
#include "edge/limit/load_shed.h"
#include "edge/limit/rate_user.h"
#include "edge/session/core_state.h"
#include "mesh/id.h"

char *edge_upstream_qualify(const mesh_turn *turn, const edge_session *s, const char *id)
{
    if (!mesh_id_valid(id)) {
        return NULL;
    }
    size_t tenant = (size_t)(mesh_qid_bare(s->user) - s->user); /* with the "/" */
    size_t n = strlen(id);
    char *qid = mesh_arena_alloc(turn->arena, tenant + n + 1);
    memcpy(qid, s->user, tenant);
    memcpy(qid + tenant, id, n + 1);
    return qid;
}

void edge_upstream_invalid(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, const char *detail)
{
    edge_session_error(turn, core, s, id, FAULT_INVALID, detail);
}

bool edge_upstream_pay(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, const Mesh__Msg *msg)
{
    uint32_t after_ms;
    if (s->n_requests + s->n_held >= EDGE_REQUESTS_MAX) {
        edge_session_error(turn, core, s, id, FAULT_BUSY, "too many requests without an answer");
        return false;
    }
    if (!edge_rate_user_pay(turn, core, s, msg, &after_ms)) {
        edge_rate_user_refuse(turn, core, s, id, EDGE_TOKEN_BUCKET_REQUEST, after_ms);
        return false;
    }
    return true;
}

void edge_upstream_busy(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id)
{
    mesh_stats_add(core->stats, EDGE_METRIC_BUSY, 1);
    /* spread, or all who are refused now would come back in the same moment */
    uint32_t after_ms = EDGE_BUSY_MS / 2 + (uint32_t)mesh_rand_below(&core->rand, EDGE_BUSY_MS);
    edge_session_error_after(turn, core, s, id, FAULT_BUSY, after_ms);
}

edge_request *edge_upstream_pass(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, Mesh__Msg *msg,
                                 const char *key, Mesh__Msg__BodyCase answer)
{
    mesh_fault refused;
    edge_request *r = edge_pending_ask(turn, core, s, id, msg, key, answer, &refused);
    if (r == NULL && refused == FAULT_BUSY) {
        edge_upstream_busy(turn, core, s, id);
    } else if (r == NULL) {
        edge_session_error(turn, core, s, id, FAULT_UNAVAILABLE, NULL);
    }
    return r;
}

edge_request *edge_upstream(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, Mesh__Msg *msg,
                            const char *key, Mesh__Msg__BodyCase answer)
{
    return edge_upstream_pay(turn, core, s, id, msg) ? edge_upstream_pass(turn, core, s, id, msg, key, answer) : NULL;
}

/* Resumes postponed reads when the session's send queue has drained. */
#include "edge/upstream/backpressure.h"

#include "edge/session/core_state.h"
#include "edge/upstream/pending.h"

void edge_backpressure_resume(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    if (s->n_postponed == 0 || s->read_resumed || edge_sendq_size(&s->queue) >= EDGE_SENDQ_MAX / 2) {
        return;
    }
    edge_request *r = TAILQ_FIRST(&s->requests);
    while (!r->postponed) {
        r = TAILQ_NEXT(r, of_session);
    }
    uint64_t id = r->client_id;
    if (!edge_pending_resume(turn, core, r)) {
        edge_pending_remove(core, r);
        edge_session_unanswered(turn, core, s, id);
    }
}

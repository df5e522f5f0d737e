/* Prefetches sessions. With thousands of users, a lookup misses the CPU's cache, so the lookups run in batches. */
#include "edge/core/core.h"
#include "edge/session/core_state.h"
#include "edge/upstream/pending.h"
#include "mesh/base/num.h"
#include "mesh/base/prefetch.h"
#include "mesh/base/table.h"

#define QUEUED_BYTES (4 * MESH_CACHE_LINE) /* about one frame */

static void prefetch_requests(const edge_core *core, mesh_table_batch *requests)
{
    mesh_table_batch_get(requests, core->requests, sizeof(edge_request));
    for (size_t i = 0; i < requests->n; i++) {
        const edge_request *r = requests->items[i];
        if (r != NULL) {
            mesh_prefetch(r->session, sizeof *r->session);
        }
    }
}

static void prefetch_sessions(const edge_core *core, mesh_table_batch *sessions)
{
    mesh_table_batch_get(sessions, core->sessions, sizeof(edge_session));
    for (size_t i = 0; i < sessions->n; i++) {
        const edge_session *s = sessions->items[i];
        if (s != NULL) {
            mesh_prefetch(s->user, 1);
        }
    }
}

void edge_core_prefetch(const edge_core *core, const Mesh__Msg *const *messages, size_t n)
{
    mesh_table_batch sessions = { 0 }, requests = { 0 };
    for (size_t i = 0; i < n; i++) {
        const Mesh__Msg *msg = messages[i];
        if (msg->body_case == MESH__MSG__BODY_LIVE) {
            for (size_t t = 0; t < mesh_min(msg->live->n_targets, MESH_TABLE_MANY); t++) {
                mesh_table_batch_add(&sessions, mesh_table_u64(&msg->live->targets[t]->session));
            }
        } else if (msg->body_case == MESH__MSG__BODY_STATE_NEWS && msg->state_news->n_sessions > 0) {
            mesh_table_batch_add(&sessions, mesh_table_u64(&msg->state_news->sessions[0]));
        } else if (msg->corr != 0) {
            mesh_table_batch_add(&requests, mesh_table_u64(&msg->corr));
        }
    }
    prefetch_requests(core, &requests);
    prefetch_sessions(core, &sessions);
}

size_t edge_core_peek_ready(const edge_core *core, edge_session_id *ids, size_t max)
{
    mesh_table_batch sessions = { 0 };
    for (const edge_session *s = TAILQ_FIRST(&core->ready); s != NULL && sessions.n < max; s = TAILQ_NEXT(s, ready)) {
        ids[sessions.n] = s->id;
        mesh_table_batch_add(&sessions, mesh_table_u64(&s->id));
        if (s->queue.frames.size > 0) {
            mesh_prefetch(s->queue.frames.data, QUEUED_BYTES);
        }
    }
    mesh_table_batch_get(&sessions, core->sessions, sizeof(edge_session));
    return sessions.n;
}

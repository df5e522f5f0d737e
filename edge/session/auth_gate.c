/* Holds a session's requests while its token is checked for revocation. The requests are kept in encoded form and
 * parsed again when they are released. */
#include "edge/session/auth_gate.h"

#include <stdlib.h>
#include <string.h>

#include "edge/session/core_state.h"
#include "edge/session/request_log.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/fairness/tenant_usage.h"
#include "mesh/wire/fault.h"

typedef struct header { /* precedes each frame in edge_auth_gate.requests */
    uint64_t id;
    size_t size;
} header;

static void start_timeout(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    s->gate->deadline = mesh_earlier(s->gate->deadline, turn->now.mono + core->ttl_ms);
    edge_session_schedule(core, s);
}

void edge_auth_gate_close(const mesh_turn *turn, edge_core *core, edge_session *s, mesh_ms token_until,
                          uint64_t refresh_id)
{
    if (s->gate == NULL) {
        s->gate = mesh_alloc(sizeof *s->gate);
        s->gate->deadline = MESH_NEVER;
    }
    s->gate->token_until = token_until;
    if (refresh_id != 0) {
        s->gate->refresh_id = refresh_id;
        start_timeout(turn, core, s);
    }
}

static void append(edge_core *core, const edge_session *s, uint64_t id, mesh_slice frame)
{
    edge_auth_gate *gate = s->gate;
    const header head = { id, frame.size };
    mesh_buf_put(&gate->requests, &head, sizeof head);
    mesh_buf_put(&gate->requests, frame.data, frame.size);
    gate->n_requests++;
    mesh_tenant_usage_add(core->held_bytes, mesh_suspects_tenant(s->user), sizeof head + frame.size);
}

static mesh_buf take_all(edge_core *core, const edge_session *s)
{
    edge_auth_gate *gate = s->gate;
    mesh_buf held = gate->requests;
    gate->requests = (mesh_buf){ 0 };
    gate->n_requests = 0;
    mesh_tenant_usage_remove(core->held_bytes, mesh_suspects_tenant(s->user), held.size);
    return held;
}

bool edge_auth_gate_has_room(const edge_core *core, const edge_session *s, size_t size)
{
    return size <= EDGE_REVOCATION_CHECK_HELD_MAX &&
           mesh_tenant_usage_has_room(core->held_bytes, mesh_suspects_tenant(s->user),
                                      EDGE_REVOCATION_CHECK_HELD_MAX - size + 1);
}

void edge_auth_gate_hold(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, mesh_slice frame)
{
    if (s->gate->n_requests >= EDGE_AUTH_GATE_REQUESTS_MAX ||
        s->gate->requests.size + frame.size > EDGE_AUTH_GATE_BYTES_MAX ||
        !edge_auth_gate_has_room(core, s, frame.size)) {
        edge_session_error(turn, core, s, id, FAULT_BUSY, "Too many requests are waiting for the token check.");
        return;
    }
    append(core, s, id, frame);
    if (id != 0) {
        edge_request_log_wait(s, id, EDGE_WAIT_CLUSTER, turn->now.mono);
        start_timeout(turn, core, s);
    }
}

bool edge_auth_gate_next(mesh_slice *held, uint64_t *id, mesh_slice *frame)
{
    header head;
    if (held->size == 0) {
        return false;
    }
    memcpy(&head, held->data, sizeof head);
    *id = head.id;
    *frame = (mesh_slice){ held->data + sizeof head, head.size };
    *held = (mesh_slice){ frame->data + head.size, held->size - sizeof head - head.size };
    return true;
}

void edge_auth_gate_expire(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    mesh_buf held = take_all(core, s);
    mesh_slice rest = mesh_buf_slice(&held), frame;
    uint64_t id = s->gate->refresh_id;
    s->gate->refresh_id = 0;
    s->gate->deadline = MESH_NEVER;
    if (id != 0) {
        edge_session_error(turn, core, s, id, FAULT_UNAVAILABLE, NULL);
    }
    /* Fail the held requests that have an ID, and keep holding the others. Check s->gate each time, because sending
     * an error can close a slow session and free its gate. */
    while (s->gate != NULL && edge_auth_gate_next(&rest, &id, &frame)) {
        if (id != 0) {
            edge_session_error(turn, core, s, id, FAULT_UNAVAILABLE, NULL);
        } else {
            append(core, s, id, frame);
        }
    }
    mesh_buf_fini(&held);
}

mesh_buf edge_auth_gate_open(const mesh_turn *turn, edge_core *core, edge_session *s)
{
    mesh_buf held = take_all(core, s);
    uint64_t refresh_id = s->gate->refresh_id;
    s->token_until = s->gate->token_until;
    edge_auth_gate_drop(core, s);
    edge_session_schedule(core, s);
    if (s->web != NULL && s->web->unverified) {
        s->web->unverified = false;
        edge_session_ready(core, s);
    }
    edge_session_done(turn, core, s, refresh_id);
    return held;
}

void edge_auth_gate_drop(edge_core *core, edge_session *s)
{
    if (s->gate != NULL) {
        mesh_buf held = take_all(core, s);
        mesh_buf_fini(&held);
        free(s->gate);
        s->gate = NULL;
    }
}

/* Detects stalls of the event loop from the time between its iterations. */
#include "edge/session/stall.h"

#include <inttypes.h>

#include "edge/auth/request_types.h"
#include "edge/session/core_state.h"
#include "mesh/os/log.h"
#include "mesh/wire/fault.h"

static bool is_overdue(const edge_core *core, mesh_ms now)
{
    return core->stall_at != 0 && now >= core->stall_at;
}

mesh_ms edge_stall_tick(edge_core *core, mesh_ms now)
{
    mesh_ms limit = core->ttl_ms > EDGE_STALL_MIN_MS ? core->ttl_ms : EDGE_STALL_MIN_MS;
    if (is_overdue(core, now)) {
        mesh_log(MESH_WARN, "edge_stalled", "ms=%" PRId64, now - core->stall_at + limit);
        core->stall_drained_at = now + EDGE_STALL_DRAIN_MS;
    }
    core->stall_at = now + limit;
    return now + EDGE_STALL_TICK_MS;
}

/* This also checks for a stall that edge_stall_tick has not recorded yet. After a stall, the event loop handles socket
 * input before it calls edge_stall_tick. */
bool edge_stall_is_recent(const edge_core *core, mesh_ms now)
{
    return is_overdue(core, now) || now < core->stall_drained_at;
}

bool edge_stall_reject(const mesh_turn *turn, edge_core *core, edge_session *s, const Client__Request *request)
{
    if (!edge_stall_is_recent(core, turn->now.mono) ||
        edge_request_types_get(request->body_case)->request_class != EDGE_REQUEST_WRITE) {
        return false;
    }
    edge_session_refuse(turn, core, s, request->id, FAULT_UNAVAILABLE, EDGE_STALL_DRAIN_MS,
                        "The server was stalled, so this request may be outdated. It was not executed.");
    return true;
}

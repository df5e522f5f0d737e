/* Session deadlines: timeouts, heartbeats, token expiry, draining and attach retries. */
#ifndef EDGE_SESSION_TIMEOUT_H
#define EDGE_SESSION_TIMEOUT_H

#include "edge/core/core.h"
#include "mesh/msg/turn.h"

#define EDGE_LINGER_MS 1000 /* time between sending `reconnect` and closing, so that pending responses can arrive */
#define EDGE_DRAIN_JITTER_MS 1000

void edge_session_timeout_turn(const mesh_turn *turn, edge_core *core);

#endif

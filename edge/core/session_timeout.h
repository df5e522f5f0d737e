/* edge/core/session_timeout.h: what becomes due for a session: timeouts, the end of its token, a drain, another attach.
 */
#ifndef EDGE_SESSION_TIMEOUT_H
#define EDGE_SESSION_TIMEOUT_H

#include "edge/core/core.h"
#include "mesh/msg/turn.h"

#define EDGE_LINGER_MS 1000 /* from `reconnect` to close, so that answers on their way still come */
#define EDGE_DRAIN_JITTER_MS 1000

void edge_session_timeout_turn(const mesh_turn *turn, edge_core *core);

#endif

/* edge/due.h: what becomes due for a session: timeouts, the end of its token, a drain, another attach. */
#ifndef EDGE_DUE_H
#define EDGE_DUE_H

#include "edge/core.h"
#include "mesh/turn.h"

#define EDGE_LINGER_MS 1000 /* from `reconnect` to close, so that answers on their way still come */
#define EDGE_DRAIN_JITTER_MS 1000

void edge_due_turn(const mesh_turn *turn, edge_core *core);

#endif

/* Removes an ending session from every module that refers to it. */
#ifndef EDGE_SESSION_CLEANUP_H
#define EDGE_SESSION_CLEANUP_H

#include "edge/session/session.h"

/* Called when s is closed, possibly before its last bytes are written. edge/session/session.c calls it through
 * core->on_close, because that layer cannot depend on the modules involved. */
void edge_session_cleanup_closed(const mesh_turn *turn, edge_core *core, edge_session *s);
void edge_session_cleanup(edge_core *core, edge_session *s); /* frees s after its connection has closed */

#endif

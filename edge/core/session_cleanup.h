/* Removes an ending session from every module that refers to it. */
#ifndef EDGE_SESSION_CLEANUP_H
#define EDGE_SESSION_CLEANUP_H

#include "edge/session/session.h"

/* Cancels the requests and subscriptions of s when s is closed, possibly before its last bytes are written.
 * edge/session/session.c calls this through the pointer core->on_close. A direct call would make the session module
 * depend on the higher-level modules that this function cleans up. */
void edge_session_cleanup_closed(const mesh_turn *turn, edge_core *core, edge_session *s);
void edge_session_cleanup(edge_core *core, edge_session *s); /* frees s after its connection has closed */

#endif

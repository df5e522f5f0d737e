/* edge/core/session_cleanup.h: a session ends: whatever waits for it, or counts it, forgets it. */
#ifndef EDGE_SESSION_CLEANUP_H
#define EDGE_SESSION_CLEANUP_H

#include "edge/session/session.h"

/* It is closed; its last bytes may still be on their way. In core->leave, because edge/session/session.h knows nobody
 * of these.
 */
void edge_session_cleanup_closed(const mesh_turn *turn, edge_core *core, edge_session *s);
void edge_session_cleanup(edge_core *core, edge_session *s); /* its socket is gone: free it */

#endif

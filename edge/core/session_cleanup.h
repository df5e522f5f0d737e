/* edge/leave.h: a session ends: whatever waits for it, or counts it, forgets it. */
#ifndef EDGE_LEAVE_H
#define EDGE_LEAVE_H

#include "edge/session.h"

/* It is closed; its last bytes may still be on their way. In core->leave, because edge/session.h knows nobody of these.
 */
void edge_leave_closed(const mesh_turn *turn, edge_core *core, edge_session *s);
void edge_leave(edge_core *core, edge_session *s); /* its socket is gone: free it */

#endif

/* Fetches a user's current sessions from the routers. */
#ifndef CMD_SESSIONS_H
#define CMD_SESSIONS_H

#include "command/operator/operator.h"
#include "command/operator/view.h"
#include "mesh/base/buf.h"

#define CMD_SESSIONS_MS 1500 /* Routers that do not respond within this time are omitted. */

/* Appends a JSON array that contains one array of sessions per responding router (see router/inspect.h). user is a
 * qualified ID. Unless `view` is NULL, skips the routers that it shows as down. */
void cmd_sessions(cmd_operator *op, const cmd_view *view, const char *user, mesh_buf *out);

#endif

/* edge/api/api_users.h: what only the app's backend may do with people: make them known, void their tokens, and erase
 * them. To export them: edge/api/export.h. An API key needs a right for each (edge/auth/request_types.h). */
#ifndef EDGE_API_USERS_H
#define EDGE_API_USERS_H

#include "edge/session/ctx.h"

/* Between the revocation of somebody's tokens and the erasing: what they had just sent is stored by then. */
#define EDGE_ERASE_QUIET_MS 2000

void edge_api_users_due(const mesh_turn *turn, edge_core *core, edge_session *s); /* s->web->erase_at has come */

#endif

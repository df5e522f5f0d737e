/* User management for the backend: creating users, revoking their tokens and erasing their data. Each request needs an
 * API key with the permission listed in edge/auth/request_types.h. For exports, see edge/api/export.h. */
#ifndef EDGE_API_USERS_H
#define EDGE_API_USERS_H

#include "edge/session/ctx.h"

/* Delay between revoking a user's tokens and erasing their data, so that messages in flight are stored first. */
#define EDGE_ERASE_DELAY_MS 2000

/* Starts the scheduled erasure. Called at s->web->erase_at. */
void edge_api_users_due(const mesh_turn *turn, edge_core *core, edge_session *s);

#endif

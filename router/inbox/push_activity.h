/* Reports to stores which users have no active session, so that their push notifications can be sent early. */
#ifndef ROUTER_PUSH_ACTIVITY_H
#define ROUTER_PUSH_ACTIVITY_H

#include "router/state/state.h"

/* For this long after a ring change, sessions may still be moving here from another router, so no user is reported as
 * inactive. */
#define ROUTER_PUSH_ACTIVITY_SURE_MS 3000

/* Tells the store which of the users in `ask` have no active session. */
void router_push_activity_handle(const mesh_turn *turn, router_core *core, mesh_peer store, const Mesh__PushAwake *ask);

#endif

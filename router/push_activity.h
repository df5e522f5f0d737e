/* router/push_activity.h: tells stores which users nobody's session is active of, so that their phones may ring soon.
 */
#ifndef ROUTER_PUSH_ACTIVITY_H
#define ROUTER_PUSH_ACTIVITY_H

#include "router/state.h"

/* So long after a new ring, sessions may still be on their way from another router: of users without an active one
 * nothing is said. */
#define ROUTER_PUSH_ACTIVITY_SURE_MS 3000

/* Answer the store with those of its users who have no active session. */
void router_push_activity_answer(const mesh_turn *turn, router_core *core, mesh_peer store, const Mesh__PushAwake *ask);

#endif

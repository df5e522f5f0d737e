/* The badge of a push notification: the number of a user's unread messages, except those in message requests. */
#ifndef STORE_READ_BADGE_H
#define STORE_READ_BADGE_H

#include "store/apply/model/fsm_state.h"

/* Sets *badge_p. Unless loud_p is NULL, sets *loud_p if an unread message is in a chat that is not muted at now_ms.
 * Never call it while a Raft log entry is being applied. Errors: MESH_CORRUPT. */
mesh_err store_read_badge(store_fsm *fsm, mesh_arena *arena, store_user *user, uint64_t now_ms, uint32_t *badge_p,
                          bool *loud_p);

#endif

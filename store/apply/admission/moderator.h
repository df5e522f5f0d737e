/* The permission check shared by the requests that manage invite links and bans. */
#ifndef STORE_MODERATOR_H
#define STORE_MODERATOR_H

#include "store/apply/model/fsm_state.h"

/* Returns the group or channel if the user may moderate it. That requires the owner or admin role in the chat, or an
 * API key with admin access to it (store/apply/model/admin.h). Otherwise sets `answer` to the error and returns
 * NULL. */
store_chat *store_moderator_chat(store_fsm *fsm, mesh_arena *arena, const char *id, const char *user,
                                 Mesh__Msg *answer);

#endif

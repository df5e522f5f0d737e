/* Selects the chats that follow a position in a user's chat list, and builds the token of the next page.
 *
 * A message moves its chat to the start of the list, which a paginating reader has passed. A client learns of that chat
 * from its inbox. A backend has no inbox, so its pages form a *walk*, which lists every chat that existed at its start.
 * The token has the walk's stage, and the inbox's last position at that start (`head`):
 *
 *   SNAPSHOT  The list is read as it was at `head`, so each chat appears once. This needs the history of the list,
 *             which is only in the leader's memory (store/apply/model/recent_chats.h).
 *   UNMOVED   That history is lost. The walk continues through the chats that have not moved since `head`.
 *   MOVED     It then lists those that have moved, in ID order, which no message changes. Some may be repeats. */
#ifndef STORE_CHAT_WALK_H
#define STORE_CHAT_WALK_H

#include "store/apply/model/fsm_state.h"

#define STORE_CHAT_WALK_FILTER_SCAN 1000 /* maximum chats that one filtered page examines */

typedef struct store_chat_walk {
    store_recent_chat *chats; /* valid until the list changes */
    size_t n;
    /* private */
    store_user *user;
    mesh_walk_stage stage; /* MESH_WALK_NONE for the pages of a client */
    uint64_t head;
    size_t n_ordered; /* the chats after these belong to the stage MOVED */
} store_chat_walk;

/* Returns up to `max` chats, starting at the request's position. user->recent must be loaded. */
store_chat_walk store_chat_walk_next(mesh_arena *arena, store_user *user, const Mesh__UserChats *ask, size_t max);
/* Sets *token_p to the token of the page that starts after walk->chats[last]. Errors: MESH_CORRUPT. */
mesh_err store_chat_walk_token(store_fsm *fsm, mesh_arena *arena, const store_chat_walk *walk, size_t last,
                               char **token_p);

#endif

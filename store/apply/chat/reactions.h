/* store/apply/chat/reactions.h: what people have added to a message: reactions, replies, and who has deleted it for
 * themselves alone.
 *
 * Counts are in one small row for each such message (table n), and what one member did is in a row of its own (table
 * r). The message's row only says that there is more (`noted`). So a reaction does not write a long message again, and
 * reading a message without any costs nothing. */
#ifndef STORE_REACTIONS_H
#define STORE_REACTIONS_H

#include "store/apply/model/fsm_state.h"

/* Danger: these numbers decide what a log entry does. How to change one: proto/README.md, rule 6. */
#define STORE_REACTIONS_OWN 3  /* of one member to one message; beyond: FAULT_INVALID */
#define STORE_REACTIONS_MAX 20 /* different ones to one message; beyond: FAULT_INVALID */

typedef struct store_note { /* one message */
    const store_chat *chat;
    Mesh__Entry *message;
} store_note;

/* Add user's reaction, or take it back (off). *changed: false if it was so already. FAULT_UNAVAILABLE: see
 * fsm->error. */
mesh_fault store_reactions_react(store_fsm *fsm, store_note note, const char *user, const char *reaction, bool off,
                                 bool *changed);
/* Delete the message for this user alone. */
mesh_fault store_reactions_hide(store_fsm *fsm, store_note note, const char *user, bool *changed);
/* One more reply in the thread that the message begins. */
mesh_fault store_reactions_reply(store_fsm *fsm, store_note note);
/* The message is deleted for everybody: forget its reactions. */
void store_reactions_clear(store_fsm *fsm, store_note note);

/* Put into the message what this user gets to see of it all. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_reactions_fill(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *user,
                                        Mesh__Entry *message);

#endif

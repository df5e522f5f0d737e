/* Data attached to a message: reactions, the reply count, and which members have deleted it for themselves.
 *
 * Each such message has one small row with the totals (table 'n'), and one row per member who acted on it (table 'r').
 * The message's own row has only a flag (`noted`), which says that these rows exist. A reaction therefore does not
 * rewrite a long message, and reading a message without such data costs nothing extra. */
#ifndef STORE_REACTIONS_H
#define STORE_REACTIONS_H

#include "store/apply/model/fsm_state.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define STORE_REACTIONS_OWN 3  /* maximum reactions per member and message; more fail with FAULT_INVALID */
#define STORE_REACTIONS_MAX 20 /* maximum distinct reactions per message; more fail with FAULT_INVALID */
/* Deleting a channel post deletes at most this many of its reaction rows. A background cleanup deletes the rest. */
#define STORE_REACTIONS_CLEARED 2000

typedef struct store_message_ref { /* a message and its chat */
    const store_chat *chat;
    Mesh__Entry *message;
} store_message_ref;

/* Returns the emoji of the option for which the reaction votes, as a static string, or NULL if there is none. */
char *store_reactions_poll_option(const store_fsm *fsm, const Mesh__Poll *poll, const char *reaction);
/* Adds the user's reaction *reaction_p, or removes it if `off` is set. *changed is false if the call had no effect.
 * After FAULT_UNAVAILABLE, fsm->error holds the cause. One emoji can have several encodings, which differ in Unicode
 * variation selectors. If the message already has the emoji, *reaction_p is set to the stored encoding, so that clients
 * can compare reactions byte by byte. In a poll, `choices` replaces STORE_REACTIONS_OWN. */
mesh_fault store_reactions_react(store_fsm *fsm, store_message_ref note, const char *user, char **reaction_p,
                                 const char *as_sent /* see Change.reaction_as_sent */, bool off, bool *changed);
/* Sets *list_p to the user's reactions to the message `seq`, and returns their number. Returns 0 if the user has added
 * one of them after until_ms. */
size_t store_reactions_list_own(store_fsm *fsm, const store_chat *chat, uint64_t seq, const char *user,
                                uint64_t until_ms, char ***list_p);
/* Deletes the message for this user only. */
mesh_fault store_reactions_hide(store_fsm *fsm, store_message_ref note, const char *user, bool *changed);
/* Increments the reply count of the thread that starts at this message. */
void store_reactions_reply(store_fsm *fsm, store_message_ref at, uint64_t ts_ms); /* counts a new reply */
/* Counts the deletion of a reply in the thread that starts at the seq `thread`. */
void store_reactions_reply_deleted(store_fsm *fsm, const store_chat *chat, uint64_t thread);
/* Deletes the reactions of a message that was deleted for everyone. Returns true if a member had deleted the message
 * with `for_me`. */
bool store_reactions_clear(store_fsm *fsm, store_message_ref note);

/* Fills in the reactions and reply count as this user sees them, or marks the message as deleted if the user has hidden
 * it. Errors: MESH_CORRUPT. */
mesh_err store_reactions_fill(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *user,
                              Mesh__Entry *message);

#endif

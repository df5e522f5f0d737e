/* The rule `listed`, which shows a chat in `chat.browse`.
 *
 * A listed chat has an empty row in the table LISTED, which has its own kind in the tenant index. A scan therefore
 * reads no unlisted chat (store/apply/read/read_directory.c). A listed chat is always open and never encrypted. */
#ifndef STORE_LISTING_H
#define STORE_LISTING_H

#include "store/apply/model/fsm_state.h"

/* Returns false if `rules` would list a chat that they leave closed or encrypted. */
bool store_listing_is_valid(const store_chat *chat, const Mesh__Rules *rules);
/* Returns true if the chat is listed once `rules` apply. Closing or encrypting a chat unlists it. */
bool store_listing_after(const store_chat *chat, const Mesh__Rules *rules);
/* Returns true if the chat is listed, and the user is its only owner or admin. */
bool store_listing_is_run_only_by(const store_chat *chat, const char *user);
void store_listing_set(store_fsm *fsm, store_chat *chat, bool listed); /* the caller saves the chat */

#endif

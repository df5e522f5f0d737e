/* Applies the `metadata` filter of a chat list on the shard that stores the chat. `filter` is a JSON object, or empty.
 *
 * A former member sees no metadata. The end of a page shows which chats have passed a filter, so for such a user the
 * result must not depend on the metadata either. */
#ifndef STORE_METADATA_FILTER_H
#define STORE_METADATA_FILTER_H

#include "store/apply/model/fsm_state.h"

/* Compares metadata, which may be NULL, with the filter, and counts that work. */
bool store_metadata_filter_contains(store_fsm *fsm, const char *metadata, const char *filter);
/* Returns true if the metadata that `member` sees contains the filter. */
bool store_metadata_filter_matches(store_fsm *fsm, const store_chat *chat, const store_member *member,
                                   const char *filter);
/* Sets *may_p to false if this shard stores the chat, and the chat's item in the user's list would not match. Loads the
 * chat only if its row matches. Errors: MESH_CORRUPT. */
mesh_err store_metadata_filter_check(store_fsm *fsm, mesh_arena *arena, const char *chat, const char *user,
                                     const char *filter, bool *may_p);
/* Returns false if the filter is true of every chat. */
bool store_metadata_filter_is_set(const char *filter);

#endif

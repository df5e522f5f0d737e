/* Lowers what a user's shard records of a chat to what the chat still has, after the chat's shard has lost entries.
 * The chat reuses their seqs. Without the rewind, the inbox would drop the new entries as duplicates, and they would
 * count as read or cleared. A restore and a reconciliation both use these functions, which access no rows.
 *
 * `state` is the chat's item in the user's state feed. */
#ifndef STORE_REWIND_H
#define STORE_REWIND_H

#include <stdbool.h>

#include "mesh.pb-c.h"
#include "store.pb-c.h"

typedef struct store_rewind {
    bool is_ahead;      /* the row has changed. The caller saves it, or deletes it if the user may read no entry. */
    bool needs_recount; /* the row's list of deleted unread messages was emptied, and the caller must rebuild it */
} store_rewind;

/* Describes the row for store_chat_end_read. */
Mesh__InboxEnd store_rewind_describe(const Store__UserChatRow *row, const Mesh__ChatState *state);
store_rewind store_rewind_position(Store__UserChatRow *row, const Mesh__ChatState *state, const Mesh__ChatEnd *end);
/* Call with the result of store_rewind_position, after any recount. Returns true if `state` has changed. */
bool store_rewind_state(Mesh__ChatState *state, const Store__UserChatRow *row, store_rewind rewound,
                        const Mesh__ChatEnd *end);
/* Call if the chat has lost the whole membership, and the row is deleted. Returns true if `state` has changed. */
bool store_rewind_clear_flags(Mesh__ChatState *state);

#endif

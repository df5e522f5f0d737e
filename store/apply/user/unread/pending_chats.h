/* An index of the chats that `read.all` must visit, for a user with stored unread totals
 * (store/apply/user/unread/totals.h).
 *
 * A chat is *pending* if `read.all` could change anything in it: the read position is before its last entry, it is
 * marked as unread, it has unread mentions, or it is a channel whose posts the user's shard may not know.
 *
 * Rows:
 *   'T' user, '!' chat -> empty; the chat is pending
 *
 * Like the sums, the index leaves out the open chats, so a chat's rows never change while the index covers it.
 *
 * The steps of the user's first `read.all` build the index, and scan all chats meanwhile. Other users therefore write
 * no row for it. Building needs STORE_GROUP_LEVEL_V2. An existing index is maintained at any level, because its slot
 * can move to a shard whose level has yet to rise. Whatever deletes the totals deletes the index too.
 *
 * Danger: if the definition of a pending chat changes, the stored indexes must be rebuilt. */
#ifndef STORE_PENDING_CHATS_H
#define STORE_PENDING_CHATS_H

#include "store/apply/model/fsm_state.h"

/* Sorts after '!' and before every chat ID. A scan of the user's other 'T' rows starts after it. */
#define STORE_PENDING_CHATS_END "#"

/* A row that the current log entry has added to an index. A scan does not see it. */
struct store_pending_chat {
    struct store_pending_chat *next;
    const store_user *user;
    char *chat;
};

/* Builds the key of a chat's row in the index. An empty `chat` gives the prefix of the user's rows. */
void store_pending_chats_key(store_key *key, const store_user *user, const char *chat);
/* Returns true if `read.all` builds or uses an index for this user. */
bool store_pending_chats_apply_to(const store_fsm *fsm, const store_user *user);

/* Call with `included` false when the chat opens, and with true when it closes. The caller saves `sums`. Errors:
 * MESH_CORRUPT. */
mesh_err store_pending_chats_set_included(store_fsm *fsm, const store_user *user, Store__TotalsRow *sums,
                                          const char *chat, bool included);

#endif

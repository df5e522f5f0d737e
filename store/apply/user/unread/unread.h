/* Unread counts on the user's shard. docs/reference/derived-state.md has the rules.
 *
 * Every chat entry carries `count`, the running total of the chat's messages, so a new message needs no extra write.
 * The unread count is the last entry's `count` minus `seen`. `seen` is the number of messages that need no reading: all
 * messages up to the read position, plus the deleted ones after it.
 *
 * `seen` never decreases. Clients derive some of its increases from the entries that they receive. For all other
 * increases, the state feed publishes the new value as `read_count`.
 *
 * The user's row for the chat lists the deleted unread messages, so that they are not counted again when the read
 * position passes them. This list can be incomplete: its length is limited, and a channel does not send deletions to
 * its subscribers' inboxes. `seen` may then be too low, so the user's shard asks the chat's shard to count the deleted
 * messages (store/apply/common/deleted_index.h). The result, a recount, can be outdated when it arrives. The user's
 * shard accepts a recount only if it is for the current read position, and includes every deletion that the row knows
 * of. Otherwise the shard asks again.
 *
 * In all functions, `state` is the chat's item in the state feed, or NULL if there is none. */
#ifndef STORE_UNREAD_H
#define STORE_UNREAD_H

#include "store/apply/model/fsm_state.h"

/* A user's row for a chat lists the positions of unread messages that were deleted. This is the list's maximum length.
 * Older messages are only counted. Danger: this value affects how log entries are applied. To change it, follow rule 6
 * in proto/README.md. */
#define STORE_UNREAD_DELETED_MAX 100

/* Returns the number of the chat's messages up to the user's read position. */
uint64_t store_unread_position(const Store__UserChatRow *row, const Mesh__ChatState *state);
/* Returns the number of the chat's messages that the user has read, plus the unread ones that were deleted. */
uint64_t store_unread_seen(const Store__UserChatRow *row, const Mesh__ChatState *state);

/* Returns true if the entry marks the whole chat as read for the user. That is the case for the user's own message,
 * and for an entry that starts or ends the user's membership. */
bool store_unread_is_cleared_by(const Mesh__Entry *entry, const char *user);
/* Returns true if the entry deletes a message for everyone or for this user. */
bool store_unread_is_deletion(const Mesh__Entry *entry, const char *user);
/* Returns true if the unread message with this count is among the last that were deleted, for all or for this user. */
bool store_unread_is_deleted(const Store__UserChatRow *row, uint64_t count);
/* Returns true if store_unread_is_deleted may miss a deletion, because the row's list is incomplete. */
bool store_unread_is_incomplete(const Store__UserChatRow *row);
/* Returns true if the entry is an unread message, or a change to an unread message. */
bool store_unread_contains(const Store__UserChatRow *row, const Mesh__ChatState *state, const Mesh__Entry *entry);

/* Moves the read position forward to `count`. Returns true if the row changed. */
bool store_unread_advance(Store__UserChatRow *row, uint64_t count);
/* Like store_unread_advance. Deleted messages must not count as unread, so the row lists them. If that list might be
 * incomplete, this also asks the chat's shard to count them. */
bool store_unread_read(store_fsm *fsm, const store_user *user, const char *chat, Store__UserChatRow *row,
                       uint64_t count);
/* Asks the chat's shard for a recount. The caller saves the row. */
void store_unread_ask_recount(store_fsm *fsm, const store_user *user, const char *chat, const Mesh__ChatState *state,
                              Store__UserChatRow *row);
/* Applies a recount from the chat's shard. A recount reports how many messages after the user's read position were
 * deleted, and so must not count as unread. An outdated recount is ignored, and a new one is requested if needed. The
 * caller saves the row. */
void store_unread_on_recount(store_fsm *fsm, const store_user *user, const Mesh__Marks *marks,
                             const Mesh__ChatState *state, Store__UserChatRow *row);
/* Asks the chat's shard again for the number of deleted unread messages, if an earlier report was discarded. That
 * happens when the report arrives before the subscriber has a row for the chat. Call this before any update that may
 * create the row. The caller saves the row. */
void store_unread_on_arrival(store_fsm *fsm, store_user *user, const char *chat, Store__UserChatRow *row);
/* Records the deletion of the message at position `count`. Does nothing if the message was read or its deletion is
 * already recorded. The row borrows from arena. */
void store_unread_delete(mesh_arena *arena, Store__UserChatRow *row, const Mesh__ChatState *state, uint64_t count);

/* Updates the read position and the count of deleted unread messages when a chat entry is appended to the user's inbox.
 * `row` is the user's row for the chat, and the caller saves it. Requires STORE_GROUP_LEVEL_REFERENCES. */
void store_unread_on_entry(store_fsm *fsm, store_user *user, const Mesh__Entry *entry, Store__UserChatRow *row);

#endif

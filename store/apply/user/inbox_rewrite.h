/* store/apply/user/inbox_rewrite.h: when a message is edited or deleted, its copies in the inboxes of this shard
 * follow: what a device has not fetched yet comes with the new text, and a deleted text leaves the disk.
 *
 * An inbox row that only names its entry (body_elsewhere) has no text. Each row names the one before it of the same
 * chat in the same inbox (`before`). So the rows of the message, of earlier edits and of replies to it are found from
 * the chat's last row backwards.
 *
 * What is not found keeps the old text until the inbox is trimmed, after STORE_INBOX_KEEP_MS at most:
 *   - rows below so many later ones that the limits here are reached
 *   - rows of before STORE_GROUP_LEVEL_CONVERSATION, which name no earlier one
 *   - rows of former members in another shard than the chat's
 * Copies of long texts stay in a shard that the chat and all its members have left. */
#ifndef STORE_INBOX_REWRITE_H
#define STORE_INBOX_REWRITE_H

#include "store/apply/model/fsm_state.h"

/* Danger: these numbers decide what a log entry does. How to change one: proto/README.md, rule 6. */
#define STORE_INBOX_REWRITE_INBOX 4096 /* rows that one change reads of one inbox at most */
#define STORE_INBOX_REWRITE_ALL 65536  /* and of all inboxes together */

typedef struct store_inbox_rewrite {
    store_fsm *fsm;
    Mesh__Entry now; /* the message as it is now */
    size_t inboxes;  /* that have it */
    size_t rows;     /* that may still be read */
} store_inbox_rewrite;

/* by: the entry of kind EDITED or DELETED. Borrowed. */
store_inbox_rewrite store_inbox_rewrite_begin(store_fsm *fsm, const Mesh__Entry *by, size_t inboxes);
/* Rewrite the copies in this user's inbox, if it is in this shard. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_inbox_rewrite_inbox(store_inbox_rewrite *w, const char *user);
/* Rewrite the copies of long texts that stay in this shard when a chat has left it, or came for many inboxes: also
 * those that no inbox names any more. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_inbox_rewrite_copies(store_inbox_rewrite *w);
/* Entries that this log entry has made are in no inbox yet. */
void store_inbox_rewrite_owed(store_inbox_rewrite *w, const store_chat *chat);

#endif

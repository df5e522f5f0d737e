/* Updates the copies of an edited or deleted message in this shard's inboxes. A device that has not fetched the message
 * yet gets the new text, and deleted text is removed from disk.
 *
 * An inbox row that only references its entry (body_elsewhere) has no text. Each row links to the previous row of the
 * same chat in the same inbox (`before`). Following these links back from the chat's last row finds the message, its
 * earlier edits and the replies to it.
 *
 * The following rows are not found, and keep the old text until the inbox is trimmed, after at most
 * STORE_INBOX_KEEP_MS:
 * - rows so far back that the limits below are reached first
 * - rows from before STORE_GROUP_LEVEL_CONVERSATION, which have no links
 * - rows of former members who are on a different shard than the chat
 *
 * Copies of long texts also remain on a shard from which the chat and all its members have moved away. */
#ifndef STORE_INBOX_REWRITE_H
#define STORE_INBOX_REWRITE_H

#include "store/apply/model/fsm_state.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define STORE_INBOX_REWRITE_INBOX 4096 /* maximum rows read per change from one inbox */
#define STORE_INBOX_REWRITE_ALL 65536  /* maximum rows read per change from all inboxes */

typedef struct store_inbox_rewrite {
    store_fsm *fsm;
    Mesh__Entry now; /* the message in its current state */
    size_t inboxes;  /* number of inboxes that received the message */
    size_t rows;     /* remaining budget of rows to read */
} store_inbox_rewrite;

/* Starts a rewrite for `by`, an EDITED or DELETED entry, which is borrowed. */
store_inbox_rewrite store_inbox_rewrite_begin(store_fsm *fsm, const Mesh__Entry *by, size_t inboxes);
/* Rewrites the copies in this user's inbox, if it is on this shard. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_inbox_rewrite_inbox(store_inbox_rewrite *w, const char *user);
/* Rewrites this shard's copies of long entries, which were kept when a chat moved away or stored once for many inboxes.
 * This includes copies that no inbox references any more. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_inbox_rewrite_copies(store_inbox_rewrite *w);
/* Rewrites the entries that the current log entry created, which are not in any inbox yet. */
void store_inbox_rewrite_pending(store_inbox_rewrite *w, const store_chat *chat);

#endif

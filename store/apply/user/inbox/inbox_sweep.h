/* Background work on inbox rows and on this shard's copies of chat entries. It requires the feature level
 * STORE_GROUP_LEVEL_REFERENCES. The work runs in bounded steps at the start of Raft log entries, so every replica does
 * the same work, and a restart or a new leader continues it. While work remains, the leader keeps writing log entries,
 * even if there are no requests.
 *
 * There are two kinds of work. One removes erased users' names, expired text and the content of deleted chats
 * (store/apply/user/inbox/erase_names.h). The other is a one-time conversion of old-format inbox rows
 * (store/apply/user/inbox/inbox_legacy.h), in three phases:
 *   1. Each old row is rewritten to reference its chat entry instead of containing it. The rows' text is merged into
 *      one copy per message. The newest version wins, which corrects any rows that an earlier edit or deletion missed.
 *   2. The old-format copies (table 'x') are deleted.
 *   3. The new-format copies that no inbox row references are deleted (store/apply/user/inbox/copy.h).
 *
 * The conversion runs once more when a cluster gets its second shard, to count the inbox rows that reference each chat
 * entry. When a chat later moves away, these counts show which of its entries must stay behind as copies.
 *
 * Until the conversion is done, a read of an old row uses the newest known version of the message. The store also keeps
 * copies that no inbox row references yet, because unconverted rows may need them.
 *
 * A leader cannot refuse a step, so a bad row that a step needs would halt a salvaged shard again. `parley store
 * salvage --before` therefore sets SweepRow.skips_bad_rows, and the steps pass over such rows until the work is done.
 * So does the deletion of a slot that has left (store/apply/slot_cleanup.h). The replicas are copies of the salvaged
 * one, so they skip the same rows, unless a further one goes bad meanwhile. A job whose own row is bad stays, so a
 * read that it would hide text from keeps failing. */
#ifndef STORE_INBOX_SWEEP_H
#define STORE_INBOX_SWEEP_H

#include "store/apply/model/fsm_state.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
/* minimum interval between steps, measured with the timestamps of Raft log entries */
#define STORE_INBOX_SWEEP_MS 20
#define STORE_INBOX_SWEEP_ROWS 512             /* maximum rows per step */
#define STORE_INBOX_SWEEP_BYTES (1024u * 1024) /* a step ends once it has read this many bytes of entries */

/* Loads fsm->sweep and fsm->has_copies. Errors: MESH_CORRUPT. */
mesh_err store_inbox_sweep_load(store_fsm *fsm);

/* Returns true if old-format inbox rows are still being converted, or if a job that removes erased, expired or deleted
 * data (store/apply/user/inbox/erase_names.h) may be unfinished. */
bool store_inbox_sweep_pending(const store_fsm *fsm);

/* Runs one step of the background work described at the top of this file, if a step is due. Call it before applying the
 * first request of a Raft log entry, because iterators do not see the rows that the log entry writes. Sets fsm->error
 * if a row is unreadable. */
void store_inbox_sweep_step(store_fsm *fsm);

/* Call at the end of a Raft log entry. If the cluster has just gained its second shard, restarts the scan of all inbox
 * rows, to count the rows that reference each chat entry. A cluster with one shard does not keep these counts. */
void store_inbox_sweep_settle(store_fsm *fsm);

#endif

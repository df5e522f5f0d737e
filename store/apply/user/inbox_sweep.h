/* Background work on inboxes and copies, from the feature level STORE_GROUP_LEVEL_REFERENCES on. It runs in bounded
 * steps at the start of log entries, so every replica does the same work, and a restart or a new leader continues it.
 * While work remains, the leader keeps writing log entries, even if there are no requests.
 *
 * There are two kinds of work. One is the removal of erased users' names (store/apply/user/erase_names.h). The other is
 * a one-time conversion in three phases:
 *   1. Legacy inbox rows (store/apply/user/inbox_legacy.h) become references, and their text is merged into one copy
 *      per message. The newest version wins, which corrects any rows that an earlier edit or deletion missed.
 *   2. The legacy copies (table 'x') are deleted.
 *   3. The copies that only legacy rows needed are deleted (store/apply/common/copy.h).
 *
 * The conversion runs once more when a cluster gets its second shard, to count the references that already exist. */
#ifndef STORE_INBOX_SWEEP_H
#define STORE_INBOX_SWEEP_H

#include "store/apply/model/fsm_state.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define STORE_INBOX_SWEEP_MS 20                /* minimum interval between steps, by the log entries' stamps */
#define STORE_INBOX_SWEEP_ROWS 512             /* maximum rows per step */
#define STORE_INBOX_SWEEP_BYTES (1024u * 1024) /* a step ends once it has read this many bytes of entries */

/* Loads fsm->sweep and fsm->has_copies. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_inbox_sweep_load(store_fsm *fsm);

/* Returns true if legacy inbox rows are still being converted, or if a job of store/apply/user/erase_names.h may be
 * pending. */
bool store_inbox_sweep_pending(const store_fsm *fsm);

/* Runs one step of the background work, if a step is due. Call it before the first message of a log entry, because
 * iterators do not see the rows that the log entry writes. Sets fsm->error if a row is unreadable. */
void store_inbox_sweep_step(store_fsm *fsm);

/* Call at the end of a log entry. If the cluster has just gained its second shard, restarts the conversion of inbox
 * rows. This second run builds the reference counts, which a cluster with one shard does not keep. */
void store_inbox_sweep_settle(store_fsm *fsm);

#endif

/* Purges deleted message text from a store's files within `store.forget_s`, even if the store is idle.
 *
 * A message's text exists in two places: in LevelDB's files, which store_kv_purge (store/kv/kv.h) handles, and in the
 * Raft log entry that added the message. The log must be compacted up to and including the entry that deleted the text.
 * Normal compaction retains `store.log_trail_kib` for lagging replicas, which can span months in an idle store.
 *
 * After a text is deleted or replaced by an edit, each replica therefore runs these steps independently. One interval
 * is `store.forget_s` / STORE_PURGE_STEPS.
 *   1. Wait one interval, to batch further deletions.
 *   2. Rewrite the last log entry into a new file and start the LevelDB compaction. The rewritten entry must come after
 *      the deletion, so the leader first appends a no-op.
 *   3. Wait another interval. Then compact the log so that it starts at the rewritten entry, and delete earlier files.
 * Text deleted after step 2 is purged in the next round.
 *
 * Running replicas receive the old entries long before step 3 deletes them. A replica that has been down since step 2
 * receives a snapshot when it returns, which replaces its old files. Step 3 is postponed by one interval if another
 * replica still needs the old entries, because it is fetching a snapshot or has just returned. If that replica has
 * not caught up after the extra interval, it must start over with a new snapshot.
 *
 * Store__AppliedRow.purge_index records the last entry that deleted text. If the log still contains that entry after a
 * crash, the replica resumes at step 2. */
#ifndef STORE_PURGE_H
#define STORE_PURGE_H

#include <stdbool.h>

#include "mesh/clock.h"

/* store.forget_s is divided into this many intervals. A purge needs at most five of them. The worst case is text
 * that is deleted right after step 2 above, when a lagging replica also delays step 3. */
#define STORE_PURGE_STEPS 6

typedef struct store_purge_state {
    bool pending; /* the files may contain deleted text */
    bool asked;   /* the leader has appended the no-op entry that step 2 above needs */
    bool held;    /* the log compaction was already postponed once for a lagging replica */
    /* index of the entry that step 2 rewrote, at which the Raft log will start after step 3; 0 before step 2 */
    uint64_t first;
    mesh_ms due;      /* time of the next purge step; the first is due at startup */
    bool merging;     /* a LevelDB purge is running and must be polled */
    mesh_ms merge_at; /* time of the next store_kv_purge call */
    /* Text that was deleted before log_clean_at is no longer in the Raft log. Text that was deleted before
     * tables_clean_at is no longer in LevelDB's files. Both are valid while `pending` is set. */
    mesh_ms log_clean_at, tables_clean_at;
    /* rewritten_at becomes the new log_clean_at when step 3 completes. merge_began_at becomes the new tables_clean_at
     * when the running LevelDB purge completes. */
    mesh_ms rewritten_at, merge_began_at;
} store_purge_state;

/* Returns an upper bound on the age of the oldest deletion whose text is still in a file, or 0 if there is none. A
 * deletion from before the start of the process counts as if it happened at that start. */
mesh_ms store_purge_lag(const store_purge_state *state, mesh_ms now);

#endif

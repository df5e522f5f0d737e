/* Purges deleted message text from a store's files within `store.forget_s`, even if the store is idle.
 *
 * A text exists in LevelDB's files, which store_kv_purge (store/kv/kv.h) handles, and in the Raft log entry that added
 * it. The log must be compacted up to and including the entry that deleted the text. Normal compaction retains
 * `store.log_trail_kib` for lagging replicas, which can span months in an idle store. After a text is deleted or
 * replaced by an edit, each replica therefore runs these steps independently, at intervals of `store.forget_s` /
 * STORE_PURGE_STEPS:
 *   1. Wait one interval, to batch further deletions.
 *   2. Rewrite the last log entry into a new file and start the LevelDB compaction. This needs an entry after the
 *      deleting one, so the leader appends a no-op.
 *   3. Wait another interval, then compact the log so that it starts at that entry, and delete the earlier files.
 * Text deleted after step 2 is purged in the next round.
 *
 * Running replicas have the entries long before step 3. A replica that has been down since step 2 receives a snapshot
 * when it returns, which replaces its old files. Another replica may still need the old entries at step 3, because it
 * is fetching a snapshot or has just returned. Step 3 is then postponed by one interval. If that replica has still not
 * caught up, it must start over with a new snapshot.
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
    bool pending;     /* the files may contain deleted text */
    bool asked;       /* the leader has appended the no-op entry that step 2 above needs */
    bool held;        /* the log compaction was already postponed once for a lagging replica */
    uint64_t first;   /* index at which the Raft log will start after step 3; 0 until step 2 has rewritten that entry */
    mesh_ms due;      /* time of the next purge step; the first is due at startup */
    bool merging;     /* a LevelDB purge is running and must be polled */
    mesh_ms merge_at; /* time of the next store_kv_purge call */
    /* Text that was deleted before log_clean_at is no longer in the Raft log. Text that was deleted before
     * tables_clean_at is no longer in LevelDB's files. Both are valid while `pending` is set. */
    mesh_ms log_clean_at, tables_clean_at;
    /* The next values of log_clean_at and tables_clean_at. They take effect when the current step 3 and the current
     * LevelDB purge complete. */
    mesh_ms rewritten_at, merge_began_at;
} store_purge_state;

/* Returns an upper bound on the age of the oldest deletion whose text is still in a file, or 0 if there is none. A
 * deletion from before the start of the process counts as if it happened at that start. */
mesh_ms store_purge_lag(const store_purge_state *state, mesh_ms now);

#endif

/* Purges deleted message text from a store's files within `store.forget_s`, even if the store is idle.
 *
 * A message's text exists in two places: in LevelDB's files, which store_kv_purge (store/kv/kv.h) handles, and in the
 * Raft log entry that added the message. The log must be compacted up to and including the entry that deleted the text.
 * Normal compaction retains `store.log_trail_kib` for lagging replicas, which can span months in an idle store.
 *
 * After a text is deleted or replaced by an edit, each replica therefore runs these steps independently. One interval
 * is `store.forget_s` / STORE_PURGE_STEPS.
 *   1. Wait one interval, to batch further deletions.
 *   2. Start the LevelDB compaction. Copy the last log entry into a new file, so that all older log files can be
 *      deleted. The copied entry stays in the log and must be newer than the deletion. The leader first appends a no-op
 *      to provide such an entry.
 *   3. Wait another interval. Then compact the log so that it starts at the copied entry, and delete the older files.
 * Text deleted after step 2 is purged in the next round.
 *
 * In a large store, every compaction rewrites nearly all files, however little was deleted. The next one therefore
 * waits for up to three times as long as the last one took, even if step 2 has requested it. That pause saves writes,
 * and leaves time for the archiver's base.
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

#include "mesh/base/clock.h"
#include "mesh/os/job.h"

/* A purge must finish within the setting `store.forget_s`, which is divided into this many intervals. The worst case
 * for the log takes five intervals: the text just misses one round, and a lagging replica delays the log compaction.
 * A LevelDB compaction is paced to take one interval. */
#define STORE_PURGE_STEPS 6

typedef struct store_purge_state {
    bool pending;      /* the files may contain deleted text */
    bool asked;        /* the leader has appended a no-op, to serve as the first entry of the new log file */
    bool held;         /* the log compaction was already postponed once for a lagging replica */
    uint64_t deletion; /* during step 2, the index of the last deletion before its first attempt; otherwise 0 */
    /* Index of the Raft log entry that was copied into a new file, or 0 if none yet. The purge will delete all earlier
     * entries. */
    uint64_t first;
    mesh_ms due;        /* time of the next purge step; initially 0, which means at startup */
    bool wants_merge;   /* step 2 has requested a compaction that has not started */
    bool merging;       /* LevelDB is compacting its files to remove deleted text, and must be polled */
    bool merge_started; /* while `merging`: store_kv_purge has been called, which waits for open snapshots to end */
    mesh_ms merge_at;   /* earliest time of the next store_kv_purge call */
    /* Text that was deleted before log_clean_at is no longer in the Raft log. Text that was deleted before
     * tables_clean_at is no longer in LevelDB's files. Both are valid while `pending` is set. */
    mesh_ms log_clean_at, tables_clean_at;
    /* When the current purges of the Raft log and of LevelDB began. Each purge covers the text deleted before it began,
     * so on completion these times become log_clean_at and tables_clean_at, respectively. A snapshot that delays the
     * start of LevelDB's purge moves merge_began_at. One that pauses it later does not. */
    mesh_ms rewritten_at, merge_began_at;
    mesh_ms base_until;     /* while `merging`, the archiver's snapshot is ended at this time */
    mesh_job_rounds rounds; /* of store_purge_lag */
} store_purge_state;

/* Returns an upper bound on the age of the oldest deletion whose text is still in a file, or 0 if there is none. A
 * deletion from before the start of the process counts as if it happened at that start. */
mesh_ms store_purge_lag(const store_purge_state *state, mesh_ms now);

#endif

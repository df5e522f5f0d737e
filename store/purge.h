/* store/purge.h: deleted texts leave the files of a store within `store.forget_s`, also when nothing new is written.
 *
 * A text stands in the log entry that brought it, and in LevelDB's files: store/kv/kv.h (store_kv_purge) sees to
 * these. Of the log, everything up to the entry that deleted the text must go. For replicas that were away a part of
 * the log is kept (`store.log_trail_kib`), which in a quiet store reaches back for months. So when a text was deleted,
 * or replaced by an edit, each replica does this for itself, in steps of a STORE_PURGE_STEPS-th of `store.forget_s`:
 *   1. It waits one step, for more that is deleted.
 *   2. It writes the log's last entry once more, into a new file, and has LevelDB merge the tables. There must be an
 *      entry behind the one that deleted, so the leader writes an empty one.
 *   3. It keeps the log for another step, and then lets it begin with that entry. The files before are deleted.
 * Texts that are deleted after 2. are for the next time.
 *
 * Who needs the log: every replica that is up has the entries long before 3. One that was down since 2. gets a copy of
 * the rows when it comes back, and its old files are deleted. One that is getting a copy at 3., or has just come back,
 * and says which entries it needs, has one more step; then it begins again with another copy.
 *
 * After a crash the rows say which entry was the last to delete a text (Store__AppliedRow.forgot). If the log still has
 * entries up to there, the replica begins with 2. */
#ifndef STORE_PURGE_H
#define STORE_PURGE_H

#include <stdbool.h>

#include "mesh/clock.h"

/* A text that is deleted right after 2. waits for five steps at most, if a replica needs the log. */
#define STORE_PURGE_STEPS 6

typedef struct store_forgetting {
    bool pending;     /* the files may have deleted texts */
    bool asked;       /* the leader has written an empty entry */
    bool held;        /* a replica has had one more step */
    uint64_t first;   /* 2. is done: the log will begin here */
    mesh_ms due;      /* of the next step; after a start: now */
    bool merging;     /* store_kv_purge is called until it is done ... */
    mesh_ms merge_at; /* ... next at this time */
} store_forgetting;

#endif

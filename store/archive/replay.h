/* Applies archived log objects to a shard's rows. Accesses only a store_kv, so the simulator uses it too. */
#ifndef STORE_REPLAY_H
#define STORE_REPLAY_H

#include "store/apply/fsm.h"
#include "store/archive/object.h"

/* From time_ms on, the shard has the slot map with the hash `map`. That is 0 while a slot arrives or leaves. Shards can
 * be restored together only at a time when all have the same map. */
typedef struct store_replay_change {
    uint64_t time_ms, map;
} store_replay_change;

typedef struct store_replay { /* zero it, set `fsm`, and free it with store_replay_fini */
    store_fsm *fsm;           /* borrowed */
    /* The replay stops before the first entry with a later time or index. 0 means no limit. */
    uint64_t until_ms, until_index;
    uint64_t queue_max; /* the replay waits for the disk if more bytes are queued; 0 for STORE_KV_QUEUE_MAX */
    store_fsm_on_response *answered; /* may be NULL */
    void *arg;
    mesh_buf changes; /* an array of store_replay_change; the first has the time 0 */
    bool slots_touched;
} store_replay;

void store_replay_fini(store_replay *replay);

/* Applies the entries of a log object that the rows lack. Errors: MESH_AGAIN if a limit has stopped it; MESH_MALFORMED;
 * MESH_STALE if the object starts after a gap; those of store_fsm_apply and store_kv_wait. */
mesh_err store_replay_apply(store_replay *replay, mesh_slice object);
/* Returns the changes so far, and at least the first. They are borrowed until the next call. */
const store_replay_change *store_replay_changes(store_replay *replay, size_t *n_p);
/* Compares the changes of several shards, and skips a shard without any. Returns the last time at which all had the
 * same slot map, UINT64_MAX if they do at the end, or 0 if they never did after their bases. */
uint64_t store_replay_last_settled(const mesh_buf *changes, size_t n_shards);

/* Deletes the rows that are local to a replica, so that the database has a backup's digest, and waits for the disk.
 * The record of deleted text that is still to be purged stays. Errors: as store_kv_error. */
mesh_err store_replay_finish(store_kv *kv);

#endif

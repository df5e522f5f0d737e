/* Fetches and applies the log tail: the committed entries that follow a fetched snapshot (store/replica/tail.h).
 *
 * While the snapshot is being fetched, the tail is written to the same new database as the snapshot. After the store
 * has switched to that database, there are two cases:
 *   - The leader still has the entries that follow the snapshot. Raft sends them, and the tail is deleted unused.
 *   - The leader has compacted those entries. It offers a newer snapshot, and Raft pauses on this replica. Instead of
 *     fetching that snapshot, the store applies the tail and keeps fetching entries until it has applied everything
 *     that the newer snapshot contains. store/core/snapshot.c then restarts the Raft log at that snapshot's index. This
 * case may repeat, with fewer entries to catch up.
 *
 * A replica applies entries outside Raft only after it has installed a snapshot, and only until its Raft log has
 * reached its applied index (store_consensus_is_ahead). */
#include "mesh/base/num.h"
#include "store/apply/model/metrics.h"
#include "store/core/core_state.h"

#define FULL_RETRY_MS 10 /* retry interval while the write queue is full */

static bool is_paused(const store_core *core)
{
    return core->cons != NULL && store_consensus_role(core->cons) == STORE_NEEDS_SNAPSHOT;
}

void store_snapshot_tail_open(store_core *core)
{
    core->tail_end = store_tail_end(core->kv);
    core->tail_first = core->tail_end != 0 ? 1 : 0;
}

uint64_t store_snapshot_tail_position(const store_core *core)
{
    if (core->fetch != NULL) {
        return store_fetch_tail_end(core->fetch);
    }
    bool ahead = core->cons != NULL && store_consensus_is_ahead(core->cons);
    return ahead ? mesh_max(core->tail_end, core->fsm->applied) : 0;
}

bool store_snapshot_tail_continues(const store_core *core)
{
    mesh_peer peers[MESH_REPLICAS_MAX];
    /* Right after this store has switched to a fetched snapshot, the leader may offer a newer one before any peer has
     * reported its status. It is then unknown whether a peer can send the missing log entries, so assume that one
     * can. */
    size_t n = store_group_peers(core->group, peers);
    return store_consensus_is_ahead(core->cons) &&
           (core->tail_end > core->fsm->applied || n == 0 || !store_tail_exhausted(&core->tail, n));
}

/* Applies the fetched log entries that follow the snapshot. Handles one stored row of entries per call, so that the
 * event loop stays responsive. Returns the next deadline. */
static mesh_ms replay(store_core *core)
{
    uint64_t applied = core->fsm->applied;
    if (core->tail_end <= applied) {
        return MESH_NEVER;
    }
    if (store_kv_full(core->kv)) {
        return core->now.mono + FULL_RETRY_MS;
    }
    mesh_arena *arena = mesh_arena_new(); /* a separate arena, because applying an entry uses core->arena */
    mesh_err err = store_tail_replay(core->kv, applied, arena, store_leader_committed, core);
    mesh_arena_destroy(&arena);
    if (err != MESH_OK) {
        core->error = err == MESH_NOT_FOUND ? MESH_CORRUPT : err;
    }
    mesh_stats_add(core->stats, STORE_M_TAIL_APPLIED, core->fsm->applied - applied);
    return core->now.mono;
}

mesh_ms store_snapshot_tail_turn(store_core *core)
{
    mesh_ms next = MESH_NEVER;
    mesh_peer peers[MESH_REPLICAS_MAX];
    uint64_t position = is_paused(core) ? store_snapshot_tail_position(core) : 0;
    size_t n = position != 0 ? store_group_peers(core->group, peers) : 0;
    if (n > 0) {
        next = store_tail_ask(&core->tail, peers, n, position, core->now, core->out);
    }
    if (position != 0 && core->fetch == NULL) {
        next = mesh_earlier(next, replay(core));
    }
    if (core->tail_first != 0 && core->tail_first <= core->fsm->applied) {
        core->tail_first = store_tail_drop(core->kv, core->tail_first, core->fsm->applied);
        next = core->now.mono;
    }
    return next;
}

static void store_entries(store_core *core, const Mesh__TailEntries *entries)
{
    store_key key;
    uint64_t last = store_tail_row(entries, &key, &core->scratch);
    mesh_stats_add(core->stats, STORE_M_TAIL_TAKEN, core->scratch.size);
    if (core->fetch != NULL) {
        store_fetch_tail_put(core->fetch, store_key_slice(&key), mesh_buf_slice(&core->scratch), last);
        return;
    }
    store_kv_batch *batch = store_kv_batch_new();
    store_kv_batch_put(batch, store_key_slice(&key), mesh_buf_slice(&core->scratch));
    (void)store_kv_write(core->kv, batch, true);
    store_kv_batch_destroy(&batch);
    core->tail_end = last;
    core->tail_first = core->tail_first != 0 ? core->tail_first : last;
}

mesh_err store_snapshot_tail_message(store_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    if (msg->body_case == MESH__MSG__BODY_TAIL_ASK) {
        store_tail_serve(core->cons, from, msg->corr, msg->tail_ask, core->arena, core->out);
        return MESH_OK;
    }
    mesh_err err = store_tail_receive(&core->tail, from, msg, store_snapshot_tail_position(core), core->now);
    if (err == MESH_OK && !store_kv_full(core->kv)) {
        store_entries(core, msg->tail_entries);
    }
    return err == MESH_MALFORMED ? err : MESH_OK;
}

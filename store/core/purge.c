/* Purges deleted text by compacting the Raft log and LevelDB's files, following the steps in store/core/purge.h. Each
 * replica runs it locally, without sending messages. */
#include "store/core/purge.h"

#include "mesh/base/num.h"
#include "store/core/core_state.h"

#define RETRY_MS 1000 /* retry delay for a step that is not possible yet */
#define PAUSE_FACTOR 3
#define IDLE_SNAPSHOT_MS 60000 /* the longest that a compaction waits for a snapshot transfer that has stalled */

static bool log_has_deleted_text(const store_core *core)
{
    return core->fsm->purge_index >= store_consensus_first(core->cons);
}

/* Step 2 in store/core/purge.h. Requests a LevelDB compaction, and copies the last Raft log entry into a new file so
 * that all older log files can be deleted later. The copied entry stays in the log, so it must be newer than the
 * deletion. The leader first appends a no-op to give every replica such an entry. Returns the delay until the next
 * step. */
static mesh_ms renew(store_core *core, mesh_ms step)
{
    store_purge_state *f = &core->purge;
    bool log = log_has_deleted_text(core);
    /* Later deletions wait for the next round, or a steady stream of them would stall this one. */
    if (f->deletion == 0) {
        f->deletion = core->fsm->purge_index;
        f->rewritten_at = core->now.mono;
    }
    if (log && core->leads && core->ready && !f->asked) {
        f->asked = true;
        store_leader_log_noop(core);
        return RETRY_MS;
    }
    f->first = log ? store_consensus_rewrite_last(core->cons, f->deletion) : 0;
    if (!log || f->first > core->fsm->purge_index) {
        f->rewritten_at = core->now.mono;
    }
    if (!log || f->first != 0) {
        f->deletion = 0;
        f->wants_merge = true;
        return step;
    }
    /* The new log file must start with a Raft log entry that is newer than the deletion, and none is available
     * yet. Retry later. Clearing `asked` makes the leader append another no-op for this purpose. */
    f->asked = false;
    return RETRY_MS;
}

/* Step 3 in store/core/purge.h. Deletes the old Raft log files, which contain the deleted text. The log then starts at
 * the entry that renew() copied into a new file. Returns the delay until the next step. */
static mesh_ms cut(store_core *core, mesh_ms step)
{
    store_purge_state *f = &core->purge;
    if (!f->held && store_snapshot_retain(core) < f->first) {
        f->held = true;
        return step;
    }
    if (!store_consensus_cut(core->cons, f->first, core->safe_applied)) {
        return RETRY_MS;
    }
    f->first = 0;
    f->log_clean_at = f->rewritten_at;
    f->asked = f->held = false;
    return step;
}

/* Returns the latest time at which work of this duration can start, if it must purge all text in time. */
static mesh_ms latest_start(const store_core *core, mesh_ms duration)
{
    const mesh_ms margin = core->forget_ms / STORE_PURGE_STEPS / 2;
    return core->purge.tables_clean_at + core->forget_ms - duration - margin;
}

/* Returns the earliest start of the next LevelDB compaction, after one that ran from `began` to `ended`. */
static mesh_ms next_merge(const store_core *core, mesh_ms began, mesh_ms ended)
{
    /* The end is noticed up to one poll late. Without that time, a small store does not pause. */
    const mesh_ms took = mesh_later(ended - began - RETRY_MS, 0);
    /* The next compaction may cover all slots, and a backup or a replica's snapshot may pause it for as long. */
    const mesh_ms longest = mesh_later(ended - began, (mesh_ms)store_kv_purge_all_ms(core->kv));
    return mesh_earlier(ended + PAUSE_FACTOR * took, latest_start(core, 2 * longest));
}

/* Starts or polls the LevelDB compaction. Returns the next deadline. */
static mesh_ms merge(store_core *core, mesh_ms step)
{
    store_purge_state *f = &core->purge;
    const mesh_ms now = core->now.mono;
    if (!f->merging && f->wants_merge && now >= f->merge_at) {
        f->wants_merge = false;
        f->merging = true;
        f->merge_began_at = now;
        /* An open snapshot keeps the compaction from starting. */
        const mesh_ms longest = mesh_later(step, (mesh_ms)store_kv_purge_all_ms(core->kv));
        f->base_until = mesh_earlier(now + step, latest_start(core, longest));
    }
    /* The compaction covers the text that is deleted until it starts. It would only pause for an open snapshot. */
    if (f->merging && !f->merge_started) {
        f->merge_began_at = now;
        f->merge_started = now >= f->merge_at && !store_transfer_has_view(core->transfer);
    }
    if (f->merging && now >= f->merge_at) {
        f->merge_at = now + RETRY_MS;
        /* A compaction that a snapshot has delayed runs faster. */
        const mesh_ms left = f->tables_clean_at + core->forget_ms - now;
        if (f->merge_started && store_kv_purge(core->kv, (uint64_t)mesh_later(mesh_earlier(step, left / 2), 1))) {
            f->merging = f->merge_started = false;
            f->tables_clean_at = f->merge_began_at;
            f->merge_at = mesh_later(next_merge(core, f->merge_began_at, now), f->merge_at);
        }
    }
    return f->merging || f->wants_merge ? f->merge_at : MESH_NEVER;
}

/* An open snapshot pauses a compaction. One is due during most of a long rebuild, which must survive a short stall. */
static void limit_snapshots(store_core *core)
{
    store_transfer_admission admission = STORE_TRANSFER_ADMIT_ALL;
    mesh_ms idle_timeout = STORE_TRANSFER_IDLE_MS;
    if (core->purge.merging) {
        admission = core->now.mono < core->purge.base_until ? STORE_TRANSFER_ADMIT_OPEN : STORE_TRANSFER_ADMIT_NONE;
        idle_timeout = mesh_earlier(core->forget_ms / STORE_PURGE_STEPS / 2, IDLE_SNAPSHOT_MS);
    }
    store_transfer_admit_archiver(core->transfer, admission);
    store_transfer_set_idle_timeout(core->transfer, mesh_later(idle_timeout, STORE_TRANSFER_IDLE_MIN_MS));
}

/* A replica can cut its log only at an applied entry that follows the last membership change. Raft's own entries are
 * never applied, so an idle log must not end with one. The leader cannot tell whether a follower is still purging. */
static void end_log_with_command(store_core *core)
{
    if (core->leads && core->ready && core->fsm->purge_index != 0 && store_batch_empty(core->batch) &&
        core->fsm->applied < store_consensus_done(core->cons)) {
        store_leader_log_noop(core);
    }
}

mesh_ms store_purge_turn(store_core *core)
{
    store_purge_state *f = &core->purge;
    mesh_ms now = core->now.mono, step = core->forget_ms / STORE_PURGE_STEPS;
    bool log = log_has_deleted_text(core), tables = store_kv_purge_pending(core->kv);
    f->log_clean_at = f->pending && log ? f->log_clean_at : now;
    f->tables_clean_at = f->pending && tables ? f->tables_clean_at : now;
    f->pending = log || tables;
    mesh_job_note_age(&f->rounds, store_purge_lag(f, now));
    end_log_with_command(core);
    if (step == 0 || !f->pending) {
        *f = (store_purge_state){ .pending = f->pending,
                                  .due = MESH_NEVER,
                                  .log_clean_at = f->log_clean_at,
                                  .tables_clean_at = f->tables_clean_at,
                                  .rounds = f->rounds };
        limit_snapshots(core);
        return MESH_NEVER;
    }
    f->due = f->due == MESH_NEVER ? now + step : f->due;
    if (now >= f->due) {
        f->due = now + (f->first == 0 ? renew(core, step) : cut(core, step));
    }
    const mesh_ms merge_at = merge(core, step);
    limit_snapshots(core);
    return mesh_earlier(f->due, merge_at);
}

mesh_ms store_purge_lag(const store_purge_state *state, mesh_ms now)
{
    return state->pending ? now - mesh_earlier(state->log_clean_at, state->tables_clean_at) : 0;
}

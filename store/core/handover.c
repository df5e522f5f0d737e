/* Heartbeats give a leader a turn every store.heartbeat_ms, so this module needs no deadline of its own. */
#include "store/core/handover.h"

#include "mesh/base/num.h"
#include "mesh/os/log.h"
#include "store/core/core_state.h"
#include "store/replica/fitness.h"

#define RETRY_MS 500
#define TURN_MAX_MS 250 /* after a longer gap, the whole process was stalled */

void store_handover_report(store_core *core)
{
    store_handover *h = &core->handover;
    h->apply_lag_ms = store_apply_lag_turn(&h->apply_lag, store_consensus_commit(core->cons),
                                           store_consensus_done(core->cons), core->now.mono);
    store_group_set_apply_lag(core->group, h->apply_lag_ms);
    store_group_set_slow_reads(core->group, core->now.mono < h->slow_reads_until);
}

/* Only a ready leader's queue counts, because a replica that catches up fills its own on purpose. An urgent read skips
 * the queue, so one fast read does not end the count. */
static void observe_reads(store_core *core, bool is_new)
{
    store_handover *h = &core->handover;
    const mesh_ms passed = mesh_earlier(core->now.mono - h->observed_at, TURN_MAX_MS);
    h->observed_at = core->now.mono;
    if (is_new || !core->ready) {
        h->queued_ms = 0;
    } else if (store_disk_health_reads_queue(&core->disk)) {
        h->queued_ms = mesh_earlier(h->queued_ms + passed, STORE_DISK_GIVE_UP_MS);
    } else {
        h->queued_ms = mesh_later(h->queued_ms - 2 * passed, 0);
    }
}

static void observe(store_core *core)
{
    store_handover *h = &core->handover;
    const bool is_new = h->leadership != core->leadership;
    h->leadership = core->leadership;
    if (is_new) {
        h->successor = 0;
    }
    observe_reads(core, is_new);
    if (is_new || store_consensus_stored(core->cons) >= h->committed) {
        h->committed = store_consensus_commit(core->cons);
        h->committed_at = core->now.mono;
    }
    if (is_new || !store_group_is_cut_off(core->group)) {
        h->routed_at = core->now.mono;
    }
}

/* A transfer pauses writes, so one that has failed is not repeated at once. */
static bool may_try(const store_core *core, mesh_ms pause)
{
    return core->handover.tried_at == 0 || core->now.mono >= core->handover.tried_at + pause;
}

static void transfer(store_core *core, uint64_t to, const char *reason)
{
    mesh_err err = store_consensus_transfer(core->cons, to, core->now);
    mesh_log(MESH_INFO, "handing_over", "shard=%u reason=%s to=%016llx result=%s", core->fsm->shard, reason,
             (unsigned long long)to, mesh_err_name(err));
}

static void leave_full_disk(store_core *core)
{
    const uint64_t to = store_fitness_successor(core->group, core->cons, STORE_UNFIT_LAGGING);
    if (to != 0 && may_try(core, STORE_SPACE_HANDOVER_MS)) {
        core->handover.tried_at = core->now.mono;
        transfer(core, to, "space_low");
    }
}

/* Returns true if a transfer has begun, to a replica that is no worse than `worst`. */
static bool give_up(store_core *core, const char *reason, store_fitness worst)
{
    store_handover *h = &core->handover;
    if (h->successor != 0 && core->now.mono < h->insisted_at + 2 * STORE_HANDOVER_INSIST_MS) {
        return false;
    }
    h->successor = store_fitness_successor(core->group, core->cons, worst);
    h->insisted_at = core->now.mono;
    if (h->successor != 0) {
        transfer(core, h->successor, reason);
    }
    return h->successor != 0;
}

static bool disk_hangs(const store_core *core)
{
    return core->now.mono - core->handover.committed_at >= STORE_DISK_STALLED_MS ||
           store_disk_health_gives_up(&core->disk, core->kv);
}

/* Without a fit successor, the later reasons still apply. */
static bool escapes_slow_reads(const store_core *core)
{
    return mesh_later(core->disk.slow_reads_ms, core->handover.queued_ms) >= STORE_DISK_GIVE_UP_MS &&
           store_fitness_count(core->group, core->cons, STORE_FIT) > 0;
}

static void leave(store_core *core)
{
    if (may_try(core, RETRY_MS)) {
        core->handover.tried_at = core->now.mono;
        (void)!store_fitness_transfer(core->group, core->cons, "", core->now);
    }
}

static void balance(store_core *core)
{
    store_balance *b = &core->handover.balance;
    const store_balance_step step =
        store_balance_turn(b, core->conf, core->self, core->group, core->cons, core->distances, core->now);
    if (step == STORE_BALANCE_PROBE) {
        store_leader_log_noop(core);
    } else if (step == STORE_BALANCE_TRANSFER) {
        transfer(core, b->successor, "balance");
    }
}

void store_handover_turn(store_core *core)
{
    store_handover *h = &core->handover;
    const mesh_ms now = core->now.mono;
    observe(core);
    if (store_consensus_voters(core->cons) < 2) {
        return;
    }
    if (core->ready && core->leaving) {
        leave(core);
    } else if (h->successor != 0 && now < h->insisted_at + STORE_HANDOVER_INSIST_MS) {
        (void)!store_consensus_transfer(core->cons, h->successor, core->now); /* fails while one is in progress */
    } else if (disk_hangs(core)) { /* this may also be why the leader is not ready */
        if (store_group_others_can_elect(core->group, core->cons)) {
            (void)give_up(core, "disk_stalled", STORE_UNFIT_LAGGING);
        }
    } else if (escapes_slow_reads(core)) {
        if (give_up(core, core->disk.is_stalled ? "disk_stalled" : "slow_reads", STORE_FIT)) {
            h->slow_reads_until = now + STORE_HANDOVER_SLOW_READS_MS;
        }
    } else if (!core->ready && store_fitness_of(core->group, core->cons, core->self) == STORE_UNFIT_LAGGING) {
        (void)give_up(core, "lagging", STORE_UNFIT_SLOW_READS);
    } else if (now - h->routed_at >= STORE_HANDOVER_CUT_OFF_MS) {
        (void)give_up(core, "no_router", STORE_UNFIT_LAGGING);
    } else if (core->ready && !core->enough_space) {
        leave_full_disk(core);
    } else if (core->ready) {
        balance(core);
    }
}

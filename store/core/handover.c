/* Heartbeats give a leader a turn every store.heartbeat_ms, so this module needs no deadline of its own. */
#include "store/core/handover.h"

#include "mesh/log.h"
#include "store/core/core_state.h"

#define RETRY_MS 500

static void observe(store_core *core)
{
    store_handover *h = &core->handover;
    const bool is_new = h->leadership != core->leadership;
    h->leadership = core->leadership;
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

static void give_up(store_core *core, const char *reason, mesh_ms pause)
{
    const uint64_t to = may_try(core, pause) ? store_group_best_successor(core->group, core->cons) : 0;
    if (to != 0) {
        core->handover.tried_at = core->now.mono;
        transfer(core, to, reason);
    }
}

static void leave(store_core *core)
{
    if (may_try(core, RETRY_MS)) {
        core->handover.tried_at = core->now.mono;
        (void)!store_group_transfer(core->group, core->cons, "", core->now);
    }
}

static void balance(store_core *core)
{
    store_balance *b = &core->handover.balance;
    const store_balance_step step = store_balance_turn(b, core->conf, core->self, core->group, core->cons, core->now);
    if (step == STORE_BALANCE_PROBE) {
        store_leader_log_noop(core);
    } else if (step == STORE_BALANCE_TRANSFER) {
        transfer(core, store_group_successor(core->group, core->cons, b->preferred), "balance");
    }
}

void store_handover_turn(store_core *core)
{
    const store_handover *h = &core->handover;
    const mesh_ms now = core->now.mono;
    observe(core);
    if (store_consensus_voters(core->cons) < 2) {
        return;
    }
    if (core->ready && core->leaving) {
        leave(core);
    } else if (now - h->committed_at >= STORE_DISK_STALLED_MS || store_disk_health_gives_up(&core->disk, core->kv)) {
        give_up(core, "disk_stalled", RETRY_MS); /* the disk may also be why this leader is not ready */
    } else if (now - h->routed_at >= STORE_HANDOVER_CUT_OFF_MS) {
        give_up(core, "no_router", RETRY_MS);
    } else if (core->ready && !core->enough_space) {
        give_up(core, "space_low", STORE_SPACE_HANDOVER_MS);
    } else if (core->ready) {
        balance(core);
    }
}

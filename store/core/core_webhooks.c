/* Writes two kinds of webhook data to the Raft log: the list of configured webhooks, and each delivery that the backend
 * has accepted. store/webhooks/webhooks.c decides what to send and when. */
#include "store/apply/model/metrics.h"
#include "store/core/core_state.h"

/* Appends the list of configured webhooks to the Raft log if it differs from the list recorded there. */
static void log_hooks(store_core *core)
{
    Mesh__Hooks hooks;
    if (core->hooks_logged || (mesh_conf_webhooks(core->conf) == 0 && core->fsm->n_hooks == 0)) {
        return;
    }
    mesh_arena_reset(core->arena);
    if (!store_webhooks_differ(core->hooks, core->arena, &hooks)) {
        return;
    }
    MESH_MSG(msg, HOOKS, hooks, &hooks);
    store_leader_log(core, &msg);
    core->hooks_logged = true;
}

void store_core_webhooks_response(store_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    store_webhooks_answered(core->hooks, from, msg->corr, msg->hook_answer, core->now);
}

void store_core_webhooks_read(store_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    Mesh__Msg answer = MESH__MSG__INIT;
    store_webhooks_retry(core->hooks, msg->hooks_read->retry);
    store_webhooks_read(core->hooks, core->arena, core->now, &answer);
    store_core_response(core, from, msg, msg->corr, &answer);
}

mesh_ms store_core_webhooks_turn(store_core *core)
{
    mesh_slice packed;
    log_hooks(core);
    /* Send no webhooks while the store cannot write. Their delivery could not be recorded, so they would be sent
     * again. */
    if (!core->enough_space || store_kv_full(core->kv)) {
        return MESH_NEVER;
    }
    mesh_ms next = store_webhooks_turn(core->hooks, core->up, core->now, core->arena, core->out);
    while (store_webhooks_log(core->hooks, &packed)) {
        mesh_arena_reset(core->arena);
        const Mesh__Msg *msg = store_row_unpack(packed, &mesh__msg__descriptor, core->arena);
        store_leader_batch(core, (store_waiter){ MESH_NO_PEER, 0, MESH_NEVER, 0 }, msg, packed);
    }
    if (core->fsm->n_hooks > 0) {
        store_fsm_evict(core->fsm);
    }
    return next;
}

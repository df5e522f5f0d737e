/* Writes push notification events to the Raft log. There are two kinds: a push node reports delivery results, or a
 * user's notifications are suspended because they repeatedly crash push nodes. store/push/pusher.c decides which users
 * to notify and when. */
#include "store/apply/read/read_push.h"
#include "store/apply/user/push.h"
#include "store/core/core_state.h"

static void log_fates(store_core *core, Mesh__PushFates *fates)
{
    MESH_MSG(msg, PUSH_FATES, push_fates, fates);
    msg.key = fates->user;
    store_leader_log(core, &msg);
}

void store_core_push_results(store_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    Mesh__PushFates log;
    if (store_pusher_answered(core->pusher, from, msg->corr, msg->push_fates, core->now, core->arena, &log)) {
        log_fates(core, &log);
    }
}

void store_core_push_query(store_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    Mesh__Msg answer = MESH__MSG__INIT;
    const Mesh__PushAsk *ask = msg->push_ask;
    store_read_push_log(core->fsm, core->arena, ask, (uint64_t)core->now.wall, &answer);
    if (ask->test && answer.body_case == MESH__MSG__BODY_PUSH_TOLD && answer.push_told->n_devices > 0) {
        answer.push_told->why = (char *)(uintptr_t)store_pusher_test(core->pusher, ask->user, core->up, core->now);
    }
    store_core_response(core, from, msg, msg->corr, &answer);
    store_fsm_evict(core->fsm);
}

mesh_ms store_core_push_turn(store_core *core)
{
    Mesh__PushFates log;
    mesh_arena_reset(core->arena);
    if (store_pusher_suspend_next(core->pusher, core->now, core->arena, &log)) {
        log_fates(core, &log);
    }
    /* Send no notifications while the store cannot write. Their delivery could not be recorded, so they would be sent
     * again. */
    if (!core->enough_space || store_kv_full(core->kv)) {
        return MESH_NEVER;
    }
    mesh_ms next = store_pusher_turn(core->pusher, core->up, core->now, core->arena, core->out);
    mesh_arena_reset(core->arena);
    while (store_pusher_idle(core->pusher, core->now, core->arena, &log)) {
        log_fates(core, &log);
    }
    return next;
}

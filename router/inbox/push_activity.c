/* Before a store sends push notifications, it asks the router which recipients have no active session. This module
 * answers that query. The store waits longer before it notifies any user who is not in the answer: an active user, or
 * one that another router owns. Right after a ring change, sessions may still be moving here, so no answer is sent. */
#include "router/inbox/push_activity.h"

static bool has_active(const router_core *core, const char *qid)
{
    const router_user *user = router_registry_user(core->registry, qid);
    const router_session *s = user ? user->sessions : NULL;
    while (s && !(s->active && s->verified)) {
        s = s->sibling;
    }
    return s != NULL;
}

void router_push_activity_handle(const mesh_turn *turn, router_core *core, mesh_peer store, const Mesh__PushAwake *ask)
{
    Mesh__PushAwake response = MESH__PUSH_AWAKE__INIT;
    response.users = mesh_arena_alloc(turn->arena, ask->n_users * sizeof *response.users + 1);
    for (size_t i = 0; i < ask->n_users; i++) {
        if (mesh_ring_router_of(core->ring, ask->users[i]) == core->self && !has_active(core, ask->users[i])) {
            response.users[response.n_users++] = ask->users[i];
        }
    }
    if (response.n_users > 0 && turn->now.mono >= core->ring_at + ROUTER_PUSH_ACTIVITY_SURE_MS) {
        MESH_MSG(msg, PUSH_AWAKE, push_awake, &response);
        msg.epoch = mesh_ring_epoch(core->ring);
        mesh_out_put(turn->out, store, &msg);
    }
}

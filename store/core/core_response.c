/* Builds the responses, faults and notifications that the core sends to routers. */
#include <inttypes.h>
#include <string.h>

#include "mesh/os/log.h"
#include "store/apply/common/entry.h"
#include "store/apply/fsm.h"
#include "store/apply/model/metrics.h"
#include "store/apply/read/read.h"
#include "store/apply/user/presence/presence.h"
#include "store/apply/user/state/state_feed.h"
#include "store/core/core_state.h"
#include "store/core/core_tenants.h"

void store_core_response(store_core *core, mesh_peer to, const Mesh__Msg *msg, uint64_t corr, Mesh__Msg *answer)
{
    if (core->fsm->error != MESH_OK && store_bad_rows_collect(core)) {
        store_entry_respond_detail(core->arena, answer, FAULT_UNAVAILABLE, FAULT_DETAIL_BAD_ROW);
    }
    if (answer->body_case == MESH__MSG__BODY_FAULT) {
        store_metrics_fault(core->stats, answer->fault->code);
    }
    if (answer->body_case == MESH__MSG__BODY__NOT_SET || corr == 0 || to == MESH_NO_PEER || core->out == NULL) {
        return;
    }
    answer->corr = corr;
    answer->epoch = mesh_ring_epoch(core->fsm->ring);
    answer->trace = msg->trace;
    answer->distance_ms = core->majority_distance_ms;
    if (msg->trace != 0) {
        mesh_log(MESH_DEBUG, "answered", "trace=%016" PRIx64 " type=%s fault=%s", msg->trace,
                 mesh_msg_kind_name(answer),
                 answer->body_case == MESH__MSG__BODY_FAULT ? mesh_fault_get(answer->fault->code)->name : "none");
    }
    mesh_out_put(core->out, to, answer);
}

void store_core_refuse(store_core *core, mesh_peer to, const Mesh__Msg *msg, mesh_fault code)
{
    Mesh__Msg answer = MESH__MSG__INIT;
    Mesh__Fault fault = MESH__FAULT__INIT;
    char leader[MESH_NODE_NAME_MAX + 1];
    fault.code = (uint32_t)code;
    fault.after_ms = mesh_fault_get(fault.code)->after_ms;
    if (code == FAULT_NOT_LEADER && core->cons != NULL) {
        store_group_node(store_consensus_leader_address(core->cons), leader);
        /* Suggest a leader only if it is another store. Raft may still name this replica if its leadership has just
         * ended or it is not ready to serve yet. */
        if (strcmp(leader, core->name) != 0 && !store_core_is_halted(core)) {
            fault.leader = leader;
        }
    }
    answer.body_case = MESH__MSG__BODY_FAULT;
    answer.fault = &fault;
    store_core_response(core, to, msg, msg->corr, &answer);
}

bool store_core_check_allowance(store_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    uint32_t after_ms = store_allowance_delay_ms(core->allowance, msg, core->now.mono);
    if (after_ms > 0) {
        Mesh__Fault fault = MESH__FAULT__INIT;
        fault.code = FAULT_RATE_LIMITED;
        fault.after_ms = after_ms;
        MESH_MSG(answer, FAULT, fault, &fault);
        store_core_response(core, from, msg, msg->corr, &answer);
    }
    return after_ms == 0;
}

void store_core_response_ring(store_core *core, mesh_peer to, uint64_t corr)
{
    MESH_MSG(msg, RING, ring, store_core_tenants_ring(core));
    msg.corr = corr;
    msg.epoch = mesh_ring_epoch(core->fsm->ring);
    msg.ring->standby = core->leases != NULL && store_leases_is_standby(core->leases, to);
    mesh_out_put(core->out, to, &msg);
}

void store_core_notify_router(store_core *core, mesh_peer router)
{
    if (core->leases != NULL) {
        store_core_response_ring(core, router, 0);
    }
    Mesh__Leading leading = MESH__LEADING__INIT;
    leading.shard = core->fsm->shard;
    leading.term = store_consensus_term(core->cons);
    leading.era = core->fsm->era;
    MESH_MSG(msg, LEADING, leading, &leading);
    mesh_out_put(core->out, router, &msg);
}

void store_core_notify_routers(store_core *core)
{
    if (core->out == NULL) {
        return;
    }
    mesh_arena_reset(core->arena);
    for (size_t i = 0; i < mesh_conf_nodes(core->conf); i++) {
        if (core->up[i] != 0 && mesh_conf_node(core->conf, (mesh_peer)i)->role == MESH_ROUTER) {
            store_core_notify_router(core, (mesh_peer)i);
        }
    }
}

/* Sends the changed items of one user's state feed to the user's router, which decides whether any session needs
 * them. */
static void send_news(store_core *core, const store_state *state, mesh_peer router)
{
    size_t n = 0;
    Mesh__StateNews news = MESH__STATE_NEWS__INIT;
    for (const store_state_item *item = state->items; item != NULL; item = item->next) {
        n += item->changed ? 1 : 0;
    }
    news.items = mesh_arena_alloc(core->arena, (n + 1) * sizeof *news.items);
    for (store_state_item *item = state->items; item != NULL; item = item->next) {
        if (item->changed) {
            news.items[news.n_items++] = &item->row;
        }
    }
    news.user = state->id;
    news.era = store_fsm_era(core->fsm, mesh_ring_slot(core->fsm->ring, state->id));
    news.before = state->before;
    news.head = state->head;
    MESH_MSG(msg, STATE_NEWS, state_news, &news);
    msg.key = news.user;
    msg.epoch = mesh_ring_epoch(core->fsm->ring);
    mesh_out_put(core->out, router, &msg);
}

static void send_watcher(store_core *core, const store_presence_update *news, mesh_peer router)
{
    Mesh__Permit permit = MESH__PERMIT__INIT;
    char *user = news->user;
    permit.user = user;
    /* The router checks only whether `watchers` is empty. A non-empty list means that no watcher has lost access to
     * this user's presence. */
    permit.watchers = &user;
    permit.n_watchers = news->only_widened ? 1 : 0;
    MESH_MSG(msg, PERMIT, permit, &permit);
    msg.key = news->user;
    msg.epoch = mesh_ring_epoch(core->fsm->ring);
    if (router != MESH_NO_PEER && core->up[router] != 0) {
        mesh_out_put(core->out, router, &msg);
    }
}

void store_core_watchers(store_core *core, mesh_peer from)
{
    for (const store_presence_update *news = core->fsm->entry.presence_updates; news != NULL && core->out != NULL;
         news = news->next) {
        mesh_peer owner = mesh_ring_router_of(core->fsm->ring, news->user);
        send_watcher(core, news, from);
        if (owner != from) {
            send_watcher(core, news, owner);
        }
    }
    core->fsm->entry.presence_updates = NULL;
}

void store_core_send_state_updates(store_core *core)
{
    for (const store_state *state = core->fsm->entry.states; state != NULL && core->out != NULL; state = state->next) {
        mesh_peer router = mesh_ring_router_of(core->fsm->ring, state->id);
        if (state->head > state->before && router != MESH_NO_PEER && core->up[router] != 0) {
            send_news(core, state, router);
        }
    }
}

void store_core_read(store_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    if (!store_core_check_allowance(core, from, msg)) {
        return;
    }
    Mesh__Msg answer = MESH__MSG__INIT;
    uint64_t work = store_fsm_work(core->fsm);
    store_fsm_read(core->fsm, core->arena, msg, (uint64_t)core->now.wall, &answer);
    store_cold_after_read(core->cold, core->now, msg, &answer);
    store_allowance_charge(core->allowance, msg, store_fsm_work(core->fsm) - work, core->now.mono);
    mesh_stats_add(core->stats, STORE_M_READS, 1);
    store_core_response(core, from, msg, msg->corr, &answer);
    store_fsm_evict(core->fsm);
}

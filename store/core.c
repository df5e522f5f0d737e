/* store/core.c: the turn and the life of one replica. store/database.c calls it; what it puts into `out` goes by
 * store/serve.c to routers and to the other stores of the shard.
 *
 * The happy path of a write:
 *   core_message.c checks it and adds its packed bytes to the batch.
 *   At the end of the turn, leader.c submits the batch as one log entry. While STORE_PIPELINE entries wait for their
 *     commit, the batch grows instead: that is the group commit.
 *   The kv's writer syncs the entry, and consensus commits it on a majority.
 *   store_fsm_apply applies it on every replica.
 *   The leader sends each answer to the router that waits at that position of the entry.
 *
 * The other cases:
 *   A replica without data waits until it is decided how it begins (store/replica/group.h).
 *   A replica that does not lead refuses requests and names the leader.
 *   A new leader refuses everything with FAULT_UNAVAILABLE until its first entry is applied. Before that it may lack
 *     writes that were acked, and a read would go back in time.
 *   A router that goes down gets no answer. Its request stays in the log, and the same request again finds it there. */
#include "store/core.h"

#include <stdlib.h>

#include "mesh/alloc.h"
#include "mesh/log.h"
#include "mesh/num.h"
#include "store/apply/fsm.h"
#include "store/apply/model/metrics.h"
#include "store/apply/slot.h"
#include "store/core_state.h"

#define TRIM_EVERY 64         /* consensus is asked to trim the log whenever so many more entries can go */
#define HANDOVER_EVERY_MS 500 /* a leader that is about to stop tries to hand over this often */

/* ---- links ---- */

void store_core_down(store_core *core, mesh_peer peer, mesh_time now, mesh_out *out)
{
    (void)out;
    uint64_t boot = core->up[peer];
    core->up[peer] = 0;
    store_group_down(core->group, peer);
    store_leader_forget(core, peer);
    if (mesh_conf_node(core->conf, peer)->role == MESH_ROUTER) {
        store_outbox_down(core->outbox, peer);
        store_slot_move_down(core->slot_move, peer);
    }
    if (mesh_conf_node(core->conf, peer)->role == MESH_PUSH) {
        store_pusher_down(core->pusher, peer, boot, now);
        store_webhooks_down(core->hooks, peer);
    }
}

void store_core_up(store_core *core, mesh_peer peer, uint64_t boot, mesh_time now, mesh_out *out)
{
    if (store_core_error(core) != MESH_OK) {
        return;
    }
    if (core->up[peer] != 0) {
        store_core_down(core, peer, now, out); /* it was restarted, and waits for no earlier answer */
    }
    core->up[peer] = boot != 0 ? boot : 1;
    store_group_up(core->group, peer);
    if (core->fetch != NULL && store_transfer_is_replica(core->conf, core->self, peer)) {
        store_fetch_offer(core->fetch, peer);
    }
    if (mesh_conf_node(core->conf, peer)->role == MESH_PUSH) {
        store_pusher_up(core->pusher, peer, core->up[peer]);
    }
    if (mesh_conf_node(core->conf, peer)->role != MESH_ROUTER || !core->ready) {
        return;
    }
    core->now = now;
    core->out = out;
    mesh_arena_reset(core->arena);
    store_core_notify_router(core, peer);
    store_outbox_up(core->outbox, peer, now, out);
    core->out = NULL;
}

/* ---- the turn ---- */

/* A restart needs only the log entries whose rows are not on disk yet. A replica that is behind may need more. */
static void trim_log(store_core *core)
{
    if (core->sample_ticket != 0 && store_kv_durable(core->kv) >= core->sample_ticket) {
        core->safe_applied = core->sample_applied;
        core->sample_ticket = 0;
    }
    if (core->sample_ticket == 0 && core->fsm->applied > core->safe_applied) {
        core->sample_applied = core->fsm->applied;
        core->sample_ticket = core->fsm->ticket;
    }
    /* With a short trail, a second of rows is too long: another replica, which may lead next, has trimmed more by then,
     * and whoever gets a copy from this one would need another copy from that one. */
    if (core->sample_ticket != 0 && store_consensus_log_is_long(core->cons, core->safe_applied)) {
        store_kv_want(core->kv, core->sample_ticket);
    }
    uint64_t kept = store_snapshot_retain(core);
    uint64_t upto = core->safe_applied < kept ? core->safe_applied : kept;
    if (upto >= core->trimmed + TRIM_EVERY) {
        core->trimmed = upto;
        store_consensus_trim(core->cons, upto, core->now);
    }
}

static void on_send(void *arg, uint64_t to, const char *to_address, const Mesh__Raft *raft)
{
    (void)to;
    store_core *core = arg;
    char name[MESH_NODE_NAME_MAX + 1];
    mesh_peer peer = mesh_conf_find(core->conf, store_group_node(to_address, name));
    if (core->out != NULL && peer != MESH_NO_PEER && core->up[peer] != 0 &&
        store_group_may_send(core->group, core->cons, peer, raft)) {
        MESH_MSG(msg, RAFT, raft, (Mesh__Raft *)(uintptr_t)raft);
        mesh_out_put(core->out, peer, &msg);
    }
}

/* found: if the database is new, make a group of this replica alone. Otherwise a new one waits to be added. */
static mesh_err open_consensus(store_core *core, bool found, char *why, size_t why_size)
{
    char address[STORE_GROUP_ADDRESS];
    uint64_t id = store_consensus_stored_id(core->kv);
    id = id != 0 ? id : mesh_rand_next(&core->rand) | 1;
    store_replica self = { id, store_group_address(core->name, id, address) };
    store_consensus_conf conf = {
        .raft_id = self.raft_id,
        .cluster = mesh_conf_str(core->conf, "cluster.name"),
        .address = address,
        .seed = mesh_rand_next(&core->rand),
        .trail = (uint64_t)mesh_conf_int(core->conf, "store.log_trail_kib") << 10,
        .group = found ? &self : NULL,
        .n_group = found ? 1 : 0,
        .shard = core->fsm->shard,
        .election_ms = mesh_conf_int(core->conf, "store.election_ms"),
        .heartbeat_ms = mesh_conf_int(core->conf, "store.heartbeat_ms"),
        .send = on_send,
    };
    return store_consensus_open(&conf, core->kv, core->fsm->applied, core->now, store_leader_committed, core,
                                &core->cons, why, why_size);
}

static void log_all_lost(store_core *core)
{
    bool all = store_group_all_lost(core->group, core->cons);
    if (all && !core->lost_logged) {
        mesh_log(MESH_ERROR, "all_replicas_lost", "shard=%u next=%s", core->fsm->shard,
                 "nothing is begun anew, or all that was acked would be gone; restore a backup, or see what the "
                 "quarantined directories still hold with: parley store salvage");
    }
    core->lost_logged = all;
}

static void begin(store_core *core)
{
    char why[256] = "";
    store_group_choice choice = store_group_decide(core->group);
    if (choice == STORE_GROUP_WAIT) {
        log_all_lost(core);
        return;
    }
    mesh_err err = open_consensus(core, choice == STORE_GROUP_FOUND, why, sizeof why);
    if (err != MESH_OK) {
        core->error = err;
    }
}

/* Hand over the leadership, when there is a reason:
 *   the process is about to stop -> to any voter
 *   this disk is short of space -> to a voter whose disk is not; if there is none, this replica stays leader */
static void hand_over(store_core *core)
{
    if (core->now.mono < core->next_handover || store_consensus_voters(core->cons) < 2) {
        return;
    }
    if (core->leaving) {
        core->next_handover = core->now.mono + HANDOVER_EVERY_MS;
        (void)!store_consensus_transfer(core->cons, 0, core->now);
        return;
    }
    uint64_t to = core->enough_space ? 0 : store_group_with_space(core->group, core->cons);
    if (to != 0) {
        core->next_handover = core->now.mono + STORE_SPACE_HANDOVER_MS;
        mesh_err err = store_consensus_transfer(core->cons, to, core->now);
        mesh_log(MESH_INFO, "handing_over", "shard=%u reason=space_low to=%016llx result=%s", core->fsm->shard,
                 (unsigned long long)to, mesh_err_name(err));
    }
}

static mesh_ms turn_consensus(store_core *core)
{
    store_consensus_step(core->cons, core->now);
    store_leader_check(core);
    if (store_core_error(core) != MESH_OK) {
        return MESH_NEVER;
    }
    if (core->leads && core->ready) {
        store_group_lead(core->group, core->cons, core->now, core->out);
        hand_over(core);
    }
    mesh_ms next = store_purge_turn(core);
    next = mesh_earlier(next, store_leader_turn(core));
    store_leader_check(core);
    trim_log(core);
    return mesh_earlier(next, store_consensus_deadline(core->cons));
}

mesh_ms store_core_turn(store_core *core, mesh_time now, mesh_out *out)
{
    if (store_core_error(core) != MESH_OK || core->verdict != STORE_GO_ON) {
        return MESH_NEVER;
    }
    core->now = now;
    core->out = out;
    if (core->leases != NULL) {
        store_leases_tick(core->leases, now);
    }
    if (core->cons == NULL) {
        begin(core);
    }
    mesh_ms next = core->cons != NULL ? turn_consensus(core) : MESH_NEVER;
    next = mesh_earlier(next, store_snapshot_turn(core));
    next = mesh_earlier(next, store_group_send(core->group, core->cons, now, out));
    core->out = NULL;
    return next;
}

/* ---- life ---- */

/* The only store of a shard begins at once, and so does a store that has data. Otherwise the status of the others
 * decides (begin). */
static mesh_err begin_or_wait(store_core *core, char *why, size_t why_size)
{
    if (store_group_stores(core->group) > 1 && store_consensus_stored_id(core->kv) == 0) {
        return MESH_OK;
    }
    mesh_err err = open_consensus(core, true, why, why_size);
    if (err == MESH_OK) {
        store_group_started(core->group, core->cons);
    }
    return err;
}

static store_core *new_core(const store_core_conf *conf, store_kv *kv, mesh_time now)
{
    store_core *core = mesh_alloc(sizeof *core);
    core->conf = conf->conf;
    core->self = conf->self;
    core->name = mesh_conf_node(conf->conf, conf->self)->name;
    core->path = conf->path != NULL ? mesh_strdup(conf->path) : NULL;
    core->options = conf->options;
    core->kv = kv;
    core->now = now;
    core->rand.state = conf->seed;
    core->own_stats = conf->stats == NULL;
    core->stats = core->own_stats ? store_metrics_new() : conf->stats;
    store_metrics_begin(core->stats);
    core->arena = mesh_arena_new();
    core->batch = store_batch_new();
    core->up = mesh_alloc(mesh_conf_peers(core->conf) * sizeof *core->up);
    core->told_at = mesh_alloc(mesh_conf_peers(core->conf) * sizeof *core->told_at);
    core->enough_space = true;
    core->done_since = MESH_NEVER;
    core->reads_end = &core->reads;
    core->group = store_group_new(core->conf, core->self, conf->lost);
    core->retain = store_retain_new(core->conf, core->self);
    core->forget_ms = mesh_conf_int(core->conf, "store.forget_s") * 1000;
    return core;
}

mesh_err store_core_new(const store_core_conf *conf, store_kv *kv, mesh_time now, store_core **core_p, char *why,
                        size_t why_size)
{
    store_core *core = new_core(conf, kv, now);
    uint32_t shard = mesh_conf_node(core->conf, core->self)->shard;
    store_transfer_conf transfer = { .conf = core->conf,
                                     .self = core->self,
                                     .boot = mesh_rand_next(&core->rand),
                                     .rate = (uint64_t)mesh_conf_int(core->conf, "store.copy_mib_s") << 20 };
    core->transfer = store_transfer_new(&transfer, kv);
    mesh_err err = store_fsm_new(core->conf, shard, kv, core->stats, &core->fsm, why, why_size);
    if (err == MESH_OK) {
        core->outbox = store_outbox_new(core->fsm);
        core->slot_move = store_slot_move_new(core->fsm, mesh_rand_next(&core->rand));
        uint64_t seed = mesh_rand_next(&core->rand);
        core->pusher = store_pusher_new(core->fsm, seed);
        core->hooks = store_webhooks_new(core->fsm, ~seed);
        core->expiry = store_expiry_new(core->fsm, now);
        core->leases = shard == 0 ? store_leases_new(core->conf, core->fsm->ring) : NULL;
        err = begin_or_wait(core, why, why_size);
    }
    if (err == MESH_OK) {
        store_leader_check(core);
        err = store_core_error(core);
    }
    if (err != MESH_OK) {
        store_core_destroy(&core);
        return err;
    }
    *core_p = core;
    return MESH_OK;
}

static void drop_reads(store_core *core)
{
    while (core->reads != NULL) {
        store_read_waiting *r = core->reads;
        core->reads = r->next;
        free(r);
    }
}

void store_core_destroy(store_core **core_p)
{
    store_core *core = *core_p;
    if (core == NULL) {
        return;
    }
    store_snapshot_count(core);
    if (core->cons != NULL) {
        store_consensus_close(&core->cons);
    }
    if (core->fetch != NULL) {
        store_fetch_destroy(&core->fetch);
    }
    store_transfer_destroy(&core->transfer);
    store_group_destroy(&core->group);
    store_retain_destroy(&core->retain);
    store_outbox_destroy(&core->outbox);
    store_slot_move_destroy(&core->slot_move);
    store_pusher_destroy(&core->pusher);
    store_webhooks_destroy(&core->hooks);
    store_expiry_destroy(&core->expiry);
    store_leases_destroy(&core->leases);
    store_fsm_destroy(&core->fsm);
    store_batch_destroy(&core->batch);
    drop_reads(core);
    mesh_arena_destroy(&core->arena);
    if (core->own_stats) {
        mesh_stats_destroy(&core->stats);
    }
    mesh_buf_fini(&core->scratch);
    free(core->path);
    free(core->up);
    free(core->told_at);
    free(core);
    *core_p = NULL;
}

void store_core_set_space(store_core *core, bool enough)
{
    core->enough_space = enough;
    store_group_set_space(core->group, enough);
}

void store_core_refuse_all(store_core *core, mesh_out *out)
{
    core->out = out;
    store_leader_refuse(core);
    core->out = NULL;
}

void store_core_leave(store_core *core)
{
    core->next_handover = core->leaving ? core->next_handover : 0;
    core->leaving = true;
}

store_verdict store_core_verdict(const store_core *core)
{
    return core->verdict;
}

bool store_core_follows(const store_core *core)
{
    return core->cons != NULL && store_consensus_leader_address(core->cons)[0] != '\0';
}

bool store_core_votes(const store_core *core)
{
    return core->cons != NULL && store_group_votes(core->cons);
}

mesh_err store_core_error(const store_core *core)
{
    mesh_err err = store_kv_error(core->kv);
    if (err == MESH_OK) {
        err = core->fsm->error;
    }
    return err != MESH_OK ? err : core->error;
}

bool store_core_quiet(const store_core *core)
{
    bool hands_over = core->leaving && core->leads && store_consensus_voters(core->cons) > 1;
    return store_batch_empty(core->batch) && core->reads == NULL && !hands_over;
}

static void count(store_core *core)
{
    unsigned routers = 0;
    for (size_t i = 0; i < mesh_conf_nodes(core->conf); i++) {
        routers += mesh_ring_has(core->fsm->ring, (mesh_peer)i) ? 1 : 0;
    }
    mesh_stats_set(core->stats, STORE_M_GATHERED_BYTES, store_batch_bytes(core->batch));
    mesh_stats_set(core->stats, STORE_M_RING_EPOCH, mesh_ring_epoch(core->fsm->ring));
    mesh_stats_set(core->stats, STORE_M_RING_ROUTERS, routers);
    mesh_stats_set(core->stats, STORE_M_SLOT_LEAVING, store_slot_leaving(core->fsm) < MESH_SLOTS ? 1 : 0);
    mesh_stats_set(core->stats, STORE_M_APPLIED, core->fsm->applied);
    mesh_stats_set(core->stats, STORE_M_LEADER, core->leads ? 1 : 0);
    mesh_stats_set(core->stats, STORE_M_FORGETTING, core->forgetting.pending ? 1 : 0);
    if (core->cons != NULL) {
        mesh_stats_set(core->stats, STORE_M_TERM, store_consensus_term(core->cons));
        mesh_stats_set(core->stats, STORE_M_VOTERS, store_consensus_voters(core->cons));
        mesh_stats_set(core->stats, STORE_M_VOTES, store_group_votes(core->cons) ? 1 : 0);
        mesh_stats_set(core->stats, STORE_M_LAST, store_consensus_last_index(core->cons));
        mesh_stats_set(core->stats, STORE_M_LEVEL, store_group_level(core->group, core->cons));
        mesh_stats_set(core->stats, STORE_M_LOG_BYTES, store_consensus_log_written(core->cons));
        mesh_stats_set(core->stats, STORE_M_COMMIT, store_consensus_commit(core->cons));
        mesh_stats_set(core->stats, STORE_M_DONE, store_consensus_done(core->cons));
        mesh_stats_set(core->stats, STORE_M_FORMER, store_group_is_former(core->cons) ? 1 : 0);
    }
    store_metrics_kv(core->stats, core->kv);
    store_pusher_count(core->pusher, core->now);
    store_webhooks_count(core->hooks, core->now);
    store_snapshot_count(core);
}

mesh_stats *store_core_stats(store_core *core)
{
    count(core);
    return core->stats;
}

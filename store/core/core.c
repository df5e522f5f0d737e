/* Creates and destroys one replica, and runs its work in each event loop iteration.
 *
 * The path of a write:
 *   1. core_message.c validates the request. Once its rows are warm, its packed bytes join a batch of pending writes.
 *   2. At the end of the iteration, leader.c submits the batch as one or more Raft log entries. While STORE_PIPELINE
 *      entries are uncommitted, the batch keeps growing instead (group commit).
 *   3. The kv's writer thread syncs the entry, and Raft commits it on a majority.
 *   4. store_fsm_apply applies it on every replica.
 *   5. For each request in the entry, the leader responds to the router that sent it.
 *
 * Other cases:
 *   - A replica without data waits until it can create or join a group (store/replica/group.h).
 *   - A follower rejects requests and names the leader.
 *   - A new leader rejects all requests with FAULT_UNAVAILABLE until its first entry is applied. Until then its rows
 *     may be missing acknowledged writes, and a read could return stale data.
 *   - A router that goes down gets no response. Its request stays in the log, and a retry is deduplicated. */
#include "store/core/core.h"

#include <stdio.h>
#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/fairness/tenant_usage.h"
#include "mesh/msg/tenant_sync.h"
#include "mesh/os/log.h"
#include "mesh/version.h"
#include "store/apply/fsm.h"
#include "store/apply/model/cache_limits.h"
#include "store/apply/model/metrics.h"
#include "store/apply/slot_departure.h"
#include "store/apply/slot_rows.h"
#include "store/core/core_state.h"
#include "store/core/hash_key_check.h"
#include "store/core/jobs.h"
#include "store/core/row_check.h"
#include "store/integrity/row_format.h"
#include "store/replica/fitness.h"

/* Try to compact the log each time this many additional entries have become removable. */
#define TRIM_EVERY 64

/* ---- links ---- */

void store_core_nodes_added(store_core *core, mesh_time now, mesh_out *out)
{
    store_group_nodes_added(core->group);
    store_log_retention_nodes_added(core->retain);
    core->fsm->sharded = mesh_conf_shards(core->conf) > 1;
    if (mesh_ring_nodes_added(core->fsm->ring)) {
        store_outbox_ring(core->outbox, now, out);
        (void)store_bad_rows_collect(core);
    }
}

static bool has_router(const store_core *core)
{
    for (size_t i = 0; i < mesh_conf_nodes(core->conf); i++) {
        if (core->up[i] != 0 && mesh_conf_node(core->conf, (mesh_peer)i)->role == MESH_ROUTER) {
            return true;
        }
    }
    return false;
}

void store_core_down(store_core *core, mesh_peer peer, mesh_time now, mesh_out *out)
{
    (void)out;
    uint64_t boot = core->up[peer];
    core->up[peer] = 0;
    store_group_down(core->group, peer);
    store_group_set_routed(core->group, has_router(core));
    store_leader_cancel_peer(core, peer);
    if (mesh_conf_node(core->conf, peer)->role == MESH_ROUTER) {
        store_outbox_down(core->outbox, peer);
        store_slot_move_down(core->slot_move, peer);
    }
    if (mesh_conf_node(core->conf, peer)->role == MESH_PUSH) {
        store_pusher_down(core->pusher, peer, boot, now);
        store_webhooks_down(core->hooks, peer);
    }
}

void store_core_closed(store_core *core, mesh_peer peer, mesh_time now)
{
    if (core->leases != NULL && mesh_conf_node(core->conf, peer)->role == MESH_ROUTER) {
        store_leases_closed(core->leases, peer, has_router(core), now);
    }
}

uint32_t store_core_cluster_level(const store_core *core)
{
    /* The shard's level exceeds its ring's after the restore of a backup that overlapped `finalize`. */
    const store_fsm *fsm = core->fsm;
    return mesh_ring_epoch(fsm->ring) > 0 && fsm->level > mesh_ring_level(fsm->ring) ? fsm->level
                                                                                     : mesh_ring_level(fsm->ring);
}

bool store_core_has_old_ring(const store_core *core)
{
    return mesh_ring_epoch(core->fsm->ring) > 0 && mesh_ring_level(core->fsm->ring) < core->min_level;
}

void store_core_up(store_core *core, mesh_peer peer, uint64_t boot, mesh_time now, mesh_out *out)
{
    if (store_core_is_halted(core)) {
        core->up[peer] = boot != 0 ? boot : 1;
        store_group_up(core->group, peer, boot);
    }
    if (store_core_error(core) != MESH_OK) {
        return;
    }
    if (core->up[peer] != 0) {
        /* The peer was already connected, so it has restarted. Cancel the responses that its previous process was
         * waiting for. */
        store_core_down(core, peer, now, out);
    }
    core->up[peer] = boot != 0 ? boot : 1;
    core->out = out;
    store_generation_up(core, peer);
    core->out = NULL;
    store_group_up(core->group, peer, boot);
    store_group_set_routed(core->group, has_router(core));
    if (core->fetch != NULL && core->snapshot_source == MESH_NO_PEER &&
        store_transfer_is_replica(core->conf, core->self, peer)) {
        store_fetch_offer(core->fetch, peer);
    }
    if (mesh_conf_node(core->conf, peer)->role == MESH_PUSH) {
        store_pusher_up(core->pusher, peer, core->up[peer]);
    }
    if (mesh_conf_node(core->conf, peer)->role != MESH_ROUTER || !core->ready) {
        return;
    }
    if (core->leases != NULL) {
        store_leases_reconnected(core->leases, peer, boot, now);
    }
    core->now = now;
    core->out = out;
    mesh_arena_reset(core->arena);
    store_core_notify_router(core, peer);
    store_outbox_up(core->outbox, peer, now, out);
    (void)store_bad_rows_collect(core);
    core->out = NULL;
}

/* ---- work done in each event loop iteration ---- */

/* Compacts the Raft log. It keeps the entries whose rows are not durable yet, because a restart must apply them
 * again. It also keeps the entries that a lagging replica has asked for. */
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
    /* A log entry can be compacted only after its rows reach the disk, which can take a few seconds. If the log
     * exceeds the size kept for lagging replicas, write the rows to disk now.
     *
     * This keeps the store from falling behind the other replicas' compaction. Otherwise a snapshot from this store
     * could end before a new leader's log starts, and its receiver would need a second snapshot. */
    if (core->sample_ticket != 0 && store_consensus_log_is_long(core->cons, core->safe_applied)) {
        store_kv_request_flush(core->kv, core->sample_ticket);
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

/* A leader bounds its write queue by rejecting requests. A follower leaves the entries in its log instead. */
static bool is_entry_ready(void *arg, uint64_t index)
{
    const store_core *core = arg;
    return !store_kv_full(core->kv) && store_follower_warming_is_ready(core->follower_warming, index);
}

/* Starts Raft on the database. `found` means "create a group" and matters only for a new database. If it is true, this
 * replica creates a single-member group. Otherwise the replica waits to be added to an existing group. */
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
        .is_ready = is_entry_ready,
    };
    return store_consensus_open(&conf, core->kv, core->fsm->applied, core->now, store_leader_committed, core,
                                &core->cons, why, why_size);
}

static void log_all_lost(store_core *core)
{
    bool all = store_group_all_lost(core->group, core->cons);
    if (all && !core->lost_logged) {
        mesh_log(MESH_ERROR, "all_replicas_lost", "shard=%u next=%s", core->fsm->shard,
                 "not starting an empty group, which would drop all acknowledged data; restore a backup, or recover "
                 "the quarantined directories with: parley store salvage");
    }
    core->lost_logged = all;
}

static void log_data_missing(store_core *core, bool missing)
{
    if (missing && !core->data_missing) {
        mesh_log(MESH_ERROR, "shard_data_missing", "shard=%u path=%s reason=%s next=%s", core->fsm->shard,
                 core->path != NULL ? core->path : "", "the shard has existed before, but none of its stores has data",
                 "mount the store's volume, or restore a backup; to start the shard empty, run parley store bootstrap");
    }
    core->data_missing = missing;
}

/* Founds or joins a group, once this replica knows enough to decide. Returns the next deadline. */
static mesh_ms begin(store_core *core)
{
    char why[256] = "";
    store_group_choice choice = store_group_decide(core->group);
    store_founding founding = store_generation_founding(core);
    log_data_missing(core, founding == STORE_FOUNDING_REFUSED && store_group_all_empty(core->group) &&
                               !store_group_may_bootstrap(core->group));
    if (choice == STORE_GROUP_FOUND && founding == STORE_FOUNDING_AGAIN) {
        store_generation_bootstrap(core);
    } else if (choice == STORE_GROUP_JOIN || (choice == STORE_GROUP_FOUND && founding == STORE_FOUNDING_FIRST)) {
        core->error = open_consensus(core, choice == STORE_GROUP_FOUND, why, sizeof why);
    } else {
        log_all_lost(core);
    }
    return founding == STORE_FOUNDING_WAIT ? core->generation.found_at : MESH_NEVER;
}

static mesh_ms turn_consensus(store_core *core)
{
    store_warming_collect(core->warming);
    store_disk_health_turn(&core->disk, core->kv, core->now.mono);
    store_group_set_stalled(core->group, core->disk.is_stalled);
    store_consensus_step(core->cons, core->now);
    store_leader_check(core);
    (void)store_bad_rows_collect(core);
    store_generation_review(core);
    if (store_core_error(core) != MESH_OK || core->generation.outdated) {
        return MESH_NEVER;
    }
    store_handover_report(core);
    if (core->leads && core->ready) {
        store_group_lead(core->group, core->cons, core->now, core->out);
        core->majority_distance_ms = store_group_majority_distance_ms(core->group, core->cons, core->distances);
    }
    if (core->leads) {
        store_handover_turn(core);
    }
    mesh_ms next = store_purge_turn(core);
    next = mesh_earlier(next, store_row_check_turn(core));
    next = mesh_earlier(next, store_leader_turn(core));
    store_leader_check(core);
    trim_log(core);
    return mesh_earlier(next, store_consensus_deadline(core->cons));
}

mesh_ms store_core_turn(store_core *core, mesh_time now, mesh_out *out)
{
    if (core->verdict != STORE_CONTINUE || (store_core_error(core) != MESH_OK && !store_core_is_halted(core))) {
        return MESH_NEVER;
    }
    core->now = now;
    core->out = out;
    if (store_core_is_halted(core)) {
        const mesh_ms next = store_bad_rows_halted_turn(core);
        core->out = NULL;
        return next;
    }
    if (core->leases != NULL) {
        store_leases_tick(core->leases, now);
    }
    store_generation_review(core);
    mesh_ms next = core->cons == NULL && !core->generation.outdated ? begin(core) : MESH_NEVER;
    if (core->cons != NULL) {
        next = turn_consensus(core);
    }
    if (store_core_is_halted(core)) {
        next = now.mono;
    } else if (!core->generation.outdated) {
        next = mesh_earlier(next, store_snapshot_turn(core));
        store_group_set_applied(core->group, store_core_is_halted(core) ? 0 : core->fsm->applied);
        store_group_set_rank(core->group, store_row_check_rank(core));
        next = mesh_earlier(next, store_group_send(core->group, core->cons, now, out));
    }
    (void)store_bad_rows_collect(core);
    store_overload_next_phase(&core->overload);
    store_core_set_link_delay(core, 0);
    core->out = NULL;
    return next;
}

/* ---- lifecycle ---- */

/* Starts Raft immediately if this store has data, or if nothing can speak against a new group. Otherwise this store
 * first needs to hear from other nodes, to decide whether to create a group or join one. begin() then starts Raft in a
 * later turn. */
static mesh_err begin_or_wait(store_core *core, char *why, size_t why_size)
{
    bool founds = store_group_stores(core->group) == 1 && store_generation_founding(core) == STORE_FOUNDING_FIRST;
    if (core->generation.outdated || (!founds && store_consensus_stored_id(core->kv) == 0)) {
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
    core->peers = conf->peers;
    core->distances = conf->distances;
    core->min_level = STORE_GROUP_LEVEL_MIN;
    core->name = mesh_conf_node(conf->conf, conf->self)->name;
    core->path = conf->path != NULL ? mesh_strdup(conf->path) : NULL;
    core->options = conf->options;
    core->cold_conf = conf->cold;
    core->kv = kv;
    core->now = now;
    core->rand.state = conf->seed;
    core->own_stats = conf->stats == NULL;
    core->stats = core->own_stats ? store_metrics_new() : conf->stats;
    store_metrics_begin(core->stats);
    core->arena = mesh_arena_new();
    core->batch = store_batch_new(STORE_PIPELINE);
    core->allowance = store_allowance_new(mesh_conf_hash_key(core->conf), core->batch, core->stats);
    core->up = mesh_alloc(mesh_conf_peers(core->conf) * sizeof *core->up);
    core->announced_at = mesh_alloc(mesh_conf_peers(core->conf) * sizeof *core->announced_at);
    core->enough_space = true;
    core->overload.clock = conf->clock;
    core->overload.admitted = mesh_tenant_usage_new();
    core->held = store_held_new(core);
    core->group = store_group_new(core->conf, core->self, conf->lost);
    store_group_set_bootstrap(core->group, conf->may_bootstrap);
    core->retain = store_log_retention_new(core->conf, core->self);
    core->snapshot_source =
        conf->snapshot_source != NULL ? mesh_conf_find(core->conf, conf->snapshot_source) : MESH_NO_PEER;
    store_findings_open(&core->findings, kv, mesh_conf_node(core->conf, core->self)->shard);
    core->check = store_check_new(core->conf, core->self, &core->findings, now);
    core->archiving.since_wall = now.wall;
    core->forget_ms = mesh_conf_int(core->conf, "store.forget_s") * 1000;
    return core;
}

/* Returns MESH_MALFORMED in place of MESH_CORRUPT if the disk is fine, so that the caller keeps the data. */
static mesh_err load_fsm(store_core *core, uint32_t shard, char *why, size_t why_size)
{
    if (store_hash_key_check_differs(core->kv, mesh_conf_hash_key(core->conf))) {
        snprintf(why, why_size, "the data was written with another cluster.hash_key; put that key into the config");
        return MESH_CONFLICT;
    }
    const mesh_err err = store_fsm_new(core->conf, shard, core->kv, core->stats, &core->fsm, why, why_size);
    if (err != MESH_CORRUPT || store_kv_error(core->kv) != MESH_OK) {
        return err;
    }
    store_key key;
    store_row_take_bad_key(core->kv, &key);
    if (key.size == 0 || key.data[0] == 0) {
        return err; /* a bug would not spoil a row that is local to the replica */
    }
    store_row_format_describe(store_key_slice(&key), &core->scratch);
    snprintf(why, why_size, "a row cannot be decoded: %.*s", (int)core->scratch.size, (const char *)core->scratch.data);
    return MESH_MALFORMED;
}

static void put_finding_rows(void *core, mesh_buf *rows)
{
    store_check_export(((const store_core *)core)->check, rows);
}

mesh_err store_core_new(const store_core_conf *conf, store_kv *kv, mesh_time now, store_core **core_p, char *why,
                        size_t why_size)
{
    store_core *core = new_core(conf, kv, now);
    uint32_t shard = mesh_conf_node(core->conf, core->self)->shard;
    store_transfer_conf transfer = { .conf = core->conf,
                                     .self = core->self,
                                     .boot = mesh_rand_next(&core->rand),
                                     .rate = (uint64_t)mesh_conf_int(core->conf, "store.copy_mib_s") << 20,
                                     .put_finding_rows = put_finding_rows,
                                     .arg = core };
    core->transfer = store_transfer_new(&transfer, kv);
    mesh_err err = load_fsm(core, shard, why, why_size);
    if (err == MESH_OK) {
        core->fsm->pacing.clock = conf->clock;
        store_cache_limits_set(core->fsm, conf->options.memory);
        core->warming = store_warming_new(core->fsm, conf->options.block_cache);
        core->follower_warming = store_follower_warming_new(core);
        store_jobs_reset(core);
        core->tenant_sync = mesh_alloc(sizeof *core->tenant_sync);
        store_snapshot_tail_open(core);
        err = store_generation_open(core, conf);
        err = err == MESH_OK ? begin_or_wait(core, why, why_size) : err;
    }
    if (err == MESH_OK && !store_core_is_halted(core)) {
        store_leader_check(core);
        store_findings_review(&core->findings); /* a salvage may have removed a row */
        err = store_core_error(core);
    }
    if (err != MESH_OK) {
        store_core_destroy(&core);
        return err;
    }
    *core_p = core;
    return MESH_OK;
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
    store_check_destroy(&core->check);
    store_findings_close(&core->findings);
    mesh_buf_fini(&core->bad_rows.refused);
    store_transfer_destroy(&core->transfer);
    store_group_destroy(&core->group);
    store_log_retention_destroy(&core->retain);
    store_outbox_destroy(&core->outbox);
    store_slot_move_destroy(&core->slot_move);
    store_pusher_destroy(&core->pusher);
    store_webhooks_destroy(&core->hooks);
    store_retention_scan_destroy(&core->expiry);
    store_search_indexer_destroy(&core->indexer);
    store_cold_destroy(&core->cold);
    store_leases_destroy(&core->leases);
    free(core->tenant_sync);
    store_held_destroy(&core->held);
    mesh_tenant_usage_destroy(&core->overload.admitted);
    store_follower_warming_destroy(&core->follower_warming);
    store_warming_destroy(&core->warming);
    store_fsm_destroy(&core->fsm);
    store_allowance_destroy(&core->allowance);
    store_batch_destroy(&core->batch);
    store_leader_reads_fini(&core->reads);
    mesh_arena_destroy(&core->arena);
    if (core->own_stats) {
        mesh_stats_destroy(&core->stats);
    }
    mesh_buf_fini(&core->scratch);
    free(core->generation.peers);
    free(core->path);
    free(core->up);
    free(core->announced_at);
    free(core);
    *core_p = NULL;
}

void store_core_set_link_delay(store_core *core, mesh_ms ms)
{
    core->overload.link_delay_ms = ms;
}

void store_core_set_spare(store_core *core, uint64_t bytes)
{
    core->low_disk.spare = bytes;
}

void store_core_set_space(store_core *core, bool enough)
{
    if (enough) {
        core->low_disk = (store_low_disk){ 0 };
    }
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
    if (!core->leaving) {
        core->handover.tried_at = 0;
    }
    core->leaving = true;
}

store_verdict store_core_verdict(const store_core *core)
{
    return core->verdict;
}

bool store_core_follows(const store_core *core)
{
    return core->cons != NULL && !store_core_is_halted(core) && store_consensus_leader_address(core->cons)[0] != '\0';
}

bool store_core_votes(const store_core *core)
{
    return core->cons != NULL && store_group_votes(core->cons);
}

bool store_core_has_group(const store_core *core)
{
    return core->cons != NULL;
}

bool store_core_is_stuck(const store_core *core)
{
    return core->generation.outdated || core->data_missing;
}

const char *store_core_blocks_rollout(const store_core *core)
{
    if (store_core_is_halted(core)) {
        return "halted by a bad row";
    }
    if (!store_core_votes(core) || !store_consensus_follows(core->cons) ||
        store_consensus_role(core->cons) == STORE_NEEDS_SNAPSHOT) {
        return "not yet a voter that has caught up";
    }
    const size_t others = store_fitness_count(core->group, core->cons, STORE_UNFIT_LAGGING);
    /* The replica on a lost disk remains a voter until the leader has replaced it. */
    size_t voters = mesh_max(store_consensus_voters(core->cons), store_group_stores(core->group));
    bool spare = voters == 1 || (2 * others > voters && !store_consensus_changing(core->cons));
    if (!spare) {
        return "needed for the majority"; /* the Helm chart's preStop hook looks for this text */
    }
    if (voters > 1 && store_fitness_count(core->group, core->cons, STORE_UNFIT_SLOW_READS) == 0) {
        return "needed for the majority, because the other replicas lag";
    }
    return store_group_is_cut_off(core->group) ? "not yet reached by a router" : NULL;
}

mesh_err store_core_error(const store_core *core)
{
    mesh_err err = store_kv_error(core->kv);
    if (err == MESH_OK) {
        err = core->fsm->error;
    }
    return err != MESH_OK ? err : core->error;
}

bool store_core_is_halted(const store_core *core)
{
    return core->bad_rows.halted_index != 0 && store_kv_error(core->kv) == MESH_OK;
}

const char *store_core_snapshot_source(const store_core *core)
{
    return core->snapshot_source != MESH_NO_PEER ? mesh_conf_node(core->conf, core->snapshot_source)->name : NULL;
}

void store_core_forget_source(store_core *core)
{
    core->snapshot_source = MESH_NO_PEER;
}

bool store_core_quiet(const store_core *core)
{
    bool hands_over = core->leaving && core->leads && store_consensus_voters(core->cons) > 1;
    return store_batch_empty(core->batch) && core->reads.first == NULL && store_held_count(core->held) == 0 &&
           !hands_over;
}

static void count(store_core *core)
{
    unsigned routers = 0;
    for (size_t i = 0; i < mesh_conf_nodes(core->conf); i++) {
        routers += mesh_ring_has(core->fsm->ring, (mesh_peer)i) ? 1 : 0;
    }
    mesh_stats_set(core->stats, STORE_M_GATHERED_BYTES, store_batch_bytes(core->batch));
    mesh_stats_set(core->stats, STORE_M_HELD, store_held_count(core->held));
    mesh_stats_set(core->stats, STORE_M_BACKLOG_US, store_overload_backlog_ms(core) * 1000);
    mesh_stats_set(core->stats, STORE_M_RING_EPOCH, mesh_ring_epoch(core->fsm->ring));
    mesh_stats_set(core->stats, STORE_M_CLUSTER_LEVEL, mesh_ring_level(core->fsm->ring));
    mesh_stats_set(core->stats, STORE_M_RING_ROUTERS, routers);
    mesh_stats_set(core->stats, STORE_M_SLOT_LEAVING,
                   store_slot_leaving(core->fsm) < MESH_SLOTS || store_slot_departure_first(core->fsm) < MESH_SLOTS);
    mesh_stats_set(core->stats, STORE_M_APPLIED, core->fsm->applied);
    mesh_stats_set(core->stats, STORE_M_LEADER, core->leads ? 1 : 0);
    mesh_stats_set(core->stats, STORE_M_FORGETTING, core->purge.pending ? 1 : 0);
    mesh_stats_set(core->stats, STORE_M_FORGET_LAG, (uint64_t)store_purge_lag(&core->purge, core->now.mono));
    mesh_stats_set(core->stats, STORE_M_FORGET_LIMIT, (uint64_t)core->forget_ms);
    for (unsigned io = 0; io < STORE_KV_IOS; io++) {
        mesh_stats_set(core->stats, STORE_M_WAIT_LOG + io, (uint64_t)core->disk.waited_ms[io] / 1000);
    }
    if (core->cons != NULL) {
        mesh_stats_set(core->stats, STORE_M_FAILED_ELECTIONS, store_consensus_failed_elections(core->cons));
        mesh_stats_set(core->stats, STORE_M_TERM, store_consensus_term(core->cons));
        mesh_stats_set(core->stats, STORE_M_VOTERS, store_consensus_voters(core->cons));
        mesh_stats_set(core->stats, STORE_M_VOTES, store_group_votes(core->cons) && !store_core_is_halted(core));
        mesh_stats_set(core->stats, STORE_M_LAST, store_consensus_last_index(core->cons));
        mesh_stats_set(core->stats, STORE_M_LEVEL, core->fsm->level);
        mesh_stats_set(core->stats, STORE_M_LOG_BYTES, store_consensus_log_written(core->cons));
        mesh_stats_set(core->stats, STORE_M_COMMIT, store_consensus_commit(core->cons));
        mesh_stats_set(core->stats, STORE_M_DONE, store_consensus_done(core->cons));
        mesh_stats_set(core->stats, STORE_M_APPLY_LAG_US, 1000 * (uint64_t)core->handover.apply_lag_ms);
        mesh_stats_set(core->stats, STORE_M_FORMER, store_group_is_former(core->cons) ? 1 : 0);
    }
    store_generation_count(core);
    store_reconciler_count(core);
    store_metrics_kv(core->stats, core->kv);
    store_pusher_count(core->pusher, core->now);
    store_webhooks_count(core->hooks, core->now);
    store_cold_count(core->cold);
    mesh_stats_set(core->stats, STORE_M_SEARCH_BACKLOG, core->leads ? store_search_indexer_backlog(core->indexer) : 0);
    store_snapshot_count(core);
}

mesh_stats *store_core_stats(store_core *core)
{
    count(core);
    return core->stats;
}

/* Turns a replica into a new single-voter group that keeps the replica's rows but not its Raft log.
 *
 * No quorum is available to say which entries are committed, so the entries are applied directly, as if they were
 * committed. One batch then deletes the log and writes the new group's Raft state. After a crash, the database is
 * therefore either the old replica's or the new group's. */
#include "store/refound.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/num.h"
#include "mesh/base/rand.h"
#include "mesh/os/log.h"
#include "mesh/wire/wire.h"
#include "store.pb-c.h"
#include "store/apply/fsm.h"
#include "store/apply/model/fsm_state.h"
#include "store/apply/model/metrics.h"
#include "store/apply/retention/trusted_time.h"
#include "store/consensus/consensus_log.h"
#include "store/kv/key.h"
#include "store/kv/row.h"
#include "store/replica/group.h"

/* The value of TYPE_COMMAND in store/consensus/consensus_log.c. Log entries of other types have nothing to apply. */
#define ENTRY_COMMAND 1

mesh_err store_refound_inspect(store_kv *kv, store_raft_summary *summary, char *why, size_t why_size)
{
    mesh_buf value = { 0 };
    mesh_arena *arena = mesh_arena_new();
    const Store__AppliedRow *row;
    store_key key;
    store_key_applied(&key);
    mesh_err err = store_row_get(kv, &key, &store__applied_row__descriptor, arena, &value, &row);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        snprintf(why, why_size, "the applied index cannot be read");
    } else {
        err = store_consensus_inspect(kv, row != NULL ? row->index : 0, summary, why, why_size);
    }
    mesh_arena_destroy(&arena);
    mesh_buf_fini(&value);
    return err;
}

static void no_answer(void *arg, size_t at, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)arg;
    (void)at;
    (void)msg;
    (void)answer;
}

/* Applies the remaining Raft log entries. Waits until each entry's rows are durable, so that the write queue stays
 * small. */
static mesh_err apply(store_fsm *fsm, const store_raft_summary *summary, bool cut, store_refounded *n, char *why,
                      size_t why_size)
{
    mesh_buf row = { 0 };
    mesh_err err = MESH_OK;
    for (uint64_t index = fsm->applied + 1; index <= summary->last && err == MESH_OK; index++) {
        consensus_entry entry;
        err = consensus_log_read(fsm->kv, index, &row, &entry);
        if (err == MESH_OK && entry.type == ENTRY_COMMAND) {
            bool proven = index <= summary->proven;
            n->proven += proven;
            n->unproven += !proven;
            if (proven || !cut) {
                err = store_fsm_apply(fsm, index, entry.term, entry.payload, no_answer, NULL);
                err = err == MESH_OK ? store_kv_wait(fsm->kv, fsm->ticket) : err;
            }
        }
        if (err != MESH_OK) {
            snprintf(why, why_size, "entry %" PRIu64 " of the log, up to %" PRIu64 ", cannot be applied: %s", index,
                     summary->last, mesh_err_name(err));
            err = err == MESH_NOT_FOUND ? MESH_CORRUPT : err;
        }
    }
    mesh_buf_fini(&row);
    return err;
}

/* Writes the state of the new Raft group in one batch. The group starts from the highest term that the old replica
 * knew. This matters if a replica of the old group returns. The new leader must inform that replica that it is no
 * longer a member, and a replica ignores a leader whose term is lower than its own. */
static mesh_err put_group(const mesh_conf *conf, const char *node, const store_raft_summary *summary,
                          store_refound_repair *repair, store_fsm *fsm)
{
    char address[STORE_GROUP_ADDRESS];
    uint64_t index = mesh_max(fsm->applied, STORE_FOUND_INDEX_MIN);
    store_consensus_conf founder = { .raft_id = mesh_rand_seed() | 1, .cluster = mesh_conf_str(conf, "cluster.name") };
    founder.address = store_group_address(node, founder.raft_id, address);
    store_kv_batch *batch = store_kv_batch_new();
    mesh_err err = repair != NULL ? repair(fsm->kv, batch, &index) : MESH_OK;
    Store__AppliedRow applied = STORE__APPLIED_ROW__INIT;
    mesh_buf value = { 0 };
    store_key key;
    applied.index = index;
    applied.term = summary->term;
    applied.last_id = fsm->last_id;
    applied.level = fsm->level;
    applied.retention_clock_ms = fsm->retention_clock.ms;
    applied.untrusted_since_ms = fsm->retention_clock.untrusted_since_ms;
    Store__TrustedTime trusted_time = fsm->trusted_time;
    store_trusted_time_save(&trusted_time, &applied);
    store_key_applied(&key);
    mesh_wire_pack(&applied, &value);
    store_kv_batch_put(batch, store_key_slice(&key), mesh_buf_slice(&value));
    consensus_log_clear(fsm->kv, batch);
    consensus_ahead_put(batch, false);
    store_consensus_found_put(&founder, index, summary->term, batch);
    err = err == MESH_OK ? store_kv_wait(fsm->kv, store_kv_write(fsm->kv, batch, true)) : err;
    mesh_buf_fini(&value);
    store_kv_batch_destroy(&batch);
    return err;
}

mesh_err store_refound(const mesh_conf *conf, mesh_peer self, const store_raft_summary *summary, bool cut,
                       store_refound_repair *repair, store_kv *kv, store_refounded *n, char *why, size_t why_size)
{
    const mesh_node_conf *node = mesh_conf_node(conf, self);
    mesh_stats *stats = store_metrics_new();
    store_fsm *fsm = NULL;
    *n = (store_refounded){ 0 };
    mesh_err err = store_fsm_new(conf, node->shard, kv, stats, &fsm, why, why_size);
    err = err == MESH_OK ? apply(fsm, summary, cut, n, why, why_size) : err;
    if (err == MESH_OK) {
        n->index = fsm->applied;
        err = put_group(conf, node->name, summary, repair, fsm);
        if (err != MESH_OK) {
            snprintf(why, why_size, "the new group cannot be written: %s", mesh_err_name(err));
        }
    }
    if (fsm != NULL) {
        store_fsm_destroy(&fsm);
    }
    mesh_stats_destroy(&stats);
    return err;
}

/* Returns true if the database belongs to this cluster and its replica is the only voter of its Raft group. If the log
 * is damaged, the Raft configuration may be lost. The replica then counts as the only voter, because this function is
 * called only for a shard with one store in the config file. */
static bool is_own(const mesh_conf *conf, store_kv *kv, const store_raft_summary *summary)
{
    char why[256], *cluster = NULL;
    consensus_hard hard;
    bool own = consensus_hard_get(kv, &hard, &cluster, why, sizeof why) == MESH_OK &&
               strcmp(cluster, mesh_conf_str(conf, "cluster.name")) == 0;
    free(cluster);
    return own && summary->last > 0 && (summary->alone || summary->voters == 0);
}

mesh_err store_refound_damaged_log(const mesh_conf *conf, mesh_peer self, const char *path, store_kv_options options)
{
    char why[1024];
    store_kv_log_damage damage = { 0 };
    store_raft_summary summary;
    store_refounded n;
    store_kv *kv = NULL;
    options.log_damage = &damage;
    mesh_err err = store_kv_open(path, &options, &kv, why, sizeof why);
    err = err == MESH_OK && (!damage.found || damage.at_end) ? MESH_CORRUPT : err;
    err = err == MESH_OK ? store_refound_inspect(kv, &summary, why, sizeof why) : err;
    err = err == MESH_OK && !is_own(conf, kv, &summary) ? MESH_CORRUPT : err;
    err = err == MESH_OK ? store_refound(conf, self, &summary, false, NULL, kv, &n, why, sizeof why) : err;
    store_kv_close(&kv);
    if (err == MESH_OK) {
        mesh_log(MESH_WARN, "log_replaced", "path=%s reason=%s next=%s", path, damage.why,
                 "the store no longer needed this part of its log and continues with a new one; check the disk");
    }
    return err == MESH_OK || err == MESH_NO_SPACE ? err : MESH_CORRUPT;
}

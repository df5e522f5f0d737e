/* Disaster recovery support: turns existing data into a new single-voter group (restore and salvage), and reads the
 * Raft state of a stopped replica (salvage). */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "mesh/base/num.h"
#include "store/consensus/consensus_priv.h"

void store_consensus_found_put(const store_consensus_conf *conf, uint64_t index, uint64_t term, store_kv_batch *batch)
{
    assert(index > 0 && term > 0);
    store_replica self = { conf->raft_id, conf->address };
    store_consensus_conf alone = *conf;
    alone.group = &self;
    alone.n_group = 1;
    struct raft_buffer buf = consensus_conf_first(&alone);
    consensus_hard hard = { .term = term + STORE_RECOVERY_TERMS, .raft_id = conf->raft_id };
    consensus_snapshot snapshot = { .index = index, .term = term, .conf_index = index };
    mesh_buf_put(&snapshot.conf, buf.base, buf.len);
    raft_free(buf.base);
    consensus_hard_put(batch, &hard, conf->cluster);
    consensus_snapshot_put(batch, &snapshot);
    mesh_buf_fini(&snapshot.conf);
}

/* Deletes the applied entries of a log that begins at entry 1, as if a snapshot had been taken. Only whole files
 * can be deleted, so the other entries first move to a new one. */
static mesh_err cut_applied(store_kv *kv, consensus_log *log, uint64_t applied, store_kv_batch *batch)
{
    store_kv_log_next_file(kv);
    mesh_err err = consensus_log_repeat(kv, log, applied + 1, batch);
    err = err == MESH_OK ? store_kv_wait(kv, store_kv_write(kv, batch, true)) : err;
    if (err != MESH_OK) {
        return err;
    }
    consensus_snapshot snapshot = { .index = applied, .term = consensus_log_term(log, applied), .conf_index = applied };
    while (!consensus_log_is_change(log, snapshot.conf_index)) {
        snapshot.conf_index--;
    }
    mesh_slice conf = consensus_log_change(log, snapshot.conf_index);
    mesh_buf_put(&snapshot.conf, conf.data, conf.size);
    consensus_snapshot_put(batch, &snapshot);
    consensus_log_cut_head(log, (consensus_cut){ .first = applied + 1 }, batch);
    mesh_buf_fini(&snapshot.conf);
    return store_kv_wait(kv, store_kv_write(kv, batch, true));
}

static mesh_err append_alone(store_kv *kv, const store_raft_summary *summary, const char *cluster, consensus_log *log,
                             store_kv_batch *batch)
{
    store_replica self = { summary->raft_id, summary->address };
    store_consensus_conf alone = { .raft_id = self.raft_id, .group = &self, .n_group = 1 };
    consensus_hard hard = { .term = summary->term + STORE_RECOVERY_TERMS, .raft_id = self.raft_id };
    consensus_hard_put(batch, &hard, cluster);
    mesh_err err =
        store_kv_log_begun(kv) ? store_kv_wait(kv, store_kv_write(kv, batch, true)) : store_kv_log_begin(kv, batch);
    if (err != MESH_OK) {
        return err;
    }
    struct raft_buffer buf = consensus_conf_first(&alone);
    consensus_log_append(log, batch, hard.term, RAFT_CHANGE, (mesh_slice){ buf.base, buf.len });
    raft_free(buf.base);
    return store_kv_wait(kv, store_kv_write(kv, batch, true));
}

mesh_err store_consensus_detach(store_kv *kv, const store_raft_summary *summary, char *why, size_t why_size)
{
    consensus_log log;
    consensus_snapshot snapshot = { 0 };
    consensus_hard hard;
    char *cluster = NULL;
    store_kv_batch *batch = store_kv_batch_new();
    consensus_log_init(&log, STORE_LOG_TRAIL);
    mesh_err err = consensus_hard_get(kv, &hard, &cluster, why, why_size);
    err = err == MESH_OK ? consensus_log_load(kv, 0, &log, &snapshot, why, why_size) : err;
    if (err == MESH_OK && (summary->applied > log.last || summary->address[0] == '\0')) {
        snprintf(why, why_size, "this replica was still joining its group; use `parley store salvage`");
        err = MESH_CONFLICT;
    }
    err = err == MESH_OK ? append_alone(kv, summary, cluster, &log, batch) : err;
    if (err == MESH_OK && log.first == 1 && summary->applied >= STORE_FOUND_INDEX_MIN) {
        err = cut_applied(kv, &log, summary->applied, batch);
    }
    store_kv_batch_destroy(&batch);
    consensus_log_fini(&log);
    mesh_buf_fini(&snapshot.conf);
    free(cluster);
    return err;
}

/* ---- inspecting a stopped replica ---- */

static void read_members(const consensus_log *log, const consensus_snapshot *snapshot, store_raft_summary *summary)
{
    struct raft_configuration c;
    if (!consensus_conf_decode(consensus_log_last_change(log, snapshot), &c)) {
        return;
    }
    bool votes = false;
    for (unsigned i = 0; i < c.n; i++) {
        bool self = c.servers[i].id == summary->raft_id;
        summary->voters += c.servers[i].role == RAFT_VOTER;
        votes = votes || (self && c.servers[i].role == RAFT_VOTER);
        if (self) {
            snprintf(summary->address, sizeof summary->address, "%s", c.servers[i].address);
        }
    }
    summary->alone = votes && summary->voters == 1;
    raft_configuration_close(&c);
}

/* Returns the highest index that the log alone proves to be committed, or 0. A leader appends a configuration only
 * after the previous one is committed, so the second-to-last configuration is committed. If the log has fewer than two,
 * only entry 1 is certain, provided it is still in the log. Entry 1 is the initial configuration, which is identical on
 * all replicas. */
static uint64_t proven_by_log(const consensus_log *log)
{
    const consensus_notes *changes = &log->changes;
    return changes->n > 1 ? changes->items[changes->n - 2].index : log->first == 1 && log->last > 0 ? 1 : 0;
}

static mesh_err read_log(store_kv *kv, uint64_t applied, store_raft_summary *summary, char *why, size_t why_size)
{
    consensus_log log;
    consensus_snapshot snapshot = { 0 };
    consensus_log_init(&log, STORE_LOG_TRAIL);
    mesh_err err = consensus_log_load(kv, applied, &log, &snapshot, why, why_size);
    /* Check only the lower bound of the applied index. The index may exceed the end of the log after a snapshot install
     * or after a damaged log tail was truncated. That is safe, because only committed entries are applied. */
    if (err == MESH_OK && applied < snapshot.index) {
        snprintf(why, why_size, "applied index %llu is inconsistent with log %llu..%llu and snapshot %llu",
                 (unsigned long long)applied, (unsigned long long)log.first, (unsigned long long)log.last,
                 (unsigned long long)snapshot.index);
        err = MESH_CORRUPT;
    }
    if (err == MESH_OK) {
        uint64_t proven = proven_by_log(&log);
        read_members(&log, &snapshot, summary);
        summary->last = mesh_max(applied, log.last);
        summary->proven = summary->alone ? summary->last : mesh_max(applied, proven);
    }
    consensus_log_fini(&log);
    mesh_buf_fini(&snapshot.conf);
    return err;
}

mesh_err store_consensus_inspect(store_kv *kv, uint64_t applied, store_raft_summary *summary, char *why,
                                 size_t why_size)
{
    consensus_hard hard = { 0 };
    char *cluster = NULL;
    *summary = (store_raft_summary){ .applied = applied };
    mesh_err err = consensus_hard_get(kv, &hard, &cluster, why, why_size);
    free(cluster);
    if (err == MESH_NOT_FOUND) {
        snprintf(why, why_size, "no hard state: this is not a store's database, or all its data is lost");
        return MESH_CORRUPT;
    }
    summary->raft_id = hard.raft_id;
    summary->term = hard.term;
    return err == MESH_OK ? read_log(kv, applied, summary, why, why_size) : err;
}

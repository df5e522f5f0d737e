/* Loads or creates this replica's Raft log and starts the Raft core on it. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "store/consensus/consensus_priv.h"

#define INSTALL_TIMES 2 /* election timeouts before the leader repeats a snapshot offer */

static mesh_err write_hard(store_consensus *cons, const consensus_hard *hard)
{
    consensus_hard_put(cons->batch, hard, cons->cluster);
    return store_kv_wait(cons->kv, store_kv_write(cons->kv, cons->batch, true));
}

/* Initializes the log files and writes the hard state (term, vote and Raft ID). The hard state also records the storage
 * format version, which must match the files, so both writes form one atomic step. */
static mesh_err begin_log(store_consensus *cons, const consensus_hard *hard)
{
    consensus_hard_put(cons->batch, hard, cons->cluster);
    return store_kv_log_begin(cons->kv, cons->batch);
}

/* Initializes a new database. Entry 1 is the group's initial configuration and is byte-identical on all replicas. A
 * replica that joins an existing group starts with an empty log. */
static mesh_err bootstrap(store_consensus *cons, const store_consensus_conf *conf, const consensus_hard *hard)
{
    if (conf->n_group > 0) {
        struct raft_buffer buf = consensus_conf_first(conf);
        consensus_log_append(&cons->log, cons->batch, 1, RAFT_CHANGE, (mesh_slice){ buf.base, buf.len });
        raft_free(buf.base);
    }
    return begin_log(cons, hard);
}

/* Builds the entries for libraft's start event. Each has its term and type, but only configuration entries have a
 * payload. Free the result with free_entries. */
static struct raft_entry *start_entries(store_consensus *cons)
{
    uint64_t n = cons->log.last + 1 - cons->log.first;
    struct raft_entry *entries = n > 0 ? raft_calloc(n, sizeof *entries) : NULL;
    for (uint64_t i = 0; i < n; i++) {
        uint64_t index = cons->log.first + i;
        entries[i].term = consensus_log_term(&cons->log, index);
        entries[i].type = RAFT_COMMAND;
        if (consensus_log_is_change(&cons->log, index)) {
            mesh_slice payload = consensus_log_change(&cons->log, index);
            entries[i].type = RAFT_CHANGE;
            entries[i].buf.base = raft_malloc(payload.size);
            entries[i].buf.len = payload.size;
            memcpy(entries[i].buf.base, payload.data, payload.size);
            entries[i].batch = entries[i].buf.base;
        }
    }
    return entries;
}

static void free_entries(struct raft_entry *entries, uint64_t n)
{
    for (uint64_t i = 0; i < n; i++) {
        raft_free(entries[i].batch);
    }
    raft_free(entries);
}

static mesh_err start(store_consensus *cons, const consensus_hard *hard, mesh_time now)
{
    struct raft_snapshot_metadata metadata = { 0 };
    struct raft_event event = { .type = RAFT_START };
    event.start.term = hard->term;
    event.start.voted_for = hard->voted_for;
    if (cons->snapshot.index > 0) {
        metadata.index = cons->snapshot.index;
        metadata.term = cons->snapshot.term;
        metadata.configuration_index = cons->snapshot.conf_index;
        if (!consensus_conf_decode(mesh_buf_slice(&cons->snapshot.conf), &metadata.configuration)) {
            return MESH_CORRUPT;
        }
        event.start.metadata = &metadata;
    }
    uint64_t n = cons->log.last + 1 - cons->log.first;
    event.start.start_index = cons->log.first;
    event.start.entries = start_entries(cons);
    event.start.n_entries = (unsigned)n;
    /* Delivery of committed entries resumes after the snapshot index. Without a snapshot it resumes after entry 1,
     * the initial configuration, which counts as committed because all members start with it. */
    cons->passed = cons->snapshot.index > 0 ? cons->snapshot.index : cons->log.last > 0 ? 1 : 0;
    mesh_err err = consensus_step(cons, &event, now);
    free_entries(event.start.entries, n);
    return err;
}

/* Checks the Raft state of an existing database. Returns a description of the problem, or NULL if it is consistent. */
static const char *check_loaded(const store_consensus *cons, const consensus_hard *hard, uint64_t applied)
{
    bool has_log = cons->log.last >= cons->log.first || cons->snapshot.index > 0;
    /* Only a replica that has just joined its group has no log. If this replica has voted or applied entries, it
     * must have had a log and lost it. */
    if (!has_log && (hard->voted_for != 0 || applied > 0)) {
        return "the log is missing";
    }
    if (consensus_log_last_term(&cons->log, &cons->snapshot) > hard->term) {
        return "the log has a later term than the hard state";
    }
    if (store_consensus_confirmed(cons, hard->raft_id) > cons->log.last) {
        return "the log ends before this replica's confirmed index";
    }
    for (size_t i = 0; i < cons->log.changes.n; i++) {
        if (!consensus_conf_check(mesh_buf_slice(&cons->log.changes.items[i].bytes))) {
            return "the log contains an invalid configuration";
        }
    }
    return NULL;
}

static mesh_err check_applied(store_consensus *cons, uint64_t applied, char *why, size_t why_size)
{
    mesh_err err = consensus_ahead_get(cons->kv, &cons->ahead);
    if (err == MESH_OK && ((applied > cons->log.last && !cons->ahead) || applied < cons->snapshot.index)) {
        snprintf(why, why_size, "applied index %llu is inconsistent with log %llu..%llu and snapshot %llu",
                 (unsigned long long)applied, (unsigned long long)cons->log.first, (unsigned long long)cons->log.last,
                 (unsigned long long)cons->snapshot.index);
        err = MESH_CORRUPT;
    }
    return err;
}

/* Returns true if this replica is the only voter in the last configuration. */
static bool is_sole_voter(const store_consensus *cons, uint64_t raft_id)
{
    struct raft_configuration c;
    if (!consensus_conf_decode(consensus_log_last_change(&cons->log, &cons->snapshot), &c)) {
        return false;
    }
    bool alone = false;
    unsigned voters = 0;
    for (unsigned i = 0; i < c.n; i++) {
        bool votes = c.servers[i].role == RAFT_VOTER;
        voters += votes;
        alone = alone || (votes && c.servers[i].id == raft_id);
    }
    raft_configuration_close(&c);
    return alone && voters == 1;
}

/* Starts a new term at startup if this replica is the only voter. libraft would let the replica lead again in its old
 * term, which is unsafe after a crash. Non-voters may hold entries of that term that never reached this disk. The
 * leader would then create different entries with the same index and term. */
static mesh_err next_term(store_consensus *cons, consensus_hard *hard)
{
    if (!is_sole_voter(cons, hard->raft_id)) {
        return MESH_OK;
    }
    hard->term++;
    hard->voted_for = hard->raft_id;
    return write_hard(cons, hard);
}

static mesh_err load_old(store_consensus *cons, consensus_hard *hard, uint64_t applied, char *why, size_t why_size)
{
    mesh_err err = consensus_log_load(cons->kv, 0, &cons->log, &cons->snapshot, why, why_size);
    if (err == MESH_OK && (err = consensus_confirmed_load(cons)) != MESH_OK) {
        snprintf(why, why_size, "the confirmed indexes cannot be read");
    }
    const char *wrong = err == MESH_OK ? check_loaded(cons, hard, applied) : NULL;
    if (wrong != NULL) {
        snprintf(why, why_size, "%s", wrong);
        err = MESH_CORRUPT;
    }
    err = err == MESH_OK ? check_applied(cons, applied, why, why_size) : err;
    /* Create the Raft log files if the database has none yet. That is the case if it comes from an older version, a
     * restore or a snapshot. */
    if (err == MESH_OK && !store_kv_log_begun(cons->kv)) {
        err = begin_log(cons, hard);
        snprintf(why, why_size, "cannot write: %s", mesh_err_name(err));
    }
    return err == MESH_OK ? next_term(cons, hard) : err;
}

static mesh_err load_new(store_consensus *cons, const store_consensus_conf *conf, consensus_hard *hard, char *why,
                         size_t why_size)
{
    if (!consensus_log_is_empty(cons->kv)) {
        snprintf(why, why_size, "the log exists, but the hard state is missing");
        return MESH_CORRUPT;
    }
    *hard = (consensus_hard){ 1, 0, conf->raft_id };
    mesh_err err = bootstrap(cons, conf, hard);
    if (err != MESH_OK) {
        snprintf(why, why_size, "cannot write: %s", mesh_err_name(err));
    }
    return err;
}

/* Loads the log and the snapshot metadata, or creates a new replica if the database is empty. */
static mesh_err load(store_consensus *cons, const store_consensus_conf *conf, uint64_t applied, consensus_hard *hard,
                     char *why, size_t why_size)
{
    char *cluster = NULL;
    mesh_err err = consensus_hard_get(cons->kv, hard, &cluster, why, why_size);
    if (err == MESH_NOT_FOUND) {
        err = load_new(cons, conf, hard, why, why_size);
    } else if (err == MESH_OK && strcmp(cluster, conf->cluster) != 0) {
        snprintf(why, why_size, "the data belongs to cluster %s", cluster);
        err = MESH_CONFLICT;
    } else if (err == MESH_OK) {
        err = load_old(cons, hard, applied, why, why_size);
    }
    free(cluster);
    return err;
}

static void init_core(store_consensus *cons, const store_consensus_conf *conf, uint64_t raft_id)
{
    int rc = raft_init(&cons->raft, NULL, NULL, raft_id, conf->address);
    assert(rc == 0);
    mesh_ms election_ms = conf->election_ms > 0 ? conf->election_ms : STORE_ELECTION_MS;
    raft_seed(&cons->raft, (unsigned)conf->seed);
    cons->election_ms = (unsigned)election_ms;
    raft_set_election_timeout(&cons->raft, cons->election_ms);
    raft_set_heartbeat_timeout(&cons->raft, (unsigned)cons->heartbeat_ms);
    /* Set a short timeout for snapshot offers. After offering a snapshot to a replica, the leader ignores that replica
     * until it reports the installation or the timeout expires. A replica that restarts without the offered snapshot
     * therefore has to wait for the timeout. Repeating an offer is cheap, because an offer contains only the snapshot's
     * metadata. */
    raft_set_install_snapshot_timeout(&cons->raft, (unsigned)(INSTALL_TIMES * election_ms));
    raft_set_max_inflight_entries(&cons->raft, STORE_APPEND_ENTRIES);
    raft_set_pre_vote(&cons->raft, true);
    cons->raft.tracer = NULL;
}

mesh_err store_consensus_open(const store_consensus_conf *conf, store_kv *kv, uint64_t applied, mesh_time now,
                              store_committed *committed, void *arg, store_consensus **cons_p, char *why,
                              size_t why_size)
{
    assert(conf->raft_id != 0);
    store_consensus *cons = mesh_alloc(sizeof *cons);
    cons->kv = kv;
    cons->batch = store_kv_batch_new();
    cons->arena = mesh_arena_new();
    cons->cluster = mesh_strdup(conf->cluster);
    cons->shard = conf->shard;
    cons->committed = committed;
    cons->send = conf->send;
    cons->is_ready = conf->is_ready;
    cons->arg = arg;
    cons->applied = applied;
    cons->heartbeat_ms = conf->heartbeat_ms > 0 ? conf->heartbeat_ms : STORE_HEARTBEAT_MS;
    consensus_log_init(&cons->log, conf->trail > 0 ? conf->trail : STORE_LOG_TRAIL);
    consensus_hard hard;
    mesh_err err = load(cons, conf, applied, &hard, why, why_size);
    if (err == MESH_OK) {
        init_core(cons, conf, hard.raft_id);
        err = start(cons, &hard, now);
        if (err != MESH_OK) {
            snprintf(why, why_size, "Raft cannot start from this log: %s", mesh_err_name(err));
        }
    }
    if (err != MESH_OK) {
        store_consensus_close(&cons);
        return err;
    }
    *cons_p = cons;
    consensus_deliver(cons, SIZE_MAX);
    cons->delivered = 0;
    return MESH_OK;
}

uint64_t store_consensus_stored_id(store_kv *kv)
{
    consensus_hard hard = { 0 };
    char *cluster = NULL;
    char why[256];
    mesh_err err = consensus_hard_get(kv, &hard, &cluster, why, sizeof why);
    free(cluster);
    return err == MESH_NOT_FOUND && consensus_log_is_empty(kv) ? 0 : hard.raft_id != 0 ? hard.raft_id : 1;
}

void store_consensus_close(store_consensus **cons_p)
{
    store_consensus *cons = *cons_p;
    if (cons == NULL) {
        return;
    }
    if (cons->raft.address != NULL) {
        raft_close(&cons->raft, NULL);
    }
    consensus_own_drop_all(cons);
    while (cons->flights != NULL) {
        consensus_flight *f = cons->flights;
        cons->flights = f->next;
        free(f);
    }
    consensus_log_fini(&cons->log);
    consensus_cache_fini(&cons->cache);
    mesh_buf_fini(&cons->snapshot.conf);
    mesh_buf_fini(&cons->wanted.conf);
    mesh_arena_destroy(&cons->arena);
    store_kv_batch_destroy(&cons->batch);
    free(cons->wanted_from);
    free(cons->cluster);
    free(cons);
    *cons_p = NULL;
}

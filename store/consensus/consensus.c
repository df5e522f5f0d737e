/* Drives the Raft core (libraft's raft_step): submits new entries, reports completed disk writes, compacts the log
 * and exposes the replica's status. store/core/core.c calls this module in every turn.
 *
 * This module stops passing events to libraft in two cases. After a database error, stopping ensures that an entry
 * that is not durable never commits here. While this replica waits for a snapshot, events are of no use, because
 * libraft would neither vote nor append until the snapshot is installed. */
#include "store/consensus/consensus.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "store/consensus/consensus_priv.h"

/* The log is compacted once the removable part exceeds this many entries, or `trail` bytes (see
 * store_consensus_conf). */
#define TRIM_ENTRIES 4096
#define TRIM_AT_ONCE 16384 /* maximum entries deleted per write, because other writes must wait */

/* ---- running ---- */

static bool stopped(const store_consensus *cons)
{
    return consensus_failed(cons) || cons->needs_snapshot;
}

mesh_err store_consensus_submit(store_consensus *cons, mesh_slice payload, mesh_time now, uint64_t *index_p)
{
    if (payload.size > STORE_LOG_ENTRY_MAX) {
        return MESH_TOO_BIG;
    }
    if (stopped(cons) || !store_consensus_leader(cons)) {
        return MESH_STALE;
    }
    consensus_own *own = mesh_alloc(sizeof *own);
    own->term = raft_current_term(&cons->raft);
    own->size = payload.size;
    /* Allocate one extra byte so that an empty payload does not yield NULL, which libraft treats as "no batch". */
    own->payload = raft_malloc(payload.size + 1);
    assert(own->payload != NULL);
    memcpy(own->payload, payload.data, payload.size);
    struct raft_entry entry = { .term = own->term, .type = RAFT_COMMAND, .batch = own->payload };
    entry.buf = (struct raft_buffer){ own->payload, own->size };
    struct raft_event event = { .type = RAFT_SUBMIT };
    event.submit.entries = &entry;
    event.submit.n = 1;
    if (consensus_step(cons, &event, now) != MESH_OK) {
        raft_free(own->payload);
        free(own);
        return MESH_STALE;
    }
    own->index = raft_last_index(&cons->raft);
    consensus_own_add(cons, own);
    *index_p = own->index;
    return MESH_OK;
}

/* Reports the last durable log index to libraft. */
static void report_persisted(store_consensus *cons, mesh_time now)
{
    uint64_t logged = store_kv_logged(cons->kv);
    uint64_t last = 0;
    while (cons->flights != NULL && cons->flights->ticket <= logged) {
        consensus_flight *f = cons->flights;
        last = mesh_max(last, f->last);
        cons->flights = f->next;
        cons->flights_last = cons->flights != NULL ? cons->flights_last : NULL;
        free(f);
    }
    if (last > cons->raft.last_stored) {
        struct raft_event event = { .type = RAFT_PERSISTED_ENTRIES };
        event.persisted_entries.index = last;
        mesh_err err = consensus_step(cons, &event, now);
        assert(err == MESH_OK || consensus_failed(cons));
    }
}

/* Once a log compaction is durable, reports it to libraft, which then forgets the deleted entries. */
static void report_trimmed(store_consensus *cons, mesh_time now)
{
    if (cons->snapshot_ticket == 0 || cons->snapshot_ticket > store_kv_durable(cons->kv)) {
        return;
    }
    struct raft_event event = { .type = RAFT_SNAPSHOT };
    event.snapshot.metadata.index = cons->snapshot.index;
    event.snapshot.metadata.term = cons->snapshot.term;
    event.snapshot.metadata.configuration_index = cons->snapshot.conf_index;
    event.snapshot.trailing = (unsigned)(cons->snapshot.index + 1 - cons->log.first);
    bool ok = consensus_conf_decode(mesh_buf_slice(&cons->snapshot.conf), &event.snapshot.metadata.configuration);
    assert(ok);
    cons->snapshot_ticket = 0;
    mesh_err err = consensus_step(cons, &event, now);
    assert(err == MESH_OK || consensus_failed(cons));
}

/* Returns the time of libraft's next timeout event, which may be in the past.
 *
 * On a leader, the result is at least one heartbeat interval after the previous timeout. libraft derives a leader's
 * deadline from the member that has gone longest without a message. If libraft stops sending to a member, the deadline
 * stays in the past. Without the minimum interval, timeouts would then fire continuously, and libraft would treat slow
 * followers as unreachable. */
static mesh_ms due(const store_consensus *cons)
{
    bool leads = store_consensus_leader(cons);
    if (stopped(cons) || (leads && cons->raft.configuration.n == 1)) {
        return MESH_NEVER; /* a single member sends no heartbeats */
    }
    mesh_ms t = (mesh_ms)raft_timeout(&cons->raft);
    mesh_ms least = cons->last_timeout + cons->heartbeat_ms;
    return leads ? mesh_later(t, least) : t;
}

void store_consensus_step(store_consensus *cons, mesh_time now)
{
    if (!stopped(cons)) {
        report_persisted(cons, now);
    }
    if (!stopped(cons)) {
        report_trimmed(cons, now);
    }
    if (now.mono >= due(cons)) {
        struct raft_event event = { .type = RAFT_TIMEOUT };
        cons->last_timeout = now.mono;
        mesh_err err = consensus_step(cons, &event, now);
        assert(err == MESH_OK || consensus_failed(cons));
    }
    if (!stopped(cons)) {
        consensus_deliver(cons, STORE_DELIVER_MAX);
        cons->delivered = 0;
        consensus_confirmed_save(cons, now);
    }
}

mesh_ms store_consensus_deadline(const store_consensus *cons)
{
    if (!stopped(cons) && store_consensus_is_behind(cons) && !cons->is_delayed) {
        return cons->now;
    }
    mesh_ms save = stopped(cons) ? MESH_NEVER : consensus_confirmed_due(cons);
    return mesh_later(mesh_earlier(due(cons), save), cons->now + 1);
}

/* Returns true if the log can be compacted now. `applied` is a log index whose rows are durable. Only one compaction
 * runs at a time. */
static bool may_cut(const store_consensus *cons, uint64_t applied)
{
    return !stopped(cons) && cons->snapshot_ticket == 0 && applied > cons->snapshot.index && applied <= cons->passed &&
           applied >= cons->raft.configuration_committed_index;
}

/* Compacts the log: writes the snapshot metadata and deletes the entries before cut.first. report_trimmed notifies
 * libraft once the write is durable. */
static void cut_log(store_consensus *cons, consensus_cut cut, uint64_t applied)
{
    struct raft_buffer buf;
    int rc = raft_configuration_encode(&cons->raft.configuration_committed, &buf);
    assert(rc == 0);
    cons->snapshot.index = applied;
    cons->snapshot.term = consensus_log_term(&cons->log, applied);
    cons->snapshot.conf_index = cons->raft.configuration_committed_index;
    mesh_buf_clear(&cons->snapshot.conf);
    mesh_buf_put(&cons->snapshot.conf, buf.base, buf.len);
    raft_free(buf.base);
    consensus_snapshot_put(cons->batch, &cons->snapshot);
    consensus_log_cut_head(&cons->log, cut, cons->batch);
    cons->snapshot_ticket = store_kv_write(cons->kv, cons->batch, true);
}

/* Returns a snapshot index that leaves room for n more log compactions: `applied`, but at least n entries before the
 * end of the log.
 *
 * Each compaction uses up an index, because libraft requires a higher snapshot index every time. An idle log gains no
 * new indexes, but must still be compacted to purge deleted text. */
static uint64_t spare(const store_consensus *cons, uint64_t n, uint64_t applied)
{
    return mesh_min(applied, cons->log.last - mesh_min(n, cons->log.last));
}

void store_consensus_trim(store_consensus *cons, uint64_t applied, mesh_time now)
{
    (void)now;
    /* Leave room for two more compactions, which store_consensus_cut may need to purge deleted text while the log is
     * idle. libraft requires a higher snapshot index for each compaction, so this one must stay two entries before the
     * end of the log. */
    applied = spare(cons, 2, applied);
    if (!may_cut(cons, applied)) {
        return;
    }
    consensus_cut cut = consensus_log_plan_cut(&cons->log, applied);
    if (cut.entries <= TRIM_ENTRIES && cut.bytes <= cons->log.trail) {
        return;
    }
    if (cut.entries > TRIM_AT_ONCE) {
        cut.first = cons->log.first + TRIM_AT_ONCE;
    }
    cut_log(cons, cut, applied);
}

uint64_t store_consensus_rewrite_last(store_consensus *cons, uint64_t above)
{
    uint64_t last = cons->log.last;
    if (stopped(cons) || last <= above || last <= cons->snapshot.index || last < cons->log.first ||
        consensus_log_repeat(cons->kv, &cons->log, last, cons->batch) != MESH_OK) {
        return 0;
    }
    store_kv_log_next_file(cons->kv);
    (void)store_kv_write(cons->kv, cons->batch, true);
    return last;
}

bool store_consensus_cut(store_consensus *cons, uint64_t first, uint64_t applied)
{
    if (first <= cons->log.first) {
        return true;
    }
    /* The entries after `first` can also contain deleted text, so another compaction may be needed before the log
     * grows. libraft requires a higher snapshot index each time, so leave the last index unused.
     *
     * If the last entry is a membership change, the snapshot must include it, so `applied` is used unchanged. The
     * next compaction then has to wait for a new entry, which the leader appends (store/core/purge.c). */
    uint64_t spared = first < cons->log.last ? spare(cons, 1, applied) : applied;
    applied = may_cut(cons, spared) ? spared : applied;
    if (first > applied || !may_cut(cons, applied)) {
        return false;
    }
    cut_log(cons, (consensus_cut){ .first = first }, applied);
    return true;
}

/* ---- status ---- */

uint64_t store_consensus_first(const store_consensus *cons)
{
    return cons->log.first;
}

uint64_t store_consensus_min_catch_up_index(const store_consensus *cons)
{
    return cons->snapshot.index + 1 == cons->log.first ? cons->snapshot.index : cons->log.first;
}

uint64_t store_consensus_log_bytes(const store_consensus *cons, uint64_t index)
{
    return consensus_log_bytes_after(&cons->log, index);
}

uint64_t store_consensus_log_written(const store_consensus *cons)
{
    return cons->log.bytes;
}

bool store_consensus_log_is_long(const store_consensus *cons, uint64_t index)
{
    return consensus_log_bytes_after(&cons->log, index) > cons->log.trail;
}

bool store_consensus_follows(const store_consensus *cons)
{
    return cons->follows || store_consensus_leader(cons);
}

store_role store_consensus_role(const store_consensus *cons)
{
    if (cons->needs_snapshot) {
        return STORE_NEEDS_SNAPSHOT;
    }
    enum raft_state state = raft_state(consensus_core(cons));
    return state == RAFT_LEADER ? STORE_LEADER : state == RAFT_CANDIDATE ? STORE_CANDIDATE : STORE_FOLLOWER;
}

bool store_consensus_leader(const store_consensus *cons)
{
    return store_consensus_role(cons) == STORE_LEADER;
}

bool store_consensus_ready(const store_consensus *cons)
{
    return store_consensus_leader(cons) && cons->passed >= cons->ready_at;
}

uint64_t store_consensus_leadership(const store_consensus *cons)
{
    return cons->leadership;
}

const char *store_consensus_leader_address(const store_consensus *cons)
{
    raft_id id = 0;
    const char *address = NULL;
    raft_leader(consensus_core(cons), &id, &address);
    return id != 0 && address != NULL ? address : "";
}

uint64_t store_consensus_id(const store_consensus *cons)
{
    return cons->raft.id;
}

unsigned store_consensus_uncommitted(const store_consensus *cons)
{
    return (unsigned)(raft_last_index(consensus_core(cons)) - raft_commit_index(&cons->raft));
}

uint64_t store_consensus_term(const store_consensus *cons)
{
    return raft_current_term(&cons->raft);
}

uint64_t store_consensus_last_index(const store_consensus *cons)
{
    return raft_last_index(consensus_core(cons));
}

uint64_t store_consensus_last_term(const store_consensus *cons)
{
    return consensus_term_of(cons, store_consensus_last_index(cons));
}

uint64_t store_consensus_commit(const store_consensus *cons)
{
    return raft_commit_index(&cons->raft);
}

uint64_t store_consensus_stored(const store_consensus *cons)
{
    return cons->raft.last_stored;
}

unsigned store_consensus_failed_elections(const store_consensus *cons)
{
    return cons->failed_elections;
}

bool store_consensus_is_handed_over(const store_consensus *cons)
{
    return cons->offered_term == store_consensus_term(cons);
}

uint64_t store_consensus_done(const store_consensus *cons)
{
    return mesh_max(cons->applied, cons->passed);
}

/* Passes one event to libraft, executes the resulting update, and delivers committed entries to the state machine.
 *
 * An update is executed in this order:
 *   1. The term and vote are written and synced (blocking).
 *   2. Log entries are queued for a synced write. `flights` records the write's ticket and last index.
 *   3. Messages are sent.
 *   4. A snapshot to install is recorded.
 *
 * consensus_deliver then delivers committed entries, using two cursors:
 *   - `passed` is the last committed entry processed. It also moves over entries that are already applied, because
 *     libraft must be notified of every committed configuration, or the membership could never change again.
 *   - `applied` is the last entry applied to the rows. It is ahead of `passed` after a restart or a snapshot install.
 *
 * Locally submitted payloads wait in `own` until they are delivered. All others are read from the cache or the log. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "store/consensus/consensus_priv.h"

static bool asks(const store_consensus *cons, unsigned flags)
{
    return (cons->update.flags & flags) != 0;
}

static mesh_err save_hard(store_consensus *cons)
{
    consensus_hard hard = { raft_current_term(&cons->raft), raft_voted_for(&cons->raft), cons->raft.id };
    consensus_hard_put(cons->batch, &hard, cons->cluster);
    return store_kv_wait(cons->kv, store_kv_write(cons->kv, cons->batch, true));
}

/* Writes the update's entries to the log, replacing any existing entries from that index onward. */
static void save_entries(store_consensus *cons)
{
    uint64_t index = cons->update.entries.index;
    /* Cache the entries only if the group has other members to replicate them to. */
    bool keep = cons->raft.configuration.n > 1;
    consensus_log_cut_tail(&cons->log, index, cons->batch);
    consensus_cache_cut(&cons->cache, index);
    for (unsigned i = 0; i < cons->update.entries.n; i++) {
        const struct raft_entry *e = &cons->update.entries.batch[i];
        mesh_slice payload = { e->buf.base, e->buf.len };
        consensus_log_append(&cons->log, cons->batch, e->term, (uint8_t)e->type, payload);
        if (keep) {
            consensus_cache_put(&cons->cache, index + i, e->term, (uint8_t)e->type, payload);
        }
    }
    /* Earlier disk writes that are still in progress may contain entries that were just replaced. Lower the last index
     * recorded for each such write, so that its completion does not mark the new entries as durable. */
    for (consensus_flight *f = cons->flights; f != NULL; f = f->next) {
        f->last = mesh_min(f->last, index - 1);
    }
    consensus_flight *f = mesh_alloc(sizeof *f);
    f->ticket = store_kv_write(cons->kv, cons->batch, true);
    f->last = index + cons->update.entries.n - 1;
    *(cons->flights_last != NULL ? &cons->flights_last->next : &cons->flights) = f;
    cons->flights_last = f;
}

/* Records whether the event made this replica gain or lose leadership. */
static void note_role(store_consensus *cons)
{
    bool leads = raft_state(&cons->raft) == RAFT_LEADER;
    if (leads == cons->led) {
        return;
    }
    cons->led = leads;
    cons->leadership++;
    cons->caught_up = 0;
    cons->ready_at = raft_last_index(&cons->raft);
    consensus_own_drop_all(cons);
}

/* ---- the election timeout ---- */

static void advance_apply_period(store_consensus *cons)
{
    const mesh_ms period = STORE_APPLY_MEMORY_MS / 2;
    if (cons->now >= cons->apply_period_end) {
        cons->earlier_slowest_apply = cons->now < cons->apply_period_end + period ? cons->slowest_apply : 0;
        cons->slowest_apply = 0;
        cons->apply_period_end = cons->now + period;
    }
}

static void update_election_timeout(store_consensus *cons)
{
    const mesh_ms slowest = mesh_later(cons->slowest_apply, cons->earlier_slowest_apply);
    /* Whole multiples change rarely. That matters, because each change draws a new random timeout. */
    const uint64_t for_applying = 1 + (uint64_t)slowest * STORE_APPLY_MARGIN / cons->election_ms;
    const uint64_t for_syncing = 1u << mesh_min(cons->failed_elections, STORE_ELECTION_DOUBLINGS);
    const uint64_t factor = mesh_max(mesh_min(for_applying, STORE_APPLY_TIMEOUTS), for_syncing);
    /* Rivals usually have the same factor. If one doubles it after a split vote, their ranges do not overlap. */
    const bool yields = cons->yielded_term == raft_current_term(&cons->raft) && cons->yielded_term > cons->won_term;
    const uint64_t ms = cons->election_ms * mesh_min(yields ? 2 * factor : factor, 1u << STORE_ELECTION_DOUBLINGS);
    if (ms != cons->raft.election_timeout && !cons->needs_snapshot) {
        raft_set_election_timeout(&cons->raft, (unsigned)ms);
    }
}

void store_consensus_note_apply(store_consensus *cons, mesh_ms took)
{
    cons->slowest_apply = mesh_later(cons->slowest_apply, took);
    update_election_timeout(cons);
}

/* Counts the terms without a winner, and not timeouts. Pre-vote keeps the term of an isolated replica constant, so its
 * timeout stays short. Seeing a leader is not enough for a reset, because a slow voter can still depose that leader. */
static void count_failed_elections(store_consensus *cons, uint64_t term_before)
{
    const uint64_t term = raft_current_term(&cons->raft);
    if (term != term_before && term_before > cons->won_term) {
        cons->failed_elections++;
    }
    if (term != cons->won_term && (term_before == 0 || store_consensus_leader_address(cons)[0] != '\0')) {
        cons->won_term = term;
    }
    if (cons->failed_elections > 0 && !cons->needs_snapshot &&
        consensus_term_of(cons, raft_commit_index(&cons->raft)) == term) {
        cons->failed_elections = 0;
    }
}

/* ---- events ---- */

static mesh_err execute_update(store_consensus *cons)
{
    if (asks(cons, RAFT_UPDATE_CURRENT_TERM | RAFT_UPDATE_VOTED_FOR)) {
        mesh_err err = save_hard(cons);
        if (err != MESH_OK) {
            return err;
        }
    }
    if (asks(cons, RAFT_UPDATE_ENTRIES)) {
        save_entries(cons);
    }
    if (asks(cons, RAFT_UPDATE_MESSAGES)) {
        consensus_send_messages(cons);
    }
    return MESH_OK;
}

mesh_err consensus_step(store_consensus *cons, struct raft_event *event, mesh_time now)
{
    assert(!cons->needs_snapshot); /* libraft must receive no events during a snapshot install */
    cons->now = mesh_later(cons->now, now.mono);
    event->time = (raft_time)cons->now;
    cons->update = (struct raft_update){ 0 };
    const uint64_t term_before = raft_current_term(&cons->raft);
    int rc = raft_step(&cons->raft, event, &cons->update);
    /* Execute the update even if libraft rejected the event, because the event may still have raised the term. */
    mesh_err err = execute_update(cons);
    if (asks(cons, RAFT_UPDATE_ENTRIES) && cons->update.entries.batch == &cons->raft.barrier) {
        /* Free the no-op entry (barrier) that libraft allocated itself. Any other entry is freed by the code that
         * passed it to libraft. */
        raft_free(cons->raft.barrier.batch);
    }
    note_role(cons);
    if (asks(cons, RAFT_UPDATE_SNAPSHOT)) {
        consensus_record_snapshot_offer(cons, &cons->update.snapshot.metadata);
    }
    count_failed_elections(cons, term_before);
    advance_apply_period(cons);
    update_election_timeout(cons);
    return err != MESH_OK ? err : rc == 0 ? MESH_OK : MESH_STALE;
}

/* ---- entries ---- */

uint64_t consensus_term_of(const store_consensus *cons, uint64_t index)
{
    if (index >= cons->log.first && index <= cons->log.last) {
        return consensus_log_term(&cons->log, index);
    }
    return index > 0 && index == cons->snapshot.index ? cons->snapshot.term : 0;
}

mesh_err consensus_entry_get(store_consensus *cons, uint64_t index, mesh_buf *row, consensus_entry *entry)
{
    if (consensus_cache_get(&cons->cache, index, entry)) {
        return MESH_OK;
    }
    return consensus_log_read(cons->kv, index, row, entry);
}

mesh_err store_consensus_next_command(store_consensus *cons, uint64_t after, mesh_buf *row, store_command *command)
{
    if (after < cons->log.first - 1) {
        return MESH_NOT_FOUND;
    }
    for (uint64_t index = after; index < mesh_min(cons->passed, cons->log.last); index++) {
        consensus_entry entry;
        mesh_buf_clear(row);
        mesh_err err = consensus_entry_get(cons, index + 1, row, &entry);
        if (err != MESH_OK) {
            return err;
        }
        if (entry.type == RAFT_COMMAND) {
            *command = (store_command){ index + 1, entry.term, entry.payload };
            return MESH_OK;
        }
    }
    return MESH_AGAIN;
}

mesh_slice store_consensus_peek(store_consensus *cons, uint64_t index, mesh_buf *row)
{
    consensus_entry entry;
    mesh_buf_clear(row);
    if (index < cons->log.first || index > cons->log.last || consensus_entry_get(cons, index, row, &entry) != MESH_OK) {
        return (mesh_slice){ 0 };
    }
    return entry.type == RAFT_COMMAND ? entry.payload : (mesh_slice){ 0 };
}

/* ---- locally submitted entries ---- */

void consensus_own_add(store_consensus *cons, consensus_own *own)
{
    *(cons->own_last != NULL ? &cons->own_last->next : &cons->own) = own;
    cons->own_last = own;
}

static consensus_own *own_take_first(store_consensus *cons)
{
    consensus_own *own = cons->own;
    cons->own = own->next;
    cons->own_last = cons->own != NULL ? cons->own_last : NULL;
    return own;
}

static void own_free(consensus_own *own)
{
    raft_free(own->payload);
    free(own);
}

void consensus_own_drop_all(store_consensus *cons)
{
    while (cons->own != NULL) {
        own_free(own_take_first(cons));
    }
}

/* ---- committed entries ---- */

/* Notifies libraft that the configuration entry at index is committed. */
static void feed_configuration(store_consensus *cons, uint64_t index, mesh_slice payload)
{
    if (index <= cons->raft.configuration_committed_index) {
        return;
    }
    struct raft_event event = { .type = RAFT_CONFIGURATION };
    event.configuration.index = index;
    /* libraft takes ownership of the decoded configuration */
    bool ok = consensus_conf_decode(payload, &event.configuration.conf);
    assert(ok);
    mesh_err err = consensus_step(cons, &event, (mesh_time){ cons->now, 0 });
    assert(err == MESH_OK || consensus_failed(cons));
}

/* Delivers the entry at index to the state machine. Returns false if the entry cannot be read; the kv is then in its
 * failed state. */
static bool deliver_one(store_consensus *cons, uint64_t index)
{
    while (cons->own != NULL && cons->own->index < index) {
        own_free(own_take_first(cons));
    }
    if (cons->own != NULL && cons->own->index == index) {
        /* Remove the entry from the list before the callback runs, because the callback may submit new entries. */
        consensus_own *own = own_take_first(cons);
        cons->applied = index;
        cons->delivered += own->size;
        cons->committed(cons->arg, index, own->term, (mesh_slice){ own->payload, own->size }, true);
        own_free(own);
        return true;
    }
    mesh_buf row = { 0 };
    consensus_entry entry;
    bool ok = consensus_entry_get(cons, index, &row, &entry) == MESH_OK;
    /* Copy an entry that came from the cache, because the callback may change the cache. */
    if (ok && row.size == 0) {
        mesh_buf_put(&row, entry.payload.data, entry.payload.size);
        entry.payload = mesh_buf_slice(&row);
    }
    if (ok && entry.type == RAFT_CHANGE) {
        feed_configuration(cons, index, entry.payload);
    }
    if (ok && index > cons->applied) {
        cons->applied = index;
        if (entry.type == RAFT_COMMAND) {
            cons->delivered += entry.payload.size;
            cons->committed(cons->arg, index, entry.term, entry.payload, false);
        }
    }
    mesh_buf_fini(&row);
    return ok;
}

/* Called when the log catches up with the applied index after a snapshot install. Clears the flag that allowed the
 * applied index to exceed the last log index. */
static void no_longer_ahead(store_consensus *cons)
{
    cons->ahead = false;
    consensus_ahead_put(cons->batch, false);
    (void)store_kv_write(cons->kv, cons->batch, false);
}

bool store_consensus_is_ahead(const store_consensus *cons)
{
    return cons->ahead;
}

bool store_consensus_is_behind(const store_consensus *cons)
{
    return cons->passed < raft_commit_index(&cons->raft) && !cons->needs_snapshot;
}

static bool must_wait(const store_consensus *cons, uint64_t index)
{
    bool is_foreign = cons->own == NULL || cons->own->index > index;
    return cons->is_ready != NULL && is_foreign && index > cons->applied && !cons->is_ready(cons->arg, index);
}

void consensus_deliver(store_consensus *cons, size_t most)
{
    if (cons->delivering) {
        /* This is a nested call: the `committed` callback has submitted an entry. The outer call delivers it. */
        return;
    }
    cons->delivering = true;
    while (store_consensus_is_behind(cons) && cons->delivered < most && !consensus_failed(cons)) {
        uint64_t index = cons->passed + 1;
        cons->is_delayed = most != SIZE_MAX && must_wait(cons, index);
        if (cons->is_delayed) {
            break;
        }
        /* Skip entries that are already applied. Configuration entries are never skipped, because libraft needs
         * them. */
        if ((index > cons->applied || consensus_log_is_change(&cons->log, index)) && !deliver_one(cons, index)) {
            break;
        }
        cons->passed = index;
        if (cons->ahead && index >= cons->applied) {
            no_longer_ahead(cons);
        }
    }
    cons->delivering = false;
}

/* Validates messages from other replicas and passes them to libraft.
 *
 * libraft trusts its peers: it asserts on invalid messages and on some that are merely late. Every message is
 * therefore validated here first, and some cases are adjusted:
 *
 *   - Entries known to be committed are not passed again. An AppendEntries that starts below the commit index is
 *     changed to start at the commit index.
 *   - A follower's rejection of an AppendEntries is dropped if the follower has since acknowledged the rejected index.
 *   - libraft supports only one uncommitted configuration entry. Before it receives the next one, it is notified that
 *     the previous one is committed.
 *   - This replica votes even if its own log says that it is not a voter, because its log may be outdated.
 *   - A deposed leader gets its response from this file, because libraft's response would have an unset field.
 *   - An InstallSnapshot is rejected while a log compaction is being written. */
#include <string.h>

#include "mesh/base/num.h"
#include "store/consensus/consensus_priv.h"

#define TERM_MAX (1ull << 48) /* upper bound for received terms: never reached in practice, and safe from overflow */
#define INDEX_MAX (1ull << 56)
#define RESULT_VERSION 2 /* The message format versions that libraft 0.22.1 writes into its own messages. */
#define VOTE_VERSION 2

/* ---- stateless validation ---- */

static bool is_from_leader(const Mesh__Raft *msg)
{
    return msg->kind == MESH__RAFT_KIND__RAFT_APPEND || msg->kind == MESH__RAFT_KIND__RAFT_INSTALL;
}

static bool well_formed_entries(const Mesh__Raft *msg)
{
    uint64_t term = msg->index_term;
    if (msg->n_entries > STORE_APPEND_ENTRIES) {
        return false;
    }
    for (size_t i = 0; i < msg->n_entries; i++) {
        const Mesh__RaftEntry *e = msg->entries[i];
        bool change = e->type == RAFT_CHANGE;
        bool first = msg->index + i == 0;
        mesh_slice payload = { e->payload.data, e->payload.len };
        if (e->term == 0 || e->term < term || e->term > msg->term || e->payload.len > STORE_LOG_ENTRY_MAX ||
            e->type < RAFT_COMMAND || e->type > RAFT_CHANGE || (change && (i > 0 || !consensus_conf_check(payload))) ||
            (first && (!change || e->term != 1))) {
            return false;
        }
        term = e->term;
    }
    return true;
}

static bool well_formed_kind(const Mesh__Raft *msg)
{
    mesh_slice conf = { msg->conf.data, msg->conf.len };
    switch (msg->kind) {
    case MESH__RAFT_KIND__RAFT_VOTE:
    case MESH__RAFT_KIND__RAFT_ELECT_NOW:
        return msg->index > 0;
    case MESH__RAFT_KIND__RAFT_VOTED:
        return msg->index == 0;
    case MESH__RAFT_KIND__RAFT_APPEND:
        return well_formed_entries(msg);
    case MESH__RAFT_KIND__RAFT_APPENDED:
        return msg->rejected == 0 || msg->index < msg->rejected;
    case MESH__RAFT_KIND__RAFT_INSTALL:
        return msg->index > 0 && msg->conf_index > 0 && msg->conf_index <= msg->index && consensus_conf_check(conf);
    default:
        return false;
    }
}

static bool well_formed(const Mesh__Raft *msg)
{
    bool has_term = msg->kind != MESH__RAFT_KIND__RAFT_APPENDED && msg->index > 0;
    return msg->from != 0 && msg->from != msg->to && msg->term > 0 && msg->term <= TERM_MAX &&
           msg->index <= INDEX_MAX && msg->commit <= INDEX_MAX && msg->rejected <= INDEX_MAX &&
           (msg->index_term > 0) == has_term && msg->index_term <= msg->term && msg->from_address[0] != 0 &&
           strlen(msg->from_address) < STORE_ADDRESS_SIZE &&
           (msg->kind == MESH__RAFT_KIND__RAFT_APPEND || msg->n_entries == 0) && well_formed_kind(msg);
}

/* ---- validation against this replica's state ---- */

/* Validates the sender of a Raft message. A member must send from its configured address. An unknown sender may be a
 * new member, added by entries that this replica has not received yet. Its requests as a leader or candidate are
 * therefore accepted. Its responses are rejected, because this replica never sent it a request. */
static mesh_err check_sender(const store_consensus *cons, const Mesh__Raft *msg)
{
    const struct raft_server *member = consensus_member(cons, msg->from);
    if (member != NULL) {
        return strcmp(member->address, msg->from_address) == 0 ? MESH_OK : MESH_MALFORMED;
    }
    return is_from_leader(msg) || msg->kind == MESH__RAFT_KIND__RAFT_VOTE ? MESH_OK : MESH_STALE;
}

static mesh_err check_voted(const store_consensus *cons, const Mesh__Raft *msg)
{
    if (raft_state(consensus_core(cons)) != RAFT_CANDIDATE) {
        return MESH_STALE;
    }
    /* Reject a vote that is granted for a term that this replica cannot have requested. A candidate requests votes
     * for its current term and pre-votes for the next one. */
    return msg->granted && msg->term > raft_current_term(&cons->raft) + 1 ? MESH_MALFORMED : MESH_OK;
}

static mesh_err check_appended(const store_consensus *cons, const Mesh__Raft *msg)
{
    if (!store_consensus_leader(cons) || msg->term < raft_current_term(&cons->raft)) {
        return MESH_STALE;
    }
    return msg->rejected > 0 && msg->term == raft_current_term(&cons->raft) &&
                   msg->rejected <= store_consensus_match(cons, msg->from)
               ? MESH_STALE
               : MESH_OK;
}

/* Returns true if the entry at index is committed here with a term other than `term`. This can happen only if a replica
 * has a corrupt disk or a bug. */
static bool contradicts(const store_consensus *cons, uint64_t index, uint64_t term)
{
    uint64_t known = index <= raft_commit_index(&cons->raft) ? consensus_term_of(cons, index) : 0;
    return known != 0 && known != term;
}

static mesh_err check_from_leader(const store_consensus *cons, const Mesh__Raft *msg)
{
    if (msg->term == raft_current_term(&cons->raft) && store_consensus_leader(cons)) {
        return MESH_MALFORMED; /* two leaders in the same term */
    }
    if (msg->term < raft_current_term(&cons->raft)) {
        return MESH_OK; /* the sender leads an earlier term; reject_deposed_leader responds to it */
    }
    if (msg->index > 0 && contradicts(cons, msg->index, msg->index_term)) {
        return MESH_MALFORMED;
    }
    for (size_t i = 0; i < msg->n_entries; i++) {
        if (contradicts(cons, msg->index + 1 + i, msg->entries[i]->term)) {
            return MESH_MALFORMED;
        }
    }
    bool trimming = cons->snapshot_ticket != 0 && msg->kind == MESH__RAFT_KIND__RAFT_INSTALL;
    return trimming ? MESH_STALE : MESH_OK;
}

static mesh_err check(const store_consensus *cons, const Mesh__Raft *msg)
{
    if (msg->shard != cons->shard || msg->to != cons->raft.id || cons->needs_snapshot) {
        return MESH_STALE;
    }
    if (!well_formed(msg)) {
        return MESH_MALFORMED;
    }
    mesh_err err = check_sender(cons, msg);
    if (err != MESH_OK) {
        return err;
    }
    switch (msg->kind) {
    case MESH__RAFT_KIND__RAFT_VOTED:
        return check_voted(cons, msg);
    case MESH__RAFT_KIND__RAFT_APPENDED:
        return check_appended(cons, msg);
    case MESH__RAFT_KIND__RAFT_APPEND:
    case MESH__RAFT_KIND__RAFT_INSTALL:
        return check_from_leader(cons, msg);
    default:
        return MESH_OK;
    }
}

/* ---- passing messages to libraft ---- */

static mesh_err feed(store_consensus *cons, const Mesh__Raft *msg, struct raft_message *m, mesh_time now)
{
    struct raft_event event = { .type = RAFT_RECEIVE };
    m->server_id = msg->from;
    m->server_address = msg->from_address;
    event.receive.message = m;
    return consensus_step(cons, &event, now);
}

/* Copies msg's entries, except for the first `skip`, into libraft's format. Returns the single allocation that holds
 * all their payloads. */
static void *copy_entries(const Mesh__Raft *msg, size_t skip, struct raft_entry entries[STORE_APPEND_ENTRIES])
{
    size_t bytes = 0;
    for (size_t i = skip; i < msg->n_entries; i++) {
        bytes += msg->entries[i]->payload.len;
    }
    uint8_t *batch = raft_malloc(bytes + 1);
    uint8_t *at = batch;
    for (size_t i = skip; i < msg->n_entries; i++) {
        const Mesh__RaftEntry *e = msg->entries[i];
        if (e->payload.len > 0) {
            memcpy(at, e->payload.data, e->payload.len);
        }
        entries[i - skip] = (struct raft_entry){
            .term = e->term, .type = (enum raft_entry_type)e->type, .buf = { at, e->payload.len }, .batch = batch
        };
        at += e->payload.len;
    }
    return batch;
}

/* Returns msg as an empty AppendEntries whose previous log index is `from`. */
static struct raft_message append_from(const store_consensus *cons, const Mesh__Raft *msg, uint64_t from)
{
    struct raft_message m = { .type = RAFT_APPEND_ENTRIES };
    m.append_entries.term = msg->term;
    m.append_entries.prev_log_index = from;
    m.append_entries.prev_log_term = from == msg->index ? msg->index_term : consensus_term_of(cons, from);
    m.append_entries.leader_commit = msg->commit;
    return m;
}

static mesh_err feed_entries(store_consensus *cons, const Mesh__Raft *msg, uint64_t from, mesh_time now)
{
    struct raft_entry entries[STORE_APPEND_ENTRIES];
    struct raft_message m = append_from(cons, msg, from);
    size_t skip = (size_t)(from - msg->index);
    void *batch = NULL;
    if (skip < msg->n_entries) {
        batch = copy_entries(msg, skip, entries);
        m.append_entries.entries = entries;
        m.append_entries.n_entries = (unsigned)(msg->n_entries - skip);
    }
    mesh_err err = feed(cons, msg, &m, now);
    if (batch != NULL && (cons->update.flags & (unsigned)(RAFT_UPDATE_ENTRIES)) != 0) {
        /* libraft accepted the entries and the log has copied them, so `batch` is no longer needed. When libraft
         * rejects the entries, it frees `batch` itself. */
        raft_free(batch);
    }
    return err;
}

/* Commits the pending configuration entry, if any, and reports it to libraft before the next configuration is appended.
 * This is safe, because a leader proposes a configuration only after the previous one is committed. Using the leader's
 * commit index is not enough: on a newly started leader, that index may still be below the pending entry. */
static mesh_err commit_pending_configuration(store_consensus *cons, const Mesh__Raft *msg, uint64_t from, mesh_time now)
{
    struct raft_message m = append_from(cons, msg, from);
    uint64_t pending = cons->raft.configuration_uncommitted_index;
    if (pending <= from && pending > m.append_entries.leader_commit) {
        m.append_entries.leader_commit = pending;
    }
    mesh_err err = feed(cons, msg, &m, now);
    consensus_deliver(cons, SIZE_MAX);
    return consensus_failed(cons) ? store_kv_error(cons->kv) : err;
}

static mesh_err on_append(store_consensus *cons, const Mesh__Raft *msg, mesh_time now)
{
    uint64_t commit = raft_commit_index(&cons->raft);
    uint64_t from = mesh_max(msg->index, commit);
    bool change = from == msg->index && msg->n_entries > 0 && msg->entries[0]->type == RAFT_CHANGE;
    if (change && from > 0) {
        mesh_err err = commit_pending_configuration(cons, msg, from, now);
        if (err != MESH_OK || consensus_term_of(cons, from) != msg->index_term) {
            /* libraft has just rejected an empty version of this AppendEntries, so it would reject the full message
             * too. */
            return err;
        }
    }
    mesh_err err = feed_entries(cons, msg, from, now);
    cons->follows = cons->follows || (err == MESH_OK && !cons->needs_snapshot && msg->commit > 0 &&
                                      raft_commit_index(&cons->raft) >= msg->commit);
    return err;
}

static mesh_err on_install(store_consensus *cons, const Mesh__Raft *msg, mesh_time now)
{
    struct raft_message m = { .type = RAFT_INSTALL_SNAPSHOT };
    struct raft_install_snapshot *i = &m.install_snapshot;
    i->term = msg->term;
    i->last_index = msg->index;
    i->last_term = msg->index_term;
    i->conf_index = msg->conf_index;
    /* libraft takes ownership of the decoded configuration */
    bool ok = consensus_conf_decode((mesh_slice){ msg->conf.data, msg->conf.len }, &i->conf);
    return ok ? feed(cons, msg, &m, now) : MESH_MALFORMED;
}

static mesh_err on_appended(store_consensus *cons, const Mesh__Raft *msg, mesh_time now)
{
    struct raft_message m = { .type = RAFT_APPEND_ENTRIES_RESULT };
    struct raft_append_entries_result *r = &m.append_entries_result;
    r->version = RESULT_VERSION;
    r->term = msg->term;
    r->rejected = msg->rejected;
    r->last_log_index = msg->index;
    /* For a rejection, report at least the index that the follower has already acknowledged. The rejection may have
     * been delayed, and the follower may have acknowledged more entries since sending it. */
    if (msg->rejected > 0) {
        r->last_log_index = mesh_max(msg->index, store_consensus_match(cons, msg->from));
    }
    /* During a transfer, libraft tells the successor to start an election only once, at its first acknowledgement. The
     * successor ignores that while it has more entries to store, so let each acknowledgement repeat it. */
    cons->raft.leader_state.transferring = false;
    return feed(cons, msg, &m, now);
}

/* Orders two candidates by their logs, and then by their IDs, so that exactly one of them yields. */
static bool is_preferable(const store_consensus *cons, const Mesh__Raft *rival)
{
    const uint64_t last_term = consensus_term_of(cons, cons->log.last);
    if (rival->index_term != last_term) {
        return rival->index_term > last_term;
    }
    return rival->index != cons->log.last ? rival->index > cons->log.last : rival->from > cons->raft.id;
}

static mesh_err on_vote(store_consensus *cons, const Mesh__Raft *msg, mesh_time now)
{
    struct raft_message m = { .type = RAFT_REQUEST_VOTE };
    struct raft_request_vote *v = &m.request_vote;
    v->version = VOTE_VERSION;
    v->term = msg->term;
    v->candidate_id = msg->from;
    v->last_log_index = msg->index;
    v->last_log_term = msg->index_term;
    v->disrupt_leader = msg->disrupt;
    v->pre_vote = msg->pre_vote;
    const bool is_rival =
        !msg->pre_vote && msg->term == raft_current_term(&cons->raft) && cons->raft.voted_for == cons->raft.id;
    if (is_rival && is_preferable(cons, msg)) {
        cons->yielded_term = msg->term;
    }
    /* Treat this replica as a voter while it handles the vote request. A newly promoted voter may not have received the
     * configuration that promotes it. libraft would then refuse to vote and would follow a silent leader indefinitely,
     * which could leave the group without a majority. Voting is safe: the candidate knows who the voters are, and it
     * gets the vote only if its log is at least as up to date as this replica's. */
    struct raft_server *self = (struct raft_server *)(uintptr_t)consensus_member(cons, cons->raft.id);
    int role = self != NULL ? self->role : RAFT_VOTER;
    if (self != NULL) {
        self->role = RAFT_VOTER;
    }
    if (role != RAFT_VOTER && now.mono - cons->leader_sent_at >= cons->raft.election_timeout) {
        /* The leader has been silent for an election timeout. On a non-voter, libraft keeps following a silent leader
         * and would refuse to vote. Setting disrupt_leader makes libraft consider the request anyway. */
        v->disrupt_leader = true;
    }
    mesh_err err = feed(cons, msg, &m, now);
    if (self != NULL) {
        self->role = role;
    }
    return err;
}

static mesh_err on_voted(store_consensus *cons, const Mesh__Raft *msg, mesh_time now)
{
    struct raft_message m = { .type = RAFT_REQUEST_VOTE_RESULT };
    struct raft_request_vote_result *r = &m.request_vote_result;
    r->version = RESULT_VERSION;
    r->term = msg->term;
    r->vote_granted = msg->granted;
    r->pre_vote = msg->pre_vote;
    return feed(cons, msg, &m, now);
}

static mesh_err on_elect_now(store_consensus *cons, const Mesh__Raft *msg, mesh_time now)
{
    struct raft_message m = { .type = RAFT_TIMEOUT_NOW };
    m.timeout_now.term = msg->term;
    m.timeout_now.last_log_index = msg->index;
    m.timeout_now.last_log_term = msg->index_term;
    cons->offered_term = msg->term + 1;
    return feed(cons, msg, &m, now);
}

/* Sends the current term to a deposed leader so that it steps down. */
static mesh_err reject_deposed_leader(store_consensus *cons, const Mesh__Raft *msg)
{
    Mesh__Raft answer = MESH__RAFT__INIT;
    answer.shard = cons->shard;
    answer.from = cons->raft.id;
    answer.to = msg->from;
    answer.from_address = cons->raft.address;
    answer.kind = MESH__RAFT_KIND__RAFT_APPENDED;
    answer.term = raft_current_term(&cons->raft);
    if (cons->send != NULL) {
        cons->send(cons->arg, msg->from, msg->from_address, &answer);
    }
    return MESH_STALE;
}

static mesh_err take(store_consensus *cons, const Mesh__Raft *msg, mesh_time now)
{
    if (is_from_leader(msg) && msg->term < raft_current_term(&cons->raft)) {
        return reject_deposed_leader(cons, msg);
    }
    cons->leader_sent_at = is_from_leader(msg) ? now.mono : cons->leader_sent_at;
    switch (msg->kind) {
    case MESH__RAFT_KIND__RAFT_VOTE:
        return on_vote(cons, msg, now);
    case MESH__RAFT_KIND__RAFT_VOTED:
        return on_voted(cons, msg, now);
    case MESH__RAFT_KIND__RAFT_APPEND:
        return on_append(cons, msg, now);
    case MESH__RAFT_KIND__RAFT_APPENDED:
        return on_appended(cons, msg, now);
    case MESH__RAFT_KIND__RAFT_INSTALL:
        return on_install(cons, msg, now);
    default:
        return on_elect_now(cons, msg, now);
    }
}

mesh_err store_consensus_receive(store_consensus *cons, const Mesh__Raft *msg, mesh_time now)
{
    if (consensus_failed(cons)) {
        return store_kv_error(cons->kv);
    }
    mesh_err err = check(cons, msg);
    if (err == MESH_OK) {
        err = take(cons, msg, now);
        consensus_deliver(cons, STORE_DELIVER_MAX);
    }
    return err;
}

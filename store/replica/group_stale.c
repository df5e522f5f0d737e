/* Exchanges status with the other stores of the shard, detects stale replicas, and decides when voting is safe.
 * store/replica/group.h explains the design. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "mesh/base/num.h"
#include "mesh/os/log.h"
#include "store/replica/group_priv.h"

#define INDEX_MAX (1ull << 56) /* upper bound for a received log index; never reached in practice */
#define UNANSWERED_MAX 3

/* ---- sending ---- */

typedef struct status { /* a Replica message and the storage that it points to */
    Mesh__Replica replica;
    Mesh__Confirmed items[STORE_MEMBERS_MAX], *confirmed[STORE_MEMBERS_MAX];
    uint64_t boots[MESH_REPLICAS_MAX];
    Mesh__FindingCounts findings;
} status;

static void add_confirmed(const store_consensus *cons, status *s)
{
    store_confirmed list[STORE_MEMBERS_MAX];
    s->replica.n_confirmed = store_consensus_confirmed_all(cons, list);
    s->replica.confirmed = s->confirmed;
    for (size_t i = 0; i < s->replica.n_confirmed; i++) {
        mesh__confirmed__init(&s->items[i]);
        s->items[i].raft_id = list[i].raft_id;
        s->items[i].index = list[i].index;
        s->confirmed[i] = &s->items[i];
    }
}

static void describe(const store_group *group, const store_consensus *cons, status *s)
{
    Mesh__Replica *self = &s->replica;
    mesh__replica__init(self);
    self->shard = mesh_conf_node(group->conf, group->self)->shard;
    self->state = state_of(cons, group->lost);
    self->lost = group->lost;
    self->low_space = group->own.low_space;
    self->disk_stalled = group->own.disk_stalled;
    self->no_router = group->own.no_router;
    self->slow_reads = group->own.slow_reads;
    self->apply_lag_ms = (uint32_t)mesh_earlier(group->own.apply_lag_ms, UINT32_MAX);
    self->findings = store_rank_to_message(group->own.rank, &s->findings);
    self->applied = group->applied;
    self->bootstrap = group->bootstrap && cons == NULL;
    for (self->boots = s->boots; self->n_boots < group->n; self->n_boots++) {
        s->boots[self->n_boots] = group->replicas[self->n_boots].boot;
    }
    if (cons != NULL) {
        self->raft_id = store_consensus_id(cons);
        self->term = store_consensus_term(cons);
        self->last_index = store_consensus_last_index(cons);
        add_confirmed(cons, s);
    }
}

/* Returns the Raft ID of peer `at` if that peer is certainly a spare (a member without vote or log), and otherwise
 * 0. Only a leader without an uncommitted membership change can be certain. */
static uint64_t spare_of(const store_group *group, const store_consensus *cons, size_t at)
{
    store_replica_role list[STORE_MEMBERS_MAX];
    if (cons == NULL || !store_consensus_leader(cons) || store_consensus_changing(cons)) {
        return 0;
    }
    size_t n = members(cons, list);
    const store_replica_role *member = member_of(list, n, group->replicas[at].raft_id);
    return member != NULL && member->role == STORE_SPARE ? member->raft_id : 0;
}

void group_send_status(const store_group *group, const store_consensus *cons, size_t at, uint64_t stale, mesh_out *out)
{
    status s;
    describe(group, cons, &s);
    s.replica.stale_id = stale;
    s.replica.asks = !group->replicas[at].known || group->replicas[at].doubted;
    s.replica.no_vote = spare_of(group, cons, at);
    MESH_MSG(msg, REPLICA, replica, &s.replica);
    mesh_out_put(out, group->peers[at], &msg);
}

void store_group_ask_status(store_group *group, const store_consensus *cons, mesh_out *out)
{
    for (size_t i = 0; i < group->n; i++) {
        if (group->replicas[i].up) {
            group->replicas[i].doubted = true;
            group_send_status(group, cons, i, 0, out);
        }
    }
}

/* Returns true if this replica is the leader and some replica's confirmed index (see store_confirmed) has grown since
 * the leader last sent its status. */
static bool has_new_confirmations(const store_group *group, store_consensus *cons)
{
    if (cons == NULL || !store_consensus_leader(cons)) {
        return false;
    }
    store_consensus_update_confirmed(cons);
    return store_consensus_confirmed_version(cons) != group->sent_confirmed_version;
}

/* Returns true if this replica is still waiting for the first status of peer r on a new link, and the wait has not
 * timed out. */
static bool is_awaited(const store_group *group, const replica *r)
{
    return !r->known && group->ran_ms < r->up_at + STORE_GROUP_VOTE_WAIT_MS;
}

/* Sends this replica's status to some or all peers:
 * - to all of them, if `all` is set;
 * - to those for which `wants_status` is set;
 * - to those that have not sent their own status yet, if `due` is set.
 * Returns true if this replica is still waiting for any peer's status. */
static bool send_to_peers(store_group *group, const store_consensus *cons, bool all, bool due, mesh_out *out)
{
    bool awaits = false;
    for (size_t i = 0; i < group->n; i++) {
        replica *r = &group->replicas[i];
        if (!r->up) {
            continue;
        }
        r->up_at = r->up_at == 0 ? group->ran_ms : r->up_at;
        bool awaited = is_awaited(group, r);
        if (all || r->wants_status || (due && awaited)) {
            group_send_status(group, cons, i, 0, out);
            r->wants_status = r->doubted = false;
        }
        awaits = awaits || awaited;
    }
    return awaits;
}

/* Advances ran_ms, this process's running time. A replica waits for its peers' status before it votes, and ran_ms times
 * that wait. Each call adds at most STORE_GROUP_SEND_MS. If more time has passed since the last call, the process was
 * suspended or slow to start, and could not receive messages. */
static void count_time(store_group *group, mesh_time now)
{
    mesh_ms passed = group->ran_at > 0 ? now.mono - group->ran_at : 1;
    group->ran_ms += mesh_earlier(passed, STORE_GROUP_SEND_MS);
    group->ran_at = now.mono;
}

/* Returns true while the stores disagree on a process. They also do so for a moment after each restart. */
static bool review_duplicates(store_group *group, mesh_time now)
{
    bool any = false;
    for (size_t i = 0; i < group->n; i++) {
        replica *r = &group->replicas[i];
        any = any || is_duplicated(group, r);
        if (!is_duplicated(group, r) || r->agreed_at == 0) {
            r->agreed_at = group->ran_ms;
        } else if (group->ran_ms - r->agreed_at > STORE_GROUP_SILENT_MS) {
            r->agreed_at = MESH_NEVER;
            mesh_log(MESH_ERROR, "duplicate_node", "name=%s next=%s",
                     mesh_conf_node(group->conf, group->peers[i])->name,
                     "two processes use this name, so neither votes; stop one");
        }
    }
    for (size_t i = 0; i < group->n; i++) {
        replica *r = &group->replicas[i];
        r->doubted = any && now.mono >= group->next_send_at;
        r->unanswered += r->doubted ? 1 : 0;
        /* A store with a full disk keeps its links, but sends no status. Its last one may name a process that is gone.
         */
        for (size_t j = 0; j < group->n && r->unanswered > UNANSWERED_MAX; j++) {
            r->boots[j] = group->replicas[j].agreed_at == MESH_NEVER ? r->boots[j] : 0;
        }
    }
    return any;
}

static void log_silence(store_group *group, const store_consensus *cons, mesh_time now);

mesh_ms store_group_send(store_group *group, store_consensus *cons, mesh_time now, mesh_out *out)
{
    if (group->n == 1) {
        return MESH_NEVER;
    }
    count_time(group, now);
    if (group->lost && cons != NULL && store_group_votes(cons)) {
        group->lost = false; /* this replica is a voter again, so it has recovered its data */
    }
    Mesh__ReplicaState state = state_of(cons, group->lost);
    bool settled = !review_duplicates(group, now) && state == MESH__REPLICA_STATE__REPLICA_MEMBER &&
                   group->own.apply_lag_ms == 0 && group->sent_apply_lag_ms == 0;
    bool learnt = has_new_confirmations(group, cons), due = now.mono >= group->next_send_at;
    bool all = !group->sent || state != group->sent_state || (due && (learnt || !settled));
    bool awaits = send_to_peers(group, cons, all, due, out);
    if (all) {
        group->sent = true;
        group->sent_state = state;
        group->sent_apply_lag_ms = group->own.apply_lag_ms;
        group->sent_confirmed_version =
            learnt ? store_consensus_confirmed_version(cons) : group->sent_confirmed_version;
        learnt = false;
    }
    if (all || (due && awaits)) {
        group->next_send_at = now.mono + STORE_GROUP_SEND_MS;
    }
    log_silence(group, cons, now);
    mesh_ms next = settled && !awaits && !learnt ? MESH_NEVER : group->next_send_at;
    if (store_group_waits(group, cons)) {
        /* This replica may not vote until its peers' status arrives or the wait times out. Each call counts at most
         * STORE_GROUP_SEND_MS toward that timeout, so wake up at least that often. */
        next = mesh_earlier(next, now.mono + STORE_GROUP_SEND_MS);
    }
    return next;
}

/* ---- detecting stale replicas ---- */

bool group_confirmed_valid(const Mesh__Replica *msg)
{
    bool ok = msg->n_confirmed <= STORE_MEMBERS_MAX;
    for (size_t i = 0; ok && i < msg->n_confirmed; i++) {
        ok = msg->confirmed[i]->raft_id != 0 && msg->confirmed[i]->index <= INDEX_MAX;
    }
    return ok;
}

static void report_stale(const store_group *group, const store_consensus *cons, mesh_peer peer,
                         const Mesh__Replica *msg, mesh_out *out)
{
    mesh_log(MESH_ERROR, "stale_replica", "node=%s last_index=%" PRIu64 " confirmed=%" PRIu64,
             mesh_conf_node(group->conf, peer)->name, msg->last_index, store_consensus_match(cons, msg->raft_id));
    for (size_t i = 0; i < group->n; i++) {
        if (group->peers[i] == peer) {
            group_send_status(group, cons, i, msg->raft_id, out);
        }
    }
}

void store_group_check_peer(store_group *group, store_consensus *cons, mesh_peer peer, const Mesh__Replica *msg,
                            mesh_out *out)
{
    if (cons == NULL) {
        return;
    }
    for (size_t i = 0; i < msg->n_confirmed; i++) {
        store_consensus_learn(cons, msg->confirmed[i]->raft_id, msg->confirmed[i]->index);
    }
    bool by_leader = msg->term >= store_consensus_term(cons) && !store_consensus_leader(cons);
    group->no_vote = group->no_vote || (by_leader && msg->no_vote != 0 && msg->no_vote == store_consensus_id(cons));
    if (msg->raft_id == 0) {
        return;
    }
    if (store_consensus_leader(cons) && msg->term <= store_consensus_term(cons) &&
        msg->last_index < store_consensus_match(cons, msg->raft_id)) {
        report_stale(group, cons, peer, msg, out);
    } else if (msg->last_index < store_consensus_confirmed(cons, msg->raft_id)) {
        /* The peer has lost log entries that it once stored. Send it this replica's status, which says how far its log
         * used to reach. The peer then detects that its data is stale. */
        find(group, peer)->wants_status = true;
    }
}

bool store_group_is_stale(const store_consensus *cons, const Mesh__Replica *msg)
{
    return cons != NULL && (store_consensus_lost_entries(cons) ||
                            (msg->stale_id != 0 && msg->stale_id == store_consensus_id(cons) &&
                             msg->term >= store_consensus_term(cons) && !store_consensus_leader(cons)));
}

/* ---- voting ---- */

void store_group_started(store_group *group, const store_consensus *cons)
{
    group->vote_waits = store_consensus_voters(cons) > 1;
}

/* Returns true if the status of every other voter is known. */
static bool all_voters_known(const store_group *group, const store_consensus *cons)
{
    store_replica_role list[STORE_MEMBERS_MAX];
    char node[MESH_NODE_NAME_MAX + 1];
    size_t n = members(cons, list);
    for (size_t i = 0; i < n; i++) {
        mesh_peer peer = mesh_conf_find(group->conf, store_group_node(list[i].address, node));
        for (size_t j = 0; list[i].role == STORE_VOTER && j < group->n; j++) {
            if (group->peers[j] == peer && peer != group->self && !group->replicas[j].known) {
                return false;
            }
        }
    }
    return true;
}

bool store_group_waits(store_group *group, const store_consensus *cons)
{
    group->vote_waits = group->vote_waits && group->ran_ms < STORE_GROUP_VOTE_WAIT_MS && !all_voters_known(group, cons);
    return group->vote_waits;
}

static bool may_vote_with(store_group *group, const store_consensus *cons, mesh_peer peer)
{
    const replica *r = find(group, peer);
    bool known = r != NULL && (r->known || (r->up_at != 0 && !is_awaited(group, r)));
    return known && !store_group_waits(group, cons);
}

bool store_group_may_receive(store_group *group, const store_consensus *cons, mesh_peer from, const Mesh__Raft *msg)
{
    if (is_duplicated(group, find(group, from))) {
        return false;
    }
    switch (msg->kind) {
    case MESH__RAFT_KIND__RAFT_VOTE:
    case MESH__RAFT_KIND__RAFT_ELECT_NOW:
        return may_vote_with(group, cons, from);
    case MESH__RAFT_KIND__RAFT_APPEND:
    case MESH__RAFT_KIND__RAFT_INSTALL:
        /* Allow this replica to request votes again. A leader sends no entries or snapshots to a replica that was
         * removed from the group, so this replica must be an active member. */
        group->no_vote = false;
        return true;
    default:
        return true;
    }
}

bool store_group_may_send(store_group *group, const store_consensus *cons, mesh_peer to, const Mesh__Raft *msg)
{
    return msg->kind != MESH__RAFT_KIND__RAFT_VOTE || (!group->no_vote && may_vote_with(group, cons, to));
}

/* ---- warning about a replica that receives no data ---- */

static const char *name_of(const replica *r)
{
    static const char *const names[] = {
        [MESH__REPLICA_STATE__REPLICA_EMPTY] = "empty",   [MESH__REPLICA_STATE__REPLICA_JOINING] = "joining",
        [MESH__REPLICA_STATE__REPLICA_MEMBER] = "member", [MESH__REPLICA_STATE__REPLICA_FORMER] = "former",
        [MESH__REPLICA_STATE__REPLICA_LOST] = "lost",
    };
    return r->known ? names[r->state] : "not_heard";
}

/* Returns advice for the operator on why this replica receives no data. */
static const char *advice(const store_group *group)
{
    bool all_known = true, member = false;
    for (size_t i = 0; i < group->n; i++) {
        const replica *r = &group->replicas[i];
        all_known = all_known && (r->known || group->peers[i] == group->self);
        member = member || (r->known && r->state == MESH__REPLICA_STATE__REPLICA_MEMBER);
    }
    return member ? "no leader has added this replica: a majority of the members must be running and able to reach "
                    "each other"
           : !all_known ? "start the unreachable stores and check their links: they may have data"
                        : "no store has data, but one has seen a peer with data: restore a backup; if nothing was ever "
                          "stored, stop the stores of the shard, remove their directories and start them";
}

/* Returns true if this replica has no data or an empty log, and is not fetching a snapshot. */
static bool is_silent(const store_group *group, const store_consensus *cons)
{
    bool nothing =
        cons == NULL || (store_consensus_last_index(cons) == 0 && store_consensus_role(cons) != STORE_NEEDS_SNAPSHOT);
    /* If no replica has data, store/core/core.c already logs an error. */
    return nothing && !store_group_all_lost(group, cons) && !store_group_all_empty(group);
}

static void log_silence(store_group *group, const store_consensus *cons, mesh_time now)
{
    char stores[MESH_REPLICAS_MAX * (MESH_NODE_NAME_MAX + 16)] = "";
    if (!is_silent(group, cons)) {
        group->silent_since = 0;
        group->silence_logged = false;
        return;
    }
    group->silent_since = group->silent_since == 0 ? now.mono : group->silent_since;
    if (group->silence_logged || now.mono < group->silent_since + STORE_GROUP_SILENT_MS) {
        return;
    }
    for (size_t i = 0, used = 0; i < group->n; i++) {
        if (group->peers[i] != group->self) {
            used += (size_t)snprintf(stores + used, sizeof stores - used, "%s%s:%s", used > 0 ? "," : "",
                                     mesh_conf_node(group->conf, group->peers[i])->name, name_of(&group->replicas[i]));
        }
    }
    group->silence_logged = true;
    mesh_log(MESH_WARN, "nothing_to_begin_with", "shard=%u this=%s stores=%s next=%s",
             mesh_conf_node(group->conf, group->self)->shard,
             cons != NULL  ? "joining"
             : group->lost ? "lost"
                           : "empty",
             stores, advice(group));
}

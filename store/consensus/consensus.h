/* Raft consensus: this replica's membership in the Raft group of its shard.
 *
 *   submit(payload) -> the entry is queued for a synced write and sent to the other replicas
 *                   -> it is durable on a majority of the voters -> it is committed
 *                   -> every replica calls its owner's committed(index, payload)
 *
 * A group with one voter elects itself at startup and commits an entry once it is on the local disk. It runs the same
 * code as a group of three.
 *
 * The owner (the state machine) receives every committed entry above its applied index, in order, once per start. It
 * writes the resulting rows and the new applied index in one unsynced batch. A crash may lose that batch but not the
 * entry: the log was written first, so the entry is delivered again after the restart. The owner may receive an entry
 * before it is on the local disk, if other replicas form the majority.
 *
 * This module uses no sockets, clock or randomness. It sends messages through a callback and receives them through
 * store_consensus_receive. Messages may be lost, duplicated, delayed or reordered.
 *
 * If the leader has already compacted entries that a replica is missing, the replica needs a snapshot; see
 * store_consensus_needs_snapshot.
 *
 * Only store/consensus/ calls libraft (exactly version 0.22.1), through its pure core, raft_step. The term, vote, log
 * and snapshot metadata are rows in the same store_kv as the data. */
#ifndef STORE_CONSENSUS_H
#define STORE_CONSENSUS_H

#include "mesh.pb-c.h"
#include "mesh/base/clock.h"
#include "store/kv/kv.h"

/* Maximum number of uncommitted entries. At this limit, the leader collects further writes in its next batch. */
#define STORE_PIPELINE 4
#define STORE_ELECTION_MS 300 /* election timeout, randomized between one and two times this value */
/* An election takes two syncs in a row, first the candidate's and then a voter's. So that it also ends on slow disks,
 * the timeout doubles after each failed election, at most this often, until a term commits an entry. */
#define STORE_ELECTION_DOUBLINGS 4
/* A replica is silent while it applies an entry, which under overload can take longer than the election timeout. The
 * others apply the same entries, so each replica waits STORE_APPLY_MARGIN times as long as its own slowest entry of the
 * last STORE_APPLY_MEMORY_MS took, but at most STORE_APPLY_TIMEOUTS election timeouts. */
#define STORE_APPLY_MARGIN 10
#define STORE_APPLY_MEMORY_MS 10000
#define STORE_APPLY_TIMEOUTS 5
/* Limit on the bytes of committed entries that are applied per event loop turn. Applying blocks the event loop, so a
 * long turn has two costs. The other replicas may treat this replica as dead because it stays silent. Other nodes also
 * sit idle, because their responses are sent only at the end of the turn. */
#define STORE_DELIVER_MAX (8u * 1024)
#define STORE_HEARTBEAT_MS 50 /* heartbeat interval of the leader */
#define STORE_MEMBERS_MAX 16  /* maximum members of a group, including non-voters */
/* Each replica records how much of the log every replica has stored, to detect a rolled-back disk (store_confirmed).
 * This is the minimum interval between disk writes of that record. */
#define STORE_CONFIRMED_SAVE_MS 1000
#define STORE_ADDRESS_SIZE 256 /* buffer size for a replica's address, including the NUL */
/* Maximum payload size. A message with one such entry still fits in MESH_MSG_MAX. */
#define STORE_LOG_ENTRY_MAX (1020u * 1024)
#define STORE_APPEND_SOFT_MAX (256u * 1024) /* entry bytes per message; a larger entry is sent alone */
/* maximum entries per message, and maximum unacknowledged entries per replica */
#define STORE_APPEND_ENTRIES 64
#define STORE_APPEND_BURST (4u * 1024 * 1024) /* maximum entry bytes sent to one replica before it responds */

typedef struct store_consensus store_consensus;

typedef struct store_replica {
    uint64_t raft_id;    /* never 0; a replica that has lost its data gets a new ID */
    const char *address; /* unique in the group, see store_group_address */
} store_replica;

/* These values match libraft's role constants and are stored on disk. */
typedef enum store_member_role {
    STORE_STANDBY = 0, /* receives the log but does not vote */
    STORE_VOTER = 1,
    STORE_SPARE = 2 /* neither receives the log nor votes */
} store_member_role;

typedef struct store_replica_role {
    uint64_t raft_id;
    const char *address;
    store_member_role role;
} store_replica_role;

/* Sends msg to another replica. msg and to_address are valid only during the call. The callback may drop the message,
 * but must not block or call store_consensus_*. */
typedef void store_send(void *arg, uint64_t to, const char *to_address, const Mesh__Raft *msg);

/* Callback that passes a committed entry to the state machine. payload is valid only during the call. own is true if
 * this replica submitted the entry during its current leadership. The callback may call store_consensus_submit, but
 * no other function that modifies the store_consensus. */
typedef void store_committed(void *arg, uint64_t index, uint64_t term, mesh_slice payload, bool own);

/* Returns false to delay a committed entry that this replica has not submitted. The next store_consensus_step asks
 * again. Opening the log and changing the configuration deliver entries without asking. */
typedef bool store_is_ready(void *arg, uint64_t index);

typedef struct store_consensus_conf {
    uint64_t raft_id;    /* used only for a new database; an existing database keeps its stored Raft ID */
    const char *cluster; /* cluster name; a database of another cluster is rejected */
    const char *address; /* this replica's address in the configuration */
    uint64_t seed;       /* seeds the election jitter; must differ between replicas */
    uint64_t trail;      /* bytes of log retained for lagging replicas; 0 means 64 MiB */
    /* The initial members of the group, used for a new database. Every member gets the same list, in any order, and the
     * list includes raft_id. If n_group is 0, this replica joins an existing group: it starts with an empty log and
     * waits for a leader to add it. */
    const store_replica *group;
    size_t n_group;
    uint32_t shard;                    /* shard number, included in every Raft message */
    mesh_ms election_ms, heartbeat_ms; /* 0 selects STORE_ELECTION_MS and STORE_HEARTBEAT_MS */
    /* Callback that sends Raft messages. It receives the `arg` passed to store_consensus_open. NULL if there are no
     * other replicas. */
    store_send *send;
    store_is_ready *is_ready; /* receives the same `arg`; NULL if no entry is ever delayed */
} store_consensus_conf;

/* Loads the log from kv, or creates one if kv is empty, and starts Raft. `applied` is the last index that the state
 * machine has applied, or 0. Committed entries above that index are passed to `committed`, possibly before this
 * function returns. Errors: MESH_CORRUPT if the log has a gap or the rows are inconsistent; MESH_CONFLICT if the data
 * belongs to another cluster; MESH_UNSUPPORTED if the data has another format; kv's own error if kv has failed. */
mesh_err store_consensus_open(const store_consensus_conf *conf, store_kv *kv, uint64_t applied, mesh_time now,
                              store_committed *committed, void *arg, store_consensus **cons_p, char *why,
                              size_t why_size);
void store_consensus_close(store_consensus **cons_p);
/* Returns the Raft ID stored in the database. Returns 0 only if the database is empty, in which case
 * store_consensus_open would create a new replica. An unreadable ID yields a nonzero value, so that it is not
 * mistaken for an empty database. */
uint64_t store_consensus_stored_id(store_kv *kv);

/* ---- running ---- */

/* Appends an entry. payload is copied. Errors: MESH_STALE if this replica is not the leader or is transferring
 * leadership; MESH_TOO_BIG if payload exceeds STORE_LOG_ENTRY_MAX. */
MESH_MUST mesh_err store_consensus_submit(store_consensus *cons, mesh_slice payload, mesh_time now, uint64_t *index_p);
/* Processes a message from another replica. The caller must have verified that msg->from_address is the sender. May
 * call the `committed` callback. Errors: MESH_MALFORMED if no correct replica would send the message; MESH_STALE if the
 * message is outdated or addressed to another replica, or if this replica currently accepts no messages; kv's own error
 * if kv has failed. */
mesh_err store_consensus_receive(store_consensus *cons, const Mesh__Raft *msg, mesh_time now);
/* Processes completed disk writes and timeouts, and passes newly committed entries to the `committed` callback. Call
 * it when the database has completed a write, and at the time that store_consensus_deadline returns. */
void store_consensus_step(store_consensus *cons, mesh_time now);
mesh_ms store_consensus_deadline(const store_consensus *cons);
/* Reports how long an entry took to apply; see STORE_APPLY_MARGIN. The `committed` callback may call it. */
void store_consensus_note_apply(store_consensus *cons, mesh_ms took);
/* Compacts the log, but not beyond the index `applied`. All changes made by entries up to that index must already be on
 * disk. Keeps at least store_consensus_conf.trail bytes of log for lagging replicas. Call it often: it does nothing
 * until more than 4096 entries or more than `trail` bytes can be removed, and it removes at most 16384 entries per
 * call. */
void store_consensus_trim(store_consensus *cons, uint64_t applied, mesh_time now);

/* First of two steps that purge deleted text from the log (store/core/purge.h). Writes the last entry again at the
 * start of a new log file, and returns its index. The log can then begin in that file, so store_consensus_cut can
 * delete all earlier files. Returns 0 and changes nothing if that is not possible yet, for example if the last index is
 * not greater than both `above` and the snapshot index. */
uint64_t store_consensus_rewrite_last(store_consensus *cons, uint64_t above);
/* Second of two steps that purge deleted text from the log, after store_consensus_rewrite_last. Deletes all entries
 * before index `first`, even those that are normally kept for lagging replicas. All changes made by entries up to index
 * `applied` must already be on disk. Returns false if the log cannot be compacted yet, or not at this index. */
bool store_consensus_cut(store_consensus *cons, uint64_t first, uint64_t applied);

/* ---- status ---- */

typedef enum store_role { STORE_FOLLOWER, STORE_CANDIDATE, STORE_LEADER, STORE_NEEDS_SNAPSHOT } store_role;

store_role store_consensus_role(const store_consensus *cons);
bool store_consensus_leader(const store_consensus *cons); /* true if the role is STORE_LEADER */
/* Returns true if this replica is the leader and has passed all entries of earlier leaders to the state machine, so
 * that the rows are up to date. For tests. */
bool store_consensus_ready(const store_consensus *cons);
/* Returns a counter that increases whenever this replica gains or loses leadership. If the counter changes before a
 * submitted entry reaches the `committed` callback, the outcome is unknown: the entry may be lost or may commit
 * later. */
uint64_t store_consensus_leadership(const store_consensus *cons);
/* Returns the leader's address, which may be this replica's own, or "" if unknown. The string is valid until the next
 * call that takes a non-const `cons`. */
const char *store_consensus_leader_address(const store_consensus *cons);
uint64_t store_consensus_id(const store_consensus *cons); /* this replica's Raft ID */
unsigned store_consensus_voters(const store_consensus *cons);
/* Returns true if some committed entries have not been passed to the state machine yet. */
bool store_consensus_is_behind(const store_consensus *cons);
/* Returns the number of log entries that are not known to be committed. */
unsigned store_consensus_uncommitted(const store_consensus *cons);
uint64_t store_consensus_term(const store_consensus *cons);
uint64_t store_consensus_last_index(const store_consensus *cons);
uint64_t store_consensus_last_term(const store_consensus *cons); /* of the last log entry */
uint64_t store_consensus_commit(const store_consensus *cons);
uint64_t store_consensus_stored(const store_consensus *cons); /* index of the last entry on this replica's disk */
/* Returns how many terms have had no leader since the last commit, as far as this replica knows. */
unsigned store_consensus_failed_elections(const store_consensus *cons);
/* Returns true if the previous leader has asked this replica to lead the current term. */
bool store_consensus_is_handed_over(const store_consensus *cons);
uint64_t store_consensus_first(const store_consensus *cons); /* index of the first log entry */
/* Returns the index that another replica's log must reach for that replica to catch up from this log. A replica with a
 * shorter log needs a snapshot. */
uint64_t store_consensus_min_catch_up_index(const store_consensus *cons);
/* Returns the approximate size in bytes of the log entries after index. The error is at most
 * store_consensus_conf.trail / STORE_LOG_MARKS. */
uint64_t store_consensus_log_bytes(const store_consensus *cons, uint64_t index);
/* Returns the total size in bytes of the entries that were loaded or appended since store_consensus_open. */
uint64_t store_consensus_log_written(const store_consensus *cons);
/* Returns true if the log after `index` is larger than store_consensus_conf.trail, the amount kept for lagging
 * replicas. Compaction would then delete entries that a replica at `index` still needs, unless a replica has asked to
 * keep those entries. */
bool store_consensus_log_is_long(const store_consensus *cons, uint64_t index);
/* Returns true if this replica is the leader, or has caught up with its leader's commit index at least once since
 * store_consensus_open. */
bool store_consensus_follows(const store_consensus *cons);
/* Returns the index up to which all entries have been processed. An entry is processed once it was passed to the
 * state machine or, like a membership change, handled by this module. The result equals the commit index when
 * nothing is left to apply. */
uint64_t store_consensus_done(const store_consensus *cons);
/* On the leader, returns the match index of replica raft_id: the last log entry that the replica has acknowledged.
 * Returns 0 if that index is unknown, or if called on a non-leader. */
uint64_t store_consensus_match(const store_consensus *cons, uint64_t raft_id);

/* ---- confirmed indexes: detecting a rolled-back disk ---- */

/* A confirmed index: all entries up to `index` are committed and were once on the disk of replica raft_id.
 *
 * If an operator restores an old disk image, that replica loses entries that it has acknowledged. Its vote could then
 * elect a leader that lacks those entries. Raft never truncates committed entries, so a replica whose log ends before
 * its confirmed index must have lost data.
 *
 * To detect such a loss, the leader tracks the confirmed index of each replica and sends the list to all replicas.
 * Each replica persists the list. A crash may lose the updates of the last STORE_CONFIRMED_SAVE_MS. */
typedef struct store_confirmed {
    uint64_t raft_id, index;
} store_confirmed;

uint64_t store_consensus_confirmed(const store_consensus *cons, uint64_t raft_id); /* returns 0 if unknown */
size_t store_consensus_confirmed_all(const store_consensus *cons, store_confirmed list[STORE_MEMBERS_MAX]);
/* Records another replica's report that replica raft_id has stored the committed entries up to index. Does nothing
 * if an equal or higher index is already known, or if raft_id is not a member. */
void store_consensus_learn(store_consensus *cons, uint64_t raft_id, uint64_t index);
void store_consensus_update_confirmed(
    store_consensus *cons); /* leader only: updates the confirmed index of every member */
/* Returns a counter that increases whenever any replica's confirmed index changes. */
uint64_t store_consensus_confirmed_version(const store_consensus *cons);
/* Returns true if this replica's log is missing committed entries that it is known to have stored before. It must
 * then neither vote nor acknowledge entries. */
bool store_consensus_lost_entries(const store_consensus *cons);

/* ---- membership ---- */

/* Submits a new configuration, given as the complete list of members. At most one member may differ from the current
 * configuration, so that old and new majorities always overlap. The allowed changes are:
 *   - adding a non-voting member;
 *   - changing a member's role (let a new voter catch up first, see below);
 *   - removing a non-voting member.
 * A leader must transfer leadership before its own role can change. The configuration takes effect immediately and is
 * committed when store_consensus_changing returns false again.
 *
 * Errors: MESH_STALE if this replica is not the leader; MESH_AGAIN if another change or a catch-up is in progress, this
 * leader has not committed an entry yet, or a new voter has not received the current configuration; MESH_CONFLICT if
 * the list is not a valid configuration; MESH_DENIED if more than one member differs or the change is not allowed. */
mesh_err store_consensus_change(store_consensus *cons, const store_replica_role *list, size_t n, mesh_time now);
/* Returns true if the current configuration is not known to be committed. */
bool store_consensus_changing(const store_consensus *cons);
/* Copies up to cap members of the current configuration to list and returns the total number of members. The addresses
 * are valid until the next call that takes a non-const `cons`. */
size_t store_consensus_configuration(const store_consensus *cons, store_replica_role *list, size_t cap);

typedef enum store_catch_up {
    STORE_CATCH_UP_NONE,
    STORE_CATCH_UP_RUNNING,
    STORE_CATCH_UP_FAILED,
    STORE_CATCH_UP_DONE
} store_catch_up;

/* Starts tracking whether a non-voting member catches up with the end of the log. If that takes too long, the state
 * becomes FAILED and the caller should retry. Errors: MESH_STALE if this replica is not the leader; MESH_NOT_FOUND if
 * the member does not exist or is a voter; MESH_AGAIN if another catch-up is in progress. */
mesh_err store_consensus_catch_up(store_consensus *cons, uint64_t raft_id, mesh_time now);
store_catch_up store_consensus_catch_up_state(const store_consensus *cons, uint64_t raft_id);
/* Transfers leadership to another voter or, if raft_id is 0, to the voter with the longest log. Submissions are
 * rejected until the transfer completes or an election timeout passes. Errors: MESH_STALE if this replica is not the
 * leader or a transfer is in progress; MESH_NOT_FOUND if there is no such other voter. */
mesh_err store_consensus_transfer(store_consensus *cons, uint64_t raft_id, mesh_time now);

/* ---- installing a snapshot ---- */

/* Metadata of the snapshot that the leader offers. The fetched rows must have an applied index of at least `index`. */
typedef struct store_manifest {
    uint64_t index, term, conf_index;
    mesh_slice conf; /* valid until store_consensus_close */
} store_manifest;

/* Returns true if this replica needs a snapshot because the leader has compacted entries that it is missing. In this
 * state, the replica rejects messages and runs no timers. The caller must do one of the following:
 *   - If the applied index is at least manifest->index, only the log is missing. Fill a batch with
 *     store_consensus_install_put, write it to the current database, then close and reopen the store_consensus.
 *   - Otherwise, fetch the shard's rows (store/replica/transfer.h) from a replica whose applied index is at least
 *     manifest->index. Fill a batch with store_consensus_install_put, and include it in the fetch's final write to the
 *     new database. Then close the store_consensus and open it on that database.
 *   - If the fetch fails, close the store_consensus and reopen it on the old database, which clears this state. */
bool store_consensus_needs_snapshot(const store_consensus *cons, store_manifest *manifest, const char **leader_address);
/* Adds to `batch` the Raft state that this replica needs to restart from a snapshot: its Raft ID, term and vote, the
 * snapshot metadata, and an empty log. If the snapshot was fetched into a new database, pass NULL as `own`. If the
 * current database was recent enough to keep, pass it as `own`, and the batch also deletes the old log.
 * store_consensus_needs_snapshot must be true. Write the batch with sync. */
void store_consensus_install_put(const store_consensus *cons, store_kv *own, store_kv_batch *batch);

/* Returns true from the installation of a snapshot until the log reaches the applied index. The snapshot's data can
 * include entries that this replica's log does not have yet. If the replica needs yet another snapshot in this state
 * (store_consensus_needs_snapshot), the caller may apply committed entries that it has fetched outside Raft
 * (store/replica/tail.h). */
bool store_consensus_is_ahead(const store_consensus *cons);

typedef struct store_command {
    uint64_t index, term;
    mesh_slice payload;
} store_command;
/* Reads the first state machine entry after index `after`, among the entries that were already passed to the
 * `committed` callback. The payload may point into `row`, and is valid until the next call that takes a non-const
 * `cons`. Errors: MESH_AGAIN if there is no such entry yet; MESH_NOT_FOUND if the log does not reach back to `after`;
 * MESH_CORRUPT. */
mesh_err store_consensus_next_command(store_consensus *cons, uint64_t after, mesh_buf *row, store_command *command);

/* Returns the payload of a state machine entry, committed or not, or an empty slice. It may point into `row`, and is
 * valid until the log changes. */
mesh_slice store_consensus_peek(store_consensus *cons, uint64_t index, mesh_buf *row);

/* ---- disaster recovery: founding a new group and inspecting an old one ---- */

/* A recovered copy skips this many terms. If replicas of the old group return, they and the routers then accept its
 * leader, even if their release knows no generations. */
#define STORE_RECOVERY_TERMS 1000000
/* libraft offers no snapshot with a lower index, so no replica could join a group that was founded there. */
#define STORE_FOUND_INDEX_MIN 2

/* Founds a new single-voter group on a database that has data but no Raft log. Adds the group's initial Raft state to
 * `batch`, using conf->raft_id, conf->address and conf->cluster. `index` and `term` identify the last applied entry,
 * and must both be above 0. The group starts in a later term. */
void store_consensus_found_put(const store_consensus_conf *conf, uint64_t index, uint64_t term, store_kv_batch *batch);
/* The Raft state found in the database of a stopped replica. The commit index is not stored on disk, so one replica's
 * database gives only a lower bound for it. The exact value would require a majority of the replicas. */
typedef struct store_raft_summary {
    uint64_t raft_id, term; /* term is the highest term that the replica has seen */
    uint64_t applied;       /* as passed to store_consensus_inspect */
    uint64_t last;          /* the higher of its last log index and its applied index */
    /* highest index known to be committed; the status of later entries is unknown */
    uint64_t proven;
    /* number of voters in the log's last configuration; 0 if the log has no configuration */
    unsigned voters;
    bool alone;                       /* the replica is the only voter, so all its entries are committed */
    char address[STORE_ADDRESS_SIZE]; /* its address in the last configuration; "" if it is not a member */
} store_raft_summary;
/* Reads the Raft state of a stopped replica. applied is the applied index of its rows. Errors: MESH_CORRUPT if the log
 * has a gap, the rows are inconsistent, or this is not a store database; MESH_UNSUPPORTED for another format;
 * MESH_IO. */
mesh_err store_consensus_inspect(store_kv *kv, uint64_t applied, store_raft_summary *summary, char *why,
                                 size_t why_size);
/* Makes a stopped replica the only voter of its group, so that it commits its whole log at the next start. Replicas
 * that join later need a snapshot. `summary` is from store_consensus_inspect. Errors: as that function; MESH_CONFLICT
 * if the replica was not a complete member. */
mesh_err store_consensus_detach(store_kv *kv, const store_raft_summary *summary, char *why, size_t why_size);

#endif

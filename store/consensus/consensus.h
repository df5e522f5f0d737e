/* store/consensus/consensus.h: this replica's part in the Raft group of its shard.
 *
 *   submit(payload) -> the entry is queued for the disk with sync, and sent to the other replicas
 *                   -> it is on disk at a majority of the voters -> it is committed
 *                   -> on every replica: committed(index, payload) to the owner
 *
 * A group of one voter elects itself at start and commits when its own disk has the entry. It is the same code as for
 * three voters.
 *
 * The owner gets every committed entry above its applied index, in order, once per start. It writes the rows that the
 * entry makes, and the new applied index, in one batch without sync. A crash may lose that batch, but not the entry:
 * the log was written before, so the entry comes again after the start. The owner may get an entry before it is on this
 * replica's own disk, when the majority is elsewhere.
 *
 * There are no sockets, no clock and no randomness here. Messages leave through a callback and come in through
 * store_consensus_receive. They may be lost, doubled, late and out of order.
 *
 * When the leader has already trimmed entries that a replica lacks, the replica needs a copy of the state: see
 * store_consensus_wants_state.
 *
 * Only store/consensus/ calls libraft (exactly 0.22.1), through its pure core raft_step. Term, vote, log and snapshot
 * metadata are rows in the same store_kv as the data. */
#ifndef STORE_CONSENSUS_H
#define STORE_CONSENSUS_H

#include "mesh.pb-c.h"
#include "mesh/clock.h"
#include "store/kv/kv.h"

#define STORE_PIPELINE 4      /* uncommitted entries at a time; meanwhile the owner batches its writes */
#define STORE_ELECTION_MS 300 /* a follower whose leader is silent for one to two of these asks for votes */
/* Bytes of committed entries after which the owner gets no more in this turn. Applying takes time, and a replica that
 * is not heard of meanwhile is taken for dead. */
#define STORE_DELIVER_MAX (64u * 1024)
#define STORE_HEARTBEAT_MS 50        /* a leader sends at least this often */
#define STORE_MEMBERS_MAX 16         /* of a configuration, voters or not */
#define STORE_CONFIRMED_SAVE_MS 1000 /* what replicas have confirmed is written to disk at most this often */
#define STORE_ADDRESS_SIZE 256       /* of a replica's address, with the NUL */
/* Bytes of one payload. A message with one such entry is smaller than MESH_MSG_MAX. */
#define STORE_LOG_ENTRY_MAX (1020u * 1024)
#define STORE_APPEND_SOFT_MAX (256u * 1024)   /* bytes of entries in one message, or one entry that is larger */
#define STORE_APPEND_ENTRIES 64               /* in one message; also: sent to one replica and not confirmed yet */
#define STORE_APPEND_BURST (4u * 1024 * 1024) /* bytes of entries sent to one replica before it answers */

typedef struct store_consensus store_consensus;

typedef struct store_replica {
    uint64_t raft_id;    /* never 0. A replica that has lost its data gets a new one */
    const char *address; /* unique in the group, see store_group_address */
} store_replica;

/* The numbers are those of libraft, and stand on disk. */
typedef enum store_member_role {
    STORE_STANDBY = 0, /* gets the log, has no vote */
    STORE_VOTER = 1,
    STORE_SPARE = 2 /* gets nothing, has no vote */
} store_member_role;

typedef struct store_replica_role {
    uint64_t raft_id;
    const char *address;
    store_member_role role;
} store_replica_role;

/* Send msg to another replica. msg and to_address are borrowed for the call. It may drop the message, but must neither
 * wait nor call store_consensus_*. */
typedef void store_send(void *arg, uint64_t to, const char *to_address, const Mesh__Raft *msg);

/* An entry is committed. payload is borrowed for the call. own: this replica submitted it in its present leadership. Of
 * all functions here that change something, it may only call store_consensus_submit. */
typedef void store_committed(void *arg, uint64_t index, uint64_t term, mesh_slice payload, bool own);

typedef struct store_consensus_conf {
    uint64_t raft_id;    /* for a new database; an existing one has its own on disk */
    const char *cluster; /* a database of another cluster is refused */
    const char *address; /* of this replica, in the configuration */
    uint64_t seed;       /* another one in each replica: otherwise their elections collide */
    uint64_t trail;      /* bytes of log kept for replicas that are behind; 0: 64 MiB */
    /* For a new database: the first members of the group. All of them get the same list, in any order, and raft_id is
     * in it. n_group 0: this replica joins a group. It begins with an empty log and waits until a leader adds it. */
    const store_replica *group;
    size_t n_group;
    uint32_t shard;                    /* stands in each message */
    mesh_ms election_ms, heartbeat_ms; /* 0: the defaults above */
    store_send *send;                  /* gets the same arg as committed; NULL: there are no other replicas */
} store_consensus_conf;

/* Load the log from kv, or make a new one when kv is empty, and start. applied: the owner's applied index, 0: none. The
 * owner gets committed entries above it through `committed`, perhaps before this returns. Errors: MESH_CORRUPT the log
 * has a hole, or rows do not fit each other; MESH_CONFLICT the data is another cluster's; MESH_UNSUPPORTED the data is
 * of another format; the error that ended the kv. */
MESH_MUST mesh_err store_consensus_open(const store_consensus_conf *conf, store_kv *kv, uint64_t applied, mesh_time now,
                                        store_committed *committed, void *arg, store_consensus **cons_p, char *why,
                                        size_t why_size);
void store_consensus_close(store_consensus **cons_p);
/* The raft id in this database. 0: the database is empty, and an open would make a new replica. When the id cannot be
 * read, the answer is not 0. */
uint64_t store_consensus_stored_id(store_kv *kv);

/* ---- running ---- */

/* Append an entry. payload is copied. Errors: MESH_STALE this replica does not lead, or is handing the leadership over;
 * MESH_TOO_BIG more than STORE_LOG_ENTRY_MAX. */
MESH_MUST mesh_err store_consensus_submit(store_consensus *cons, mesh_slice payload, mesh_time now, uint64_t *index_p);
/* Take a message from another replica. The caller has checked that msg->from_address is the sender. May call committed.
 * Errors: MESH_MALFORMED no working replica sends this; MESH_STALE it is late, it is for another replica, or this one
 * takes no messages now; the error that ended the kv. */
MESH_MUST mesh_err store_consensus_receive(store_consensus *cons, const Mesh__Raft *msg, mesh_time now);
/* Call it when the kv has made progress, and at the deadline. May call committed. */
void store_consensus_step(store_consensus *cons, mesh_time now);
mesh_ms store_consensus_deadline(const store_consensus *cons);
/* Delete old log entries, up to applied at most, whose rows must be on disk. At least `trail` bytes stay for replicas
 * that are behind. Call it often: it does nothing until more than 4096 entries or more than `trail` bytes can go, and
 * deletes at most 16384 entries at once. */
void store_consensus_trim(store_consensus *cons, uint64_t applied, mesh_time now);

/* Texts that were deleted must leave the log (store/purge.h), in two steps. The first one writes the last entry once
 * more, into a new file, and returns its index: the log can begin there later. 0: there is no entry above `above` yet
 * that would do, and nothing has changed. */
uint64_t store_consensus_renew(store_consensus *cons, uint64_t above);
/* The second one deletes all entries before first, however short the log gets. applied: as above. False: not possible
 * yet, or not from this entry on. */
bool store_consensus_cut(store_consensus *cons, uint64_t first, uint64_t applied);

/* ---- how it is ---- */

typedef enum store_role { STORE_FOLLOWER, STORE_CANDIDATE, STORE_LEADER, STORE_WANTS_STATE } store_role;

store_role store_consensus_role(const store_consensus *cons);
bool store_consensus_leader(const store_consensus *cons); /* role is STORE_LEADER */
/* This replica leads, and its owner has got all entries of earlier leaders: the owner's rows are up to date. For
 * tests. */
bool store_consensus_ready(const store_consensus *cons);
/* A number that grows when this replica begins to lead, and again when it stops. If it has grown since an entry was
 * submitted, and the owner has not got the entry yet, its fate is unknown: it may be lost, or be committed later. */
uint64_t store_consensus_leadership(const store_consensus *cons);
/* The leader's address, which may be this replica's own; "": unknown. Borrowed until the next call that
 * is not const. */
const char *store_consensus_leader_address(const store_consensus *cons);
uint64_t store_consensus_id(const store_consensus *cons); /* this replica's raft id */
unsigned store_consensus_voters(const store_consensus *cons);
bool store_consensus_is_behind(const store_consensus *cons); /* committed entries wait for the next turn */
/* How many entries of the log are not known to be committed. */
unsigned store_consensus_uncommitted(const store_consensus *cons);
uint64_t store_consensus_term(const store_consensus *cons);
uint64_t store_consensus_last_index(const store_consensus *cons);
uint64_t store_consensus_commit(const store_consensus *cons);
uint64_t store_consensus_first(const store_consensus *cons); /* the log's first entry */
/* A replica that has the log up to this index, or further, can be brought up to date from this log. With less it needs
 * a copy of the state. */
uint64_t store_consensus_goes_on_from(const store_consensus *cons);
/* Bytes of the entries after index, exact to a STORE_LOG_MARKS-th of the trail. */
uint64_t store_consensus_log_bytes(const store_consensus *cons, uint64_t index);
uint64_t store_consensus_log_written(const store_consensus *cons); /* bytes of all entries, since the open */
/* Is the log behind this index longer than the trail? It could be trimmed, if it were not needed. */
bool store_consensus_log_is_long(const store_consensus *cons, uint64_t index);
/* This replica leads, or has had, at some time since the open, all entries that its leader called committed. */
bool store_consensus_follows(const store_consensus *cons);
/* The owner has got all entries up to this index, as far as they are for the owner (a change of members is not). Equal
 * to the commit index when nothing is left to apply. */
uint64_t store_consensus_done(const store_consensus *cons);
/* Up to which index that replica has confirmed this leader's log; 0: unknown, or this replica does not lead. */
uint64_t store_consensus_match(const store_consensus *cons, uint64_t raft_id);

/* ---- what replicas have confirmed ---- */

/* All entries up to index are committed, and were on the disk of replica raft_id.
 *
 * The danger: somebody restores an old disk image. That replica has then forgotten entries that it confirmed, and its
 * vote could elect a leader without them. A committed entry stays committed, whoever leads. So if the replica's log
 * ends before index, it has lost data. To notice this, the leader notes how far each replica has confirmed, and tells
 * all replicas. Each one keeps the numbers on disk; a crash may lose those of the last STORE_CONFIRMED_SAVE_MS. */
typedef struct store_confirmed {
    uint64_t raft_id, index;
} store_confirmed;

uint64_t store_consensus_confirmed(const store_consensus *cons, uint64_t raft_id); /* 0: unknown */
size_t store_consensus_confirmed_all(const store_consensus *cons, store_confirmed list[STORE_MEMBERS_MAX]);
/* Note what another replica reports. Ignored when it is not higher, or when raft_id is no member. */
void store_consensus_learn(store_consensus *cons, uint64_t raft_id, uint64_t index);
void store_consensus_take_stock(store_consensus *cons); /* at the leader: note what each member has confirmed by now */
uint64_t store_consensus_learnt(const store_consensus *cons); /* grows whenever something new is noted */
/* This replica's log ends before an entry that it had confirmed. It must neither vote nor confirm anything. */
bool store_consensus_forgot(const store_consensus *cons);

/* ---- members ---- */

/* Submit a new configuration: the whole list of members. Only one member may differ from the configuration in force, so
 * that a majority of the old members and one of the new members always overlap. The one difference may be:
 *   - A new member, which does not vote yet.
 *   - Another role of a member. Let a new voter catch up first (see below).
 *   - A member that is gone, and did not vote.
 * To change its own role, a leader must first hand the leadership over. The configuration is in force at once. It is
 * committed when store_consensus_changing is false again.
 * Errors: MESH_STALE this replica does not lead; MESH_AGAIN another change, a catch-up or the first entry of this
 * leader is not finished, or a new voter lacks the configuration in force; MESH_CONFLICT the list is no valid
 * configuration; MESH_DENIED there is more than one difference, or one that is not allowed. */
MESH_MUST mesh_err store_consensus_change(store_consensus *cons, const store_replica_role *list, size_t n,
                                          mesh_time now);
/* The configuration in force is not known to be committed. */
bool store_consensus_changing(const store_consensus *cons);
/* Put the members of the configuration in force into list, at most cap. Returns how many there are. Addresses are
 * borrowed until the next call that is not const. */
size_t store_consensus_configuration(const store_consensus *cons, store_replica_role *list, size_t cap);

typedef enum store_catch_up {
    STORE_CATCH_UP_NONE,
    STORE_CATCH_UP_RUNNING,
    STORE_CATCH_UP_FAILED,
    STORE_CATCH_UP_DONE
} store_catch_up;

/* Begin to watch whether a member without a vote gets close to the end of the log. The state becomes FAILED when that
 * takes too long: call it again then. Errors: MESH_STALE this replica does not lead; MESH_NOT_FOUND there is no such
 * member, or it votes; MESH_AGAIN another catch-up runs. */
MESH_MUST mesh_err store_consensus_catch_up(store_consensus *cons, uint64_t raft_id, mesh_time now);
store_catch_up store_consensus_catch_up_state(const store_consensus *cons, uint64_t raft_id);
/* Hand the leadership over to another voter; raft_id 0: to the one with the longest log. Nothing can be submitted until
 * that is done or an election timeout has passed. Errors: MESH_STALE this replica does not lead, or is handing over
 * already; MESH_NOT_FOUND there is no such other voter. */
MESH_MUST mesh_err store_consensus_transfer(store_consensus *cons, uint64_t raft_id, mesh_time now);

/* ---- a copy of the state instead of the log ---- */

/* How new the copy must be: its applied index must be `index` or higher. */
typedef struct store_manifest {
    uint64_t index, term, conf_index;
    mesh_slice conf; /* borrowed until the close */
} store_manifest;

/* True: the leader has trimmed entries that this replica lacks. From then on this replica refuses messages and runs no
 * timer. The owner then does one of these:
 *   - Its own applied index is manifest->index or higher: only the log is missing. It writes
 *     store_consensus_install_put into its own database, closes this and opens again.
 *   - Otherwise it copies the shard's rows (store/replica/transfer.h) from a replica whose applied index is
 *     manifest->index or higher, adds store_consensus_install_put in the last batch, closes this and opens the copy.
 *   - The copying fails: it closes this and opens the old database again, which begins without the wish. */
bool store_consensus_wants_state(const store_consensus *cons, store_manifest *manifest, const char **leader_address);
/* Put the rows into batch that make a copy this replica's database: its id, term and vote, the manifest, and an empty
 * log. own: NULL for a copy; otherwise the database in use, whose log is deleted. cons must want the state. Write the
 * batch with sync. */
void store_consensus_install_put(const store_consensus *cons, store_kv *own, store_kv_batch *batch);

/* ---- a new group, and what is left of an old one ---- */

/* Put the rows into batch that make existing data, without a log, the database of a new group with one voter:
 * conf->raft_id, conf->address and conf->cluster. index and term, both above 0, are those of the last applied entry.
 * The group begins with a later term. */
void store_consensus_found_put(const store_consensus_conf *conf, uint64_t index, uint64_t term, store_kv_batch *batch);
/* What the database of a stopped replica says of its group. It does not say how far the log is committed: only a
 * majority knows that, because no commit index is written to disk. */
typedef struct store_remains {
    uint64_t raft_id, term;           /* term: the highest one it knew */
    uint64_t last;                    /* the last entry that it has, in the log or applied */
    uint64_t proven;                  /* entries up to here are committed; later ones, up to last, may be or not */
    unsigned voters;                  /* of the last configuration in the log; 0: there is none */
    bool alone;                       /* it is the only voter, so all of its entries are committed */
    char address[STORE_ADDRESS_SIZE]; /* in that configuration; "": it is no member */
} store_remains;
/* applied: the applied index of the rows. Errors: MESH_CORRUPT a hole in the log, rows that do not fit each other, or
 * no store's database; MESH_UNSUPPORTED another format; MESH_IO. */
MESH_MUST mesh_err store_consensus_remains(store_kv *kv, uint64_t applied, store_remains *remains, char *why,
                                           size_t why_size);

#endif

/* Private declarations of store/consensus/, the only code that depends on libraft. In these files, "the core" means
 * libraft's raft_step.
 *
 *   consensus_open.c       loads or creates the log; start and close
 *   consensus.c            submit, step, log compaction and status
 *   consensus_step.c       passes one event to the core and executes the resulting update
 *   consensus_send.c       outgoing messages
 *   consensus_receive.c    incoming messages, validated before they reach the core
 *   consensus_members.c    membership changes, leadership transfer and snapshot requests
 *   consensus_confirmed.c  the confirmed index of each replica
 *   consensus_recovery.c   founding a group on existing rows; inspecting a stopped replica
 *   consensus_log.c        the rows on disk
 *   consensus_cache.c      the cache of recent entries */
#ifndef STORE_CONSENSUS_PRIV_H
#define STORE_CONSENSUS_PRIV_H

#include <raft.h>

#include "mesh/wire/wire.h"
#include "store/consensus/consensus.h"
#include "store/consensus/consensus_cache.h"
#include "store/consensus/consensus_log.h"

#if !defined(RAFT_VERSION_NUMBER) || RAFT_VERSION_NUMBER != 2201
#error "store/consensus/*.c require libraft 0.22.1: other versions have different memory ownership rules"
#endif

typedef struct consensus_flight { /* a log write in flight */
    struct consensus_flight *next;
    /* ticket: identifies the write in the kv (store_kv_write). last: the index of its last entry. */
    uint64_t ticket, last;
} consensus_flight;

typedef struct consensus_own { /* an entry that this replica submitted and has not applied yet */
    struct consensus_own *next;
    uint64_t index, term;
    size_t size;
    uint8_t *payload; /* allocated with raft_malloc, because libraft may free it */
} consensus_own;

struct store_consensus {
    struct raft raft;
    /* The output of the last raft_step call. It cannot be a local variable, because raft_close still writes to it. */
    struct raft_update update;
    store_kv *kv;
    store_kv_batch *batch;
    char *cluster;
    uint32_t shard;
    store_committed *committed;
    store_send *send;
    store_is_ready *is_ready;
    bool is_delayed; /* is_ready has rejected the next committed entry */
    void *arg;
    consensus_flight *flights, *flights_last;
    consensus_own *own, *own_last;
    consensus_log log;
    consensus_cache cache;
    mesh_arena *arena; /* scratch memory for one outgoing message */
    /* passed: the last committed index that consensus_deliver has processed. applied: the last index that the state
     * machine has applied to its rows. */
    uint64_t passed, applied;
    uint64_t snapshot_ticket; /* kv write ticket of the log compaction in progress; 0 if none */
    consensus_snapshot snapshot;
    /* True if this replica has caught up with the leader's commit index at least once since store_consensus_open. */
    bool follows;
    /* True while the applied index may exceed the last log index, as it can after a snapshot install. The flag is
     * stored on disk as the row \0I. */
    bool ahead;
    bool delivering;  /* consensus_deliver is running */
    size_t delivered; /* bytes of committed entries passed to the state machine since the last step */
    mesh_ms now, last_timeout, heartbeat_ms;
    unsigned election_ms; /* the timeout of a first election */
    unsigned failed_elections;
    uint64_t yielded_term; /* the last term in which this replica has stood against a preferable candidate */
    uint64_t offered_term; /* the term in which a leader has last asked this replica to take over */
    /* The longest times for applying an entry, in the period that ends at apply_period_end and in the one before. */
    mesh_ms slowest_apply, earlier_slowest_apply, apply_period_end;
    uint64_t won_term;      /* the last term whose leader this replica has known, or in which it started */
    mesh_ms leader_sent_at; /* when the last message from the current term's leader arrived */
    uint64_t leadership;    /* increases when this replica gains or loses leadership */
    /* Leader only: when the entry at this index has been applied, all entries of earlier leaders have been applied
     * too. */
    uint64_t ready_at;
    bool led; /* this replica was the leader when the last raft_step call returned */
    /* Raft ID of a member that already had the whole log when store_consensus_catch_up was called for it, or 0. It is
     * recorded here because libraft would report the member as caught up only after a new entry. */
    uint64_t caught_up;
    bool needs_snapshot;
    consensus_snapshot wanted; /* metadata of the snapshot to install */
    char *wanted_from;         /* the address of the leader that offered the snapshot */
    store_confirmed confirmed[STORE_MEMBERS_MAX];
    size_t n_confirmed;
    uint64_t confirmed_version,
        saved_confirmed_version; /* number of changes to `confirmed`, and how many of them are persisted */
    mesh_ms save_at;             /* earliest time of the next write of `confirmed` */
};

static inline bool consensus_failed(const store_consensus *cons)
{
    return store_kv_error(cons->kv) != MESH_OK;
}

static inline struct raft *consensus_core(const store_consensus *cons)
{
    return (struct raft *)(uintptr_t)&cons->raft; /* libraft's getters are read-only but take non-const pointers */
}

/* ---- consensus_step.c ---- */

/* Passes one event to libraft and executes the resulting update. Errors: MESH_STALE if libraft rejects the event
 * because this replica is not the leader; store_kv_error if the database has failed. */
mesh_err consensus_step(store_consensus *cons, struct raft_event *event, mesh_time now);
/* Passes committed entries to the `committed` callback. Stops once `most` bytes have been passed since the last
 * store_consensus_step. */
void consensus_deliver(store_consensus *cons, size_t most);
void consensus_own_add(store_consensus *cons, consensus_own *own);
void consensus_own_drop_all(store_consensus *cons);
/* Returns the term of the entry at index, or 0 if the index is neither in the log nor the snapshot index. */
uint64_t consensus_term_of(const store_consensus *cons, uint64_t index);
/* Reads an entry from the cache or the log. entry points into the cache, or into row if it was read from the log.
 * Errors: MESH_NOT_FOUND, MESH_CORRUPT. */
mesh_err consensus_entry_get(store_consensus *cons, uint64_t index, mesh_buf *row, consensus_entry *entry);

/* ---- consensus_send.c ---- */

void consensus_send_messages(store_consensus *cons); /* sends the messages in cons->update */

/* ---- consensus_confirmed.c ---- */

void consensus_confirmed_put(const store_consensus *cons, store_kv_batch *batch);
mesh_err consensus_confirmed_load(store_consensus *cons);     /* Errors: MESH_CORRUPT, MESH_IO */
mesh_ms consensus_confirmed_due(const store_consensus *cons); /* when consensus_confirmed_save must be called */
/* Saves the list of how far each replica has stored the committed log (`confirmed`), if a save is due. */
void consensus_confirmed_save(store_consensus *cons, mesh_time now);

/* ---- consensus_members.c ---- */

/* Returns true if bytes is a valid encoded configuration. Call it before decoding, because libraft's decoder would read
 * past the end of invalid input. */
bool consensus_conf_check(mesh_slice bytes);
/* Validates and decodes a configuration. Returns false if it is invalid. The caller must free *out with
 * raft_configuration_close or pass it to libraft. */
bool consensus_conf_decode(mesh_slice bytes, struct raft_configuration *out);
const struct raft_server *consensus_member(const store_consensus *cons, uint64_t raft_id); /* NULL if not a member */
/* Returns the encoded initial configuration of a group. Free it with raft_free. */
struct raft_buffer consensus_conf_first(const store_consensus_conf *conf);
/* Records the metadata of a snapshot offer that libraft has accepted. Frees the configuration in metadata. */
void consensus_record_snapshot_offer(store_consensus *cons, struct raft_snapshot_metadata *metadata);

#endif

/* The state and internal functions of the store's core. Private to store/core/. */
#ifndef STORE_CORE_STATE_H
#define STORE_CORE_STATE_H

#include "mesh/base/rand.h"
#include "mesh/wire/fault.h"
#include "store/apply/model/fsm_state.h"
#include "store/cold/cold.h"
#include "store/consensus/consensus.h"
#include "store/core/allowance.h"
#include "store/core/archiving.h"
#include "store/core/bad_rows.h"
#include "store/core/batch.h"
#include "store/core/core.h"
#include "store/core/disk_health.h"
#include "store/core/follower_warming.h"
#include "store/core/generation.h"
#include "store/core/handover.h"
#include "store/core/held.h"
#include "store/core/leader_reads.h"
#include "store/core/low_disk.h"
#include "store/core/overload.h"
#include "store/core/purge.h"
#include "store/core/reconciler.h"
#include "store/core/slot_audit.h"
#include "store/core/warming.h"
#include "store/integrity/check.h"
#include "store/leader/channel_passes.h"
#include "store/leader/due_schedule.h"
#include "store/leader/leases.h"
#include "store/leader/report_count.h"
#include "store/leader/retention_scan.h"
#include "store/leader/search_indexer.h"
#include "store/leader/slot_move.h"
#include "store/leader/tenant_indexer.h"
#include "store/outbox/outbox.h"
#include "store/push/pusher.h"
#include "store/replica/fetch.h"
#include "store/replica/group.h"
#include "store/replica/log_retention.h"
#include "store/replica/tail.h"
#include "store/replica/transfer.h"
#include "store/webhooks/webhooks.h"

struct store_core {
    const mesh_conf *conf;
    mesh_peer self;
    const char *name;         /* this node's name */
    char *path;               /* database directory; NULL if this replica cannot fetch snapshots */
    store_kv_options options; /* options for the temporary database that receives a snapshot */
    store_cold_conf cold_conf;
    store_kv *kv;
    mesh_stats *stats;
    bool own_stats;
    store_fsm *fsm;
    store_consensus *cons; /* NULL until a replica without data has decided to found or join a group */
    store_group *group;
    store_generation_state generation;
    store_transfer *transfer;
    store_fetch *fetch; /* NULL unless a snapshot is being fetched */
    store_tail_request tail;
    /* The log tail holds the committed entries that were fetched after a snapshot (store/replica/tail.h). Its rows in
     * `kv` are keyed by log index. tail_first is where the deletion of applied rows resumes: no row has a lower key. It
     * is 0 if no tail is stored. tail_end is the index of the tail's last entry. */
    uint64_t tail_first, tail_end;
    store_log_retention *retain;
    store_archiving_state archiving;
    /* True if a lagging replica asked this store to keep its log, and the request was dropped because the log
     * exceeded the size limit. */
    bool retain_dropped;
    /* The values of the snapshot sender's counters when `stats` was last updated. The next update adds only the
     * increase. */
    store_transfer_counts transfer_counts;
    store_fetch_counts fetch_counts;
    store_allowance *allowance;
    store_overload overload;
    store_warming *warming;
    store_follower_warming *follower_warming;
    store_verdict verdict;
    uint32_t min_level; /* a leader raises older data to this level: STORE_GROUP_LEVEL_MIN, except in tests */
    mesh_rand rand;
    mesh_arena *arena; /* scratch memory for one message or event loop iteration */
    uint64_t *up;      /* boot ID by peer; 0 if the link is down */
    /* Indexed by router: when this store last repeated its leader announcement because the router used an outdated Raft
     * term. */
    mesh_ms *announced_at;
    store_low_disk low_disk;
    bool enough_space, leaving, lost_logged;
    bool data_missing; /* no replica has data, and the shard has existed before */
    store_disk_health disk;
    store_handover handover;
    /* log compaction */
    uint64_t safe_applied; /* the rows written by log entries up to this index are on disk */
    /* The next candidate for safe_applied. sample_applied is an applied log index, and sample_ticket identifies the
     * database write that holds its rows. Once that write is durable, safe_applied advances to sample_applied. */
    uint64_t sample_applied, sample_ticket;
    uint64_t trimmed; /* the index passed to the last store_consensus_trim */
    /* If the end of the Raft log may have been lost, the leader appends a Genesis entry that makes all devices resync
     * (store/core/lost_tail.h). This flag is set briefly after that entry is applied. */
    bool new_era_applied;
    mesh_ms forget_ms; /* time limit for purging deleted text (store.forget_s) */
    store_purge_state purge;
    store_findings findings;
    store_bad_rows bad_rows;
    store_check *check;
    mesh_peer snapshot_source; /* as in store_core_conf, or as an operator has just asked for */
    uint64_t cut_first;        /* the entry at which an operator has the log start; 0 if none */
    mesh_err error;
    mesh_buf scratch;
    /* leader state; store_leader_end resets it when leadership changes */
    uint64_t leadership; /* the last seen value of store_consensus_leadership */
    bool leads;          /* this replica is the leader */
    /* This leader has added its first entry to the batch or the Raft log. */
    bool opening_sent;
    bool ready;        /* The first entry of this leadership is applied, so the leader can serve requests. */
    bool ring_pending; /* a ring change (RingSet) is in the log but not applied yet */
    /* The time since which fully delivered outbox rows have been waiting for deletion; MESH_NEVER if there are none.
     * They wait so that the deletion can share a log entry with other writes. */
    mesh_ms done_since;
    /* When the leader next appends a no-op Raft log entry to advance the background work on inboxes; 0 if no work is
     * pending. That work runs only when a log entry is applied (store/apply/user/inbox/inbox_sweep.h). */
    mesh_ms sweep_due;
    store_batch *batch;
    mesh_ms submitted_at;         /* when the last entry was submitted */
    uint64_t move_seed, job_seed; /* for slot_move, and for the other jobs that make random choices */
    store_outbox *outbox;
    store_slot_move *slot_move;
    store_pusher *pusher;
    store_webhooks *hooks;
    store_retention_scan *expiry;
    store_cold *cold;
    store_search_indexer *indexer;
    store_channel_passes passes;
    store_due_schedule due;
    store_tenant_indexer tenant_indexer;
    store_slot_audit slot_audit;
    store_report_count report_count;
    store_reconciler reconciler;
    const mesh_peer_levels *peers;
    const mesh_distances *distances;
    uint32_t majority_distance_ms; /* of a leader */
    store_leases *leases;          /* router leases; NULL except on shard 0 */
    store_held *held;
    store_leader_reads reads;
    bool hooks_logged; /* this leader has written the list of webhooks to the Raft log */
    /* The highest ring version (epoch) that this leader has queued for the Raft log. Unused on shard 0, which creates
     * the ring itself. */
    uint64_t ring_logged;
    struct mesh_tenant_sync *tenant_sync; /* store/core/core_tenants.h */
    /* The current time and the queue of outgoing messages. Both are valid only during store_core_message and
     * store_core_turn. */
    mesh_time now;
    mesh_out *out;
    /* The entry being applied, with the requests that wait for it. NULL unless this replica submitted the entry. */
    store_batch_entry *applying;
};

/* ---- core_message.c ---- */
/* Returns true while the ring of older data has not risen to min_level. A leader then logs no request and runs no job.
 */
bool store_core_has_old_ring(const store_core *core);
void store_core_release_writes(store_core *core); /* continues the held writes whose turn has come */

/* ---- core_response.c ---- */
void store_core_response(store_core *core, mesh_peer to, const Mesh__Msg *msg, uint64_t corr, Mesh__Msg *answer);
void store_core_refuse(store_core *core, mesh_peer to, const Mesh__Msg *msg, mesh_fault code);
/* Returns true if the request's payer has allowance left. Otherwise responds with FAULT_RATE_LIMITED. */
bool store_core_check_allowance(store_core *core, mesh_peer from, const Mesh__Msg *msg);
void store_core_response_ring(store_core *core, mesh_peer to, uint64_t corr);
/* Announces this replica's leadership to every connected router. Shard 0 also sends the ring. */
void store_core_notify_routers(store_core *core);
void store_core_notify_router(store_core *core, mesh_peer router);
/* Notifies routers of changes in who may see a user's presence (store/apply/user/presence/presence.h). A request from
 * one user can change this for another user. Each change therefore goes both to `from`, the router that sent the
 * request, and to the affected user's router. Call it before responding to `from`. */
void store_core_watchers(store_core *core, mesh_peer from);
/* Call after applying a Raft log entry that this leader submitted. If the entry changed a user's state feed, sends the
 * changes to that user's router. */
void store_core_send_state_updates(store_core *core);
/* Serves a read immediately. The caller has confirmed that this replica is still the leader. */
void store_core_read(store_core *core, mesh_peer from, const Mesh__Msg *msg);

/* ---- command.c ---- */
void store_core_command(store_core *core, mesh_peer from, const Mesh__Msg *msg); /* from an operator */

/* ---- core_cold.c ---- */
void store_core_cold_reset(store_core *core); /* creates or replaces core->cold and core->indexer */
void store_core_cold_command(store_core *core, mesh_peer from, const Mesh__Msg *msg); /* from an operator */

/* ---- core_push.c: call only on a leader that is ready ---- */
void store_core_push_results(store_core *core, mesh_peer from, const Mesh__Msg *msg); /* from a push node */
void store_core_push_query(store_core *core, mesh_peer from, const Mesh__Msg *msg);   /* from an operator */
mesh_ms store_core_push_turn(store_core *core);                                       /* returns the next deadline */

/* ---- core_webhooks.c: call only on a leader that is ready ---- */
void store_core_webhooks_response(store_core *core, mesh_peer from, const Mesh__Msg *msg); /* from a push node */
void store_core_webhooks_read(store_core *core, mesh_peer from, const Mesh__Msg *msg);     /* from an operator */
mesh_ms store_core_webhooks_turn(store_core *core); /* returns the next deadline */

/* ---- leader.c ---- */
/* Adds msg, which `packed` encodes, to the batch, unless it needs a bad row (store/core/bad_rows.h). */
void store_leader_batch(store_core *core, store_waiter waiter, const Mesh__Msg *msg, mesh_slice packed);
void store_leader_log(store_core *core, const Mesh__Msg *msg); /* adds an internal message to the batch */
void store_leader_log_noop(store_core *core);                  /* adds a no-op message */
void store_leader_log_genesis(store_core *core, bool renew);   /* adds a Genesis with a new era */
/* Starts or ends the leader role if Raft's leadership has changed. Call it after any call that may have advanced
 * Raft. */
void store_leader_check(store_core *core);
void store_leader_end(store_core *core);    /* rejects all waiting requests, and drops the leader's state */
void store_leader_refuse(store_core *core); /* rejects all waiting requests with FAULT_NOT_LEADER */
/* The store_committed callback. Applies the entry, and sends the responses if it was submitted by this replica. */
void store_leader_committed(void *arg, uint64_t index, uint64_t term, mesh_slice payload, bool own);
/* Submits the queued writes to the Raft log, together with the leader's own writes, such as deletions of delivered
 * outbox rows. Returns the next deadline. */
mesh_ms store_leader_turn(store_core *core);
/* Writes a ring received from a router to the Raft log, if it is newer than this shard's ring. Does nothing on shard 0,
 * which creates the ring itself. */
void store_leader_ring(store_core *core, const Mesh__Ring *ring);
mesh_ms store_leader_ring_turn(store_core *core); /* logs shard 0's changes of the ring; returns the next deadline */
void store_leader_cancel_peer(store_core *core, mesh_peer peer); /* cancels all responses to a peer that is down */

/* ---- purge.c ---- */
mesh_ms store_purge_turn(store_core *core); /* requires core->cons != NULL; returns the next deadline */

/* ---- snapshot.c ---- */
mesh_ms store_snapshot_turn(store_core *core);
/* Handles a message from another store of the shard. The message is either part of a snapshot transfer or a request
 * that this store keep its log. Errors: MESH_MALFORMED if the message has another type or invalid fields. */
mesh_err store_snapshot_message(store_core *core, mesh_peer from, const Mesh__Msg *msg);
/* Returns the index above which the log must be retained for lagging replicas, or STORE_LOG_RETENTION_NONE. core->cons
 * must not be NULL. */
uint64_t store_snapshot_retain(store_core *core);
/* Adds the snapshot transfer counters to core->stats. Call it before printing the stats and before destroying
 * core->fetch. */
void store_snapshot_count(store_core *core);

/* ---- snapshot_tail.c ---- */
/* Finds the log tail (store/replica/tail.h) that is stored in the database, if any. Call it once. */
void store_snapshot_tail_open(store_core *core);
/* For a replica that is being rebuilt from a snapshot: returns the Raft log index after which the replica must fetch
 * further entries (the log tail). Returns 0 if the replica has no use for a log tail. */
uint64_t store_snapshot_tail_position(const store_core *core);
/* Returns true if this replica can still catch up from the log tail, without fetching a new snapshot. core->cons must
 * not be NULL. */
bool store_snapshot_tail_continues(const store_core *core);
mesh_ms store_snapshot_tail_turn(store_core *core); /* returns the next deadline */
/* Handles a TailAsk or TailEntries from another store of the shard. Errors: MESH_MALFORMED. */
mesh_err store_snapshot_tail_message(store_core *core, mesh_peer from, const Mesh__Msg *msg);

#endif

/* The core of a store: one replica of one shard, as a pure state machine over a store_kv. It takes messages and time as
 * input and produces messages as output. store/database.c owns it; tests and `parley store salvage` run it without a
 * server process.
 *
 * The replicas of a shard form a Raft group (store/consensus/consensus.h, store/replica/group.h). The leader serves
 * requests as described below. Followers apply the same log and redirect routers to the leader.
 *
 * Writes (STORE_KIND_WRITE in store/apply/message_types.c, and the store's internal messages) are batched as they
 * arrive. The batch becomes one or more log entries, each with a timestamp and a frame of packed messages. When an
 * entry commits, its messages are applied in order and each gets a response. Applying is deterministic: it depends only
 * on the entry and the rows, so a replay after a crash produces the same rows.
 *
 * Reads (STORE_KIND_READ) are served once this replica has confirmed that it is still the leader; see
 * store/core/leader_reads.h.
 *
 * Before either, a request may wait for the disk (store/core/held.h).
 *
 * Failure handling:
 *   - Not the leader: FAULT_NOT_LEADER.
 *   - The batch is full, or the request is shed under overload (store/core/overload.h): FAULT_BUSY.
 *   - Free disk space is below the watermark: writes get FAULT_DISK_FULL, and leadership moves to a replica with
 *     more space.
 *   - A row cannot be decoded: see store/core/bad_rows.h.
 *   - The kv has failed: store_core_error returns the error, and the core stops responding. The owner must also
 *     discard the output queued since the last turn, because it may be based on rows that could not be read. */
#ifndef STORE_CORE_H
#define STORE_CORE_H

#include "mesh/base/clock.h"
#include "mesh/conf/conf.h"
#include "mesh/msg/distances.h"
#include "mesh/msg/generation.h"
#include "mesh/msg/out.h"
#include "mesh/msg/peer_levels.h"
#include "mesh/os/stats.h"
#include "store/apply/model/pace.h"
#include "store/cold/job.h"
#include "store/kv/kv.h"

#define STORE_READS_MAX (4u * 1024 * 1024) /* maximum bytes of waiting reads; further reads get FAULT_BUSY */
#define STORE_MSG_MAX (1000u * 1024)       /* maximum size of a router's message, so that it fits in a log entry */
#define STORE_GATHER_MS 5                  /* how long a small entry waits for the previous one to commit */
#define STORE_SPACE_HANDOVER_MS 10000      /* minimum interval between leadership transfers due to low disk space */

typedef struct store_core store_core;

typedef struct store_core_conf {
    const mesh_conf *conf; /* borrowed; must outlive the core */
    mesh_peer self;
    uint64_t seed;    /* random seed for election jitter and for the IDs that the core generates */
    const char *path; /* directory of the kv, copied; if NULL, this replica cannot fetch snapshots */
    /* This replica's data was moved aside as unusable, and the replica has not rejoined as a voter yet. */
    bool lost;
    store_kv_options options; /* those of the kv; also used for the database that receives a snapshot */
    mesh_stats *stats; /* from store_metrics_new, borrowed so that counters survive a reopen; NULL creates new ones */
    /* The feature level (mesh/version.h) that each peer's release supports, or NULL if peers report none. Borrowed, so
     * that the levels survive when the core is destroyed and created again. */
    const mesh_peer_levels *peers;
    const mesh_distances *distances; /* borrowed; may be NULL */
    /* The best known history of each shard, which the core adds to (store/core/generation.h). Borrowed, so that it
     * survives the database. NULL for a core outside a cluster; otherwise `peers` must be set too. */
    mesh_generations *generations;
    bool may_bootstrap;          /* an operator lets this store found its shard again, if no replica has data */
    const char *snapshot_source; /* the only store to fetch a snapshot from; NULL or empty for any */
    store_cold_conf cold;
    store_clock clock; /* for bounding the work of a turn (store/core/overload.h) */
} store_core_conf;

/* What store/database_lifecycle.c must do with the database after store_core_turn returns. */
typedef enum store_verdict {
    STORE_CONTINUE,
    STORE_REOPEN,       /* destroy the core, close the kv, and reopen both */
    STORE_REOPEN_LATER, /* reopen after a delay, because the disk could not store a snapshot */
    /* A fetched snapshot is complete: close the database, replace it with store_kv_switch, and reopen it. */
    STORE_SWITCH,
    /* The data is stale, or only this replica has a bad row, or an operator asks for it: close the database, call
       store_kv_quarantine, and reopen it. */
    STORE_QUARANTINE
} store_verdict;

/* Starts a core on an open kv, which must outlive the core. Loads the stored state and applies the log entries that the
 * state does not include yet. On error, `why` contains the reason. Errors: MESH_CORRUPT; MESH_MALFORMED if one of
 * the shard's own rows cannot be decoded; MESH_CONFLICT for another cluster's data; MESH_UNSUPPORTED for data written
 * by a later version; kv's own error if kv has failed. */
mesh_err store_core_new(const store_core_conf *conf, store_kv *kv, mesh_time now, store_core **core_p, char *why,
                        size_t why_size);
void store_core_destroy(store_core **core_p);

/* Handles one message from a router, an operator or another store of the shard. packed is the same message in its wire
 * encoding. A malformed message is counted and rejected. msg and packed are not retained. */
void store_core_message(store_core *core, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now,
                        mesh_out *out);
/* Sets how long the next messages have waited in this process before store_core_message. That time counts toward their
 * deadlines and toward the backlog. The end of a turn resets it to 0. */
void store_core_set_link_delay(store_core *core, mesh_ms ms);
uint32_t store_core_cluster_level(const store_core *core); /* the cluster's feature level, or 0 if unknown */
void store_core_up(store_core *core, mesh_peer peer, uint64_t boot, mesh_time now, mesh_out *out);
void store_core_down(store_core *core, mesh_peer peer, mesh_time now, mesh_out *out);
/* Call after store_core_down if the peer closed its connection, and was not merely silent. */
void store_core_closed(store_core *core, mesh_peer peer, mesh_time now);
/* Call after nodes were added to the config (mesh_conf_grow). */
void store_core_nodes_added(store_core *core, mesh_time now, mesh_out *out);
/* Call at the end of each event loop iteration. Submits the batched writes, applies committed entries, retries
 * deliveries and expires leases. Returns the next deadline. */
mesh_ms store_core_turn(store_core *core, mesh_time now, mesh_out *out);
/* Returns the next job for the cold store, or NULL. Call it after each turn until it returns NULL. */
store_cold_job *store_core_cold_take(store_core *core);
/* Hands back a finished job, which the next turn processes. A job of an earlier core or leadership is ignored. */
void store_core_cold_done(store_core *core, store_cold_job **job_p);
/* Returns true if this replica is the leader or knows which replica is. */
bool store_core_follows(const store_core *core);
/* Returns NULL if this replica could take over as the leader, and the shard would keep its majority without any one
 * store. Otherwise returns the reason. A shard with a single store is exempt from the second condition. */
const char *store_core_blocks_rollout(const store_core *core);
store_verdict store_core_verdict(const store_core *core); /* check it after each turn */
bool store_core_votes(const store_core *core);            /* true if this replica is a voter */
bool store_core_has_group(const store_core *core);        /* true if this replica has founded or joined a Raft group */
/* Returns true if this store cannot serve without an operator: its data is outdated, or no replica has any. */
bool store_core_is_stuck(const store_core *core);
/* Rejects all waiting requests with FAULT_NOT_LEADER. Call it before destroying the core. */
void store_core_refuse_all(store_core *core, mesh_out *out);
void store_core_leave(store_core *core); /* transfers leadership before the process stops */
/* Sets whether the disk has enough free space, that is, more than the low-space threshold. */
void store_core_set_space(store_core *core, bool enough);
/* Sets how many bytes removals may use while there is not enough space (store/core/low_disk.h). The default is 0. */
void store_core_set_spare(store_core *core, uint64_t bytes);
mesh_err store_core_error(const store_core *core); /* MESH_OK, or the error that stopped the core */
/* Returns true if that error is a log entry that needs a bad row. The owner then discards the queued output once, keeps
 * the data, and keeps calling the core, which may ask for a quarantine later. */
bool store_core_is_halted(const store_core *core);
const char *store_core_snapshot_source(const store_core *core); /* to pass on after a quarantine; NULL for any */
void store_core_forget_source(store_core *core);                /* call once the data is rebuilt */
/* Returns true if the process can stop: no write or read is pending and no leadership transfer remains. */
bool store_core_quiet(const store_core *core);
mesh_stats *store_core_stats(store_core *core); /* the result is borrowed from the core */
/* Prints, in Prometheus text format, the metrics whose labels depend on the config: the group's members and their last
 * log indexes, the slots of each shard, and the live routers. */
void store_core_print_group(const store_core *core, mesh_buf *out);

/* Loads the state that these messages will need into the CPU's cache. It only reads, and accepts any message. */
void store_core_prefetch(const store_core *core, const Mesh__Msg *const *messages, size_t n);

#endif

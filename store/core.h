/* store/core.h: one replica of one shard, as a pure step over a store_kv: messages and time in, messages out. Its owner
 * is store/database.c; tests and `parley store salvage` run it without a process.
 *
 * The replicas of a shard are a Raft group (store/consensus/consensus.h, store/replica/group.h). The leader does what
 * follows. The others apply the same log, and answer routers with the leader's name.
 *
 * Writes (STORE_KIND_WRITE in store/apply/validate.c, and the store's own messages) are collected in a batch as they
 * arrive. The batch of a turn becomes one log entry: a time stamp and a mesh frame of the packed messages. When the
 * entry is committed, its messages are applied in order and each is answered. Applying is deterministic: only the
 * entry's bytes and the rows decide, so a replay after a crash gives the same rows.
 *
 * Reads (STORE_KIND_READ) are answered when it is certain that this replica still leads: see store/leader.c.
 *
 * What goes wrong:
 *   this replica does not lead -> FAULT_NOT_LEADER
 *   the batch is full -> FAULT_BUSY
 *   free space is below the watermark -> FAULT_DISK_FULL for writes; the leadership goes to a replica with more space
 *   the kv failed -> store_core_error; nothing is answered any more. The owner also drops what the core has put into
 *     `out` since its last turn: it may be based on rows that could not be read. */
#ifndef STORE_CORE_H
#define STORE_CORE_H

#include "mesh/clock.h"
#include "mesh/conf/conf.h"
#include "mesh/msg/out.h"
#include "mesh/stats.h"
#include "store/kv/kv.h"

#define STORE_READS_MAX (4u * 1024 * 1024) /* bytes of reads that wait (store/leader.c); beyond: FAULT_BUSY */
#define STORE_MSG_MAX (1000u * 1024)       /* one message from a router; with its frame it fits a log entry */
#define STORE_SPACE_HANDOVER_MS 10000      /* a leader short of space hands over at most once in this time */

typedef struct store_core store_core;

typedef struct store_core_conf {
    const mesh_conf *conf; /* borrowed for the core's life */
    mesh_peer self;
    uint64_t seed;            /* era and raft id of a new database, election jitter */
    const char *path;         /* of the kv: a copy is made beside it; NULL: this replica can take none. Copied */
    bool lost;                /* store_kv_is_lost: this replica's data was put aside, and it has not voted since */
    store_kv_options options; /* of a copy */
    mesh_stats *stats; /* store_metrics_new; borrowed, so that counters continue in the next core. NULL: its own */
} store_core_conf;

/* What the owner has to do with the database. */
typedef enum store_verdict {
    STORE_GO_ON,
    STORE_REOPEN,       /* destroy this core, close the kv, open both again */
    STORE_REOPEN_LATER, /* the same after a while: this disk could not take a copy */
    STORE_SWITCH,       /* the same, with store_kv_switch in between: a copy of another replica's rows is complete */
    STORE_QUARANTINE /* the same, with store_kv_quarantine in between: another replica knows that this data is stale */
} store_verdict;

/* Start on an open kv (borrowed for the core's life): load the state, then apply what the log has after it. why: what
 * was refused. Errors: MESH_CORRUPT; MESH_CONFLICT another cluster's data; MESH_UNSUPPORTED data of a later version;
 * what ended the kv. */
MESH_MUST mesh_err store_core_new(const store_core_conf *conf, store_kv *kv, mesh_time now, store_core **core_p,
                                  char *why, size_t why_size);
void store_core_destroy(store_core **core_p);

/* One message from a router, an operator or another store of the shard. packed: the same message, as it came. A
 * malformed one is counted and refused. msg and packed are borrowed for the call. */
void store_core_message(store_core *core, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now,
                        mesh_out *out);
void store_core_up(store_core *core, mesh_peer peer, uint64_t boot, mesh_time now, mesh_out *out);
void store_core_down(store_core *core, mesh_peer peer, mesh_time now, mesh_out *out);
/* End of turn: submit the batch, apply what is committed, send deliveries again, expire leases. Returns the next
 * deadline. */
mesh_ms store_core_turn(store_core *core, mesh_time now, mesh_out *out);
bool store_core_follows(const store_core *core);          /* this replica leads its group, or knows who does */
store_verdict store_core_verdict(const store_core *core); /* read it after each turn */
bool store_core_votes(const store_core *core);            /* this replica is a voter of its group: not lost any more */
/* Before the core is destroyed: answer everybody who waits with FAULT_NOT_LEADER. */
void store_core_refuse_all(store_core *core, mesh_out *out);
void store_core_leave(store_core *core);                  /* the process is about to stop: hand over the leadership */
void store_core_set_space(store_core *core, bool enough); /* is free space above the watermark? */
mesh_err store_core_error(const store_core *core);        /* MESH_OK, or why this core does nothing any more */
/* Nobody waits for a write or a read, and there is no leadership to hand over: the process may stop. */
bool store_core_quiet(const store_core *core);
mesh_stats *store_core_stats(store_core *core); /* borrowed */
/* The metrics whose labels depend on the config, as Prometheus text: members of the group with the end of their logs,
 * slots of each shard, live routers. */
void store_core_print_group(const store_core *core, mesh_buf *out);

#endif

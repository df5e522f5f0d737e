/* store/core_state.h: what the files of the store's core share. Private to store/core*.c, store/leader.c,
 * store/command.c and store/snapshot.c. */
#ifndef STORE_CORE_STATE_H
#define STORE_CORE_STATE_H

#include "mesh/fault.h"
#include "mesh/rand.h"
#include "store/apply/model/fsm_state.h"
#include "store/batch.h"
#include "store/consensus/consensus.h"
#include "store/core.h"
#include "store/expiry.h"
#include "store/leases.h"
#include "store/outbox/outbox.h"
#include "store/purge.h"
#include "store/push/pusher.h"
#include "store/replica/fetch.h"
#include "store/replica/group.h"
#include "store/replica/retain.h"
#include "store/replica/transfer.h"
#include "store/slot_move.h"
#include "store/webhooks/webhooks.h"

typedef struct store_read_waiting { /* a read that waits until it is certain that this replica still leads */
    struct store_read_waiting *next;
    uint64_t index; /* of the entry whose commit answers the read; 0: that entry is not submitted yet */
    mesh_peer from;
    size_t size;
    uint8_t packed[];
} store_read_waiting;

struct store_core {
    const mesh_conf *conf;
    mesh_peer self;
    const char *name;         /* of this node */
    char *path;               /* of the database; NULL: this replica cannot take a copy */
    store_kv_options options; /* of such a copy */
    store_kv *kv;
    mesh_stats *stats;
    bool own_stats;
    store_fsm *fsm;
    store_consensus *cons; /* NULL: this replica has no data, and it is not decided yet how it begins */
    store_group *group;
    store_transfer *transfer;
    store_fetch *fetch; /* NULL: no copy is under way */
    store_retain *retain;
    bool retain_dropped;         /* another replica needs more of the log than may be kept */
    store_transfer_counts given; /* copies, as they were last added to the stats */
    store_fetch_counts taken;
    store_verdict verdict;
    mesh_rand rand;
    mesh_arena *arena; /* of one message or turn */
    uint64_t *up;      /* boot by peer, 0: the link is down */
    mesh_ms *told_at;  /* by router: when it last got `Leading` in answer to a late request */
    bool enough_space, leaving, lost_logged;
    mesh_ms next_handover;
    /* how much of the log can be trimmed */
    uint64_t safe_applied;                  /* the rows up to this index are on disk */
    uint64_t sample_applied, sample_ticket; /* once this ticket is durable, safe_applied is sample_applied */
    uint64_t trimmed;                       /* the index the log was last trimmed with */
    mesh_ms forget_ms;                      /* store.forget_s */
    store_forgetting forgetting;
    mesh_err error;
    mesh_buf scratch;
    /* the present leadership; leader.c begins all of it anew when the leadership changes */
    uint64_t leadership; /* store_consensus_leadership */
    bool leads;          /* this replica is the leader */
    bool opening_sent;   /* its first own entry is in the batch or in the log */
    bool ready;          /* and applied */
    bool ring_pending;   /* a RingSet is in the log and not applied */
    mesh_ms done_since;  /* since when a finished outbox row waits to be deleted; MESH_NEVER: none does */
    store_batch *batch;
    store_outbox *outbox;
    store_slot_move *slot_move;
    store_pusher *pusher;
    store_webhooks *hooks;
    store_expiry *expiry;
    store_leases *leases; /* NULL: not shard 0 */
    store_read_waiting *reads, **reads_end;
    size_t reads_bytes;
    uint32_t hooks_logged; /* those of the config were put into the batch, as this level knows them */
    bool level_logged;     /* every voter knows the conversation's level, and that was put into the batch */
    uint64_t ring_logged;  /* not shard 0: epoch of the newest ring that was put into the batch */
    /* while store_core_message or store_core_turn runs */
    mesh_time now;
    mesh_out *out;
    store_batch_entry *applying; /* an entry of this leadership, with those who wait for its answers; NULL: none */
};

/* ---- core_response.c ---- */
void store_core_response(store_core *core, mesh_peer to, const Mesh__Msg *msg, uint64_t corr, Mesh__Msg *answer);
void store_core_refuse(store_core *core, mesh_peer to, const Mesh__Msg *msg, mesh_fault code);
void store_core_response_ring(store_core *core, mesh_peer to, uint64_t corr);
/* Send every router that is up the ring (shard 0 only), and that this replica leads. */
void store_core_notify_routers(store_core *core);
void store_core_notify_router(store_core *core, mesh_peer router);
/* Before the answer to `from`: tell it, and the user's router if that is another one, that somebody else has changed
 * who may know what of a user (store/apply/user/presence.h). */
void store_core_watchers(store_core *core, mesh_peer from);
/* A log entry of this leadership was applied: tell the routers what it changed in state feeds. */
void store_core_news(store_core *core);
/* Answer a read now. The caller knows that this replica still leads. */
void store_core_read(store_core *core, mesh_peer from, const Mesh__Msg *msg);

/* ---- command.c ---- */
void store_core_command(store_core *core, mesh_peer from, const Mesh__Msg *msg); /* of an operator */

/* ---- core_push.c: while this replica leads and is ready ---- */
void store_core_push_fates(store_core *core, mesh_peer from, const Mesh__Msg *msg); /* of a push node */
void store_core_push_ask(store_core *core, mesh_peer from, const Mesh__Msg *msg);   /* of an operator */
mesh_ms store_core_push_turn(store_core *core);                                     /* returns the next deadline */

/* ---- core_webhooks.c: the same ---- */
void store_core_hook_answer(store_core *core, mesh_peer from, const Mesh__Msg *msg);   /* of a push node */
void store_core_webhooks_read(store_core *core, mesh_peer from, const Mesh__Msg *msg); /* of an operator */
mesh_ms store_core_webhooks_turn(store_core *core);                                    /* returns the next deadline */

/* ---- leader.c ---- */
void store_leader_log(store_core *core, const Mesh__Msg *msg); /* put a message of this store's own into the batch */
void store_leader_log_nothing(store_core *core);               /* an entry that changes no row */
/* Begin or end this replica's leadership, if consensus did. Call it whenever consensus may have been stepped. */
void store_leader_check(store_core *core);
void store_leader_refuse(store_core *core); /* answer everybody who waits with FAULT_NOT_LEADER */
/* A store_committed: apply the entry, and send the answers if it was submitted here. */
void store_leader_committed(void *arg, uint64_t index, uint64_t term, mesh_slice payload, bool own);
/* Add this store's own entries to the batch and submit the batch. Returns the next deadline. */
mesh_ms store_leader_turn(store_core *core);
void store_leader_ring(store_core *core, const Mesh__Ring *ring); /* not shard 0: a ring that a router sent */
/* Let a read wait until it is certain that this replica still leads. Errors: MESH_FULL STORE_READS_MAX bytes wait. */
MESH_MUST mesh_err store_leader_wait(store_core *core, mesh_peer from, mesh_slice packed);
void store_leader_forget(store_core *core, mesh_peer peer); /* the peer is down: it waits for no answer any more */

/* ---- purge.c ---- */
mesh_ms store_purge_turn(store_core *core); /* while cons is open; returns the next deadline */

/* ---- snapshot.c: a copy of another replica's rows instead of the log ---- */
mesh_ms store_snapshot_turn(store_core *core);
/* A message between stores of the shard that is about copies. Errors: MESH_MALFORMED it is not, or its fields are
 * impossible. */
MESH_MUST mesh_err store_snapshot_message(store_core *core, mesh_peer from, const Mesh__Msg *msg);
/* The log above this index is kept for replicas that are behind; STORE_RETAIN_NONE: none needs it. cons is open. */
uint64_t store_snapshot_retain(store_core *core);
/* Add the counts of copies to the stats. Call it before the stats are shown and before fetch is destroyed. */
void store_snapshot_count(store_core *core);

#endif

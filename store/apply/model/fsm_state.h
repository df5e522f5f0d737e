/* The state of a shard's replicated state machine, shared by all message handlers.
 *
 * A log entry consists of a stamp and a mesh frame. The stamp is the leader's wall clock at submission, in
 * milliseconds, as a little-endian u64. Applying an entry is deterministic: the result depends only on its bytes and
 * the rows, so every replica and every replay produces the same rows. The only config values involved are those that
 * never change in a cluster: its name, its hash key, and whether it has more than one shard. Other settings may differ
 * between replicas during a rollout.
 *
 * Each log entry is written as one atomic batch that includes the applied index. store/apply/message_types.c lists the
 * handler for each message type.
 *
 * Three kinds of failure must not be confused:
 * - The disk is bad: a LevelDB checksum is wrong, or a file is missing. fsm->error is set, and so is store_kv_error.
 *   The caller quarantines the data and fetches a snapshot from another replica.
 * - A row cannot be decoded. Only fsm->error is set. A bug may have written the row on every replica, so a quarantine
 *   might not help; store/core/bad_rows.h describes what happens instead. Danger: such a row is not an absent one, and
 *   a handler must not skip it, because it may be bad on this replica alone.
 * - A readable row references a chat entry that is missing. All replicas have the same rows, so the chat entry is
 *   missing on all of them. store_entry_log_missing counts the problem and logs it once, and processing continues. A
 *   request that needs the chat entry fails with FAULT_UNAVAILABLE, an inbox row has no body, and lists, pages and
 *   deliveries omit the chat entry. The outcome depends only on the rows, so it is the same on every replica. */
#ifndef STORE_FSM_STATE_H
#define STORE_FSM_STATE_H

#include "mesh/base/clock.h"
#include "mesh/conf/conf.h"
#include "mesh/msg/generation.h"
#include "mesh/msg/ring.h"
#include "mesh/os/stats.h"
#include "mesh/wire/fault.h"
#include "mesh/wire/wire.h"
#include "store.pb-c.h"
#include "store/apply/model/chat.h"
#include "store/apply/model/pace.h"
#include "store/apply/model/rows.h"
#include "store/apply/model/slot_move_state.h"
#include "store/apply/model/user.h"

/* Limits of one page of a paginated response. */
#define STORE_PAGE_BYTES (256u * 1024)
#define STORE_PAGE_ROWS 200
/* A page ends early once the messages that its replies quote have this size in total. */
#define STORE_QUOTED_BYTES (1024u * 1024)
/* Maximum protobuf elements per page (mesh/wire/wire.h). Must stay below MESH_WIRE_ELEMENTS, the most that a receiver
 * accepts. */
#define STORE_PAGE_ELEMENTS 4096

#define STORE_STAMP_SIZE 8
#define STORE_ENTRY_OPS 4000 /* maximum messages per log entry, including those inside a send_many */
#define STORE_SEND_MANY 200  /* maximum messages per send_many */
/* Maximum chat entries that one log entry can pass to the outbox. They are stored in one row. */
#define STORE_ENTRY_OUTBOX_ITEMS (STORE_ENTRY_OPS + STORE_SLOT_OUTBOX_ITEMS)
/* Some requests create a second chat entry. For example, when an owner leaves, a second entry announces the new owner.
 * This is the maximum number of such extra entries per log entry. Beyond it, the announcement is omitted. Danger: this
 * value affects how log entries are applied. */
#define STORE_ENTRY_EXTRA_ITEMS 48
/* Room for outbox items that carry notices, in addition to STORE_ENTRY_OUTBOX_ITEMS. The limits in
 * store/apply/notice/notice.h keep one Raft log entry within this number. */
#define STORE_ENTRY_NOTICE_ITEMS 64
/* Limits the inbox writes in one Raft log entry. store_apply_inboxes adds new chat entries directly to the inboxes on
 * this shard. Each chat entry costs its chat's number of current and former members. A chat entry that would exceed
 * this limit is left to the outbox. Danger: this value affects how log entries are applied. To change it, follow rule 6
 * in proto/README.md. */
#define STORE_ENTRY_APPENDS_MAX 4096
/* Rows to cache per cached user (the setting `store.cache_users`). The row cache (store/apply/model/rows.h) holds
 * frequently used rows, such as a user's position in a chat. */
#define STORE_ROWS_HOT_PER_USER 2

typedef struct store_policy_tenants {
    char *const *names;
    size_t n;
    bool is_known; /* false in a slot move or a background task, for which the leader records no policy */
} store_policy_tenants;

/* A chat entry created by the current log entry, which the outbox must deliver to the chat's members. */
typedef struct store_pending_entry {
    Mesh__Entry *entry;
    uint64_t trace; /* trace ID of the request that created it */
    /* One element per chat member, in the chat's order: the entry's position in that member's inbox, or 0 if it is
     * not there yet. NULL if no inbox has the entry. */
    uint64_t *inbox_seqs;
    store_policy_tenants blocks_everywhere; /* of the request that created it */
} store_pending_entry;

/* A configured webhook; see store/apply/webhooks/webhook_queue.h. */
typedef struct store_webhook {
    char name[MESH_NODE_NAME_MAX + 1];
    uint32_t kinds;
    uint64_t ok_ms;
    uint32_t undelivered_s;           /* delay of the `undelivered` event; 0 if not subscribed */
    bool undelivered_threads;         /* thread-only replies cause that event too */
    char tenant[MESH_TENANT_MAX + 1]; /* only chats of this tenant; empty for all tenants */
} store_webhook;

/* The retention clock; see store/apply/retention/retention_clock.h. */
typedef struct store_retention_clock {
    uint64_t ms;                 /* Unix time at the last tick; 0 before the first */
    uint64_t untrusted_since_ms; /* value of `ms` when the leader's clock became untrusted; 0 while it is trusted */
} store_retention_clock;

/* Phases of the conversion of legacy inbox rows. Danger: these values are stored on disk. */
typedef enum store_sweep_phase {
    STORE_SWEEP_INBOXES = 0,
    STORE_SWEEP_LEGACY_COPIES = 1,
    STORE_SWEEP_UNUSED_COPIES = 2,
    STORE_SWEEP_DONE = 3
} store_sweep_phase;

/* Progress of the background work on inboxes and on copies of chat entries; see
 * store/apply/user/inbox/inbox_sweep.h. */
typedef struct store_sweep {
    store_sweep_phase phase;
    store_key next;   /* the key at which the current phase continues; empty at the start of a phase */
    uint64_t step_ms; /* timestamp of the log entry that ran the last step */
    /* True once the cluster has a second shard, so that chats can move away. The shard then counts inbox references to
     * its own chats' entries, to know which entries to keep after a move (store/apply/user/inbox/copy.h). */
    bool counting;
    bool has_name_jobs; /* true if jobs that remove erased users' names may exist */
    /* See store/apply/user/inbox/inbox_sweep.h. */
    bool skips_bad_rows;
    bool has_only_bad_jobs; /* not stored, because a step then writes nothing */
} store_sweep;

typedef struct store_sweep_budget { /* The remaining budget of one step of background work. */
    size_t rows, bytes;
} store_sweep_budget;

/* One step of background work that an earlier request of `user` started. The leader charges the user for it. */
typedef struct store_charge {
    struct store_charge *next;
    const char *user;
    uint64_t units;
} store_charge;

#define STORE_COLD_MISS_AHEAD 10 /* blocks that a search fetches before it needs them */

/* The cold block that a request needs; see store/apply/cold/cold_miss.h. */
typedef struct store_cold_miss {
    uint64_t first_seq; /* 0 if there is none */
    char chat[MESH_QID_MAX + 1];
    bool handled; /* the response is valid without the block, but the next request will need it */
    uint64_t ahead[STORE_COLD_MISS_AHEAD]; /* first seqs of the chat's blocks that later requests will need */
    size_t n_ahead;
} store_cold_miss;

#define STORE_RECOVERY(name) MESH__RECOVERY_STATE__RECOVERY_##name
#define STORE_PHASE(name) MESH__RECONCILE_PHASE__RECONCILE_##name

/* This shard's progress with one recovered shard; see store.ReconciliationRow. All zeros if there has been none. */
typedef struct store_reconciled {
    uint64_t generation, renewal_index;
    Mesh__ReconcilePhase phase;
} store_reconciled;

/* The state that store_fsm_apply resets before each log entry. It stays valid until the next entry. */
typedef struct store_fsm_entry {
    size_t n_pending, n_notices, n_moved; /* lengths of the arrays in store_fsm, which are reused */
    bool needs_purge;                     /* this entry deletes or replaces text, which must be purged from disk */
    bool pass_scheduled; /* a channel has subscribers to notify; see store/apply/channel/notice_queue.h */
    bool ring_changed;
    bool opening_raised_level; /* this is a leader's first entry, and it raised the level of existing data */
    bool notices_via_outbox, appends_via_outbox; /* see these fields of Msg */
    bool reports_changed;                        /* an abuse report was opened or closed */
    bool slots_changed;                          /* a slot started to leave, arrived, or had rows deleted */
    /* True if this log entry has already added one row of moved deliveries to the outbox. Such rows (table 'w') hold
     * the pending deliveries of a slot that moved here from another shard. */
    bool adopted_outbox_row;
    struct store_push_candidate *push_candidates; /* users who may need a push notification; store/apply/user/push.h */
    struct store_webhook_pending
        *webhook_chats;              /* chats with new webhook events; store/apply/webhooks/webhook_queue.h */
    Mesh__HookCopy *deleted_streams; /* for the next chat entry; store/apply/webhooks/webhook_versions.h */
    struct store_state *states;      /* state feed items in use; store/apply/user/state/state_feed.h */
    struct store_presence_update
        *presence_updates;           /* presence visibility changes; store/apply/user/presence/presence.h */
    struct store_erase_job *erasing; /* pending erasure steps; store/apply/user/erasure/erase.h */
    struct store_message_retention_job *expiring; /* pending expiry; store/apply/chat/message_retention.h */
    struct store_due_added *due_added;            /* new timers; store/apply/retention/due_index.h */
    size_t due_bytes;               /* usage of STORE_DISAPPEAR_BYTES; store/apply/chat/messages/disappear.h */
    struct store_cold_op *cold_ops; /* offloads and recalls; store/apply/apply_cold.h */
    struct store_search_block *search_blocks; /* blocks to index; store/apply/search/search_index.h */
    struct store_followed_added *followed;    /* newly followed threads; store/apply/user/followed.c */
    struct store_row_repaired *repaired;      /* replaced messages; store/apply/row_repair.h */
    struct store_pending_chat *pending_chats; /* newly indexed chats; store/apply/user/unread/pending_chats.h */
    bool cold_job_added;                      /* a job has started to wait for a recall */
    /* This log entry's usage of the limits STORE_NOTICE_WORK and STORE_NOTICE_BYTES (store/apply/notice/notice.h). */
    size_t notice_work, notice_bytes;
    size_t totals_budget;  /* number of chats that this log entry may still add to stored unread totals */
    uint64_t message_work; /* cost of the last applied message; store/kv/work.h */
    store_charge *charges;
} store_fsm_entry;

/* The state of the message that is being applied, read or checked. It is assigned as a whole before and after each
 * message, so that neither the next message nor the deferred work inherits any of it, except `trace`. */
typedef struct store_fsm_message {
    uint64_t trace; /* trace ID; deferred work uses that of the log entry's last message */
    /* The API key that authenticated the current message or read. NULL if there is none, or if the key belongs to
     * another tenant. */
    const Mesh__ApiKey *api_key;
    Mesh__RoomCheck quota_check;    /* how to enforce the maximum number of chats for users on other shards */
    bool registered_only;           /* the current message may only add registered users to a chat */
    const Mesh__Begin *quotas;      /* daily quotas of the current message; NULL if none apply */
    const Mesh__Fault *quota_fault; /* the error for an exceeded quota or a rejected new member, or NULL */
    /* Users who are stored on other shards, so this shard cannot check whether they may join another chat. The response
     * FAULT_ASK_ROOM lists these users, and the router then runs the check. */
    char **fault_users;
    size_t n_fault_users;
    store_policy_tenants blocks_everywhere; /* see store/apply/user/state/block_policy.h */
    bool guest;                             /* the request is a guest's (Msg.guest) */
    bool imports;                           /* the message imports history, under the rules of feature level 11 */
    bool cold_readable;                     /* true only during a read that may use cold_cache */
} store_fsm_message;

typedef struct store_fsm {
    const mesh_conf *conf; /* conf, kv and stats are borrowed */
    const mesh_hash_key *hash_key;
    store_kv *kv;
    mesh_stats *stats;
    uint32_t shard;
    const char *durable; /* durability reported in responses: "disk" or "quorum" */
    /* Always points to store_notice_dispatch. Modules in the subfolders of store/apply/ call it through this pointer to
     * avoid a circular dependency. */
    void (*apply_notice)(struct store_fsm *fsm, const Mesh__Marks *marks);
    void (*postpone_notice)(struct store_fsm *fsm, const Mesh__Marks *marks); /* likewise store_erase_chat_postpone */
    /* Cached rows. */
    store_rows *rows;
    store_chats *chats;
    store_users *users;
    /* Random ID that identifies the history of this shard's inboxes. It is 0 until the first log entry (genesis) is
     * applied. */
    uint64_t era;
    mesh_generation generation;   /* all zeros in generation 1, until the history has an ID */
    uint64_t restored_generation; /* as in store.ShardRow */
    /* These three are described in store/apply/reconcile/reconciliation.h. */
    Mesh__RecoveryState recovery;
    store_reconciled reconciled[MESH_NODES_MAX]; /* by shard */
    uint32_t n_reconciling;                      /* those that are unfinished */
    uint64_t applied, term, last_id;
    uint64_t inbox_rewrites; /* number of changes to existing inbox rows; see store/apply/user/inbox/inbox_tail.h */
    store_retention_clock retention_clock;
    Store__TrustedTime trusted_time; /* see store/apply/retention/trusted_time.h */
    uint64_t purge_index;            /* index of the last log entry that deleted text, or 0; see store/core/purge.h */
    uint32_t level; /* the shard's feature level: the highest that any applied entry needed; initially 0 */
    uint64_t fences[MESH_SLOTS], fence_max;
    store_slot *slots; /* indexed by slot */
    /* True once any slot has started to move to another shard. Until then, store_slot_leaving need not scan `slots`. */
    bool any_slot_left;
    /* a slot is being copied to another shard while this shard still serves it; see store/apply/slot_journal.h */
    bool journaling;
    mesh_slot journal_slot; /* that slot */
    mesh_buf journal;       /* the journal records of the current log entry */
    /* For each slot that moved here, the ID of its inboxes' history on the previous shard (see `era`). 0 means that the
     * slot uses this shard's `era`. */
    uint64_t eras[MESH_SLOTS];
    store_webhook hooks[MESH_HOOKS_MAX];
    size_t n_hooks;
    bool sharded; /* the cluster has several shards; otherwise every slot is stored here */
    mesh_ring *ring;
    struct mesh_tenant_table *tenant_table; /* store/apply/tenant/tenant_rows.h */
    /* True if this shard may hold copies of chat entries (store/apply/user/inbox/copy.h). While it is false, lookups of
     * copies are skipped. */
    bool has_copies;
    store_sweep sweep;
    bool has_tenant_index; /* the index is complete; see store/apply/tenant/tenant_index.h */
    struct store_cold_cache *cold_cache;
    store_cold_miss cold_miss;
    uint64_t cold_misses;    /* number of misses, including skipped ones */
    uint64_t cold_unhandled; /* number of misses that the code ignored; each one is a bug */
    uint64_t cold_expiries;  /* number of blocks recalled for retention, which must then scan again */
    store_pacing pacing;     /* for the leader's background scans */
    /* State of the log entry being applied. Arena allocations are valid until the next entry. */
    store_fsm_entry entry;
    mesh_arena *arena;
    uint64_t stamp;
    store_fsm_message message;
    mesh_slot slot; /* slot of the current message's key */
    /* wall-clock time of the read request being served; log entry handlers must use `stamp` instead */
    uint64_t read_ms;
    mesh_slot *moved; /* moving slots that this log entry has changed; see store_slot_settle */
    size_t cap_moved;
    bool absent_logged;
    store_pending_entry *pending; /* chat entries for the outbox, in creation order */
    size_t at;                    /* index of the current message, counting those inside a send_many */
    Mesh__Marks **notices;        /* queued notices; store/apply/notice/notice.h */
    size_t cap_notices;
    mesh_arena *row_arena;  /* scratch space for one row at a time */
    mesh_arena *ban_arena;  /* scratch space of store/apply/access/bans.c */
    mesh_arena *copy_arena; /* scratch space of store/apply/user/inbox/copy.c */
    mesh_arena *cold_arena; /* scratch space of store/apply/cold/cold_index.c */
    uint64_t ticket;        /* identifies the last applied entry's write batch (store_kv_write) */
    mesh_err error;
    mesh_buf scratch;
} store_fsm;

/* Returns the row as a message of type desc, or NULL if it is missing or unreadable. An unreadable row sets fsm->error.
 * To get the error as a result instead, use store_rows_read or store_rows_fill. */
void *store_row_load(store_fsm *fsm, const store_key *key, const ProtobufCMessageDescriptor *desc, mesh_arena *arena);
/* Like store_row_unpack, for a chat entry whose row a log entry carries. Below level 15, it has the limit on elements,
 * because a log entry of those levels was applied differently if its row exceeded that limit. */
Mesh__Entry *store_fsm_unpack_logged(const store_fsm *fsm, mesh_slice value, mesh_arena *arena);
/* Closes the scan, and sets fsm->error if it failed. Returns true if no rows remain. */
bool store_fsm_close_scan(store_fsm *fsm, store_scan *scan);

/* Returns the next value of a counter that other shards copy, and whose parity is a switch. They may have values that a
 * recovered shard has lost, so there it also grows with the time. That part fits in 32 bits. */
uint64_t store_fsm_next_toggle(const store_fsm *fsm, uint64_t counter);

/* Clears fsm->error and returns true if its cause is a row that cannot be decoded. The row's key then waits for
 * store_row_take_bad_key. Call it only outside a log entry, and drop any result that rests on the failed read. */
bool store_fsm_recover(store_fsm *fsm);

/* Returns the units of work done and queued so far (store/kv/work.h). */
uint64_t store_fsm_work(const store_fsm *fsm);
/* Adds work that happens later, or on other shards, to the cost of the current request. */
void store_fsm_expect_work(store_fsm *fsm, uint64_t units);
/* Charges for one step of the background work that an earlier request of `user` started. */
void store_fsm_charge_step(store_fsm *fsm, const char *user, uint64_t units);

/* Shrinks the caches to their limits. Call it after reads that happen outside a log entry. */
void store_fsm_evict(store_fsm *fsm);

/* Returns true if this shard currently serves the slot. This is the only authority on ownership. A slot that has ever
 * moved has its own state, which decides (store/apply/model/slot_move_state.h). Any other slot belongs to the shard
 * that the ring assigns it to. Both sources come from the Raft log, so all replicas agree. */
bool store_fsm_owns(const store_fsm *fsm, mesh_slot slot);
bool store_fsm_owns_id(const store_fsm *fsm, const char *qid);
/* Returns the era of the slot's inboxes: a random ID of their history. A cursor from another era is invalid. */
uint64_t store_fsm_era(const store_fsm *fsm, mesh_slot slot);

void store_fsm_save_generation(store_fsm *fsm); /* writes `generation` and `recovery` */

/* Returns true while inbox rows in the old format are still being converted (store/apply/user/inbox/inbox_sweep.h).
 * Reference counts do not include those rows, so a copy of a chat entry may still be needed even if its count is 0. */
bool store_fsm_has_legacy_inboxes(const store_fsm *fsm);
/* Returns true if a background step has budget left and no error has occurred. */
bool store_fsm_sweep_may_continue(const store_fsm *fsm, const store_sweep_budget *left);
/* Charges one row of this size to the budget. */
void store_fsm_sweep_spend(store_sweep_budget *left, size_t bytes);
/* Call after the work on one row. If that has met a bad row and the sweep skips those, clears fsm->error and returns
 * true. */
bool store_fsm_sweep_skip(store_fsm *fsm);

/* Limits of the stored unread totals (store/apply/user/unread/totals.h). Only tests change them, so that a test can
 * cover every case with only a few chats. Danger: these values affect how log entries are applied. To change one,
 * follow rule 6 in proto/README.md. */
typedef struct store_totals_limits {
    size_t min_chats; /* unread totals are stored only for users with at least this many chats */
    /* Maximum number of a user's recently changed chats that are counted separately from the unread totals. A new
     * message in such a chat does not have to rewrite the totals. */
    size_t open_chats;
    size_t load_chats; /* maximum chats that one log entry scans while first building unread totals */
} store_totals_limits;
extern store_totals_limits store_fsm_totals_limits;
/* Returns true if the shard maintains stored unread totals for the user. */
bool store_fsm_has_totals(const store_fsm *fsm, const store_user *user);

/* Applies one message of a log entry and fills in `answer`. store/apply/fsm.c calls it with validated fields. */
typedef void store_fsm_handler(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer);

/* Responds to one read request from the rows, without changing them. `answer` borrows from arena. */
typedef void store_fsm_reader(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer);

#endif

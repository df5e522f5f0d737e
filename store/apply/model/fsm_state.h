/* store/apply/model/fsm_state.h: the shard's state machine: log entries in, rows and answers out.
 *
 * A log entry is a stamp (u64 little-endian, the leader's wall clock in milliseconds at the submit) and a mesh frame.
 * Applying it is deterministic: only its bytes and the rows decide, so every replica and every replay gets the same
 * rows. Of the config, only what never changes in a cluster takes part: its name, its hash key, and whether there is
 * one shard or several. The rest may differ between replicas while a new config is rolled out.
 *
 * One log entry is one batch with the applied index in it, so the rows have an entry completely or not at all. Each
 * kind of message has its handler in store/apply/apply_*.c; what the handlers share is declared below.
 *
 * Two faults that must not be confused:
 *   A row does not read back (LevelDB's checksum is wrong, a file is missing, or the bytes are no such row). This
 *     replica's disk is bad. fsm->error is set and nothing is applied any more; the owner puts the data aside and gets
 *     that of another replica.
 *   A row reads back and names an entry that is absent. All replicas have the same rows, so the entry is absent at each
 *     of them. Danger: to put the data aside for this would take out one replica after another. Instead it is logged
 *     once and counted (store_fsm_absent), and everything else continues: a request that needs the entry is answered
 *     FAULT_UNAVAILABLE, an inbox row has no body, and a list, a page or a delivery lacks the entry. Only rows decide
 *     this, so the outcome is the same on every replica. */
#ifndef STORE_FSM_STATE_H
#define STORE_FSM_STATE_H

#include "mesh/clock.h"
#include "mesh/conf/conf.h"
#include "mesh/fault.h"
#include "mesh/msg/ring.h"
#include "mesh/stats.h"
#include "mesh/wire.h"
#include "store.pb-c.h"
#include "store/apply/model/chat.h"
#include "store/apply/model/rows.h"
#include "store/apply/model/slot.h"
#include "store/apply/model/user.h"

/* Limits of one page of a paginated response. */
#define STORE_PAGE_BYTES (256u * 1024)
#define STORE_PAGE_ROWS 200
#define STORE_PAGE_ELEMENTS 4096 /* as mesh/wire.c counts them: every receiver takes MESH_WIRE_ELEMENTS */

#define STORE_STAMP_SIZE 8
#define STORE_ENTRY_OPS 4000 /* messages in one log entry, with those within a send_many */
#define STORE_SEND_MANY 200  /* messages in one of these */
/* Chat entries that one log entry can leave to the outbox, as items of one row: MESH_WIRE_ELEMENTS allows no more. */
#define STORE_ENTRY_OWED (STORE_ENTRY_OPS + STORE_SLOT_OWED)
/* Of them so many can be second ones of a message: an owner who leaves makes two. Further owners are not named.
 * Danger: this number decides what a log entry does. */
#define STORE_ENTRY_HEIRS 48
#define STORE_ENTRY_MARKS                                                                                              \
    64 /* items with marks besides: store/apply/common/notice.h bounds how many marks there are                        \
        */
/* A chat entry goes into the inboxes of this shard by the log entry that makes it (store_apply_inboxes), until the
 * chats have so many member rows together, former members included. The outbox appends the rest.
 * Danger: this number decides what a log entry does. How to change it: proto/README.md, rule 6. */
#define STORE_ENTRY_APPENDS_MAX 4096
#define STORE_ROWS_HOT 200000 /* rows kept in memory after their entry: inbox positions of (user, chat) pairs */

/* A chat entry that this log entry made: the outbox owes it to the chat's members. */
typedef struct store_owed {
    Mesh__Entry *entry;
    uint64_t trace; /* of the request that made it */
    /* By position in the chat's members: its inbox_seq, if the member's inbox has it already; 0: it has not. NULL: no
     * inbox has it. */
    uint64_t *inbox_seqs;
} store_owed;

typedef struct store_webhook_queue { /* store/apply/common/webhook_queue.h */
    char name[MESH_NODE_NAME_MAX + 1];
    uint32_t kinds;
    uint64_t ok_ms;
    uint32_t undelivered_s;           /* 0: not told of it */
    char tenant[MESH_TENANT_MAX + 1]; /* whose chats; empty: all */
} store_webhook_queue;

typedef struct store_calendar { /* store/apply/common/retention_clock.h */
    uint64_t ms;                /* since 1970, as of the last tick; 0: there was none */
    uint64_t doubted_from_ms;   /* since then the leader's clock is not believed; 0: it is */
} store_calendar;

typedef struct store_fsm {
    const mesh_conf *conf; /* borrowed, as kv and stats */
    const mesh_hash_key *hash_key;
    store_kv *kv;
    mesh_stats *stats;
    uint32_t shard;
    const char *durable; /* for answers: "disk" or "quorum" */
    /* Always store_notice_dispatch. Lets the lower folders apply a notice without depending on the higher ones. */
    void (*apply_notice)(struct store_fsm *fsm, const Mesh__Marks *marks);
    /* rows held in memory */
    store_rows *rows;
    store_chats *chats;
    store_users *users;
    uint64_t era; /* 0: genesis is not applied yet */
    uint64_t applied, term, last_id;
    store_calendar calendar;
    uint64_t forgot; /* the last entry that deleted a text; 0: none did. store/purge.h */
    uint32_t level;  /* the highest STORE_GROUP_LEVEL that an applied entry needed; 0: the first */
    uint64_t fences[MESH_SLOTS], fence_max;
    store_slot *slots;         /* by slot */
    uint64_t eras[MESH_SLOTS]; /* of inboxes that came from another shard; 0: as era */
    store_webhook_queue hooks[MESH_HOOKS_MAX];
    size_t n_hooks;
    bool sharded; /* the config has several shards; if not, every slot is stored here */
    mesh_ring *ring;
    /* the log entry being applied; what is in the arena lives until the next one */
    mesh_arena *arena;
    uint64_t stamp;
    uint64_t trace;           /* of the message being applied */
    Mesh__RoomCheck room;     /* the same; see store_fsm_room */
    bool known;               /* the same */
    const Mesh__Begin *begin; /* NULL: what this request begins need not be counted */
    const Mesh__Fault *over;  /* the user's day has no more of something; NULL: it has */
    char **strangers;         /* users of other shards, of whom store_fsm_room must know first */
    size_t n_strangers;
    mesh_slot slot;   /* of the key of the message being applied or answered */
    uint64_t read_ms; /* wall-clock time of the read request being served; handlers must use `stamp` */
    bool forgets;     /* this entry deletes texts, or replaces them: they must leave the disk */
    bool ring_changed;
    bool slots_changed; /* a slot began to leave, came, or lost rows */
    mesh_slot *moved;   /* slots that store_slot_settle looks at when all messages are applied */
    size_t n_moved, cap_moved;
    bool took_owed; /* a slot_owed has moved a row 'w' to the outbox */
    bool absent_logged;
    store_owed *owed; /* in the order they were made */
    size_t n_owed;
    size_t at;                   /* which message of the log entry is applied; those within a send_many count, too */
    struct store_ring *rings;    /* users who have devices to ring for this entry; store/apply/user/push.h */
    struct store_hooked *hooked; /* what hooks are owed by this entry; store/apply/common/webhook_queue.h */
    struct store_state *states;  /* the state feeds that this entry read or changed; store/apply/common/state_feed.h */
    struct store_presence_news *watchers;         /* whose answers have changed; store/apply/user/presence.h */
    struct store_erase_job *erasing;              /* chats whose turn has come; store/apply/user/erase.h */
    struct store_message_retention_job *expiring; /* what is too old; store/apply/chat/message_retention.h */
    Mesh__Marks **marks;                          /* owed to other shards; store/apply/common/notice.h */
    size_t n_marks, cap_marks;
    size_t marks_work, marks_bytes; /* what this entry has done for marks */
    mesh_arena *row_arena;          /* for one row at a time */
    uint64_t ticket;                /* of the last applied entry's batch */
    mesh_err error;
    mesh_buf scratch;
} store_fsm;

void store_fsm_evict(store_fsm *fsm); /* after reads outside a log entry: keep the caches within their limits */

/* Does this shard answer for the slot now? Nothing else decides it. If the slot has ever moved, its own state does
 * (store/apply/model/slot.h), otherwise the map; both come from the log. */
bool store_fsm_owns(const store_fsm *fsm, mesh_slot slot);
bool store_fsm_owns_id(const store_fsm *fsm, const char *qid);
uint64_t store_fsm_era(const store_fsm *fsm, mesh_slot slot); /* of the inboxes in it */

/* Applies one message of a log entry and fills in `answer`. store/apply/fsm.c calls it with validated fields. */
typedef void store_fsm_handler(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer);

/* Responds to one read request from the rows, without changing them. `answer` borrows from arena. */
typedef void store_fsm_reader(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer);

#endif

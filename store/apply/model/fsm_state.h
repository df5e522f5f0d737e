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
    mesh_slot slot; /* of the key of the message being applied or answered */
    bool forgets;   /* this entry deletes texts, or replaces them: they must leave the disk */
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

/* Load the state. why: what was refused. Errors: MESH_CORRUPT; MESH_CONFLICT rows of another cluster; MESH_UNSUPPORTED
 * a later version has applied entries that this one does not know. */
MESH_MUST mesh_err store_fsm_new(const mesh_conf *conf, uint32_t shard, store_kv *kv, mesh_stats *stats,
                                 store_fsm **fsm_p, char *why, size_t why_size);
void store_fsm_destroy(store_fsm **fsm_p);

/* Called for each message of the entry, in order. at: its position; answer: without corr; no body: there is none. */
typedef void store_fsm_answered(void *arg, size_t at, const Mesh__Msg *msg, Mesh__Msg *answer);
/* Apply one log entry. An entry up to fsm->applied is skipped. Errors, also in fsm->error: MESH_CORRUPT;
 * MESH_UNSUPPORTED the entry has a message of a later version: nothing of the entry is in the rows. */
MESH_MUST mesh_err store_fsm_apply(store_fsm *fsm, uint64_t index, uint64_t term, mesh_slice payload,
                                   store_fsm_answered *answered, void *arg);
/* The lowest level (STORE_GROUP_LEVEL) whose version knows this message and what it brings; 0: every version does. */
uint32_t store_fsm_level_of(const Mesh__Msg *msg);
size_t store_fsm_more(const Mesh__Msg *msg); /* how many messages it brings beyond the first */
void store_fsm_evict(store_fsm *fsm);        /* after reads outside a log entry: keep the caches within their limits */

/* Does this shard answer for the slot now? Nothing else decides it. If the slot has ever moved, its own state does
 * (store/apply/model/slot.h), otherwise the map; both come from the log. */
bool store_fsm_owns(const store_fsm *fsm, mesh_slot slot);
bool store_fsm_owns_id(const store_fsm *fsm, const char *qid);
uint64_t store_fsm_era(const store_fsm *fsm, mesh_slot slot); /* of the inboxes in it */

/* ---- for handlers (store/apply/common/entry.c) ---- */
typedef void store_fsm_handler(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer);
store_fsm_handler store_apply_send, store_apply_send_many, store_apply_chat_create, store_apply_chat_edit,
    store_apply_read;
store_fsm_handler store_apply_change;
store_fsm_handler store_apply_append, store_apply_attach, store_apply_attach_once, store_apply_inbox_ack,
    store_apply_profile;
store_fsm_handler store_apply_state_set, store_apply_last_seen;
/* An append whose entry has marks: fills the results. */
void store_apply_marks(store_fsm *fsm, const Mesh__Append *append, Mesh__Appended *appended);
store_fsm_handler store_apply_genesis, store_apply_ring_set, store_apply_ring, store_apply_outbox_done;
store_fsm_handler store_apply_slot_move, store_apply_slot_rows, store_apply_map_set, store_apply_slot_gone;
store_fsm_handler store_apply_slot_owed, store_apply_report, store_apply_report_done, store_apply_revoke;
store_fsm_handler store_apply_push_set, store_apply_push_fates, store_apply_erase;
store_fsm_handler store_apply_hooks, store_apply_hook_done, store_apply_hook_missed, store_apply_expire,
    store_apply_tick;
store_fsm_handler store_apply_user_add, store_apply_card_set, store_apply_code_use, store_apply_spend;
/* At the end of a log entry: append the chat entries that it made to the inboxes of this shard, in the same commit,
 * until STORE_ENTRY_APPENDS_MAX. The outbox appends to the others, and to inboxes that lack an earlier entry of the
 * chat. */
void store_apply_inboxes(store_fsm *fsm);

/* A device's cursor moved, and all devices have the inbox up to by_all: from time to time, delete what nobody needs. */
void store_inbox_acked(store_fsm *fsm, store_user *user, uint64_t from, uint64_t to, uint64_t by_all);
/* Delete so many of the user's inbox rows. True: none is left but the head, which has no content any more. */
bool store_inbox_drop(store_fsm *fsm, store_user *user, uint64_t rows);

void store_fsm_fault(mesh_arena *arena, Mesh__Msg *answer, mesh_fault code);
/* The slot is in another shard: the router shall try again soon, with a newer map. */
void store_fsm_elsewhere(mesh_arena *arena, Mesh__Msg *answer);
/* Rows did not read back: set fsm->error and answer FAULT_UNAVAILABLE. */
void store_fsm_broken(store_fsm *fsm, mesh_arena *arena, Mesh__Msg *answer);
void store_fsm_done(mesh_arena *arena, Mesh__Msg *answer);
/* A row names this entry, and the entry is absent (MESH_NOT_FOUND of store_fsm_entry): count it, log the first one. One
 * that was deleted because of its age is not missing: nothing is done (store/apply/chat/message_retention.h). */
void store_fsm_absent(store_fsm *fsm, const char *chat, uint64_t seq);
/* Answer an error of store_fsm_entry: MESH_NOT_FOUND as absent, every other one as broken. FAULT_NOT_FOUND: it was
 * deleted because of its age. */
void store_fsm_missing(store_fsm *fsm, mesh_err err, const char *chat, uint64_t seq, Mesh__Msg *answer);

/* May each of these users have one more chat, into which `by` puts them? FAULT_TOO_MANY_CHATS: one of them may not.
 * FAULT_NO_SUCH_USER: one of them never came (fsm->known), whom fsm->strangers names, for the answer.
 * FAULT_RATE_LIMITED: `by` may not do this any more today (fsm->begin); fsm->over says until when, for the answer.
 * FAULT_UNAVAILABLE: rows did not read back, see fsm->error. FAULT_ASK_ROOM: somebody is of another shard, and the
 * router shall ask there first (router/chat_quota.h); fsm->strangers names those who come, for the answer. Chats that
 * are still on their way into an inbox are not counted. Users of API keys have any number of chats (Begin.apps). */
mesh_fault store_fsm_room(store_fsm *fsm, const char *by, const char *const *users, size_t n, bool group);
/* Does the log entry say that this is a user of an API key? An app's backend writes to all of its people. */
bool store_fsm_is_app(const store_fsm *fsm, const char *user);
/* Answer room_ask: the same of users of this shard, for the store of a chat in another one. */
void store_fsm_room_read(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer);

/* The hash of a request for its dedupe row. request: a copy, with those fields blanked that may differ when the client
 * repeats the request. */
uint64_t store_fsm_hash(store_fsm *fsm, Mesh__Msg__BodyCase kind, const void *request);
/* Was this request stored before? Then answer is the Sent of that time or, if the content differs, FAULT_CONFLICT. */
bool store_fsm_seen(store_fsm *fsm, const char *chat, const char *user, const char *client_msg_id, uint64_t hash,
                    Mesh__Msg *answer);
void store_fsm_remember(store_fsm *fsm, const char *chat, const char *user, const char *client_msg_id, uint64_t hash,
                        uint64_t seq);
/* The stored entry, with its chat and what it says of other messages (store/apply/common/entry_resolve.h) filled in;
 * borrowed from arena. Errors: MESH_NOT_FOUND the entry is absent, and no file of the database is missing;
 * MESH_CORRUPT. */
MESH_MUST mesh_err store_fsm_entry(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *chat, uint64_t seq,
                                   Mesh__Entry **entry_p);
/* The same for an inbox row whose body is elsewhere. If the chat has left this shard, a copy of the entry stayed. */
MESH_MUST mesh_err store_fsm_long_entry(store_fsm *fsm, mesh_arena *arena, const char *chat, uint64_t seq,
                                        Mesh__Entry **entry_p);
/* The last entry of the chat in the inbox of a user who is stored here: its seq, 0 if there is none, and where it is.
 * Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_fsm_position(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *user,
                                      const char *chat, uint64_t *last_seq_p, uint64_t *inbox_seq_p);
/* The whole row; without one, all is 0. hot: as in store_rows_get. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_fsm_user_chat(store_fsm *fsm, mesh_arena *arena, const store_key *key, bool hot,
                                       Store__UserChatRow *row);
/* The entry as its row has it, or the copy that stayed when its chat left. Errors: MESH_NOT_FOUND, also if a file of
 * the database is missing; MESH_CORRUPT. */
MESH_MUST mesh_err store_fsm_entry_row(store_fsm *fsm, mesh_arena *arena, const char *chat, uint64_t seq,
                                       Mesh__Entry **entry_p);
/* Write the row of a stored entry again. */
void store_fsm_save_entry(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry);
/* A new entry in the arena with kind, sender and request id; the caller sets the rest. */
Mesh__Entry *store_fsm_entry_new(store_fsm *fsm, Mesh__EntryKind kind, const char *sender, const char *sender_name,
                                 const char *client_msg_id);
/* Give the entry the chat's next seq, id, count and time, write its row, and add it to what the outbox owes. One that
 * has a time is of an older system: it keeps it, and is not counted. The caller saves the chat and its members.
 * entry->users and the like are borrowed until the next log entry. */
void store_fsm_store(store_fsm *fsm, store_chat *chat, Mesh__Entry *entry);
void store_fsm_owe(store_fsm *fsm, Mesh__Entry *entry); /* the outbox delivers it; borrowed likewise */
void store_fsm_sent(store_fsm *fsm, const Mesh__Entry *entry, const char *client_msg_id, bool dup, Mesh__Msg *answer);
/* The request changes nothing and makes no entry: the answer has the chat's last entry instead. */
void store_fsm_sent_head(store_fsm *fsm, const store_chat *chat, const char *client_msg_id, Mesh__Msg *answer);

#endif

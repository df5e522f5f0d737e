/* The in-memory form of a user: the name, the devices, the inbox's last position (head), and the position up to which
 * the inbox was trimmed. Users do not have to be created: an ID with no database rows is a user with an empty inbox.
 * Users are cached like chats (store/apply/model/chat.h), and the database is authoritative. */
#ifndef STORE_USER_H
#define STORE_USER_H

#include <sys/queue.h>

#include "mesh.pb-c.h"
#include "mesh/base/id.h"
#include "mesh/base/table.h"
#include "store/apply/model/recent_chats.h"
#include "store/apply/model/rows.h"

/* Danger: these limits affect how log entries are applied. A release with other values would produce different rows
 * from the same log, and one with a lower STORE_DEVICES_MAX would treat valid rows as corrupt. To change one, follow
 * rule 6 in proto/README.md. */
#define STORE_DEVICES_MAX 20 /* maximum per user; adding another deletes the least recently used */
/* Maximum chats that a user has created, written in or accepted, and has not left. Creating another fails with
 * FAULT_TOO_MANY_CHATS. Below feature level STORE_GROUP_LEVEL_CONVERSATION, all of the user's chats count toward this
 * limit. */
#define STORE_USER_CHATS_MAX 10000
/* Maximum unanswered chats per user. A chat that someone else added the user to is unanswered until the user writes in
 * it, accepts it or leaves it. At the limit, adding the user to a chat fails with FAULT_TOO_MANY_CHATS. */
#define STORE_USER_ASKED_MAX 5000
/* A user with this many unanswered chats cannot be added to more groups. The limit is lower than STORE_USER_ASKED_MAX
 * so that group invitations cannot crowd out direct messages. */
#define STORE_USER_INVITED_MAX 4000
/* maximum distinct chat retention periods tracked per inbox; see store/apply/user/inbox/inbox_retention.h */
#define STORE_USER_RULES 4
/* Maximum scans of a user's chats that level 12 protects from duplicate notices. Danger: this value affects how log
 * entries are applied. */
#define STORE_USER_SCANS 256
#define STORE_USER_BLOCKS_MAX 10000 /* maximum users ever blocked by one user; more fail with FAULT_INVALID */
/* Limits on current contacts, and on current plus removed ones. Removed contacts are kept so that devices learn of the
 * removal. Exceeding either limit fails with FAULT_INVALID. */
#define STORE_USER_CONTACTS_MAX 10000
#define STORE_USER_CONTACTS_EVER 20000
#define STORE_INBOX_KEEP_MS (30LL * 24 * 3600 * 1000) /* older inbox rows are deleted */
/* An inbox stops keeping rows for an absent device: one that has been unused for STORE_INBOX_ABSENT_MS and is more than
 * STORE_INBOX_ABSENT_ROWS behind. Danger: these values affect how log entries are applied. */
#define STORE_INBOX_ABSENT_MS (7LL * 24 * 3600 * 1000)
#define STORE_INBOX_ABSENT_ROWS 500
/* Maximum size in bytes of a message body in an old-format inbox row (store/apply/user/inbox/inbox_legacy.h). A longer
 * body is read from the chat's row. */
#define STORE_INBOX_INLINE 512
/* If a long chat entry from another shard goes to at least this many inboxes, the shard stores one shared copy instead
 * of one per inbox. This applies only to the old inbox row format. */
#define STORE_COPY_USERS 8

/* A device's push notification registration; see store/apply/user/push.h. */
typedef struct store_push {
    uint64_t number;        /* identifies the registration */
    uint64_t first;         /* the `number` with which the device first registered its current push address */
    uint64_t notified_upto; /* inbox entries up to this position have been notified or need no notification */
    uint64_t notified_ms, held_until_ms;
    uint64_t held_upto; /* if not 0, a message above this inbox position ends the hold */
    uint32_t failures;  /* failed requests since a notification was last sent or dropped */
    uint32_t unseen;    /* notifications sent since the user was last active */
    uint32_t refusals;  /* consecutive rejections by the push provider */
    uint64_t refused_since_ms;
    uint64_t cleared_ms;  /* when the device was last asked to clear its notification */
    uint64_t refilled_ms; /* when the budget for collapsible messages is full again */
} store_push;

/* The latest tokens with which a device has attached. The fields are those of LoginRow. */
typedef struct store_login {
    bool unbound;
    uint64_t issued_ms, until_ms;
    char *jti, *bound_jti;
} store_login;

typedef struct store_device {
    char id[MESH_ID_MAX + 1];
    uint64_t cursor, generation, used_ms;
    /* inbox position when the user was last active on this device; entries up to it need no push */
    uint64_t seen;
    store_push *push; /* NULL if not registered for push notifications */
    uint64_t attempt; /* Hello.attempt of the device's current session; 0 if it sent none */
    uint64_t session; /* ID of the device's current session; 0 if unknown */
    uint64_t seen_ms; /* time of the last attach or ack from an active session */
    /* Hashes of removal secrets, or 0; see store/apply/user/push.h. */
    uint64_t push_secret, spent_push_secret;
    store_login *login; /* NULL if none is recorded; see store/apply/model/revoked_tokens.h */
    bool logged_out;    /* since its last attach */
} store_device;

/* One revocation; see store/apply/model/revoked_tokens.h. */
typedef struct store_revoked {
    char *device, *jti; /* the revoked device's ID and the revoked token's ID; one may be empty */
    uint64_t ms;
    /* If the token is a one-time login code that was redeemed, the ID of the request that redeemed it. Otherwise
     * empty. */
    char *by;
    uint64_t until_ms;
    uint64_t bare_before_ms, logged_out_ms; /* as in RevokedRow */
} store_revoked;

/* Danger: these values are stored on disk. */
typedef enum store_standing {
    /* An older release wrote the row without this field. The chat counts toward none of the user's chat limits. */
    STORE_STANDING_OLD = 0,
    STORE_STANDING_ASKED = 1,
    STORE_STANDING_ANSWERED = 2,
    STORE_STANDING_LEFT = 3,
    STORE_STANDING_ASSIGNED = 4
} store_standing;

/* Danger: these values are stored on disk. */
typedef enum store_erase_phase {
    STORE_ERASE_NONE = 0,
    STORE_ERASE_IN_CONTACTS = 1,
    STORE_ERASE_IN_CHATS = 2,
    STORE_ERASE_IN_INBOX = 3,
    STORE_ERASE_DONE = 4,
    STORE_ERASE_IN_FORWARDS = 5, /* follows STORE_ERASE_IN_CHATS, from level 16 */
    /* From level 17, these three follow STORE_ERASE_IN_FORWARDS (store/apply/user/erasure/handover.h). */
    STORE_ERASE_IN_HANDOVER = 6,
    STORE_ERASE_IN_BLOCKS = 7,
    STORE_ERASE_IN_FORMER_CONTACTS = 8
} store_erase_phase;

/* Progress of a user's most recent erasure; see store/apply/user/erasure/erase.h. */
typedef struct store_erasing {
    uint64_t number; /* identifies the erasure: its start time in ms, always increasing */
    store_erase_phase phase;
    uint32_t chats, unfinished_chats; /* number of chats asked to erase the user, and how many have not finished */
    char after[MESH_QID_MAX + 1];     /* ID of the last contact or chat that the erasure has processed */
    bool guests_inherit_last;         /* the policy at the start; see store/apply/chat/members/succession.h */
    bool handed_over;                 /* all chats have reported their handover */
    bool was_reused;                  /* the ID was in use again before the handover began */
    bool has_owner;                   /* the direct chats have been told that the ID is in use again */
    uint64_t batch_ms;                /* when the latest batch of chats was asked for its handover */
    uint64_t recoveries;              /* identifies the recoveries that the shard knew of at the start */
} store_erasing;

typedef struct store_user {
    char *id;
    mesh_slot slot;
    bool devices_loaded; /* `devices` is loaded */
    bool is_new;         /* the user has no user row, no device and no position in a chat */
    char *name;
    uint64_t head;    /* inbox_seq of the last row; 0 if there is none */
    uint64_t trimmed; /* inbox rows up to this inbox_seq were deleted or never written */
    uint64_t chats;   /* chats in the user's list ('u' rows) */
    /* The counts that STORE_USER_CHATS_MAX and STORE_USER_ASKED_MAX limit. A chat is answered once the user has created
     * it, written in it or accepted it. See store/apply/user/blocks.h. */
    uint32_t answered_chats, unanswered_chats;
    /* True if the user has ever received a message request as a result of being added to a chat with an API key. */
    bool assigned_requests;
    /* A push job has found no pending message request, and none has arrived since. It is not stored, and differs
     * between replicas. */
    bool has_no_requests;
    bool name_from_token;     /* the name comes from a token */
    uint32_t name_version;    /* number of name changes */
    uint32_t guest_version;   /* see store/apply/user/guest_mark.h */
    uint64_t marked_ms;       /* likewise */
    bool guest_by_backend;    /* likewise */
    uint32_t deleted_version; /* see store/apply/user/deleted_mark.h */
    uint32_t blocked_ever;    /* number of users ever blocked */
    uint32_t contacts;        /* current contacts */
    uint32_t contacts_ever;   /* current plus removed contacts */
    /* Last-seen time, updated when the user reads a chat or goes offline. Each device also has a seen_ms, and the
     * latest of all these times is reported. */
    uint64_t seen_ms;
    uint64_t hidden_from_ms, hidden_until_ms;
    uint64_t revoked_ms;    /* all tokens issued up to this time are revoked */
    uint64_t logged_out_ms; /* revoked_ms as of the latest logout of all devices */
    size_t n_revoked;
    store_revoked *revoked;
    size_t n_rules; /* number of inbox retention rules in the arrays below, strictest first */
    uint32_t rule_days[STORE_USER_RULES];
    uint64_t rule_until_ms[STORE_USER_RULES];
    uint64_t rule_from_ms[STORE_USER_RULES];
    uint64_t scan_steps; /* these three are described in UserRow */
    uint64_t *queued_steps;
    size_t n_queued_steps;
    store_erasing *erasing; /* NULL if the user was never erased; see store/apply/user/erasure/erase.h */
    /* Inbox entries up to this position need no push notification, because the user was active on a device that has
     * since been deleted. */
    uint64_t seen;
    uint32_t n_push_devices;       /* number of devices registered for push notifications */
    bool push_scheduled;           /* the user is already listed in fsm->entry.push_candidates */
    bool push_log_loaded;          /* `push_log_head` is loaded */
    bool is_placeholder;           /* placeholder user; see store/apply/model/placeholder_user.h */
    bool state_known;              /* `state_head` is loaded */
    uint64_t push_log_head;        /* number of the last line in the notification log */
    store_recent *recent;          /* chats, newest first; NULL if not loaded */
    uint64_t state_head;           /* state_seq of the last change in the state feed */
    struct store_state *state;     /* state feed items loaded by the current Raft log entry, or NULL */
    struct store_inbox_tail *tail; /* summary of the newest inbox rows (store/apply/user/inbox/inbox_tail.h), or NULL */
    /* Index of the last Raft log entry that wrote one of this user's per-chat rows or scanned them to build the unread
     * totals. The same log entry must not scan them afterwards, because an iterator would not see its writes. */
    uint64_t totals_entry;
    uint64_t joined_entry; /* likewise, the last log entry that added a per-chat row; not stored */
    size_t n_devices;
    store_device *devices; /* sorted by ID; NULL if there are none */
    LIST_ENTRY(store_user) of_slot;
} store_user;

typedef struct store_users store_users;

/* Creates a cache of at most `capacity` users. Borrows kv and hash_key. */
store_users *store_users_new(store_kv *kv, const mesh_hash_key *hash_key, size_t capacity);
void store_users_destroy(store_users **users_p);
void store_users_set_limit(store_users *users, size_t capacity);
const mesh_table *store_users_table(const store_users *users); /* the cached users by ID, for prefetching */
/* Looks up a user, loading it if needed. The pointer is valid until the next eviction. Errors: MESH_CORRUPT. */
mesh_err store_users_get(store_users *users, const char *id, store_user **user_p);
store_user *store_users_cached(const store_users *users, const char *id); /* NULL if the user is not in the cache */
mesh_err store_users_load_devices(store_users *users, store_user *user);
/* Returns the chat lists of all users. The result is borrowed. */
store_recents *store_users_recents(store_users *users);
/* Shrinks the cache to its limit. Call only between log entries. */
void store_users_evict(store_users *users);
/* Converts the slot's cached users who have never connected into regular users, whose inboxes get rows. See
 * store/apply/model/placeholder_user.h. */
void store_users_wake(store_users *users, mesh_slot slot, store_rows *rows);
/* Evicts everything in a slot. Call only between log entries. */
void store_users_evict_slot(store_users *users, mesh_slot slot);

/* Call before writing the user row, a device or a position in a chat. Adds a new user to the tenant index. */
void store_user_index(store_user *user, store_rows *rows);
void store_user_rename(store_user *user, const char *name);
void store_user_save(store_user *user, store_rows *rows);
void store_user_save_device(store_user *user, const store_device *device, store_rows *rows);

/* The following functions require the user's devices to be loaded. */
/* Returns NULL if the user has no such device. */
store_device *store_user_device(store_user *user, const char *id);
uint64_t store_user_highest_cursor(const store_user *user); /* among the user's devices */
/* Records the token with which the device has attached. The caller saves the device. */
void store_user_record_login(store_device *device, const Mesh__Token *token);
/* Removes the device's push registration. The caller saves the user and the device. */
void store_user_unregister(store_user *user, store_device *device, store_rows *rows);
void store_user_drop_devices(store_user *user, store_rows *rows);
/* Adds a device. If the user already has STORE_DEVICES_MAX devices, deletes the least recently used one. Invalidates
 * pointers to the other devices. */
store_device *store_user_add_device(store_user *user, const char *id, store_rows *rows);

#endif

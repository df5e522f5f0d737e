/* store/apply/model/user.h: a user as the store has it: name, inbox head, how far the inbox is trimmed, devices. Every
 * id is a user: one without rows has an empty inbox. Users are cached like chats (store/apply/model/chat.h); the rows
 * are the truth. */
#ifndef STORE_USER_H
#define STORE_USER_H

#include "mesh/id.h"
#include "store/apply/model/recent_chats.h"
#include "store/apply/model/rows.h"

/* Danger: these numbers decide what a log entry does. With other numbers a release would get other rows from the same
 * log, and with a lower STORE_DEVICES_MAX it would take good rows for corrupt. How to change one: proto/README.md,
 * rule 6. */
#define STORE_DEVICES_MAX 20 /* of one user; beyond: the longest unused one is deleted */
/* Chats that a user has made or answered in, and has not left; beyond: FAULT_TOO_MANY_CHATS for a new one. Logs from
 * before STORE_GROUP_LEVEL_CONVERSATION count all chats. */
#define STORE_USER_CHATS_MAX 10000
/* Chats that others have put a user into, and that the user has neither answered nor left; beyond:
 * FAULT_TOO_MANY_CHATS for who puts them into another one. */
#define STORE_USER_ASKED_MAX 5000
/* With so many of these nobody puts the user into another group. So whoever makes groups cannot keep others from
 * writing to the user. */
#define STORE_USER_INVITED_MAX 4000
#define STORE_USER_RULES 4 /* different ones of chats that an inbox remembers: store/apply/user/inbox_retention.h */
#define STORE_USER_PEOPLE_MAX 10000 /* people whom a user has ever blocked; beyond: FAULT_INVALID */
/* Contacts of a user, and people who ever were: devices must learn who is none any more. Beyond: FAULT_INVALID */
#define STORE_USER_CONTACTS_MAX 10000
#define STORE_USER_CONTACTS_EVER 20000
#define STORE_INBOX_KEEP_MS (30LL * 24 * 3600 * 1000) /* older inbox rows are deleted */
#define STORE_INBOX_INLINE 512                        /* longer bodies are read from the chat on delivery */
/* A long entry from another shard is stored once, and named by the inboxes, if it comes for so many of them. */
#define STORE_COPY_USERS 8

#define STORE_USERS_MAX 100000 /* users in the cache */

typedef struct store_push { /* of a device that is registered for push notifications: store/apply/user/push.h */
    uint64_t number;        /* of the registration */
    uint64_t first;         /* of those that named the same target, without another in between */
    uint64_t notified_upto; /* inbox_seq */
    uint64_t rang_ms, held_until_ms;
    uint32_t unseen;   /* how often it rang since somebody looked */
    uint32_t refusals; /* of its provider, in a row, and when the first one was */
    uint64_t refused_since_ms;
    uint64_t cleared_ms; /* when it was last told that its notification is read */
} store_push;

typedef struct store_device {
    char id[MESH_ID_MAX + 1];
    uint64_t cursor, generation, used_ms;
    uint64_t seen;    /* the user has looked at the device when it had the inbox up to here; 0 without registrations */
    store_push *push; /* NULL: it is not registered */
    uint64_t attempt; /* of the connection that has the device; 0: it sent none */
    uint64_t session; /* that has the device; 0: not known */
    uint64_t seen_ms; /* store/apply/user/presence.h */
} store_device;

typedef struct store_revoked { /* store/apply/model/revoked_tokens.h */
    char *device, *jti;        /* one of them is empty */
    uint64_t ms;
    char *by; /* a one-time code, which this request has used; empty: it is none */
    uint64_t until_ms;
} store_revoked;

typedef enum store_standing {                         /* Danger: values of rows */
                              STORE_STANDING_OLD = 0, /* from before there were standings: it does not count */
                              STORE_STANDING_ASKED = 1,
                              STORE_STANDING_ANSWERED = 2,
                              STORE_STANDING_LEFT = 3
} store_standing;

typedef enum store_erase_phase { /* Danger: values of rows */
                                 STORE_ERASE_NONE = 0,
                                 STORE_ERASE_IN_CONTACTS = 1,
                                 STORE_ERASE_IN_CHATS = 2,
                                 STORE_ERASE_IN_INBOX = 3,
                                 STORE_ERASE_DONE = 4
} store_erase_phase;

typedef struct store_erasing { /* of a user, the last one */
    uint64_t number;           /* when it began; a later one has a higher number */
    store_erase_phase phase;
    uint32_t chats, left;         /* that were told, and those of them that are not done */
    char after[MESH_QID_MAX + 1]; /* the last contact or chat whose turn it was */
} store_erasing;

typedef struct store_user {
    char *id;
    mesh_slot slot;
    char *name;
    uint64_t head;            /* inbox_seq of the last row, 0 before the first */
    uint64_t trimmed;         /* rows up to here are gone, or were never there */
    uint64_t chats;           /* in the user's list: rows 'u' */
    uint32_t answered, asked; /* of these: store/apply/user/blocks.h */
    uint32_t named;           /* how often the name has changed */
    bool lent_name;           /* the name is from a token */
    uint32_t people;          /* whom the user has ever blocked */
    uint32_t contacts;        /* now */
    uint32_t contacts_ever;   /* with those who are not contacts any more */
    uint64_t seen_ms;         /* the next three: store/apply/user/presence.h */
    uint64_t hidden_from_ms, hidden_until_ms;
    uint64_t revoked_ms; /* the next three: store/apply/model/revoked_tokens.h */
    size_t n_revoked;
    store_revoked *revoked;
    size_t n_rules; /* of the inbox, the strictest first: store/apply/user/inbox_retention.h */
    uint32_t rule_days[STORE_USER_RULES];
    uint64_t rule_until_ms[STORE_USER_RULES];
    uint64_t rule_from_ms[STORE_USER_RULES];
    store_erasing *erasing;    /* NULL: the user never was erased; store/apply/user/erase.h */
    uint32_t rung;             /* devices that are registered for push notifications: store/apply/user/push.h */
    uint64_t seen;             /* the highest `seen` of deleted devices */
    bool rings;                /* this log entry has something for them */
    bool fates_known;          /* fates is */
    uint64_t fates;            /* number of the last line of the ledger */
    store_recent *recent;      /* the chats, newest first; NULL: not in memory */
    bool asleep;               /* never came: store/apply/model/placeholder_user.h */
    bool state_known;          /* state_head is */
    uint64_t state_head;       /* state_seq of the last change in the state feed */
    struct store_state *state; /* what the present log entry reads of the feed; NULL: nothing */
    bool devices_loaded;
    size_t n_devices;
    store_device *devices; /* by id; NULL: none */
} store_user;

typedef struct store_users store_users;

store_users *store_users_new(store_kv *kv, const mesh_hash_key *hash_key); /* both borrowed */
void store_users_destroy(store_users **users_p);
/* Borrowed until the next evict. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_users_get(store_users *users, const char *id, store_user **user_p);
MESH_MUST mesh_err store_users_load_devices(store_users *users, store_user *user);
store_recents *store_users_recents(store_users *users); /* of all users, borrowed */
void store_users_evict(store_users *users);             /* down to the limit; between entries only */
void store_users_wake(store_users *users, mesh_slot slot,
                      store_rows *rows);                     /* those in memory: store/apply/model/placeholder_user.h */
void store_users_forget(store_users *users, mesh_slot slot); /* all of a slot; between entries only */

void store_user_rename(store_user *user, const char *name);
void store_user_save(const store_user *user, store_rows *rows);
void store_user_save_device(const store_user *user, const store_device *device, store_rows *rows);

/* The devices must be loaded. */
store_device *store_user_device(store_user *user, const char *id);                    /* NULL: none */
void store_user_unregister(store_user *user, store_device *device, store_rows *rows); /* saves neither of the two */
void store_user_drop_devices(store_user *user, store_rows *rows);                     /* all of them */
/* A new device. If there are STORE_DEVICES_MAX already, the longest unused one is deleted. Pointers to others end. */
store_device *store_user_add_device(store_user *user, const char *id, store_rows *rows);

#endif

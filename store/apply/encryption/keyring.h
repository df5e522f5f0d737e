/* A user's keyring: everything that the store keeps for the user's end-to-end encryption.
 *
 * One small row lists the devices with their counters. The key material is in row sets: one per device, one for the
 * backup, and set 0 for the identity. A set's number is a message ID, which is never reused. Removing the number from
 * the keyring row thus hides the whole set at once, and later log entries delete its rows in steps.
 *
 * An unreadable row sets fsm->error. A missing row is tolerated, because a salvage can lose any of them. */
#ifndef STORE_KEYRING_H
#define STORE_KEYRING_H

#include "store/apply/model/fsm_state.h"

/* Limits of one deletion step. Danger: these values affect how log entries are applied. */
#define STORE_KEYRING_STEP_ROWS 1000
#define STORE_KEYRING_STEP_BYTES (1024u * 1024)

#define STORE_KEYRING_IDENTITY_SET 0

/* The kinds of rows in a set. Danger: these values are stored on disk. */
typedef enum store_keyring_kind {
    STORE_KEYRING_DROPPED = 'd',  /* MailboxShareRow, by the hash of a blocked sender; `last` is the device's counter */
    STORE_KEYRING_EVICTED = 'e',  /* EvictedRow, in the identity's set */
    STORE_KEYRING_FALLBACK = 'f', /* PrekeyRow */
    STORE_KEYRING_HELD = 'h',     /* MailboxRow, by position in a ring buffer */
    STORE_KEYRING_MESSAGE = 'm',  /* MailboxRow, by message ID */
    STORE_KEYRING_ONE_TIME = 'o', /* PrekeyRow, by number */
    STORE_KEYRING_PUBLIC = 'p',   /* PublicKeysRow */
    STORE_KEYRING_SHARE = 's',    /* MailboxShareRow, by the hash of the sender */
    STORE_KEYRING_UPLOADS = 'u'   /* UploadsRow */
} store_keyring_kind;

const ProtobufCMessageDescriptor *store_keyring_descriptor(store_keyring_kind kind);

/* How the keyring's user relates to the caller of a request. All fields are false for the user's own requests, and
 * below STORE_GROUP_LEVEL_V1_1. */
typedef struct store_keyring_caller {
    bool other;    /* the caller is another user */
    bool stranger; /* the user has not accepted the request's chat */
    bool blocked;  /* the user blocks the caller */
    bool direct;   /* the request's chat is a direct chat */
} store_keyring_caller;

typedef struct store_keyring {
    store_fsm *fsm;
    mesh_arena *arena; /* owns everything that is read from the keyring */
    char *user;        /* borrowed */
    mesh_slot slot;
    Store__KeyringRow row; /* empty if the user has no keys */
    bool is_stored;        /* `row` existed when it was loaded */
} store_keyring;

store_keyring store_keyring_load(store_fsm *fsm, mesh_arena *arena, char *user);
void store_keyring_save(const store_keyring *ring);

/* These two functions return NULL if there is no such device. */
Store__KeyringDevice *store_keyring_device(const store_keyring *ring, const char *id);
Store__KeyringDevice *store_keyring_dehydrated(const store_keyring *ring);

/* Access to one row of a set. `number` is 0 for a kind with a single row. store_keyring_get returns NULL if the row is
 * missing. */
void *store_keyring_get(const store_keyring *ring, uint64_t set, store_keyring_kind kind, uint64_t number);
void store_keyring_put(const store_keyring *ring, uint64_t set, store_keyring_kind kind, uint64_t number,
                       const void *row);
void store_keyring_remove(const store_keyring *ring, uint64_t set, store_keyring_kind kind, uint64_t number);

/* Schedules the deletion of a set that the keyring row no longer lists. */
void store_keyring_drop(const store_keyring *ring, uint64_t set);
/* Runs one step of that deletion, for a notice with `keys_drop`. */
void store_keyring_apply_notice(store_fsm *fsm, const Mesh__Marks *marks);
/* Runs one step of deleting the sets that an erased user had. Returns true if none is left. */
bool store_keyring_erase_step(store_fsm *fsm, char *user);

#endif

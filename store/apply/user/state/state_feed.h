/* A user's state feed: last-write-wins state that is synchronized to all of the user's devices.
 *
 * The feed has one row per key. A row holds the user's settings, or the user's state for one chat or one other user.
 * Each change assigns the next state_seq to the row, so a device that was offline receives ten changes to one key as a
 * single item. A second table indexes the keys by state_seq, so that a device can resume from the last one it has.
 *
 * Rows:
 *   'k' user, key name  -> mesh.StateItem
 *   'l' user, state_seq -> key name
 *
 * A key name is a chat ID, "settings", "audience", "status", "keys", '@' plus the ID of a user who is or was blocked,
 * or '+' plus the ID of a contact. The number of keys is already bounded by the per-user limits on chats, blocks
 * (STORE_USER_BLOCKS_MAX) and contacts (STORE_USER_CONTACTS_EVER), so the feed needs no limit of its own.
 *
 * While a Raft log entry is applied, items change only in memory. At the end of the log entry, store_state_feed_save
 * writes each changed item once. The leader then sends StateNews to the user's router. That message may be lost, so a
 * receiver that sees a gap reads the feed to catch up. */
#ifndef STORE_STATE_FEED_H
#define STORE_STATE_FEED_H

#include "mesh/base/arena.h"
#include "mesh/wire/wire.h"
#include "store/apply/model/user.h"

#define STORE_STATE_SETTINGS "settings"
#define STORE_STATE_AUDIENCE "audience"
#define STORE_STATE_STATUS "status"
#define STORE_STATE_KEYS "keys"
#define STORE_STATE_PERSON '@'
#define STORE_STATE_CONTACT '+'

struct store_fsm;

typedef struct store_state_item {
    struct store_state_item *next; /* the next item of the same user */
    Mesh__StateItem row;           /* state_seq is 0 if the row does not exist yet, or is concealed */
    bool changed;                  /* set this after changing `row` */
    char *name;
} store_state_item;

/* The items of a user's state feed that one Raft log entry reads or changes. Allocated in fsm->arena. */
typedef struct store_state {
    struct store_state *next;
    store_user *user; /* valid only until the end of the log entry */
    char *id;         /* user ID */
    uint64_t before;  /* the feed's last state_seq before this log entry */
    uint64_t head;
    store_state_item *items;
} store_state;

/* Each of the following functions returns one item of the user's feed, to read or change. An item without a row has all
 * values set to 0. Items are valid until the end of the log entry. If a row is unreadable, the function sets fsm->error
 * and returns NULL. */
store_state_item *store_state_feed_chat(struct store_fsm *fsm, store_user *user, const char *chat);
store_state_item *store_state_feed_settings(struct store_fsm *fsm, store_user *user);
store_state_item *store_state_feed_block(struct store_fsm *fsm, store_user *user, const char *person);
store_state_item *store_state_feed_contact(struct store_fsm *fsm, store_user *user, const char *person);
store_state_item *store_state_feed_audience(struct store_fsm *fsm, store_user *user);
store_state_item *store_state_feed_status(struct store_fsm *fsm, store_user *user);
/* Changes the item "keys", which has no content and only prompts the user's devices to send `keys.sync`. */
void store_state_feed_touch_keys(struct store_fsm *fsm, store_user *user);

/* Removes an erased user's item from the feed, because its name would tell the ID's next owner of a chat or a person.
 * The row keeps its counters and can still change, but has no state_seq until it is revealed. */
void store_state_feed_conceal(struct store_fsm *fsm, store_user *user, store_state_item *item);
void store_state_feed_reveal(store_state_item *item);

/* Builds the key of the row in which `user` keeps state about `person`. `table` is STORE_STATE_PERSON for a block, or
 * STORE_STATE_CONTACT for a contact. An empty `person` gives the prefix of all such rows. */
void store_state_feed_user_key(store_key *key, mesh_slot slot, const char *user, char table, const char *person);
/* Opens a scan of the user's block rows or contact rows, as selected by `table`, in ID order. It starts after
 * the ID `after`, or at the first row if `after` is empty. */
store_scan store_state_feed_scan_users(struct store_fsm *fsm, const char *user, char table, const char *after);
/* Reads one row directly, for use when no Raft log entry is being applied. If the row does not exist, *row is
 * initialized as empty. Borrows from arena. Errors: MESH_CORRUPT. */
mesh_err store_state_feed_read(struct store_fsm *fsm, mesh_arena *arena, const store_key *key, Mesh__StateItem *row);

/* Stores the state_seq of the user's latest change in *head_p. Errors: MESH_CORRUPT. */
mesh_err store_state_feed_head(struct store_fsm *fsm, store_user *user, uint64_t *head_p);
/* Writes the state feed items that the current Raft log entry has changed. Call it at the end of that log entry. The
 * items remain in fsm->entry.states until the next log entry, so that the leader can send them to the routers. */
void store_state_feed_save(struct store_fsm *fsm);

/* Fills a page with the items whose state_seq is above `after`, in ascending order. Errors: MESH_CORRUPT. */
mesh_err store_state_feed_page(struct store_fsm *fsm, mesh_arena *arena, const store_user *user, uint64_t after,
                               Mesh__StatePage *page);

#endif

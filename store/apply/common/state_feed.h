/* store/apply/common/state_feed.h: a user's state feed: what only its last value counts of, for all devices of the
 * user.
 *
 * The feed has one row for each key: a chat (what one's own state with it is), the settings, or a person. Each change
 * gives the row the next state_seq, so ten changes reach a device that was away as one. A second table has the keys by
 * their state_seq: a device reads on from the last one that it knows.
 *
 * Rows: 'k' user, name of the key -> mesh.StateItem; 'l' user, state_seq -> name of the key. The names: a chat's id,
 * "settings", "audience", "status", '@' and the id of a person whom the user blocks or has blocked, '+' and the id of
 * a contact. There are as many chats as in the user's list, STORE_USER_PEOPLE_MAX people and STORE_USER_CONTACTS_EVER
 * contacts, so the feed needs no limit of its own.
 *
 * A log entry changes the items in memory. At its end store_state_save writes each changed one once. The leader then
 * tells the user's router (StateNews), which may be lost: who sees a gap reads on. */
#ifndef STORE_STATE_FEED_H
#define STORE_STATE_FEED_H

#include "mesh/arena.h"
#include "mesh/wire.h"
#include "store/apply/model/user.h"

#define STORE_STATE_SETTINGS "settings"
#define STORE_STATE_AUDIENCE "audience"
#define STORE_STATE_STATUS "status"
#define STORE_STATE_PERSON '@'
#define STORE_STATE_CONTACT '+'

struct store_fsm;

typedef struct store_state_item {
    struct store_state_item *next; /* of the user */
    Mesh__StateItem row;           /* state_seq 0: there is no row yet */
    bool changed;                  /* set it after changing the row */
    char *name;
} store_state_item;

/* What one log entry reads and changes of a user's feed. In the arena of the fsm. */
typedef struct store_state {
    struct store_state *next;
    store_user *user; /* only until the end of the log entry */
    char *id;         /* of the user */
    uint64_t before;  /* the head before this entry */
    uint64_t head;
    store_state_item *items;
} store_state;

/* The item, to read or to change; without a row all its values are 0. Borrowed until the end of the log entry. NULL:
 * rows did not read back, see fsm->error. */
store_state_item *store_state_chat(struct store_fsm *fsm, store_user *user, const char *chat);
store_state_item *store_state_settings(struct store_fsm *fsm, store_user *user);
store_state_item *store_state_person(struct store_fsm *fsm, store_user *user, const char *person);
store_state_item *store_state_contact(struct store_fsm *fsm, store_user *user, const char *person);
store_state_item *store_state_audience(struct store_fsm *fsm, store_user *user);
store_state_item *store_state_status(struct store_fsm *fsm, store_user *user);

/* The key of a person's row. table: STORE_STATE_PERSON or STORE_STATE_CONTACT; person "": the prefix of all of them. */
void store_state_person_key(store_key *key, mesh_slot slot, const char *user, char table, const char *person);
/* These rows in the order of their ids, from the one after `after` on ("": the first). */
store_kv_iter *store_state_people(struct store_fsm *fsm, const char *user, char table, const char *after);
/* One row, outside of a log entry; without it, row has no member. Borrows from arena. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_state_read(struct store_fsm *fsm, mesh_arena *arena, const store_key *key,
                                    Mesh__StateItem *row);

/* Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_state_head(struct store_fsm *fsm, store_user *user, uint64_t *head_p);
/* At the end of a log entry: write what changed. fsm->states has it until the next one. */
void store_state_save(struct store_fsm *fsm);

/* The items above `after`, ascending, for a page. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_state_page(struct store_fsm *fsm, mesh_arena *arena, const store_user *user, uint64_t after,
                                    Mesh__StatePage *page);

#endif

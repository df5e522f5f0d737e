/* store/apply/user/presence.h: what the store knows of a user for others who want to see whether the user is there: who
 * may know it, the user's status, and when the user was last seen. Whether the user is there now, only the router
 * knows.
 *
 * Who may know (Permit, answered from rows):
 *   W sees T if T has W as a contact, or if T has written a message to W in their direct chat. To write to somebody, to
 *   react to their messages or to accept their request shows nothing.
 *   T narrows that for `online` and for `last seen`: known (this rule), contacts, nobody; and names exceptions.
 *   If one of them blocks the other, neither sees anything.
 *   For everybody else the answer is the same, whether T exists or not, and after the same reads; only T's own row may
 *   have to be brought into memory first.
 *
 * Who may know changes by a request of T, which passes by T's router. A block by somebody else takes that way, too:
 * their store owes it to T, also when both are in one shard, and the outbox brings it by T's router until that router
 * has confirmed it. The router is told (Permit without an answer) before it gets the answer that it confirms. So it
 * cannot miss a block. It is told the same way when T writes to somebody for the first time, who may then see T at
 * once. Should that be lost, it follows within a minute after somebody looks anew: routers forget a no.
 *
 * Rows of T:
 *   items of the state feed (store/apply/common/state_feed.h), so that all devices have them: contacts, audience,
 * status 'u' of the direct chat: T has written there 'b' user, person -> BlockerRow: the person blocks T. The person's
 * store tells it by a mark. This is no item of the feed, because T must not notice.
 *
 * Last seen is the latest of what the rows have: the last attach or ack of each device ('v', written anyway), and in
 * the user's row the last message that was read and what the router said when the user went offline. Only active
 * sessions count. While T is invisible none of it moves, and it does not catch up later: whoever looks afterwards sees
 * the moment at which it began.
 *
 * All of it begins with STORE_GROUP_LEVEL_CONVERSATION. */
#ifndef STORE_PRESENCE_H
#define STORE_PRESENCE_H

#include "store/apply/model/fsm_state.h"

/* The user's row is written for `last seen` at most once in so long. Danger: this number decides what a log entry does.
 * How to change it: proto/README.md, rule 6. */
#define STORE_SEEN_STEP_MS 60000

/* Who may know the user has changed, and not by a request that passed by the user's router. */
typedef struct store_presence_news {
    struct store_presence_news *next;
    char *user;
    bool more; /* somebody may know more, and nobody less: that need not be told while the user is not there */
} store_presence_news;

enum { STORE_MAY_ONLINE = 1, STORE_MAY_LAST_SEEN = 2 }; /* bits of Permits.may */

/* ---- what the user sets (presence_set.c) ---- */
mesh_fault store_presence_contact(store_fsm *fsm, store_user *user, const Mesh__StateSet *set);
mesh_fault store_presence_audience(store_fsm *fsm, store_user *user, const Mesh__Audience *audience);
mesh_fault store_presence_status(store_fsm *fsm, store_user *user, const Mesh__Status *status);
/* marks->person blocks the user, or does not any more. */
void store_presence_take_block(store_fsm *fsm, const Mesh__Marks *marks);
void store_presence_tell(store_fsm *fsm, const char *user, bool more); /* the user's router: store_presence_news */

/* ---- last seen (last_seen.c) ---- */
/* Did others see at that time whether the user was there? */
bool store_presence_visible(const store_user *user, uint64_t ms);
/* Was the user erased, and has not come back with a device? What a router says late is of before: whoever was hidden
 * then must not be seen now. The devices must be loaded. */
bool store_presence_erased(const store_user *user);
/* The user was there at that time. Writes the user's row if all rows have an earlier minute. */
void store_last_seen(store_fsm *fsm, store_user *user, uint64_t ms);
/* From now on the user is invisible until that time (0: until they change it), or visible again. */
void store_presence_hide(store_fsm *fsm, store_user *user, uint64_t until_ms);
void store_presence_unhide(store_fsm *fsm, store_user *user);
/* 0: never. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_presence_last_seen(store_fsm *fsm, store_user *user, uint64_t *ms_p);

store_fsm_handler store_apply_last_seen;

/* ---- lookups (presence_set.c) ---- */
/* key: store_key_blocker. *block_p: odd: that person blocks the user. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_presence_blocker(store_fsm *fsm, mesh_arena *arena, const store_key *key, uint32_t *block_p);
/* Does the user let nobody know when they were last seen? *hides_p is set. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_presence_hides(store_fsm *fsm, const store_user *user, bool *hides_p);

/* Reads the user's presence visibility settings, or the defaults. Borrows from arena. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_presence_read_audience(store_fsm *fsm, mesh_arena *arena, const store_user *user,
                                                Mesh__Audience *audience);

#endif

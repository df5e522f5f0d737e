/* The stored part of presence: who may see a user's presence, the user's status, and the last seen time. Only the
 * router knows whether the user is online now. Requires STORE_GROUP_LEVEL_CONVERSATION.
 *
 * The Permit request asks whether a watcher W may see the presence of a target user T. The rules are:
 * - By default, W sees T if T knows W: T has W as a contact, or has written to W in their direct chat. It is not enough
 *   that W writes to T, or that T reacts to W's messages or accepts W's message request. With the tenant policy
 *   `group_presence`, sharing a small group also counts (store/apply/chat/members/group_presence.h).
 * - T can restrict `online` and `last seen` separately to users that T knows, to contacts or to no one, and can list
 *   exceptions.
 * - If either user blocks the other, neither sees anything.
 * - For a watcher who may not see T, the store does the same reads and sends the same response whether or not T exists.
 *   The only difference is that T's own row may have to be loaded first.
 *
 * T's router caches who may see T, so it must learn of every change:
 * - T's own requests pass through that router.
 * - When another user blocks T, the blocker's shard queues a notice for T, even if both users are on one shard. The
 *   outbox retries the notice through T's router until that router confirms it. T's store first sends the router a
 *   Permit message to report the change, and only then responds to the notice. The router therefore cannot confirm a
 *   block without learning of it.
 * - When T first writes to W, T's store also sends a Permit, so that W can see T immediately. If that Permit is lost, W
 *   sees T within a minute of the next watch request, because cached denials expire.
 *
 * T's rows:
 * - Contacts, audience and status are items of the state feed (store/apply/user/state/state_feed.h), so all devices
 *   have them.
 * - The 'u' row of a direct chat records whether T has written there.
 * - 'b' user, person -> BlockerRow records that this person blocks T. The blocker's shard reports it with a notice. It
 *   is not a feed item, because T must not find out.
 *
 * Last seen is the latest of these times, and only active sessions count:
 * - Each device's last attach or ack. The time is in the device's 'v' row, which those requests write anyway.
 * - When T last read a chat, or the router reported T offline. The time is in the user's row.
 * Activity while T is invisible is never recorded, not even afterwards. Watchers see the time at which T became
 * invisible. */
#ifndef STORE_PRESENCE_H
#define STORE_PRESENCE_H

#include "store/apply/model/fsm_state.h"

/* Updates of the last seen time rewrite the user's row at most once per interval of this length. Danger: this value
 * affects how log entries are applied. To change it, follow rule 6 in proto/README.md. */
#define STORE_SEEN_STEP_MS 60000

/* Tells a user's router that the set of users who may see this user's presence has changed. It is needed when the
 * change did not come from a request that passed through that router. */
typedef struct store_presence_update {
    struct store_presence_update *next;
    char *user;
    /* True if the change only lets more users see the presence. The update can then be skipped for an offline user. */
    bool only_widened;
} store_presence_update;

enum { STORE_MAY_ONLINE = 1, STORE_MAY_LAST_SEEN = 2 }; /* bits of Permits.may */

/* ---- settings (presence_set.c) ---- */
mesh_fault store_presence_contact(store_fsm *fsm, store_user *user, const Mesh__StateSet *set);
mesh_fault store_presence_audience(store_fsm *fsm, store_user *user, const Mesh__StateSet *set);
mesh_fault store_presence_status(store_fsm *fsm, store_user *user, const Mesh__StateSet *set);
/* Records that another user (`marks->person`) has blocked or unblocked this user (`marks->to`). */
void store_presence_apply_block(store_fsm *fsm, const Mesh__Marks *marks);
/* Queues a store_presence_update for the user's router. */
void store_presence_notify_router(store_fsm *fsm, const char *user, bool more);

/* ---- last seen (last_seen.c) ---- */
/* Returns false if the user was invisible at the time `ms`. */
bool store_presence_visible(const store_user *user, uint64_t ms);
/* Returns true if the user was erased and has not attached a device since. Presence is neither recorded nor shown for
 * such a user. Erasure resets the privacy settings, so a time that a router reports late could reveal activity that the
 * user had hidden. The devices must be loaded. */
bool store_presence_erased(const store_user *user);
/* Records that the user was online at the time `ms`. Writes the user's row only if `ms` falls in a later minute than
 * the stored time. */
void store_last_seen_update(store_fsm *fsm, store_user *user, uint64_t ms);
/* Makes the user invisible from now until until_ms (0 for indefinitely). store_presence_unhide reverses it. */
void store_presence_hide(store_fsm *fsm, store_user *user, uint64_t until_ms);
void store_presence_unhide(store_fsm *fsm, store_user *user);
/* Stores the user's last seen time in *ms_p, or 0 if the user was never seen. Errors: MESH_CORRUPT. */
mesh_err store_last_seen_get(store_fsm *fsm, store_user *user, uint64_t *ms_p);

store_fsm_handler store_apply_last_seen;

/* ---- lookups (presence_set.c) ---- */
/* Reads whether another person has blocked the user. `key` comes from store_key_blocker, and identifies both. *block_p
 * counts that person's blocks and unblocks, so an odd value means blocked. Errors: MESH_CORRUPT. */
mesh_err store_presence_blocker(store_fsm *fsm, mesh_arena *arena, const store_key *key, uint32_t *block_p);
/* Returns true if `group_presence` is enabled in this node's config for the tenant of the ID. Configs can differ
 * between replicas, so the result must not affect any row. */
bool store_presence_is_shared_in_groups(const store_fsm *fsm, const char *qid);
/* Sets *hides_p if the user hides their last seen time from everyone. Errors: MESH_CORRUPT. */
mesh_err store_presence_hides(store_fsm *fsm, const store_user *user, bool *hides_p);

/* Reads the user's presence visibility settings, or the defaults. Borrows from arena. Errors: MESH_CORRUPT. */
mesh_err store_presence_read_audience(store_fsm *fsm, mesh_arena *arena, const store_user *user,
                                      Mesh__Audience *audience);

#endif

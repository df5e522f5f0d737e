/* Adds and removes the subscribers of a channel, and keeps the removal log (table 'R').
 *
 * Adding or removing a subscriber creates no chat entry, so an edge cannot learn of a removal from the entries. The
 * removal log lists the users who most recently lost access. An edge uses it to drop those users from its viewers
 * before it delivers later entries.
 *
 * The caller checks permissions and saves the chat afterwards (store_chat_save). */
#ifndef STORE_ROSTER_H
#define STORE_ROSTER_H

#include "store/apply/model/fsm_state.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define STORE_STAFF_MAX 100     /* limit on a channel's staff (owner, admins and bots); other users are subscribers */
#define STORE_REMOVALS_MAX 1000 /* number of recent user removals that a channel records */

/* Subscribes a user who is neither a subscriber nor a current member. The existing posts count as read. `name` is the
 * user's display name, and may be empty. `by` is the user who made the request. */
void store_roster_add(store_fsm *fsm, store_chat *chat, const char *user, const char *name, const char *by);

/* Returns the time of a former subscriber's last post if it was kept for slow mode. Otherwise returns 0. */
uint64_t store_roster_cooldown(store_fsm *fsm, const store_chat *chat, const char *user);

/* Unsubscribes a subscriber. Records the removal, so that the edges stop delivering the channel's posts to the user. */
void store_roster_remove(store_fsm *fsm, store_chat *chat, const char *user);

/* Turns a current member into a subscriber with the same read position. seq is the last entry that the member's inbox
 * receives. */
void store_roster_demote(store_fsm *fsm, store_chat *chat, store_member *member, uint64_t seq);

/* Returns true if these subscribers can become members. The chat must stay within STORE_MEMBER_ROWS_MAX current and
 * former members, and each user must be allowed to rejoin (store/apply/access/rejoin.h). */
bool store_roster_may_promote(const store_fsm *fsm, const store_chat *chat, char *const *users, size_t n);

/* Turns a subscriber into a member with the same read position. seq is the first entry that the member's inbox
 * receives. Call store_roster_may_promote first. */
void store_roster_promote(store_fsm *fsm, store_chat *chat, const char *user, Mesh__Role role, uint64_t seq);

/* Records that a user has lost access. An empty `user` tells the edges to check all viewers again. Does nothing if the
 * chat is not a channel. */
void store_roster_log_removal(store_fsm *fsm, store_chat *chat, const char *user);
/* The same for a user who can still read the channel, but whom the edges must check again. Needs level 10. */
void store_roster_log_recheck(store_fsm *fsm, store_chat *chat, const char *user);

/* Call when a user's message request begins or ends, before the user's member record changes. `request` is the new
 * value of store_member.request. Stores it for a subscriber, makes the edges check the user again, and saves the chat.
 * Does nothing if the value is not newer or the chat is not a channel. */
void store_roster_set_request(store_fsm *fsm, store_chat *chat, const char *user, uint32_t request);

#endif

/* The chat's side of threads: who follows each thread, and what each follower has not read (docs/internals/threads.md).
 *
 * A thread is tracked from its first thread-only reply or its first follow. Only this module counts unread replies. It
 * sends each follower whose state has changed a thread notice with absolute values (store/apply/user/followed.h).
 *
 * Below STORE_GROUP_LEVEL_V1_2 no thread is tracked. If a row is unreadable, these functions set fsm->error. */
#ifndef STORE_FOLLOWERS_H
#define STORE_FOLLOWERS_H

#include "store/apply/model/fsm_state.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define STORE_FOLLOWERS_MAX 200      /* per thread; a further one replaces the one with the lowest priority */
#define STORE_FOLLOWERS_DECLINED 100 /* unfollows before a first reply that a chat remembers for each user */

/* Returns true if `message` is a reply, and this log entry has no room for the notices that storing or changing it
 * may cause. */
bool store_followers_is_busy(const store_fsm *fsm, const Mesh__Entry *message);

/* Returns true if the leader should set Msg.follow_addressees in the log entry of this request. Configs can differ, so
 * the replicas must not consult their own. `posts` is the column of the message's type. */
bool store_followers_wants_addressees(const store_fsm *fsm, const Mesh__Msg *msg, bool posts);

/* Call after appending a reply. `root` is the thread's first message, or NULL if that has expired. `addressees` is
 * Msg.follow_addressees: users also follow if the root mentions them, or if the reply answers their message. */
void store_followers_on_reply(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *reply, const Mesh__Entry *root,
                              bool addressees);
/* Call when `change` edits `message`, deletes it for everyone or for one user, or ends its stream. */
void store_followers_on_change(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *message,
                               const Mesh__Entry *change);
/* Call before retention deletes the entry or its content. */
void store_followers_on_expiry(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry);
/* Ends all follows of a user who is no longer in the chat, with one notice. For a subscriber, call it right after the
 * channel's notice of the removal. */
void store_followers_on_leave(store_fsm *fsm, const store_chat *chat, const char *user);
/* Call after the member's cleared_seq has risen. Only the user's shard can list the user's threads, so one notice makes
 * it ask for the new state of each. The user keeps following them, and therefore misses no later reply. */
void store_followers_on_clear(store_fsm *fsm, const store_chat *chat, const store_member *member);

typedef struct store_followers_unread {
    const char *user; /* in fsm->arena; the user may have left the chat */
    uint64_t seq;
} store_followers_unread;

/* Lists the thread's followers who have not read one of the n replies `seqs`, each with the latest such reply. Ignores
 * the replies of other threads. Returns the length of the list. */
size_t store_followers_list_unread(store_fsm *fsm, const store_chat *chat, uint64_t root, const uint64_t *seqs,
                                   size_t n, store_followers_unread list[STORE_FOLLOWERS_MAX]);

/* Handles thread_request. */
store_fsm_handler store_followers_apply;
/* Applies Marks.thread_request. */
void store_followers_apply_notice(store_fsm *fsm, const Mesh__Marks *marks);

#endif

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
#define STORE_FOLLOWERS_MAX 200     /* per thread; a further one replaces the least recently active */
#define STORE_FOLLOWERS_REPLIES 100 /* only this many of a thread's newest replies can be unread */

/* Returns true if `message` is a reply, and this log entry has no room for the notices that storing or changing it
 * may cause. */
bool store_followers_is_busy(const store_fsm *fsm, const Mesh__Entry *message);

/* Call after appending a reply. root_author is empty if the thread's first message has expired. */
void store_followers_on_reply(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *reply,
                              const char *root_author);
/* Call when `change` edits `message`, deletes it for everyone or for one user, or ends its stream. */
void store_followers_on_change(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *message,
                               const Mesh__Entry *change);
/* Call before retention deletes the entry or its content. */
void store_followers_on_expiry(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry);
/* Ends all follows of a user who is no longer in the chat, with one notice. For a subscriber, call it right after the
 * channel's notice of the removal. */
void store_followers_on_leave(store_fsm *fsm, const store_chat *chat, const char *user);

/* Handles thread_request. */
store_fsm_handler store_followers_apply;
/* Applies Marks.thread_request. */
void store_followers_apply_notice(store_fsm *fsm, const Mesh__Marks *marks);

#endif

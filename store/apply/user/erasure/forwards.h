/* Records which chats have forwards of a user's messages, so that the user's erasure finds them. Level 16.
 *
 * Storing a forward sends a notice to the author's shard. A forward of a forward names the same author. The shard keeps
 * one row for each author and chat (table '0'), with the range of seqs that has such forwards. The author must not
 * learn of those chats, so no request reads the rows.
 *
 * An erasure *visits* the chats of these rows after the user's own chats: each chat deletes the forwards in its range
 * (store/apply/chat/erase_chat.c), and reports that. A forward can be copied until it is deleted, so a notice can
 * arrive after the erasure has passed its row, or has ended. Such a notice starts a visit of its own, which no erasure
 * waits for.
 *
 * From level 17, the rows stay and include those late forwards. A recovery of a chat's shard can restore deleted
 * forwards, so each later erasure visits the chat again. Below that level, the report deletes the row.
 *
 * A recovery of the author's shard can lose rows. From level 17, the chat therefore keeps the origin of each forward in
 * a row of its own (table '<'), from which it repeats the notice (store/apply/reconcile/reconcile_forwards.h). If the
 * user has been erased meanwhile, that notice is a late one.
 *
 * The user can return with a new token. The forward of a message from after the erasure's start is only recorded, and
 * a row that has grown during its visit stays for the next erasure. A visit deletes all forwards in its range, though,
 * so such a forward is deleted if it is recorded before the erasure reaches its row. That is intended: the erasure also
 * deletes new messages in the user's own chats until it reaches them, and their forwards must not remain. */
#ifndef STORE_FORWARDS_H
#define STORE_FORWARDS_H

#include "store/apply/model/fsm_state.h"

/* These two functions run on the chat's shard, the second after the message has been appended. */
bool store_forwards_need_notice(const store_fsm *fsm, const Mesh__Entry *message);
void store_forwards_record(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *message);
/* Sends the notice of the forward at `seq`. Repeating it is harmless. */
void store_forwards_notify(store_fsm *fsm, char *chat, uint64_t seq, const Mesh__Forwarded *origin);
/* Call for any message before its deletion or expiry removes its content. */
void store_forwards_forget(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *message);

/* Applies Marks.forward on the author's shard. */
void store_forwards_apply_notice(store_fsm *fsm, const Mesh__Marks *marks);

/* Starts the next visits of the user's erasure, unless it waits for earlier ones. Returns true if all have ended. The
 * caller saves the user. */
bool store_forwards_erase_step(store_fsm *fsm, store_user *user);
/* Records a chat's report of such a visit. A repeated report has no effect. */
void store_forwards_apply_report(store_fsm *fsm, store_user *user, const Mesh__Marks *report);

#endif

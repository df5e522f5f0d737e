/* Delivery and read receipts: how far each member has received and read a chat, and who is notified.
 *
 * The member's row on the chat's shard is authoritative. When a member's position advances, two kinds of users are
 * updated through their state feeds (store/apply/common/state_feed.h):
 * - The member gets `read_seq` and `read_count`, so that the unread badge clears on all devices.
 * - The authors of messages that all other members have now received or read get `others_delivered_seq` and
 *   `others_read_seq`. Each is the minimum over all other current members. A member who joined later counts only
 *   from the join onward, and one who hides read receipts does not count as a reader.
 *
 * A message in a large group therefore causes two updates for its author instead of one per member. Updates travel
 * between the chat's shard and the user's shard as notices (store/apply/common/notice.h). */
#ifndef STORE_RECEIPTS_CHAT_H
#define STORE_RECEIPTS_CHAT_H

#include "store/apply/model/fsm_state.h"

/* A change of marks or members: begin, change, end. */
typedef struct store_marks_change {
    store_lowest delivered, read; /* before */
    const store_member *member;   /* whose marks change; NULL: members leave */
    uint64_t member_delivered, member_read;
} store_marks_change;

void store_marks_begin(store_chat *chat, const store_member *member, store_marks_change *change);

/* Tell the authors whom it concerns. */
void store_marks_end(store_fsm *fsm, store_chat *chat, const store_marks_change *change);

/* These users have joined or left since the change began. Who left holds up nobody any more; who came learns from
 * where on messages are unread, and what became of earlier ones of their own. */
void store_marks_members(store_fsm *fsm, store_chat *chat, const store_marks_change *change, char *const *users,
                         size_t n);

/* Tell the member's own devices what the member has read. seen: the member has just done it themselves. */
void store_marks_own(store_fsm *fsm, const store_chat *chat, const store_member *member, bool seen);

/* Messages have left the disk because of their age: to members who have not read them they are not unread any more. */
void store_marks_gone(store_fsm *fsm, const store_chat *chat);

/* marks->to is a chat of this shard. */
void store_marks_take_chat(store_fsm *fsm, const Mesh__Marks *marks);

/* Move the read marker to seq, which is above it. tells: the authors are told. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_marks_read(store_fsm *fsm, store_chat *chat, store_member *member, uint64_t seq, bool tells);

#endif

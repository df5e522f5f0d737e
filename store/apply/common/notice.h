/* store/apply/common/notice.h: what members have got and read of a chat, and who is told.
 *
 * The truth is the member's row at the chat's store. When a member's mark moves, two sorts of people learn it by their
 * state feeds (store/apply/common/state_feed.h):
 *   the member: `read_seq` and `read_count`, so that the badge clears on all devices
 *   the authors of messages that everybody else has got or read now: `others_delivered_seq`, `others_read_seq`. That is
 *     the lowest mark of all other present members. Who joined later counts from the joining on; who hides what they
 *     have read does not count among the readers.
 * So a message in a large group costs its author two changes, not one for each member.
 *
 * Chat and user may be stored in different shards. Whoever has news gives a Mesh__Marks to store_marks_give. If the
 * addressee is stored here, this log entry takes it. If not, this log entry owes it: the outbox brings it to the other
 * shard's log (store/apply/common/notice.c). Marks only rise, so one that comes twice or late changes nothing. */
#ifndef STORE_NOTICE_H
#define STORE_NOTICE_H

#include "store/apply/model/fsm_state.h"

/* Danger: these numbers decide what a log entry does. How to change one: proto/README.md, rule 6. */
#define STORE_MARKS_AUTHORS 256 /* messages whose authors are looked for; beyond: all members are told */
/* One log entry looks at so many messages and changes so many items for marks, and owes so many bytes of them. Beyond,
 * what would move a mark is answered FAULT_BUSY, and a mark from another shard is sent again. */
#define STORE_MARKS_WORK 20000
#define STORE_MARKS_BYTES (256u * 1024)
#define STORE_MARKS_ONE 1000   /* marks in one item of the outbox */
#define STORE_MARKS_INBOX 1024 /* inbox entries that one ack looks at; beyond: the user's chats are looked at */
#define STORE_SWEEP_CHATS 100  /* chats that one step of a sweep tells */
#define STORE_SWEEP_ROWS 2000  /* chats that it looks at */
#define STORE_MENTIONS_MAX 100 /* unread mentions that are counted per user and chat; later ones are not */

/* Has this log entry done all that it may for marks? */
bool store_marks_full(const store_fsm *fsm);
/* The addressee is marks->to. Everything is copied. */
void store_marks_give(store_fsm *fsm, const Mesh__Marks *marks);
void store_marks_owe(store_fsm *fsm, const Mesh__Marks *marks); /* the same, at the end of the log entry */

#endif

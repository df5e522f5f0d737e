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
void store_marks_settle(store_fsm *fsm);                        /* at the end of a log entry: fsm->owed gets them */

/* ---- at the chat's store (receipts_chat.c) ---- */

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

/* ---- at the user's store (receipts_user.c) ---- */

/* marks->to is a user of this shard. */
void store_marks_take_user(store_fsm *fsm, const Mesh__Marks *marks);
/* A device has got the inbox entries above from, up to upto. */
void store_marks_got(store_fsm *fsm, store_user *user, uint64_t from, uint64_t upto);
/* An entry comes into the user's inbox: an archived chat comes back, a mention is noted. Changes position, which the
 * caller saves. */
void store_marks_entry(store_fsm *fsm, store_user *user, const Mesh__Entry *entry, Store__UserChatRow *position);
/* The state feed gets the number of unread mentions: there was none while nobody came as the user. */
void store_marks_mentions(store_fsm *fsm, store_user *user, const char *chat, const Store__UserChatRow *position);
/* Tell the user's chats, STORE_SWEEP_CHATS in this log entry and the rest in later ones. */
void store_marks_sweep(store_fsm *fsm, store_user *user, const Mesh__Sweep *sweep);

#endif

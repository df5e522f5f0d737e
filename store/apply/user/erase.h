/* store/apply/user/erase.h: everything that a person has written goes, because an operator says so (`parley user
 * erase`).
 *
 * The work is done in portions, one log entry each. What is left to do stands in the user's row, and in marks that the
 * stores owe each other (store/apply/common/notice.h). So it goes on by itself, whatever dies and whatever slot moves.
 *
 * At the user's store (erase_user.c), in this order:
 *   at once    tokens are revoked; devices, status, settings, the display name, password and card go
 *   contacts   and what the user calls them
 *   chats      STORE_ERASE_CHATS at a time are told, and say when they are done; drafts go
 *   inbox      its rows go; the last one stays as the head, without content
 *
 * At a chat's store (erase_chat.c): the user leaves. Then each entry up to the head of that moment is looked at:
 *   the user's texts, and forwarded ones,  are deleted for everyone, as by `message.delete`: the entries that say so
 *   pictures that they gave to groups      bring the deletion to the inboxes of all shards and to the clients
 *   the user's name, mentions of the user  are taken out
 *
 * What stays: the user's id in the entries, roles and reactions; texts that were forwarded into chats where the user
 * never was; what stays of every deleted message (store/apply/user/inbox_rewrite.h). All of it begins with
 * STORE_GROUP_LEVEL_CONVERSATION. */
#ifndef STORE_ERASE_H
#define STORE_ERASE_H

#include "store/apply/model/fsm_state.h"

/* Danger: these numbers decide what a log entry does. How to change one: proto/README.md, rule 6. */
#define STORE_ERASE_CHATS 50                 /* of a user that are told at once */
#define STORE_ERASE_CONTACTS 500             /* that one log entry deletes */
#define STORE_ERASE_INBOX 2000               /* inbox rows that it deletes */
#define STORE_ERASE_ROWS 1000                /* entries of chats that it looks at, and their bytes */
#define STORE_ERASE_BYTES (4u * 1024 * 1024) /* beyond these the rest waits for another log entry */
#define STORE_ERASE_TEXTS 32                 /* that it deletes */
#define STORE_ERASE_COPIES 20000             /* inbox rows that it reads, in which there may be copies */

/* After so long another request begins anew: a restored backup may lack the marks that lead from portion to portion. */
#define STORE_ERASE_AGAIN_MS (3600u * 1000)

typedef enum store_erase_phase { /* Danger: values of rows */
                                 STORE_ERASE_NONE = 0,
                                 STORE_ERASE_IN_CONTACTS = 1,
                                 STORE_ERASE_IN_CHATS = 2,
                                 STORE_ERASE_IN_INBOX = 3,
                                 STORE_ERASE_DONE = 4
} store_erase_phase;

typedef struct store_erasing { /* of a user, the last one */
    uint64_t number;           /* when it began; a later one has a higher number */
    store_erase_phase phase;
    uint32_t chats, left;         /* that were told, and those of them that are not done */
    char after[MESH_QID_MAX + 1]; /* the last contact or chat whose turn it was */
} store_erasing;

/* Marks with `erasing` have come. A chat's turn comes with store_erase_settle. */
void store_erase_take(store_fsm *fsm, const Mesh__Marks *marks);
/* After all messages of a log entry, before the inboxes get what it made. */
void store_erase_settle(store_fsm *fsm);
/* Nothing of the user is left in this chat. */
void store_erase_user_take(store_fsm *fsm, const Mesh__Marks *marks);

void store_erase_load(store_user *user, const Store__UserRow *row);
void store_erase_put(const store_user *user, Store__UserRow *row, Store__ErasingRow *erasing);

/* ---- store/apply/chat/apply_change.c ---- */
/* Delete the message for everyone, in the name of a user who is erased. Returns how many inbox rows were read. */
size_t store_change_erase(store_fsm *fsm, store_chat *chat, const char *user, Mesh__Entry *message);

#endif

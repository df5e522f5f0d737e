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

/* Nothing of the user is left in this chat. */
void store_erase_user_take(store_fsm *fsm, const Mesh__Marks *marks);

store_fsm_handler store_apply_erase;

#endif

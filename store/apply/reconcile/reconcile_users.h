/* Reconciles this shard's users with the chats of a recovered shard. store/apply/reconcile/phases.h describes the
 * types of these functions. */
#ifndef STORE_RECONCILE_USERS_H
#define STORE_RECONCILE_USERS_H

#include "store/apply/reconcile/selection.h"

/* A user's position in a chat is rewound (store/apply/reconcile/rewind.h). The chat is also told what it has lost about
 * the user: the read position, a clearing, hidden receipts, a message request, the guest mark, changed keys and
 * the handover of an erased ID. */
store_selector store_reconcile_users_select_position;
store_item_answerer store_reconcile_users_answer;
store_item_handler store_reconcile_users_apply;
/* The same for a state feed item of a chat without a position. A block is sent again. */
store_selector store_reconcile_users_select_state;

/* The chat is asked for the state of each followed thread. */
store_selector store_reconcile_users_select_follow;
store_item_handler store_reconcile_users_check_follow;

/* A copy of an entry may have a lost edit or deletion, which would outrank later edits, so it loses its content. No
 * device reads the inbox rows that refer to it, because all devices resync afterwards. */
store_selector store_reconcile_users_select_copy;
store_item_handler store_reconcile_users_empty_copy;

/* Reads what this shard has of the item's user and chat. Returns NULL if a row is unreadable (see fsm->error). */
Mesh__InboxEnd *store_reconcile_users_describe(store_fsm *fsm, mesh_arena *arena, const Mesh__ReconcileItem *item);

#endif

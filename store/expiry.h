/* store/expiry.h: finds what is older than it may be kept, at the leader of a shard, and has it deleted by log entries
 * (store/apply/chat/message_retention.h). store/leader.c owns it.
 *
 * Once in STORE_EXPIRY_EVERY_MS it goes through all chats, then all inboxes, then the copies of other shards' entries.
 * Each turn looks at a few rows, and one Expire at a time is in the log: messages do not wait for it. When that is
 * applied, the same chat is looked at again, until nothing in it is too old.
 *
 * Nothing of this survives the leader, and nothing has to: the next one begins anew.
 *
 * As often, it writes a tick, which says how late it is: store/apply/common/retention_clock.h. A new leader waits for
 * STORE_EXPIRY_FIRST_MS, because a machine that has just started may not have the time yet. */
#ifndef STORE_EXPIRY_H
#define STORE_EXPIRY_H

#include "store/apply/model/fsm_state.h"

#define STORE_EXPIRY_EVERY_MS (3600 * 1000)
#define STORE_EXPIRY_FIRST_MS 10000
#define STORE_EXPIRY_STEP_MS 10 /* between two turns that look ... */
#define STORE_EXPIRY_SLOW_MS 50 /* ... when only single groups may have a rule: 4,000 rows a second */
#define STORE_EXPIRY_LOOKS 20   /* chats or inboxes whose first row one turn reads */
#define STORE_EXPIRY_ROWS 200   /* rows that it passes over besides: these have no rule */

typedef struct store_expiry store_expiry;

store_expiry *store_expiry_new(store_fsm *fsm, mesh_time now); /* fsm is borrowed */
void store_expiry_destroy(store_expiry **e_p);
/* Go on looking. msg: what belongs into the log, borrowed from arena; without a body: nothing does. Returns the next
 * deadline. Sets fsm->error if rows do not read back. */
mesh_ms store_expiry_turn(store_expiry *e, mesh_time now, mesh_arena *arena, Mesh__Msg *msg);
void store_expiry_applied(store_expiry *e); /* what the last turn gave */

#endif

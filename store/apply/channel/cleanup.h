/* Deletes a channel's obsolete rows, which are too many to delete at once:
 * - the reaction rows of deleted and expired posts;
 * - the dedupe rows of requests that created no chat entry, once the seq that the request's ack reported has expired;
 * - the slow mode rows of former subscribers, once the slow mode delay has ended.
 *
 * A cleanup pass visits these three tables of one channel in steps. The retention scan (store/leader/retention_scan.h)
 * logs one Expire message for each step. The position of the pass is stored in the chat's row, so the pass continues
 * after a failover or a slot move.
 *
 * The tables are 'r', 'd' and 'P'. Deleting a post deletes at most 2,000 of its reaction rows itself. The channel's
 * last entry never expires, so its dedupe rows stay.
 *
 * A pass is scheduled when posts expire, when a post with reactions is deleted, or when a subscriber leaves during a
 * slow mode delay. It starts one day later, even if no retention period is set. Each step visits at most 2,000 rows. */
#ifndef STORE_CLEANUP_H
#define STORE_CLEANUP_H

#include "store.pb-c.h"
#include "store/apply/model/fsm_state.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define STORE_CLEANUP_ROWS 2000                      /* rows visited per step */
#define STORE_CLEANUP_DELAY_MS (24ull * 3600 * 1000) /* delay between scheduling a pass and starting it */

/* Returns true if cleanup passes apply to the chat. They apply to channels, and to groups that used to be channels
 * and may still have a channel's rows. */
bool store_cleanup_covers(const store_chat *chat);
/* Schedules a cleanup pass and saves the chat. Does nothing if store_cleanup_covers is false for the chat, or if a pass
 * is already scheduled. */
void store_cleanup_schedule(store_fsm *fsm, store_chat *chat);
/* Returns true if store_cleanup_step has work to do. now_ms must come from the clock that expires messages
 * (store/apply/retention/retention_clock.h). */
bool store_cleanup_is_due(const Store__ChatRow *row, uint64_t now_ms);
/* Runs one step of the chat's cleanup pass, if one is due or in progress, and then saves the chat. */
void store_cleanup_step(store_fsm *fsm, store_chat *chat);

#endif

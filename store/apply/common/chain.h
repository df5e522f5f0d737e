/* Chains: tasks that are too long for one log entry, such as erasing a user. A step of a chain is a notice that a
 * user or chat, the chain's owner, sends to itself through the outbox. Each step does bounded work and queues the next.
 *
 * The outbox repeats a delivery whose confirmation is late, and each copy of a step would continue the chain to its
 * end. A queued step therefore also has a row in its owner's slot. A step runs only if it can delete that row.
 *
 * Below STORE_GROUP_LEVEL_V1_3, no rows are written and every copy runs. Only chat deletions and most scans of a user's
 * chats then ignore a repeated step, through counters in the owner's row.
 *
 * A step holds the position at which to continue, and its handler needs no check for repeats:
 *
 *     Mesh__Marks next = *marks;
 *     next.purge_at = position;
 *     store_chain_queue(fsm, &next);
 *
 * store_chain_queue gives the step an ID, and writes its row (table '8'). The dispatcher deletes the row in the log
 * entry that runs the step, and counts the other copies in parley_store_repeated_steps_total.
 *
 * These files in store/apply/ have chains:
 *   receipts_scan.c        a user sends receipts, a name, changed keys or a ban to all of the user's chats
 *   erase_user.c           a user's contacts, keys and inbox are erased
 *   ban_cleanup.c          a banned user's chats are cleaned, a few at a time
 *   keyring.c              a user's set of encryption keys is deleted
 *   erase_chat.c           a chat deletes the messages of an erased or banned user
 *   delete_chat.c          a chat is deleted
 *   former_notices.c       a chat tells its former members of its deletion or conversion
 *   succession.c           a chat replaces an owner whose account is deleted
 *   webhook_undelivered.c, notices.c   a chat looks for a message that a user has not blocked
 *
 * ---- why a chain finishes ----
 *
 * - Crash or failover: the step's row and its outbox row are written in one batch.
 * - Slot move: the row moves with the slot, and the old shard's outbox delivers the step to the new shard.
 * - Restore: the restore queues the step of every row again.
 * - Wait for a cold block: the step is saved in table 'F', and is queued with a new ID after the recall.
 * - `finalize`: a step without an ID always runs, and its successor has an ID.
 * - Downgrade: below store level 13, no step has an ID or a row.
 *
 * ---- starting a chain on another shard ----
 *
 * An erased user's shard starts a chain in each of the user's chats, and waits for their reports. It cannot write a row
 * in the chat's slot, so the first notice has no ID. Instead, the chat calls store_chain_begin, which records the
 * number of the user's last erasure (table '9'). A repeated start has no effect while the chain runs. After
 * store_chain_finish, it only repeats the report. The row stays until the chat is deleted. In a chat that is already
 * deleted, the last step removes it with store_chain_forget, and a repeated start runs the short chain again.
 *
 * ---- adding a chain ----
 *
 * 1. Add the step's fields to `Marks` and to store/apply/notice_fields.c, and its kind to
 *    store/apply/notice/notice_kind.h and store/apply/notice_types.c.
 * 2. Queue every step with store_chain_queue, including the first. Queue at most one successor per step.
 * 3. If another user or chat starts the chain, use store_chain_begin and store_chain_finish. A report can arrive twice
 *    too, so it must not queue a step unless it changes the origin's rows.
 * 4. Add the task to the table in tests/simulation/test_chains.c, which bounds its work under stalls, and interrupts it
 *    with a failover and a slot move.
 *
 * ---- tasks that need no chain ----
 *
 * Retention, timers, channel notices and cleanup, webhooks, cold storage, the search index and slot moves are driven by
 * the leader. The removal of names from copies advances with each log entry. These tasks read their position from the
 * rows, and no step queues another, so a repeated step cannot fork them.
 *
 * A recount of deleted messages and a thread check are a request and a response between two shards. A repeated one
 * costs another round trip, and the exchange ends with the first current response. */
#ifndef STORE_CHAIN_H
#define STORE_CHAIN_H

#include "store/apply/model/fsm_state.h"

/* Queues a copy of `step`, to run once in a later log entry. step->to is the owner. This shard must have served it at
 * some point of the current log entry. */
void store_chain_queue(store_fsm *fsm, const Mesh__Marks *step);
/* Writes the row of a step without queuing it, and returns its ID. Another user or chat continues the chain by sending
 * a notice with that step_id, which runs only once. After a restore, `step` itself runs. Needs level 13. */
uint64_t store_chain_reserve(store_fsm *fsm, const Mesh__Marks *step);
/* Returns false if the notice is a step that has already run. store_notice_dispatch calls it for every notice. */
bool store_chain_admit(store_fsm *fsm, const Mesh__Marks *marks);

/* A notice from another user or chat, the origin, can start a chain. The origin may be on another shard, so it cannot
 * write a row for that notice. Instead, the owner permanently records the last start from each origin. */
typedef struct store_chain_start {
    const char *owner, *origin;
    uint64_t number; /* differs for each chain that the origin starts */
} store_chain_start;

typedef enum store_chain_state { STORE_CHAIN_NEW, STORE_CHAIN_RUNNING, STORE_CHAIN_FINISHED } store_chain_state;

/* Records the start, and returns the chain's previous state. Run the first step only for STORE_CHAIN_NEW. For
 * STORE_CHAIN_FINISHED, report the result again, because a restore may have undone it at the origin. */
store_chain_state store_chain_begin(store_fsm *fsm, store_chain_start start);
/* Returns true if the origin has ever started a chain at the owner. Reads can call it too. */
bool store_chain_has_begun(store_fsm *fsm, mesh_arena *arena, const char *owner, const char *origin);
/* Call in the last step of such a chain. */
void store_chain_finish(store_fsm *fsm, store_chain_start start);
/* Deletes the record of a finished chain, for an owner that was deleted. A repeated start then runs the chain again. */
void store_chain_forget(store_fsm *fsm, store_chain_start start);

#endif

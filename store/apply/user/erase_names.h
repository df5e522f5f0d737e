/* Removes an erased user's display name and mentions from this shard's copies of a chat's entries
 * (store/apply/common/copy.h). The name can be in any copy, so this is a background job. Similar jobs remove the
 * content of a deleted chat, and the text of expired messages.
 *
 * Table 'E' has one row per unfinished job. store/apply/user/inbox_sweep.h runs the steps. */
#ifndef STORE_ERASE_NAMES_H
#define STORE_ERASE_NAMES_H

#include "store/apply/model/fsm_state.h"

/* Schedules the background jobs that a delivered chat entry calls for. Each user that the entry reports as erased gets
 * a new or restarted job, which covers the chat's entries up to this one. An entry that announces an expiry or the
 * chat's deletion also starts a job. */
void store_erase_names_schedule(store_fsm *fsm, const Mesh__Entry *entry);

/* Continues the first pending job, within the budget `left`. Returns false if there is no job. Sets fsm->error if a row
 * is unreadable. */
bool store_erase_names_step(store_fsm *fsm, store_sweep_budget *left);

/* Removes the names of erased users from the entry, if a pending job would remove them from its copy. Call it for
 * each inbox row that moves to another shard, because the jobs do not move with the row. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_erase_names_apply(store_fsm *fsm, mesh_arena *arena, Mesh__Entry *entry);

/* Schedules a background job for a deleted chat. The job removes the content from this shard's copies of the chat's
 * entries before last_seq. */
void store_erase_names_schedule_chat(store_fsm *fsm, char *chat, uint64_t last_seq);

/* Call for an entry that was read for an inbox. Removes its content if the chat was deleted and the background job that
 * cleans the chat's copies has not finished. */
void store_erase_names_hide_deleted(store_fsm *fsm, mesh_arena *arena, Mesh__Entry *entry);

/* Removes the text from `entry` if it is an expired message whose stored copy a background job has not cleaned yet.
 * store_erase_names_hide_deleted also does this. */
void store_erase_names_hide_expired(store_fsm *fsm, mesh_arena *arena, Mesh__Entry *entry);

#endif

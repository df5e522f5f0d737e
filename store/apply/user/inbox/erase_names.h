/* Removes an erased user's display name and mentions from this shard's copies of a chat's entries
 * (store/apply/user/inbox/copy.h). The name can be in any copy, so this is a background job. Similar jobs remove the
 * content of a deleted chat, and the text of expired messages.
 *
 * Table 'E' has one row per unfinished job. store/apply/user/inbox/inbox_sweep.h runs the steps. */
#ifndef STORE_ERASE_NAMES_H
#define STORE_ERASE_NAMES_H

#include "store/apply/model/fsm_state.h"

/* Call for each delivered chat entry. If the entry reports that a user was erased, starts or restarts a job that
 * removes the user's name from this shard's copies of the chat's entries, up to this one. If the entry announces that
 * messages expired or that the chat was deleted, starts a job that removes their content. */
void store_erase_names_schedule(store_fsm *fsm, const Mesh__Entry *entry);

typedef enum store_erase_names_outcome {
    STORE_ERASE_NAMES_RAN,
    STORE_ERASE_NAMES_NO_JOB,
    STORE_ERASE_NAMES_ONLY_BAD /* no job's row can be decoded */
} store_erase_names_outcome;

/* Continues the unfinished cleanup jobs in key order, until the budget `left` is used up. Sets fsm->error if a row is
 * unreadable, unless the sweep skips such rows. */
store_erase_names_outcome store_erase_names_step(store_fsm *fsm, store_sweep_budget *left);

/* Removes erased users' names from `entry` now, as the unfinished background jobs would do later. Call it for each
 * inbox row that moves to another shard, because the jobs do not move with the row. Errors: MESH_CORRUPT. */
mesh_err store_erase_names_apply(store_fsm *fsm, mesh_arena *arena, Mesh__Entry *entry);

/* Schedules a background job for a deleted chat. The job removes the content from this shard's copies of the chat's
 * entries before last_seq. */
void store_erase_names_schedule_chat(store_fsm *fsm, char *chat, uint64_t last_seq);

/* Call after loading the chat entry that an inbox row refers to. If the chat was deleted, the stored entry may keep its
 * content until a background job removes it. While that job is unfinished, this function removes the content from
 * `entry`. */
void store_erase_names_hide_deleted(store_fsm *fsm, mesh_arena *arena, Mesh__Entry *entry);

/* Removes the text from `entry` if an unfinished background job is due to remove it from the stored copy because the
 * message has expired. store_erase_names_hide_deleted also does this. */
void store_erase_names_hide_expired(store_fsm *fsm, mesh_arena *arena, Mesh__Entry *entry);

#endif

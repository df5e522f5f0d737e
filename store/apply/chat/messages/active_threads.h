/* The threads of a chat that have had the latest replies, for `chat.threads` (docs/internals/threads.md).
 *
 * One row per chat lists at most MESH_ACTIVE_THREADS_MAX threads. store/apply/chat/messages/followers.h decides which
 * replies count. Below STORE_GROUP_LEVEL_V1_3 there is no row. If it is unreadable, these functions set fsm->error.
 *
 * Each reply that counts rewrites the row. A thread's row has the time of each of its last 100 replies, or 0 once the
 * reply is deleted or has expired. The previous reply can therefore replace a deleted one without reading an entry,
 * which might be cold. A former member gets an empty list, because a filtered one would reveal which threads have had
 * later replies. */
#ifndef STORE_ACTIVE_THREADS_H
#define STORE_ACTIVE_THREADS_H

#include "store/apply/model/fsm_state.h"

/* Records the thread's last reply, or removes the thread if last_seq is 0. A full list drops the thread with the oldest
 * reply. */
void store_active_threads_put(store_fsm *fsm, const store_chat *chat, uint64_t thread, uint64_t last_seq,
                              uint64_t last_ms);

/* Handles chat_threads. */
store_fsm_reader store_active_threads_read;

#endif

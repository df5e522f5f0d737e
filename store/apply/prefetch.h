/* Loads the cached chats, users and rows that a group of messages will need into the CPU's cache.
 *
 * With many users, applying a message mostly waits for memory, one lookup after another. Looking up the same thing for
 * many messages at once overlaps those waits. Prefetching never reads the database and changes nothing, not even the
 * order of eviction. */
#ifndef STORE_PREFETCH_H
#define STORE_PREFETCH_H

#include "mesh/base/table.h"
#include "store/apply/model/fsm_state.h"

#define STORE_PREFETCH_MESSAGES MESH_TABLE_MANY
#define STORE_PREFETCH_USERS 1024 /* fewer cached users fit in the CPU's cache, so nothing is prefetched */

/* n is at most STORE_PREFETCH_MESSAGES. The messages need not have been validated. */
void store_prefetch(const store_fsm *fsm, Mesh__Msg *const *messages, size_t n);

#endif

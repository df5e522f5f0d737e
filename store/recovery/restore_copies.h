/* Corrects the restored shards' copies of chat entries (store/apply/common/copy.h). Private to restore.
 *
 * A copy may contain an entry or an edit that the chat's shard does not have, because that shard was backed up earlier.
 * The chat then reuses those seqs, and the copy's higher version would win over new edits. */
#ifndef STORE_RESTORE_COPIES_H
#define STORE_RESTORE_COPIES_H

#include "store/recovery/restore_repair.h"

/* Checks each copy of a chat entry on shard `at` against its original on the chat's shard, and adds corrections to
 * shards[at].extra. A copy that differs is replaced, and a copy without an original is emptied. Reference counts are
 * unchanged. Errors: MESH_CORRUPT, MESH_IO. */
MESH_MUST mesh_err restore_copies_repair(const mesh_ring *ring, restore_shard *shards, size_t at);

#endif

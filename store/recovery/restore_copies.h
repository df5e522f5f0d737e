/* A shard keeps copies of chat entries whose originals are on other shards (store/apply/user/inbox/copy.h). This module
 * corrects those copies during a restore, and has no other use.
 *
 * If the chat's shard was backed up before the copy's shard, the copy may contain an entry or an edit that the restored
 * chat does not have. The chat will reuse the seq of that entry or edit. An uncorrected copy would look newer than the
 * chat's new edits, and would therefore not be updated. */
#ifndef STORE_RESTORE_COPIES_H
#define STORE_RESTORE_COPIES_H

#include "store/recovery/restore_repair.h"

/* Checks each copy of a chat entry on shard `at` against its original on the chat's shard, and adds corrections to
 * shards[at].extra. A copy that differs is replaced, and a copy without an original is emptied. Reference counts are
 * unchanged. Errors: MESH_CORRUPT, MESH_IO. */
mesh_err restore_copies_repair(const mesh_ring *ring, restore_shard *shards, size_t at);

#endif

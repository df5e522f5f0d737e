/* Reconciles channels with their subscribers on other shards. Private to restore. Both functions fail with MESH_CORRUPT
 * or MESH_IO. */
#ifndef STORE_RESTORE_CHANNELS_H
#define STORE_RESTORE_CHANNELS_H

#include "mesh/arena.h"
#include "store/kv/key.h"
#include "store/kv/kv.h"

typedef struct restore_subscription {
    bool subscribed;
    uint64_t roster_version; /* of the channel; 0 if the chat never had subscribers */
} restore_subscription;

/* Looks the user up in the backup of the chat's shard. */
MESH_MUST mesh_err restore_channels_lookup(store_kv *kv, mesh_arena *arena, mesh_slot slot, const char *chat,
                                           const char *user, restore_subscription *result);

/* Makes each channel of the shard scan its subscribers once the cluster runs. The scan sends each of them a roster
 * notice and puts them into the notice queue, because their inboxes may lack the notices that were already sent.
 * Adds the changed rows to `extra`. */
MESH_MUST mesh_err restore_channels_rescan(store_kv *kv, store_kv_batch *extra);

#endif

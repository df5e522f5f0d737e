/* Reconciles channels with their subscribers on other shards. Private to restore. Both functions fail with MESH_CORRUPT
 * or MESH_IO. */
#ifndef STORE_RESTORE_CHANNELS_H
#define STORE_RESTORE_CHANNELS_H

#include "mesh/base/arena.h"
#include "store.pb-c.h"
#include "store/kv/key.h"
#include "store/kv/kv.h"

typedef struct restore_subscription {
    const Store__SubscriberRow *subscriber; /* NULL if the user is none */
    uint64_t post_seq;                      /* the last post of which subscribers are notified */
    bool has_announcements;                 /* the subscriber has not read a post that mentions all subscribers */
    uint64_t roster_version; /* version of the channel's subscriber list; 0 if the chat never had subscribers */
} restore_subscription;

/* Looks up whether the user subscribes to the channel, and the version of the channel's subscriber list. `kv` is the
 * backup of the channel's shard. */
mesh_err restore_channels_lookup(store_kv *kv, mesh_arena *arena, mesh_slot slot, const char *chat, const char *user,
                                 restore_subscription *result);

/* Schedules a scan of the subscribers of each channel on the shard, to run when the restored cluster starts. The scan
 * resends each subscription's state to the subscriber's inbox, because a restored inbox may lack updates that the
 * channel had already sent. Depending on their notification settings, it also notifies subscribers of the last post or
 * queues them for the next one. Adds the changed rows to `extra`. */
mesh_err restore_channels_rescan(store_kv *kv, store_kv_batch *extra);

#endif

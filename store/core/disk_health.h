/* Notices that this store's disk hangs, while its event loop still runs.
 *
 * A disk is stalled if a log write, a flush or a read has not advanced for STORE_DISK_STALLED_MS, or if the average
 * read takes STORE_DISK_SLOW_READ_US. The store logs that, and tells the other replicas, which then do not hand over to
 * it.
 *
 * A leader gives up only later. If all disks stall together, it has learned that by then, and stays. */
#ifndef STORE_DISK_HEALTH_H
#define STORE_DISK_HEALTH_H

#include "mesh/base/clock.h"
#include "store/kv/leveldb/kv_progress.h"

#define STORE_DISK_STALLED_MS 2000
#define STORE_DISK_SLOW_READ_US 250000
#define STORE_DISK_GIVE_UP_MS 2500
/* Requests do not wait for a flush until the write queue is full, and a large flush can take seconds. */
#define STORE_DISK_GIVE_UP_FLUSH_MS 10000

typedef struct store_disk_health { /* all zeros before the first use */
    store_kv_progress progress;
    mesh_ms sampled_at;
    mesh_ms waited_ms[STORE_KV_IOS]; /* since the I/O last advanced */
    mesh_ms slow_reads_ms;           /* how long the reads have been slow */
    bool is_stalled;
} store_disk_health;

/* Call in every turn, and at least once per second. */
void store_disk_health_turn(store_disk_health *health, store_kv *kv, mesh_ms now);
/* Returns true if reads are running, and the latest took STORE_DISK_SLOW_READ_US including its wait for a thread. */
bool store_disk_health_reads_queue(const store_disk_health *health);
/* Returns true if a leader should hand over because a flush or read hangs. For its log, the other replicas provide a
 * direct comparison (store/core/handover.h). */
bool store_disk_health_gives_up(const store_disk_health *health, const store_kv *kv);

#endif

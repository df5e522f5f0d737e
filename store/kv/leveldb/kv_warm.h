/* Warming: threads read the rows that the event loop is about to need, and discard them. The loop then finds their
 * blocks in LevelDB's block cache or in the page cache, and does not wait for the disk.
 *
 * Warming never changes the result of a read. The threads ignore errors, because the loop's own read reports them.
 *
 * Like store/kv/kv.h, this interface has a second implementation in the simulator. */
#ifndef STORE_KV_WARM_H
#define STORE_KV_WARM_H

#include "store/kv/kv.h"
#include "store/kv/leveldb/kv_job.h"

/* Returns true if reads have recently waited for the disk (store/kv/leveldb/kv_disk.h). */
bool store_kv_is_disk_bound(const store_kv *kv);
/* Returns true if the database is disk-bound and has warming threads. Otherwise warming would only cost CPU time. */
bool store_kv_warm_is_on(const store_kv *kv);
/* Returns true if the row was written so recently that a point read does not reach LevelDB. */
bool store_kv_warm_is_buffered(const store_kv *kv, mesh_slice key);

/* Takes all jobs of the list. Warming must be on. */
void store_kv_warm_submit(store_kv *kv, store_kv_jobs *jobs);
/* Returns a job that has run or was skipped, or NULL. Jobs finish in any order, and make store_kv_fd readable. */
store_kv_job *store_kv_warm_finished(store_kv *kv);
/* Returns the average time that one job adds to the queue: its duration divided by the number of threads. */
uint64_t store_kv_warm_job_ns(const store_kv *kv);

#endif

/* Shows what the database's threads are waiting for, so that the event loop can notice a disk that hangs.
 *
 * Like store/kv/kv.h, this interface has a second implementation in the simulator. */
#ifndef STORE_KV_PROGRESS_H
#define STORE_KV_PROGRESS_H

#include "store/kv/kv.h"

typedef enum store_kv_io {
    STORE_KV_IO_LOG,   /* writing and syncing Raft log entries */
    STORE_KV_IO_FLUSH, /* writing the other rows */
    STORE_KV_IO_READ,  /* warming rows (store/kv/leveldb/kv_warm.h) */
    STORE_KV_IOS
} store_kv_io;

typedef struct store_kv_progress {
    /* For each kind of I/O: 0 if none is running, and otherwise a number that changes whenever the oldest advances. */
    uint64_t step[STORE_KV_IOS];
    uint64_t read_us;        /* the time of a disk read: the average, or the latest if lower; 0 without recent reads */
    uint64_t queued_read_us; /* see store_kv_job_queued_read_us; of the latest job that read the disk, if recent */
} store_kv_progress;

store_kv_progress store_kv_progress_of(store_kv *kv); /* never waits for the disk */

#endif

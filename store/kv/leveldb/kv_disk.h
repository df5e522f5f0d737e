/* Measures how a LevelDB database reads its disk, and sizes its set of open tables. The simulator has no equivalent.
 *
 * A database is disk-bound for a minute after its event loop and its warming threads have waited for several disk reads
 * within 3 s. The reads of compactions and of other roles in the process do not count. */
#ifndef STORE_KV_DISK_H
#define STORE_KV_DISK_H

#include "mesh/base/clock.h"
#include "store/kv/kv.h"

#define STORE_KV_DISK_BOUND_READS 8 /* within 3 s */
#define STORE_KV_DISK_BOUND_MS 60000

typedef struct store_kv_disk_counts {
    uint64_t loop_reads, warming_reads; /* waits for the disk, since the database was opened */
    uint64_t read_us;                   /* moving average of a warming thread's wait; 0 before the first */
    uint64_t tables, tables_max;        /* SSTables, and how many of them may be open */
    uint64_t reopens;                   /* a lower bound of the times that a closed table was opened again */
    uint64_t memory_needed;             /* bytes for the block cache, the memtables and the open tables */
} store_kv_disk_counts;

/* Counts the calling thread's disk reads, and decides whether the database is disk-bound. Call it in each turn of the
 * event loop. A database whose owner never does is never disk-bound. */
void store_kv_disk_sample(store_kv *kv, mesh_ms now);
store_kv_disk_counts store_kv_disk_counted(store_kv *kv);

/* Returns the number of tables to keep open if store_kv_options.max_open_files is 0. Their indexes and filters get a
 * quarter of `memory`, and need table_memory per table. `files` is the process's limit on open files. */
int store_kv_disk_tables_max(uint64_t memory, uint64_t table_memory, uint64_t files);

#endif

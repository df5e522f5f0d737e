/* An in-memory implementation of store/kv/kv.h. The data is on a simulated disk, which outlives the store_kv handle.
 * The implementation uses no threads, clock or file descriptors.
 *
 * store_kv_open(path) finds the disk that was created for that path. A write is visible to reads immediately and
 * becomes durable when the simulator calls sim_disk_flush. A crash keeps all durable data and a random prefix of the
 * queued batches; each batch is atomic.
 *
 * The incoming database, which receives a snapshot (store_kv_incoming_*, store_kv_switch), is on the same disk. Writes
 * to it are durable when the call returns. */
#ifndef TESTS_KV_MEM_H
#define TESTS_KV_MEM_H

#include "mesh/base/rand.h"
#include "store/kv/leveldb/kv_progress.h"
#include "store/kv/leveldb/kv_warm.h"

typedef struct sim_disk sim_disk;

/* Creates an empty disk. No other disk may use `path`. The seed affects only the internal tree layout and which queued
 * writes survive a disk failure. */
sim_disk *sim_disk_new(const char *path, uint64_t seed);
void sim_disk_destroy(sim_disk **disk_p); /* the disk must have no open handle */

/* Makes the queued batches durable, up to and including the last one that requested a sync. After sim_disk_fail,
 * nothing becomes durable and the handle fails permanently. Returns true if any state changed. */
bool sim_disk_flush(sim_disk *disk);
/* Makes Raft log entries durable, up to the last batch that requested a sync. Other rows stay queued, as they do in the
 * real database when no caller waits for them. If a batch of other rows requested a sync, this call behaves like
 * sim_disk_flush. Returns true if any state changed. */
bool sim_disk_flush_log(sim_disk *disk);
/* Like sim_disk_flush, but for all queued batches, whether or not they requested a sync. */
bool sim_disk_flush_all(sim_disk *disk);
/* A flush that takes time. It covers only the batches that were queued at its beginning. */
void sim_disk_begin_flush(sim_disk *disk);
bool sim_disk_end_flush(sim_disk *disk);
bool sim_disk_is_queued(const sim_disk *disk); /* whether any batch is not yet durable */
/* Returns true if a batch that requested a sync is still waiting for it. */
bool sim_disk_has_pending(const sim_disk *disk);
/* Simulates a power failure. An open handle becomes unusable and must be closed with store_kv_close: its reads find
 * nothing and its writes are discarded. */
void sim_disk_crash(sim_disk *disk, mesh_rand *rand);
/* Makes flushes fail with `err` until sim_disk_fail(disk, MESH_OK) is called and the database is reopened. Writes to an
 * incoming database fail too. If `err` is MESH_CORRUPT, reads from a view also fail. */
void sim_disk_fail(sim_disk *disk, mesh_err err);
/* Makes the next store_kv_switch crash after n of its steps. The steps are: move the old database out, move the new one
 * in, delete the old one. store_kv_switch returns MESH_IO, and the next open finds the intermediate state. */
void sim_disk_kill_switch(sim_disk *disk, unsigned n);
/* Corrupts a random durable row. With `at_open`, the next open rejects the data. Otherwise, a read or scan that reaches
 * the row returns MESH_CORRUPT and puts the handle into an error state. The corruption ends when the row is overwritten
 * or the disk is quarantined. Returns false if no row was corrupted. */
bool sim_disk_flip(sim_disk *disk, mesh_rand *rand, bool at_open);
void sim_disk_flip_row(sim_disk *disk, mesh_slice key); /* corrupts the row with this key; the next read of it fails */
bool sim_disk_is_flipped(const sim_disk *disk);
/* sim_disk_keep saves an image of the durable data. sim_disk_put_back replaces the contents with that image and
 * requires that no handle is open; it returns false if no image was saved. */
void sim_disk_keep(sim_disk *disk);
bool sim_disk_put_back(sim_disk *disk);
void sim_disk_copy(sim_disk *to, sim_disk *from);    /* copies the durable data to a new disk */
unsigned sim_disk_quarantines(const sim_disk *disk); /* number of quarantines; each discards the data */
/* Makes opens fail with `err` until it is reset to MESH_OK. */
void sim_disk_refuse(sim_disk *disk, mesh_err err);
void sim_disk_set_free(sim_disk *disk, uint64_t bytes); /* sets the result of store_kv_free_bytes (default 1 TiB) */
bool sim_disk_is_open(const sim_disk *disk);
unsigned sim_disk_reads(const sim_disk *disk); /* counts lookups (including misses) and scans */
unsigned sim_disk_views(const sim_disk *disk); /* the number of open views */
/* Pretends that the files contain deleted text, until store_kv_purge is called while no view is open. */
void sim_disk_require_purge(sim_disk *disk);
/* Pretends that the store is large and busy: each purge takes all the time that it may, and leaves new deleted text. */
void sim_disk_purge_for_ever(sim_disk *disk);
/* From now on, a purge takes at least `ms`, and a purge of all tables is estimated at `all_ms`. */
void sim_disk_set_purge_ms(sim_disk *disk, uint64_t ms, uint64_t all_ms);
unsigned sim_disk_paused_polls(const sim_disk *disk); /* calls of store_kv_purge that found a view open */
unsigned sim_disk_purges(const sim_disk *disk);       /* completed since sim_disk_purge_for_ever */
size_t sim_disk_rows(const sim_disk *disk);
uint64_t sim_disk_hash(const sim_disk *disk); /* hash of all rows in key order */
/* Returns a hash of all rows except Raft's own, whose keys begin with a zero byte. Each write updates the hash
 * incrementally. */
uint64_t sim_disk_digest(const sim_disk *disk);
/* Returns the letter of a table that a batch has written although store/kv/tables.h does not declare it, or 0. */
uint8_t sim_disk_undeclared_table(const sim_disk *disk);
/* Returns the hash of the row with this key, or 0 if it does not exist. */
uint64_t sim_disk_row_hash(const sim_disk *disk, mesh_slice key);
/* sim_disk_watch calls `fn` after each batch that writes `key`. The key is copied, and an empty key stops watching.
 * `fn` must not use the store_kv that is open on this disk. */
typedef void sim_disk_wrote(void *arg, mesh_slice value);
void sim_disk_watch(sim_disk *disk, mesh_slice key, sim_disk_wrote *fn, void *arg);

/* ---- reads that take time (kv_mem_warm.h) ---- */

#define SIM_DISK_THREADS 4 /* warming threads */

typedef struct sim_disk_speed { /* all zero by default */
    int64_t read_us;            /* for a row that is not cached; if not 0, the store is disk-bound */
    unsigned iops;              /* reads per second that the warming threads share; 0 for no limit */
    int64_t work_us;            /* CPU time per unit of work (store/kv/work.h) */
    int64_t late_us;            /* some warming jobs take up to this much longer, and so finish out of order */
    unsigned evict_one_in;      /* how rarely sim_disk_run_threads empties the cache; 0 for never */
    bool without_threads;       /* like store.read_threads = 0 */
    bool warms_range_end;       /* as in LevelDB, a probe also caches the row at which it finds the end of its range */
} sim_disk_speed;

void sim_disk_set_speed(sim_disk *disk, sim_disk_speed speed);
void sim_disk_evict(sim_disk *disk); /* empties the page cache */
/* Returns the table letter of each read for which the event loop has waited since the last call, up to 255 of them. */
const char *sim_disk_take_loop_reads(sim_disk *disk);
int64_t sim_disk_take_loop_us(sim_disk *disk); /* the time of the loop's reads and work since the last call */
/* Advances the warming threads to now_us. Returns the time at which the next job finishes, or INT64_MAX. */
int64_t sim_disk_run_threads(sim_disk *disk, int64_t now_us);

/* ---- a disk that is slow or hangs (kv_mem_sick.h) ---- */

/* Until until_us, each I/O of this kind takes delay_us longer. A longer delay ends then too, so it makes the disk hang.
 * A flush also waits for the log, and store_kv_wait makes the event loop wait for both. */
void sim_disk_delay(sim_disk *disk, store_kv_io io, int64_t delay_us, int64_t until_us);
int64_t sim_disk_delay_us(const sim_disk *disk, store_kv_io io, int64_t now_us); /* for an I/O that starts now */

#endif

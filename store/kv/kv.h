/* The store's storage engine: an ordered key-value database with a single writer.
 *
 * Writes: store_kv_write queues a batch and immediately returns a ticket for it. Background threads write all queued
 * batches with one fdatasync (group commit). Batches become durable atomically and in order. A batch is durable once
 * store_kv_durable has reached its ticket.
 *
 * Raft log: log entries are rows whose key is \0L plus an index. They are stored in separate files and reach the disk
 * before all other rows. A replica can acknowledge a log entry as soon as that entry is on disk (store_kv_logged),
 * without waiting for the other rows.
 *
 * Reads see every queued write, durable or not.
 *
 * A write or sync error fails the handle permanently, because LevelDB 1.23 would acknowledge later writes and then lose
 * them. store_kv_error returns the error, and no further batch becomes durable. A wrong checksum also fails the
 * handle, but in that case batches that were already queued may still become durable. The owner must close and reopen
 * the handle, or exit. store_kv_open rejects corrupt data and reports the file and offset. The only damage that it
 * repairs is the torn last write that a crash leaves.
 *
 * A snapshot from another replica can replace the whole database. The sender reads its rows through a view, the
 * receiver writes them to an incoming database next to its live one, and a switch then replaces the live database. See
 * store_kv_view, store_kv_incoming and store_kv_switch below.
 *
 * The subfolders implement this interface and are the only code that uses LevelDB. tests/simulator/kv_mem.c implements
 * it on a simulated disk. The implementation is selected at link time. */
#ifndef STORE_KV_H
#define STORE_KV_H

#include <stdbool.h>

#include "mesh/base/buf.h"
#include "mesh/base/err.h"
#include "store/kv/work.h"

/* When more than this many bytes are queued, store_kv_full returns true and callers must stop writing. */
#define STORE_KV_QUEUE_MAX (64u * 1024 * 1024)
#define STORE_KV_HOLD_BYTES (24u * 1024 * 1024) /* buffered bytes that trigger a flush of unsynced rows */
/* time that rows written without sync stay in memory only */
#define STORE_KV_HOLD_MS 1000
/* A write buffer that reaches STORE_KV_BUSY_BYTES in that time is held for STORE_KV_BUSY_HOLD_MS instead, so that more
 * of its rows are overwritten in memory. This time and STORE_KV_HOLD_BYTES bound the work that a restart must repeat.
 */
#define STORE_KV_BUSY_BYTES (1024u * 1024)
#define STORE_KV_BUSY_HOLD_MS 3000

#define STORE_KV_IN_USE "is open in another process" /* appears in `why` if the database is locked */

typedef struct store_kv store_kv;
typedef struct store_kv_iter store_kv_iter;
typedef struct store_kv_batch store_kv_batch;

/* Damage that store_kv_open found in the Raft log files (store_kv_options.log_damage). */
typedef struct store_kv_log_damage {
    bool found;
    bool at_end;   /* the newest entries are damaged or missing, in a way that a crash cannot cause */
    char why[512]; /* the file and offset */
} store_kv_log_damage;

/* The key of an empty marker row, which means that entries may be missing from the end of the Raft log. store_kv_open
 * writes the row if it has truncated a torn write, or if the newest log file is missing. The row stays until the caller
 * deletes it (store/core/lost_tail.h). */
#define STORE_KV_LOST_TAIL_KEY ((mesh_slice){ (const uint8_t *)"\0T", 2 })

typedef struct store_kv_options {
    uint64_t write_buffer; /* size of LevelDB's memtable, in bytes */
    /* The memtable of a large database may grow to this size, in steps of write_buffer; 0 if it may not grow. */
    uint64_t write_buffer_max;
    uint64_t block_cache; /* size of LevelDB's block cache, in bytes */
    int max_open_files;   /* 0 derives the limit from `memory` (store/kv/leveldb/kv_disk.h) */
    uint64_t memory;      /* the database's share of the machine's memory, in bytes */
    /* A power of two that lowers the limits of the key filter, the row cache and the spare buffers; or 0. */
    uint64_t cache_bytes_max;
    unsigned read_threads;   /* threads that warm rows (store/kv/leveldb/kv_warm.h) */
    uint64_t purge_rate_max; /* maximum bytes per second that store_kv_purge rewrites; 0 for no limit */
    /* If NULL, store_kv_open rejects damaged Raft log files. Otherwise store_kv_open reports the damage in *log_damage
     * and loads only the last unbroken sequence of intact entries. If damage was found, the caller must delete the
     * whole log before it appends an entry. */
    store_kv_log_damage *log_damage;
    /* The caller only reads, so the directory may be on read-only storage (store/kv/files/kv_overlay.h). The open then
     * does not repair split keys (store/kv/leveldb/kv_split_keys.c). */
    bool read_only;
} store_kv_options;

/* Opens or creates the database in directory path, whose parent must exist. An interrupted switch is completed first
 * (see store_kv_switch). If the data is corrupt, why contains the file and offset. Errors: MESH_CORRUPT, MESH_IO,
 * MESH_NO_SPACE. */
mesh_err store_kv_open(const char *path, const store_kv_options *options, store_kv **kv_p, char *why, size_t why_size);
/* Flushes all queued batches and closes the database. All iterators and views must have been destroyed (asserted). */
void store_kv_close(store_kv **kv_p);

/* Returns the counters that row reads, row writes and scans of this database add to. They live as long as kv. */
store_work *store_kv_work(store_kv *kv);

/* Replaces the contents of out with the value of key. Errors: MESH_NOT_FOUND, MESH_CORRUPT, MESH_IO. */
mesh_err store_kv_get(store_kv *kv, mesh_slice key, mesh_buf *out);
/* A hint that n rows will be read soon. It never reads the disk. n is at most MESH_TABLE_MANY. */
void store_kv_prefetch(const store_kv *kv, const mesh_slice *keys, size_t n);

/* Creates an iterator over all keys that start with prefix, in ascending order. Position it with
 * store_kv_iter_first, store_kv_iter_last or a seek function before use. It sees all rows queued before its
 * creation, and may or may not see later ones. Destroy it before returning to the event loop, because it keeps rows
 * in memory. */
store_kv_iter *store_kv_iter_new(store_kv *kv, mesh_slice prefix);
void store_kv_iter_destroy(store_kv_iter **it_p);
void store_kv_iter_first(store_kv_iter *it);
void store_kv_iter_last(store_kv_iter *it);
void store_kv_iter_seek(store_kv_iter *it, mesh_slice key);      /* to the first row whose key is >= key */
void store_kv_iter_seek_back(store_kv_iter *it, mesh_slice key); /* to the last row whose key is <= key */
void store_kv_iter_next(store_kv_iter *it);
void store_kv_iter_prev(store_kv_iter *it);
bool store_kv_iter_valid(const store_kv_iter *it);
mesh_slice store_kv_iter_key(const store_kv_iter *it); /* borrowed until the iterator moves */
mesh_slice store_kv_iter_value(const store_kv_iter *it);
/* Returns the iterator's read error, if any. Call it after every scan, because an error looks like the end of the rows.
 * Errors: MESH_CORRUPT, MESH_IO. */
mesh_err store_kv_iter_status(const store_kv_iter *it);

store_kv_batch *store_kv_batch_new(void);
void store_kv_batch_destroy(store_kv_batch **batch_p);
void store_kv_batch_put(store_kv_batch *batch, mesh_slice key, mesh_slice value);
/* Like store_kv_batch_put, but the caller guarantees that the key does not exist yet. If the row is then deleted
 * before the next flush, nothing is written to disk, not even a tombstone. Warning: if the key did exist, such a
 * deletion makes its old value reappear. */
void store_kv_batch_add(store_kv_batch *batch, mesh_slice key, mesh_slice value);
void store_kv_batch_delete(store_kv_batch *batch, mesh_slice key);
size_t store_kv_batch_rows(const store_kv_batch *batch);
/* Marks the batch as replacing or deleting message text that must be purged from the disk. See store_kv_purge. */
void store_kv_batch_needs_purge(store_kv_batch *batch);

/* Queues a batch and returns its ticket. Tickets count up from 1. The rows move into the queue, which leaves batch
 * empty and reusable. With sync, the rows are flushed as soon as possible. Without it, they are flushed together with
 * the next synced batch, or when one of the STORE_KV_HOLD limits is reached.
 *
 * Raft log entries are always written immediately. A batch that puts log entries must contain no other rows. Its
 * entries must have consecutive indexes, and they replace all existing entries from the first of these indexes
 * onward. */
uint64_t store_kv_write(store_kv *kv, store_kv_batch *batch, bool sync);
/* Starts flushing the batch for which store_kv_write returned this ticket, as if it had been written with sync. */
void store_kv_request_flush(store_kv *kv, uint64_t ticket);
/* Returns the highest ticket such that its batch and all earlier batches are synced to disk. */
uint64_t store_kv_durable(store_kv *kv);
/* Like store_kv_durable, but considers only the Raft log entries in each batch. The batches' other rows may not be on
 * disk yet. After a crash, those rows must be rebuilt from the log. */
uint64_t store_kv_logged(store_kv *kv);

/* store_kv_log_begun returns true if the Raft log files have been initialized. store_kv_log_begin initializes them,
 * once per database, so that entries can be written. It blocks. Entries that an older version stored as LevelDB rows
 * become the first entries of the log. `batch` may contain only puts; it is written atomically with the initialization
 * and is empty on return. Errors: as store_kv_error. */
bool store_kv_log_begun(const store_kv *kv);
mesh_err store_kv_log_begin(store_kv *kv, store_kv_batch *batch);
/* Makes the next log entry start a new file. Compacting the log up to that entry then deletes all earlier files. */
void store_kv_log_next_file(store_kv *kv);

/* Blocks until ticket is durable. Use it only for Raft's term and vote, which must be on disk before any message is
 * sent. Errors: as store_kv_error. */
MESH_MUST mesh_err store_kv_wait(store_kv *kv, uint64_t ticket);
/* Reports that the caller has deleted about `bytes` bytes of rows that have the same table and slot as key. After a
 * few seconds without further deletions, a background compaction reclaims their disk space. */
void store_kv_deleted(store_kv *kv, mesh_slice key, uint64_t bytes);

/* Overwritten and deleted values remain in LevelDB's files until a compaction, which may never happen in an idle store.
 * The next two functions purge the values that were overwritten or deleted by batches marked with
 * store_kv_batch_needs_purge. The record of what to purge is stored on disk and survives a crash. */
bool store_kv_purge_pending(const store_kv *kv); /* true if deleted text may still be in a file */
/* Starts or continues a background compaction of the SSTables that contain deleted text. Call it about once per
 * second until it returns true. By then, no file contains a value that a marked batch (store_kv_batch_needs_purge) has
 * replaced. This holds only for batches that were marked before the first call.
 *
 * The compaction starts once those batches are durable. It takes at most `within_ms` if the disk and
 * store_kv_options.purge_rate_max allow it. However, it pauses while a view (store_kv_view) exists, even past that
 * time, because a view keeps the replaced files on the disk. */
bool store_kv_purge(store_kv *kv, uint64_t within_ms);
/* Estimates how long a purge of all SSTables takes at store_kv_options.purge_rate_max. Returns 0 without that limit. */
uint64_t store_kv_purge_all_ms(store_kv *kv);

bool store_kv_full(const store_kv *kv);
/* Returns MESH_OK, or the error that failed this handle. After MESH_IO, the caller should exit. After MESH_NO_SPACE, it
 * should close the handle, wait and reopen it. The third possible error is MESH_CORRUPT. */
mesh_err store_kv_error(const store_kv *kv);
/* Returns a descriptor that becomes readable when store_kv_durable or store_kv_error may have changed. Returns -1 in
 * the simulator, which has no descriptor. */
int store_kv_fd(store_kv *kv);
void store_kv_fd_clear(store_kv *kv);
uint64_t store_kv_free_bytes(store_kv *kv); /* free space on the database's disk */
uint64_t store_kv_used_bytes(store_kv *kv); /* used space on the database's disk, including other programs' files */

typedef struct store_kv_counts {
    uint64_t rows, row_bytes, syncs, batches, queued_bytes;
    uint64_t log_sync_us; /* moving average of the time to write and sync a group of log entries */
} store_kv_counts;
store_kv_counts store_kv_counted(const store_kv *kv);

/* ---- views: point-in-time snapshots of the database ---- */

typedef struct store_kv_view store_kv_view;

/* Creates a snapshot of all rows except the Raft log entries. Later writes do not affect it. The call blocks until all
 * queued batches are on disk; after a write error, the view contains only what was written before the error. Views are
 * meant for long scans: they bypass the block cache and verify every checksum. A view does not block writes, but
 * LevelDB retains the files that it needs, and a purge pauses. One thread at a time may use a view. */
store_kv_view *store_kv_view_new(store_kv *kv);
/* Like store_kv_view_new, but does not block. The view becomes idle once the queued batches are on disk. If an earlier
 * view is still waiting too, this one may include later batches. A view that `is_brief` does not pause a purge. */
store_kv_view *store_kv_view_begin(store_kv *kv, bool is_brief);
void store_kv_view_destroy(store_kv_view **view_p); /* blocks while a task is running */

/* Returns true if the view is open and runs no task. store_kv_fd becomes readable when that may have changed. */
bool store_kv_view_is_idle(store_kv_view *view);
/* Runs a task on another thread, so that the event loop does not wait for the disk. The view must be idle. The task has
 * the view and `arg` to itself until the view is idle again, which can be so on return. */
typedef void store_kv_view_task(store_kv_view *view, void *arg);
void store_kv_view_run(store_kv_view *view, store_kv_view_task *task, void *arg);

/* The next three functions block on disk reads. A damaged file fails the view for good, but neither kv nor the process.
 * Errors: MESH_CORRUPT for such a file (see store_kv_take_damage); MESH_IO. */

/* Like store_kv_get. Errors: also MESH_NOT_FOUND. */
mesh_err store_kv_view_get(store_kv_view *view, mesh_slice key, mesh_buf *out);
/* Visits the rows with keys greater than `after` in ascending order, until `visit` returns false. An empty `after`
 * starts at the first key. The scan continues past damaged blocks, so after an error it may have visited old rows. */
typedef bool store_kv_view_visit(void *arg, mesh_slice key, mesh_slice value);
mesh_err store_kv_view_scan(store_kv_view *view, mesh_slice after, store_kv_view_visit *visit, void *arg);
/* Appends the rows with keys greater than `after` to rows, in the format of store/kv/kv_rows.h. Stops before exceeding
 * max_bytes, but appends at least one row if any remain. Sets *end_p if the last row was reached. On error, rows is
 * unchanged. */
mesh_err store_kv_view_read(store_kv_view *view, mesh_slice after, size_t max_bytes, mesh_buf *rows, bool *end_p);

/* Verifies the checksums of the files that hold the keys greater than `after`, up to `last`. It reads the disk, and no
 * cache. An empty key is no limit. Consecutive ranges cover the manifest, and every byte of each table file that exists
 * throughout. Only one view of a database may call this at a time. Adds the bytes that it has read to *bytes_p. Errors:
 * MESH_CORRUPT for a damaged or missing file (see store_kv_take_damage); MESH_IO. */
mesh_err store_kv_view_verify(store_kv_view *view, mesh_slice after, mesh_slice last, uint64_t *bytes_p);

#define STORE_KV_DAMAGE_SIZE 512
/* Returns true if a view has met a damaged file since the last call, and describes that file in `what`. */
bool store_kv_take_damage(store_kv *kv, char what[STORE_KV_DAMAGE_SIZE]);
uint64_t store_kv_table_bytes(store_kv *kv); /* estimates the size of all table files */
/* Estimates the share of the stored bytes whose keys precede `key`, from 0 to 1. */
double store_kv_share_before(store_kv *kv, mesh_slice key);

/* ---- the incoming database: receives a snapshot in <path>/incoming ---- */

typedef struct store_kv_incoming store_kv_incoming;

/* Opens or creates the database that receives a snapshot. Rows written by an earlier process are kept. path is the
 * directory of the live database. Errors: MESH_CONFLICT if store_kv_incoming_finish has already completed this
 * database; MESH_CORRUPT, MESH_IO, MESH_NO_SPACE. */
mesh_err store_kv_incoming_open(const char *path, const store_kv_options *options, store_kv_incoming **in_p, char *why,
                                size_t why_size);
void store_kv_incoming_close(store_kv_incoming **in_p); /* keeps the rows on disk */
/* Adds rows in the format of store/kv/kv_rows.h. The keys must be ascending and greater than all existing keys. note is
 * the caller's progress record; it replaces the previous note and is written atomically with the rows. Errors:
 * MESH_MALFORMED if the rows are invalid (nothing is written); MESH_IO, MESH_NO_SPACE or MESH_CORRUPT, after which the
 * caller must close and discard the database. */
mesh_err store_kv_incoming_put(store_kv_incoming *in, mesh_slice rows, mesh_slice note);
/* Writes and syncs one row that is local to the replica, which means that its key starts with 0x00. Such a row is
 * exempt from the ascending key order that store_kv_incoming_put requires. Errors: MESH_IO, MESH_NO_SPACE,
 * MESH_CORRUPT. */
mesh_err store_kv_incoming_put_local(store_kv_incoming *in, mesh_slice key, mesh_slice value);
mesh_slice store_kv_incoming_note(const store_kv_incoming *in);     /* empty if none; valid until the next put */
mesh_slice store_kv_incoming_last_key(const store_kv_incoming *in); /* empty if none; valid until the next put */
/* Completes the database that has received a snapshot. Deletes the progress note saved by store_kv_incoming_put, adds
 * the rows of `extra`, syncs, and marks the database as finished. `extra` may contain any keys and is empty on return.
 * The handle is closed even on error. Errors: MESH_IO, MESH_NO_SPACE, MESH_CORRUPT. */
mesh_err store_kv_incoming_finish(store_kv_incoming **in_p, store_kv_batch *extra);
/* Deletes the incoming database, finished or not. It must not be open. Errors: MESH_IO. */
mesh_err store_kv_incoming_discard(const char *path);

/* Returns true if path has an unfinished incoming database and no live database, which is what an interrupted
 * restore leaves. (A replica that is fetching a snapshot has both.) */
bool store_kv_is_half_restored(const char *path);

/* Replaces the database in path with the finished <path>/incoming. Neither may be open. The files are moved one by one
 * and the directory `path` stays in place, because it may be a mount point or a symbolic link. A directory holds a
 * database if it contains LevelDB's file CURRENT. The steps are:
 *   1. Verify the incoming write-ahead logs, as an open does. Delete any old <path>/outgoing.
 *   2. Move all files from path to <path>/outgoing, CURRENT first.
 *   3. Move all files from <path>/incoming to path, CURRENT last.
 *   4. Delete <path>/outgoing and <path>/incoming.
 * After a crash, the next store_kv_open recovers from one of these states:
 *   - path has CURRENT and <path>/incoming is finished: step 2 has not started. The open deletes <path>/incoming,
 *     because the live database may have received new rows in the meantime.
 *   - path has no CURRENT: the marker file <path>/moving-out.log or moving-in.log identifies the step to resume.
 *     If there is no finished <path>/incoming, the open moves the files back from <path>/outgoing.
 *   - path has CURRENT and <path>/outgoing exists: the open resumes at step 4.
 * An unfinished <path>/incoming is kept so that store_kv_incoming_open can resume it. The directories <path>.old and
 * <path>.incoming, which older versions used, are first moved into path.
 *
 * Errors: MESH_NOT_FOUND if there is no finished <path>/incoming; MESH_CORRUPT; MESH_IO, after which the next open may
 * have to complete the switch. */
mesh_err store_kv_switch(const char *path, char *why, size_t why_size);

/* ---- quarantine of corrupt or stale databases ---- */

/* Call after MESH_CORRUPT. Returns true if a file of the database in path was recorded as unreadable, and writes its
 * name to why. */
bool store_kv_unreadable(const char *path, char *why, size_t why_size);

#define STORE_QUARANTINES_MAX 3 /* maximum quarantined databases per path; they are never deleted automatically */
size_t store_kv_quarantines(const char *path); /* counts them */

/* Moves the database in path to <path>/quarantine-<stamp> without reading or modifying it. Returns the new name in the
 * buffer `kept`. Any files that store_kv_switch left in <path>/outgoing are preserved too; <path>/incoming is deleted.
 * No handle may be open. If a crash interrupts the move, the next open restores path to its previous state.
 *
 * store_kv_is_lost returns true from this call until store_kv_clear_lost. This lets a store with an empty database
 * distinguish data loss from a first start.
 *
 * Errors: MESH_FULL if STORE_QUARANTINES_MAX quarantines already exist (nothing is changed); MESH_IO or MESH_NO_SPACE
 * (the next open restores path). */
mesh_err store_kv_quarantine(const char *path, const char *stamp, char *kept, size_t kept_size);
/* Returns true if the database in path was quarantined and its data has not been recovered yet. This is recorded by the
 * marker file <path>/LOST or <path>.lost. */
bool store_kv_is_lost(const char *path);
mesh_err store_kv_clear_lost(const char *path); /* deletes the markers once the data is back. Errors: MESH_IO */

#endif

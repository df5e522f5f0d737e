/* Types and functions shared by the LevelDB implementation of store/kv/kv.h. Private to store/kv/. */
#ifndef STORE_KV_LEVELDB_H
#define STORE_KV_LEVELDB_H

#include <leveldb/c.h>
#include <pthread.h>
#include <stdatomic.h>

#include "mesh/base/id.h"
#include "store/kv/files/kv_manifest.h"
#include "store/kv/kv_batch.h"
#include "store/kv/leveldb/kv_cache.h"
#include "store/kv/leveldb/kv_filter.h"
#include "store/kv/leveldb/kv_job.h"
#include "store/kv/log/kv_log.h"
#include "store/kv/log/kv_log_key.h"
#include "store/kv/omap.h"

#define STORE_KV_PATH 4096

typedef struct kv_database { /* an open LevelDB database and the objects that share its lifetime */
    leveldb_t *db;
    leveldb_options_t *options;
    leveldb_cache_t *cache;
    leveldb_filterpolicy_t *bloom;
    leveldb_readoptions_t *read;             /* verifies checksums */
    leveldb_readoptions_t *scan;             /* the same, and bypasses the block cache */
    leveldb_writeoptions_t *write;           /* syncs every write */
    pthread_mutex_t write_lock;              /* held during a write */
    mesh_err write_error;                    /* of the first failed write; protected by write_lock */
    uint64_t write_buffer, write_buffer_max; /* as in store_kv_options */
    uint64_t table_bytes;                    /* size of the SSTables that compactions write */
    uint64_t block_cache, tables_max;
    atomic_bool is_v2;         /* new table files have format 2 (kv_format.h) */
    _Atomic uint32_t old_from; /* the keys from this prefix onward may be in files of format 1 */
} kv_database;

typedef struct kv_pending { /* one queued batch */
    struct kv_pending *next;
    /* The batch's encoded rows. The write buffers and the in-memory log index point into these bytes. */
    mesh_buf rows;
    uint64_t ticket;
    /* The remaining fields are used only for batches of Raft log entries. */
    uint64_t from;        /* index of the first entry written or truncated */
    size_t entries;       /* 0 if the batch only truncates the log */
    bool new_file;        /* start a new log file before writing */
    kv_log_place *places; /* file positions of the entries, set by the writer thread */
    size_t places_cap;
} kv_pending;

/* A write buffer, whose rows are flushed to LevelDB together. The event loop thread fills the buffer, which becomes
 * immutable once the flush starts. */
typedef struct kv_part {
    struct kv_part *next;
    store_omap *map;      /* maps each key written to this buffer to its latest value */
    kv_pending *batches;  /* the batches that own the rows in the map */
    size_t bytes;         /* total size of these batches */
    uint64_t first, last; /* tickets (see store_kv_write) of the first and last batch; 0 if empty */
    uint64_t after;       /* The flush waits until the Raft log batches up to this ticket are durable. */
    uint64_t log_file;    /* Raft log files below this number can be deleted after the flush; 0 if there are none */
} kv_part;

#define KV_COMPACT_PREFIX 3 /* length of a key prefix: table and slot */
#define KV_LAST_PREFIX 0xfffffeu
#define KV_COMPACT_BYTES (16u * 1024 * 1024) /* smallest value that store_kv_compact_step returns */

typedef struct kv_deleted { /* bytes deleted under one key prefix */
    uint32_t prefix;
    uint64_t bytes;
} kv_deleted;

typedef struct kv_deleted_list {
    size_t n, cap;
    kv_deleted *items;
} kv_deleted_list;

/* A bitmap of slots. The slot is the second and third byte of a key (store/kv/key.h). */
typedef struct kv_slots {
    uint8_t bits[MESH_SLOTS / 8];
} kv_slots;

/* In KV_MERGE_WAITS, the slots are chosen, but their deletions are not in LevelDB yet. */
typedef enum kv_merge { KV_MERGE_NONE, KV_MERGE_WAITS, KV_MERGE_RUNS, KV_MERGE_DONE } kv_merge;

typedef struct kv_disk_meter { /* one thread's counters at its last measurement */
    uint64_t sectors, waits, tables_opened;
} kv_disk_meter;

typedef struct kv_disk_use {
    uint64_t reads, tables_opened;
} kv_disk_use;

typedef struct kv_disk { /* see kv_disk.h */
    kv_disk_meter meter; /* of the event loop thread */
    uint64_t loop_reads, warming_reads, read_us;
    uint64_t recent_read_us, queued_read_us; /* for store_kv_progress, until recent_until */
    mesh_ms recent_until;
    uint64_t tables_at_open, tables_opened;
    uint64_t reads_before_window;
    mesh_ms sampled_at, window_end, bound_until;
    bool is_bound;
} kv_disk;

typedef struct kv_rewrite { /* see store_kv_format_tick */
    bool is_due;            /* a step is requested or running */
    uint64_t spare_bytes;
    mesh_ms next_at;
} kv_rewrite;

typedef struct kv_warm kv_warm;

struct store_kv {
    /* The fields from here to `fd` are used only by the event loop thread. */
    char *path;
    bool is_overlay; /* path is a temporary directory (kv_overlay.h) */
    store_work work;
    kv_database base; /* the open LevelDB database; the flush thread also uses its write options */
    kv_part *filling; /* the write buffer that receives new rows */
    kv_part *leaving; /* the write buffer being flushed, or NULL; reads check it after `filling` */
    /* A write buffer that a view has ended during the flush of `leaving`, or NULL. It is flushed next, and reads check
     * it between the other two. */
    kv_part *sealed;
    LIST_HEAD(kv_view_list, store_kv_view) opening; /* views that wait for a flush */
    kv_part *left;                                  /* flushed write buffers that an iterator may still reference */
    kv_part *spare_part;                            /* an empty write buffer for reuse, or NULL */
    store_kv_filter *filter; /* answers some lookups of absent keys; reads check it after the write buffers */
    store_kv_cache *cache;   /* reads check it before the write buffers */
    kv_log_places *places;   /* locates each Raft log entry by its index */
    kv_disk disk;
    kv_warm *warm;         /* NULL until the database is first disk-bound */
    unsigned read_threads; /* as in store_kv_options */
    /* Number of the first Raft log file that is still needed. 0 while the log is stored as LevelDB rows instead of in
     * its own files (kv_log_begin.c). */
    uint64_t log_file;
    bool new_file;         /* the next entry goes into a new file */
    kv_slots purge_slots;  /* slots with deleted text to purge (kv_purge.c) */
    uint64_t purge_ticket; /* ticket of the last batch that deleted message text */
    uint64_t merge_ticket; /* purge_ticket when the slots of the current purge were chosen */
    kv_pending *entries;   /* log batches not yet known to be synced, oldest first */
    kv_pending *entries_last;
    kv_pending *spare; /* empty batches for reuse */
    size_t spare_bytes;
    uint64_t cache_bytes_max; /* as in store_kv_options, but UINT64_MAX for 0 */
    unsigned iterators;
    uint64_t merge_due_us;   /* when the purge should be complete; immutable while it runs */
    uint64_t purge_rate_max; /* as in store_kv_options */
    uint64_t next_ticket;
    uint64_t wanted;        /* highest ticket for which a flush was requested */
    store_kv_counts counts; /* all counters except syncs and log_sync_us */
    int fd;
    pthread_t writer, flusher, compactor;
    /* The Raft log files. The writer thread uses them. The loop thread may use them only while the writer is idle. */
    kv_log *log;
    /* The LevelDB batch being flushed. The flush thread uses it. The loop thread may use it only while no flush is
     * running. */
    leveldb_writebatch_t *group;
    store_kv_manifest manifest; /* only for the compaction thread */
    store_kv_manifest verified; /* only for store_kv_view_verify */
    /* The remaining fields are shared by all threads and protected by `lock`. */
    pthread_mutex_t lock;
    pthread_cond_t wake; /* wakes the writer thread: entries are queued */
    /* Wakes the flush thread when rows are queued, or when the log entries that must be written before those rows have
     * become durable. */
    pthread_cond_t flush;
    pthread_cond_t progress; /* wakes the loop thread: a sync or flush has completed or failed */
    kv_pending *todo;        /* first batch that the writer thread has not started to write */
    uint64_t synced;         /* ticket of the last batch that the writer thread has synced */
    uint64_t queued;         /* ticket of the last batch queued for the writer thread */
    kv_part *to_flush;       /* the write buffer for the flush thread to write; NULL once it is durable */
    uint64_t held_until;     /* when the buffered rows must be flushed, in microseconds; 0 if none */
    bool flush_due;          /* held_until has passed */
    bool closing;
    kv_deleted_list deleted; /* deletions whose space is not reclaimed yet */
    uint64_t deleted_at;     /* time of the last deletion, in microseconds; 0 if none since the last compaction pass */
    pthread_cond_t compact_wake; /* wakes the compaction thread */
    kv_merge merge;              /* state of the purge of the slots in `merging` */
    kv_slots merging;            /* the slots being purged; immutable while the purge runs */
    kv_rewrite rewrite;
    unsigned views;                    /* open views */
    unsigned long_views;               /* those of them that pause a purge */
    char damage[STORE_KV_DAMAGE_SIZE]; /* see store_kv_take_damage; empty if there is none */
    uint64_t view_epoch;               /* rises each time that a purge has rewritten its last file */
    unsigned older_views;              /* open views from before that moment, which may pin files with deleted text */
    uint64_t syncs;
    uint64_t log_syncs, log_sync_us; /* see store_kv_counts */
    mesh_err error;
};

/* Opens the LevelDB database in directory path. `base` must not move until it is closed. Errors: as store_kv_open. */
mesh_err store_kv_database_open(kv_database *base, const char *path, const store_kv_options *options, char *why,
                                size_t why_size);
void store_kv_database_close(kv_database *base);
/* Writes and syncs a batch, on any thread. After one write has failed, all later ones return its error and write
 * nothing: LevelDB would append them to a torn record, report success, and lose them. Errors: as store_kv_error. */
MESH_MUST mesh_err store_kv_database_write(kv_database *base, leveldb_writebatch_t *batch);
/* Converts a LevelDB error message to an error code and frees the message. Returns MESH_OK for NULL. */
mesh_err store_kv_leveldb_error(char *message);
/* Completes or rolls back a database replacement (store_kv_switch) that a crash interrupted; see
 * store/kv/replace/kv_plan.h. Errors: MESH_IO, with the reason in why. */
mesh_err store_kv_settle(const char *path, char *why, size_t why_size);
/* Marks <path>/incoming as finished. Errors: MESH_IO. */
mesh_err store_kv_mark_finished(const char *path);
bool store_kv_is_finished(const char *path);
void store_kv_path_concat(char out[STORE_KV_PATH], const char *path, const char *suffix); /* out = path + suffix */
/* Marks kv as failed with err. If kv has already failed, it keeps its first error. */
void store_kv_fail(store_kv *kv, mesh_err err);
/* Returns the key's row or tombstone in the write buffers, or NULL. */
const store_omap_node *store_kv_buffered_row(const store_kv *kv, mesh_slice key);
/* Seeks to the first key >= key, or to the last key <= key when moving backward. */
void store_kv_iter_seek_leveldb(leveldb_iterator_t *it, mesh_slice key, bool backward);
mesh_slice store_kv_iter_key_leveldb(const leveldb_iterator_t *it);

/* ---- background threads ---- */

/* Starts a thread. On failure, returns false and sets errno. */
bool store_kv_start_thread(void *arg, void *(*run)(void *), pthread_t *thread);
mesh_err store_kv_start_threads(store_kv *kv); /* kv_writer.c */
/* Stops the background threads after they finish their current writes. */
void store_kv_stop_threads(store_kv *kv);
void *store_kv_flush_main(void *kv);    /* kv_flush.c */
void *store_kv_compact_main(void *kv);  /* kv_compact.c */
void store_kv_wake_loop(store_kv *kv);  /* wakes the loop thread; call with the lock held */
void store_kv_warm_start(store_kv *kv); /* does nothing if it has been called before */
void store_kv_warm_stop(store_kv *kv);
uint64_t store_kv_warm_step(const store_kv *kv); /* as in store_kv_progress */

/* ---- kv_disk.c ---- */

void store_kv_disk_open(store_kv *kv);
/* Returns what the calling thread has done since its last call with this meter. */
kv_disk_use store_kv_disk_measure(kv_disk_meter *meter);
void store_kv_disk_count_job(store_kv *kv, const store_kv_job *job);

/* ---- kv_compact.c ---- */

/* Returns how many bytes of SSTables one compaction step should cover. */
uint64_t store_kv_compact_step(const store_kv *kv);
void store_kv_put_prefix(char out[KV_COMPACT_PREFIX], uint32_t prefix);
/* Compacts all keys whose prefix is between `first` and `last`, inclusive. A prefix is KV_COMPACT_PREFIX bytes long. */
void store_kv_compact_range(store_kv *kv, uint32_t first, uint32_t last);
uint64_t store_kv_size(store_kv *kv, uint32_t first, uint32_t last); /* approximate size of the range on disk */
/* The next three functions are for the compaction thread. This one waits until the clock reaches until_us and no view
 * is open, because a view keeps replaced files on the disk. Returns false if kv is closing or has failed. */
bool store_kv_compact_wait(store_kv *kv, uint64_t until_us);
/* Writes LevelDB's memtable to an SSTable, and deletes the replaced files that no iterator pins. Errors: as
 * store_kv_error. */
mesh_err store_kv_compact_flush(store_kv *kv);
/* Like store_kv_compact_range, but also rewrites the SSTables that no newer one overlaps. Only a file with a single key
 * may stay as it is. Errors: as store_kv_error. */
mesh_err store_kv_compact_rewrite(store_kv *kv, uint32_t first, uint32_t last);

/* ---- kv_flush.c ---- */

/* Returns the size that LevelDB's memtable should have, as a multiple of base->write_buffer. */
uint64_t store_kv_memtable_factor(const kv_database *base, uint64_t stored_bytes, uint64_t free_bytes);

/* ---- kv_format.c ---- */

void store_kv_format_open(kv_database *base, const char *path); /* call before LevelDB opens the directory */
void store_kv_format_close(const kv_database *base);
/* Has an empty database write format 2, before it gets the rows of a snapshot. Errors: MESH_IO, MESH_NO_SPACE. */
mesh_err store_kv_format_choose(kv_database *base, const char *path);
/* Estimates the memory that open table files of this total size need. */
uint64_t store_kv_format_memory(const kv_database *base, uint64_t table_bytes);
/* Runs one step of the conversion if it is due, and returns true if it has. The caller is the compaction thread, and
 * holds the lock, which the step releases meanwhile. */
bool store_kv_format_step(store_kv *kv);

/* ---- kv_overrides.c ---- */

/* Makes LevelDB's memtable `factor` times as large as configured, for all later writes of the calling thread. */
void store_kv_overrides_scale_memtable(uint64_t factor);
uint64_t store_kv_overrides_tables_opened(void); /* by the calling thread */
uint64_t store_kv_overrides_compacted(void);     /* a counter that grows while a compaction advances */

/* ---- kv_purge.c ---- */

mesh_err store_kv_purge_open(store_kv *kv, char *why, size_t why_size); /* Errors: as store_kv_open */
/* If the batch deletes message text, marks the affected slots for purging. The updated list of slots is added to the
 * batch, so that it survives a crash. */
void store_kv_purge_note(store_kv *kv, store_kv_batch *batch);
/* Returns the compaction rate, in bytes per second, that is needed to purge `bytes` within within_ms. The rate is at
 * least the default background rate, which also applies if within_ms is 0. A nonzero `max` caps the result. */
uint64_t store_kv_purge_rate(uint64_t bytes, uint64_t within_ms, uint64_t max);
/* Compacts kv->merging, on the compaction thread. Returns false if it has stopped because kv is closing or has failed.
 */
bool store_kv_purge_compact(store_kv *kv);

/* ---- kv_queue.c ---- */

void store_kv_queue_open(store_kv *kv);
void store_kv_queue_close(store_kv *kv); /* call after the threads have exited */
/* Starts to flush all queued rows, separately from later ones unless kv->sealed is in use. */
void store_kv_queue_seal(store_kv *kv);
uint64_t store_kv_queue_flushed(const store_kv *kv); /* the rows of all batches up to this ticket are in LevelDB */

/* ---- kv_view.c ---- */

/* Opens the views that wait for the rows that have been flushed. Call it before the next flush starts. */
void store_kv_view_open_due(store_kv *kv);

/* ---- kv_split_keys.c ---- */

/* Keeps LevelDB from losing the deletion of a key that is split between two files. `before` is the manifest from before
 * the open. Call it right after the open, before any other write. Damaged files are logged, and are no error. Errors:
 * as store_kv_database_write. */
mesh_err store_kv_split_keys_repair(kv_database *base, const store_kv_manifest *before, const char *path);

/* ---- kv_log_begin.c ---- */

/* Opens the Raft log, if it has been initialized. Errors: as store_kv_open. */
mesh_err store_kv_log_open(store_kv *kv, store_kv_log_damage *damage, char *why, size_t why_size);
/* Adds the row that records the number of the first log file. */
void store_kv_log_put_file(store_kv_batch *batch, uint64_t number);

#endif

/* store/kv/kv_leveldb.h: the structs and functions that the files of store/kv/ share. Internal to store/kv/. */
#ifndef STORE_KV_LEVELDB_H
#define STORE_KV_LEVELDB_H

#include <leveldb/c.h>
#include <pthread.h>

#include "mesh/id.h"
#include "store/kv/kv_batch.h"
#include "store/kv/kv_log.h"
#include "store/kv/kv_log_key.h"
#include "store/kv/omap.h"

#define STORE_KV_PATH 4096

typedef struct kv_database { /* an open LevelDB database, with the objects that must live as long */
    leveldb_t *db;
    leveldb_options_t *options;
    leveldb_cache_t *cache;
    leveldb_filterpolicy_t *bloom;
    leveldb_readoptions_t *read;   /* checksums verified */
    leveldb_writeoptions_t *write; /* synced */
} kv_database;

typedef struct kv_pending { /* one queued batch */
    struct kv_pending *next;
    mesh_buf rows; /* maps and kv_log_places borrow keys and values from here */
    uint64_t ticket;
    /* only of a batch for the log: */
    uint64_t from;        /* the first entry, or the first one that is cut off */
    size_t entries;       /* 0: the log's end is cut off */
    bool new_file;        /* the log goes on in a new file */
    kv_log_place *places; /* of the entries, as the writer has put them */
    size_t places_cap;
} kv_pending;

/* Rows that go to LevelDB together. The loop thread fills a part; then nobody changes it any more. */
typedef struct kv_part {
    struct kv_part *next;
    store_omap *map;      /* the last version of each row */
    kv_pending *batches;  /* whose rows are in the map */
    size_t bytes;         /* of these batches */
    uint64_t first, last; /* tickets; 0: the part is empty */
    uint64_t after;       /* the entries up to this ticket must be on disk before the rows */
    uint64_t log_file;    /* once the part is on disk, the log needs no files below this number; 0: nothing new */
} kv_part;

#define KV_TIDY_PREFIX 3                  /* bytes of a key: table and slot */
#define KV_TIDY_BYTES (16u * 1024 * 1024) /* of tables that are merged at once */

typedef struct kv_deleted { /* rows whose keys begin so */
    uint32_t prefix;
    uint64_t bytes;
} kv_deleted;

typedef struct kv_deleted_list {
    size_t n, cap;
    kv_deleted *items;
} kv_deleted_list;

/* A slot is in the second and third byte of a key (store/kv/key.h). */
typedef struct kv_slots {
    uint8_t bits[MESH_SLOTS / 8];
} kv_slots;

typedef enum kv_merge { KV_MERGE_NONE, KV_MERGE_RUNS, KV_MERGE_DONE } kv_merge;

struct store_kv {
    /* used by the loop thread only */
    char *path;
    kv_database base;      /* the flusher uses its write options */
    kv_part *filling;      /* reads look here first ... */
    kv_part *leaving;      /* ... then here: its rows are being written; NULL: nothing is */
    kv_part *left;         /* on disk, but an iterator may stand on their rows */
    kv_part *spare_part;   /* empty, or NULL */
    kv_log_places *places; /* the Raft log */
    uint64_t log_file;     /* the first file that the log needs; 0: entries are rows of LevelDB (kv_log_begin.c) */
    bool new_file;         /* the next entry goes into a new file */
    kv_slots forgotten;    /* slots with texts that must leave the files; kv_purge.c */
    uint64_t forgot;       /* the last ticket that has such rows */
    kv_pending *entries;   /* batches for the log that are not known to be synced, oldest first */
    kv_pending *entries_last;
    kv_pending *spare; /* empty batches, to be used again */
    size_t spare_bytes;
    unsigned iterators, views;
    uint64_t viewed, merge_viewed; /* how many views there ever were: now, and when merging began */
    uint64_t merge_ms;             /* merging is to take no longer */
    uint64_t next_ticket;
    uint64_t wanted;        /* somebody waits for the rows of this ticket */
    store_kv_counts counts; /* all but the syncs */
    int fd;
    pthread_t writer, flusher, tidier;
    /* used by the writer thread; by the loop thread only while the writer has nothing to do */
    kv_log *log;
    /* used by the flusher thread; by the loop thread only while nothing is leaving */
    leveldb_writebatch_t *group;
    /* used by all, under lock */
    pthread_mutex_t lock;
    pthread_cond_t wake;     /* for the writer: there are entries */
    pthread_cond_t flush;    /* for the flusher: there are rows, or the entries before them are on disk */
    pthread_cond_t progress; /* for the loop thread: synced, flushed or error has changed */
    kv_pending *todo;        /* the first batch that the writer has not taken yet */
    uint64_t synced;         /* last ticket that the writer has synced */
    uint64_t queued;         /* last ticket that was given to the writer */
    kv_part *to_flush;       /* what is leaving, until it is on disk */
    uint64_t held_since;     /* microseconds; 0: no rows wait for the next write */
    bool ripe;               /* they have waited long enough */
    bool closing;
    kv_deleted_list deleted; /* whose space has not come back */
    uint64_t deleted_at;     /* microseconds, of the last of them; 0: nothing was deleted since the tidier looked */
    pthread_cond_t tidy;     /* for the tidier: something was deleted */
    kv_merge merge;          /* of the tables in which `merging` is */
    kv_slots merging;        /* while it runs, nobody changes it */
    uint64_t syncs;
    mesh_err error;
};

/* path: of the directory. Errors: as store_kv_open. */
MESH_MUST mesh_err store_kv_database_open(kv_database *base, const char *path, const store_kv_options *options,
                                          char *why, size_t why_size);
void store_kv_database_close(kv_database *base);
/* The error for a message from LevelDB, MESH_OK for NULL. Frees the message. */
MESH_MUST mesh_err store_kv_leveldb_take(char *message);
/* Finish or undo a switch that was cut off: store/kv/kv_plan.h. why holds the reason on an error. Errors: MESH_IO. */
MESH_MUST mesh_err store_kv_settle(const char *path, char *why, size_t why_size);
/* Mark <path>/incoming as finished. Errors: MESH_IO. */
MESH_MUST mesh_err store_kv_mark_finished(const char *path);
bool store_kv_is_finished(const char *path);
void store_kv_path_beside(char out[STORE_KV_PATH], const char *path, const char *suffix); /* out = path + suffix */
/* End the handle with err, unless an earlier error has ended it. */
void store_kv_fail(store_kv *kv, mesh_err err);

/* ---- the threads ---- */

MESH_MUST mesh_err store_kv_start_threads(store_kv *kv); /* kv_writer.c */
void store_kv_stop_threads(store_kv *kv);                /* they write what they were given, then end */
void *store_kv_flush_main(void *kv);                     /* kv_flush.c */
void *store_kv_compact_main(void *kv);                   /* kv_compact.c */
void store_kv_tell_loop(store_kv *kv);                   /* with the lock held: synced, flushed or error has changed */

/* ---- kv_compact.c ---- */

void store_kv_put_prefix(char out[KV_TIDY_PREFIX], uint32_t prefix);
/* Merge the tables that have the rows from the first to the last prefix of a key: KV_TIDY_PREFIX bytes. */
void store_kv_merge(store_kv *kv, uint32_t first, uint32_t last);
uint64_t store_kv_size(store_kv *kv, uint32_t first, uint32_t last); /* bytes on disk of these rows */

/* ---- kv_purge.c ---- */

MESH_MUST mesh_err store_kv_purge_open(store_kv *kv, char *why, size_t why_size); /* Errors: as store_kv_open */
/* If the batch forgets something, note where, and add the row that says so. */
void store_kv_purge_note(store_kv *kv, store_kv_batch *batch);
/* Bytes a second with which so many are merged in time; 0 ms: as slowly as others like it. */
uint64_t store_kv_purge_rate(uint64_t bytes, uint64_t within_ms);
void store_kv_purge_merge(store_kv *kv); /* for the tidier: merge what kv->merging says */

/* ---- kv_queue.c ---- */

void store_kv_queue_open(store_kv *kv);
void store_kv_queue_close(store_kv *kv); /* the threads have ended */

/* ---- kv_log_begin.c ---- */

/* Open the log, if it was begun. Errors: as store_kv_open. */
MESH_MUST mesh_err store_kv_log_open(store_kv *kv, char *why, size_t why_size);
/* Add the row that says which file the log begins with. */
void store_kv_log_put_file(store_kv_batch *batch, uint64_t number);

#endif

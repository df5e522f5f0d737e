/* The backup format. A backup is a directory with one database per shard (shard-0, shard-1 ...) and a file named
 * "manifest". The manifest is written last, so a directory without one is not a complete backup. Each database holds a
 * snapshot (store/replica/transfer.h): all tables and the index of the last applied Raft log entry, but no Raft log.
 *
 * Each line of the manifest is a keyword and its value:
 *   parley-backup 1                 STORE_BACKUP_FORMAT
 *   version 0.1.0                   the version that created the backup
 *   time 2030-01-31T12:00:00Z       when the backup completed
 *   cluster <name>                  the setting cluster.name
 *   hash_key <key>                  the setting cluster.hash_key; rows can be found only with the same key
 *   tenants <value>                 the setting cluster.tenants
 *   data_format 3                   STORE_FORMAT
 *   shards 2                        number of shards in the cluster
 *   shard 0 index 1234 era 0123456789abcdef rows 99 bytes 9999 digest <64 hex>     one line per shard in the backup
 *   finding 0 <text>                any number of lines on what the row check had found in that shard
 *   contents <64 hex>               BLAKE2b of the list of other files, if any (command/backup/contents.h)
 *   end <64 hex>                    BLAKE2b of all preceding lines */
#ifndef STORE_BACKUP_H
#define STORE_BACKUP_H

#include "mesh/base/arena.h"
#include "mesh/conf/conf.h"
#include "store.pb-c.h"
#include "store/kv/kv.h"

#define STORE_BACKUP_DIGEST 32
#define STORE_BACKUP_HEX (2 * STORE_BACKUP_DIGEST + 1)
#define STORE_BACKUP_PATH 4096
#define STORE_BACKUP_FINDINGS 4096 /* bytes for each shard */
#define STORE_BACKUP_MANIFEST_MAX (8 * 1024 * 1024)

typedef struct store_backup_shard {
    bool present; /* the shard is in the backup */
    /* This process has just built and read the database, and will delete it. It is not verified again, and a restored
     * store takes over its files. Not in the manifest. */
    bool is_scratch;
    uint64_t fingerprint; /* for the restored shard's ArchiveMarkRow; not in the manifest */
    const char *dir; /* directory of the backup that has this shard; borrowed from the caller of store_backup_load */
    uint64_t index;  /* the applied index of its rows */
    uint64_t era;    /* the shard's history ID (era) at the time of the backup */
    uint32_t level;  /* the store level; set by store_backup_read, and not in the manifest */
    uint64_t rows, bytes;
    uint8_t digest[STORE_BACKUP_DIGEST];  /* BLAKE2b of all rows in key order, encoded as in store/kv/kv_rows.h */
    char findings[STORE_BACKUP_FINDINGS]; /* lines of text; empty if there are none */
} store_backup_shard;

typedef struct store_backup {
    char *version, *time, *cluster, *hash_key, *tenants;
    char *contents; /* digest of the list of the backup's other files; NULL if the backup has only databases */
    unsigned data_format;
    size_t n_shards;
    store_backup_shard *shards;
} store_backup;

/* Creates a manifest for a backup of conf's cluster, with no shards marked as present. */
store_backup *store_backup_new(const mesh_conf *conf);
void store_backup_destroy(store_backup **backup_p);

/* Writes the path of a shard's database, dir/shard-N, to out. Returns out. */
char *store_backup_path(char out[STORE_BACKUP_PATH], const char *dir, size_t shard);
/* Opens a shard's database. Errors: MESH_NOT_FOUND if it does not exist; others as store_kv_open. why contains the
 * reason. */
mesh_err store_backup_open(const char *dir, size_t shard, store_kv **kv_p, char *why, size_t why_size);
/* Reads a shard's whole database and stores its summary in found. Errors: as store_backup_open; MESH_CORRUPT if the
 * rows are damaged or are not a store's. */
mesh_err store_backup_read(const char *dir, size_t shard, store_backup_shard *found, char *why, size_t why_size);
/* Adds the rows, bytes and digest of an open database to `found`. Errors: MESH_CORRUPT, MESH_IO. */
mesh_err store_backup_digest(store_kv *kv, store_backup_shard *found);
/* Verifies all databases against the manifest. Errors: as store_backup_read; MESH_CORRUPT on a mismatch. */
mesh_err store_backup_check(const store_backup *backup, const char *dir, char *why, size_t why_size);
/* Calls `visit` for each block that a shard has in cold storage. `arena` is reset after each call.
 * Errors: as store_backup_read. */
typedef void store_backup_block_visit(void *arg, const Store__ColdBlockRow *row, mesh_arena *arena);
mesh_err store_backup_cold_blocks(const char *dir, size_t shard, store_backup_block_visit *visit, void *arg, char *why,
                                  size_t why_size);
/* Returns true if the block can be read from the segment file at `path`, and decrypted. */
bool store_backup_has_block(const char *path, const Store__ColdBlockRow *row, mesh_arena *arena);

void store_backup_add_finding(store_backup_shard *shard, const char *line); /* unless it does not fit */
/* Writes the manifest atomically. Errors: as mesh_file_write. */
MESH_MUST mesh_err store_backup_save(const store_backup *backup, const char *dir, char *why, size_t why_size);
bool store_backup_is_saved(const char *dir);
/* Reads the manifest. Errors: MESH_NOT_FOUND if there is none, so dir is not a backup; MESH_MALFORMED if it was
 * truncated or modified; MESH_UNSUPPORTED if it has another format; MESH_IO. */
mesh_err store_backup_load(const char *dir, store_backup **backup_p, char *why, size_t why_size);
/* Adds the shards of the partial backup *part_p to *all_p, which may be NULL at first. Takes ownership of *part_p, even
 * on error. Errors: MESH_CONFLICT if the parts are from different clusters or have a shard in common. */
mesh_err store_backup_combine(store_backup **all_p, store_backup **part_p, char *why, size_t why_size);

#endif

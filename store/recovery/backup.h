/* store/recovery/backup.h: a backup of a cluster. It is a directory with a database per shard, shard-0, shard-1 ...,
 * and the file "manifest". The manifest is written last: a directory without it is no backup. The databases hold the
 * rows that a replica copies from another one (store/replica/transfer.h): the applied row and all tables, but no log.
 *
 * Each line of the manifest is a word and its value:
 *   parley-backup 1                  STORE_BACKUP_FORMAT
 *   version 0.1.0                    of the program that made the backup
 *   time 2030-01-31T12:00:00Z        when the backup was finished
 *   cluster, hash_key, tenants       from the cluster's config. Without the same hash key no row can be found
 *   data_format 3                    STORE_FORMAT
 *   shards 2                         of the cluster
 *   shard 0 index 1234 era 0123456789abcdef rows 99 bytes 9999 digest <64 hex>     for each shard in the backup
 *   end <64 hex>                     BLAKE2b of all lines before */
#ifndef STORE_BACKUP_H
#define STORE_BACKUP_H

#include "mesh/conf/conf.h"
#include "store/kv/kv.h"

#define STORE_BACKUP_DIGEST 32
#define STORE_BACKUP_PATH 4096
#define STORE_BACKUP_MANIFEST_MAX (1024 * 1024)

typedef struct store_backup_shard {
    bool there;     /* the shard is in the backup */
    uint64_t index; /* the applied index of its rows */
    uint64_t era;   /* the shard's era when it was copied */
    uint64_t rows, bytes;
    uint8_t digest[STORE_BACKUP_DIGEST]; /* BLAKE2b of all rows, in order, in the form of store/kv/kv_rows.h */
} store_backup_shard;

typedef struct store_backup {
    char *version, *time, *cluster, *hash_key, *tenants;
    unsigned data_format;
    size_t n_shards;
    store_backup_shard *shards;
} store_backup;

/* A manifest for a backup of conf's cluster. It has no shard yet. */
store_backup *store_backup_new(const mesh_conf *conf);
void store_backup_destroy(store_backup **backup_p);

/* Write dir/shard-N, the path of a shard's database, into out. Returns out. */
char *store_backup_path(char out[STORE_BACKUP_PATH], const char *dir, size_t shard);
/* Open the database of a shard. Errors: MESH_NOT_FOUND there is none; as store_kv_open. why names the reason. */
MESH_MUST mesh_err store_backup_open(const char *dir, size_t shard, store_kv **kv_p, char *why, size_t why_size);
/* Read the whole database of a shard, and put what it holds into found. Errors: as store_backup_open; MESH_CORRUPT the
 * rows are damaged, or no store's. */
MESH_MUST mesh_err store_backup_read(const char *dir, size_t shard, store_backup_shard *found, char *why,
                                     size_t why_size);
/* Read all databases and compare them with the manifest. Errors: as store_backup_read; MESH_CORRUPT
 * one is different. */
MESH_MUST mesh_err store_backup_check(const store_backup *backup, const char *dir, char *why, size_t why_size);

/* Write the manifest, whole or not at all. Errors: as mesh_file_write. */
MESH_MUST mesh_err store_backup_save(const store_backup *backup, const char *dir, char *why, size_t why_size);
bool store_backup_is_saved(const char *dir);
/* Read the manifest. Errors: MESH_NOT_FOUND there is none, so dir is no backup; MESH_MALFORMED it was cut off or
 * changed; MESH_UNSUPPORTED it has another format; MESH_IO. */
MESH_MUST mesh_err store_backup_load(const char *dir, store_backup **backup_p, char *why, size_t why_size);

#endif

/* Detects corruption in the files of a LevelDB database before LevelDB opens them.
 *
 * LevelDB's write-ahead logs ("log files") and manifests are sequences of records (store/kv/files/kv_records.h).
 * There are two kinds of bad record:
 *   - The last record of the newest log file is torn, which a crash can cause. The record was never
 *     acknowledged, so the file is treated as ending before it.
 *   - Valid records follow the bad one. Acknowledged rows are lost, so the database is rejected.
 *
 * Source: leveldb doc/impl.md. */
#ifndef STORE_KV_FILES_H
#define STORE_KV_FILES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "mesh/base/buf.h"
#include "mesh/base/err.h"

/* The key of the row that records which of these files still contain deleted text (store/kv/leveldb/kv_purge.c). It
 * belongs to the files rather than to the data, so it must stay in a database that keeps its files. */
#define STORE_KV_FILES_PURGE_KEY "\0D"

static inline bool store_kv_files_is_purge_key(mesh_slice key)
{
    return key.size == 2 && memcmp(key.data, STORE_KV_FILES_PURGE_KEY, 2) == 0;
}

#define STORE_KV_FILES_FORMAT                                                                                          \
    "FORMAT" /* the file that selects the format of new tables (store/kv/leveldb/kv_format.c) */

/* The range of write-ahead log files that a database needs, by file number. */
typedef struct store_kv_files_range {
    uint64_t first;  /* files with lower numbers are obsolete; 0 if unknown */
    uint64_t newest; /* the last non-empty file, the only one that may end in a torn write; 0 if none */
} store_kv_files_range;
void store_kv_files_logs(const char *path, store_kv_files_range *logs);
uint64_t store_kv_files_log_of(const char *name); /* "000012.log" -> 12; 0 if it is not a write-ahead log */

/* Returns true if a file with this name holds database rows or log entries. */
bool store_kv_files_is_data(const char *name);
/* Returns true if a copy of the database needs this file: a data file, a manifest, CURRENT or FORMAT. */
bool store_kv_files_is_needed(const char *name);
/* Returns true if directory path contains a data file, and writes the first one found to name. */
bool store_kv_files_any(const char *path, char *name, size_t name_size);

/* Copies the closed database in `from` to the new directory `to`. Complete table files never change, so the copy shares
 * them where mesh_hard_link can. Errors: as mesh_file_copy. */
mesh_err store_kv_files_clone(const char *from, const char *to);

/* Returns true if another process has the database open, that is, holds LevelDB's lock on <path>/LOCK. */
bool store_kv_files_in_use(const char *path);

/* Returns true if a write-ahead log or manifest in path is corrupt, and writes the first such file, the offset and the
 * reason to why. */
bool store_kv_files_find_bad(const char *path, char *why, size_t why_size);

/* Rejects a database that has lost rows but that LevelDB would open even with its paranoid_checks option:
 *   - A write-ahead log is missing. LevelDB would treat it as empty.
 *   - A record in the last block of a write-ahead log has an invalid length. LevelDB would treat it as a torn write,
 *     regardless of what follows. This includes a last record that is intact except for its length.
 *   - A write-ahead log other than the newest ends in a torn write.
 *   - An SSTable is shorter than its size in the manifest.
 * Any other corruption of a write-ahead log is also rejected here, because LevelDB would modify files before detecting
 * the corruption. Corrupt manifests are left for LevelDB to detect. Errors: MESH_CORRUPT; why contains the file and
 * offset. */
mesh_err store_kv_files_check(const char *path, char *why, size_t why_size);

#endif

/* Reads LevelDB's manifest, which lists the table files of a database. Private to store/kv/.
 *
 * LevelDB starts a new manifest at every open, and then appends a record for each flush and compaction. Its property
 * "leveldb.sstables" is no substitute, because the escaping of keys in that text is ambiguous.
 *
 * Source: leveldb doc/impl.md, db/version_edit.cc. */
#ifndef STORE_KV_MANIFEST_H
#define STORE_KV_MANIFEST_H

#include <stdbool.h>

#include "mesh/base/buf.h"
#include "mesh/base/err.h"

#define STORE_KV_LEVELS 7

typedef struct store_kv_table_file {
    uint64_t number, size;
    unsigned level;         /* below STORE_KV_LEVELS */
    mesh_slice first, last; /* keys, without LevelDB's sequence numbers; they may be longer than STORE_KEY_MAX */
    uint8_t keys[];         /* the bytes of both */
} store_kv_table_file;

/* Start with all fields zero. */
typedef struct store_kv_manifest {
    uint64_t log_number;         /* the first write-ahead log that is still needed; 0 if unknown */
    store_kv_table_file **files; /* of all levels, ordered by first key and then by last key */
    size_t n, cap;
    uint64_t read_to; /* offset of the first record that has not been read */
    bool is_damaged;  /* the last update found no manifest, or a bad record that is no incomplete last write */
} store_kv_manifest;

/* Reads the records that the manifest of the database in `path` has gained since the last call, up to the first bad or
 * incomplete one. LevelDB may be running, but must not have been opened since that call. A directory without a manifest
 * has no files. Errors: MESH_IO, after which `manifest` is unchanged. */
mesh_err store_kv_manifest_update(store_kv_manifest *manifest, const char *path);
void store_kv_manifest_fini(store_kv_manifest *manifest);

#endif

/* Creates and queries the filters in LevelDB's table files. docs/internals/table-files.md describes both formats.
 *
 * Danger: a filter that excludes one of its keys hides a row on this replica only, and the replicas diverge. Stored
 * filters depend on every rule in kv_table_filter.c and on store/kv/id_time.h. A change to either needs a new value for
 * the filter's last byte. */
#ifndef STORE_KV_TABLE_FILTER_H
#define STORE_KV_TABLE_FILTER_H

#include <leveldb/c.h>
#include <stdatomic.h>
#include <stdbool.h>

#include "mesh/base/buf.h"

/* Each function appends a filter of n keys to out. Format 1 is LevelDB's own Bloom filter. The order of the keys and
 * the Unix time now_ms affect only the size and the false positives. */
void store_kv_table_filter_put_v1(mesh_buf *out, const mesh_slice *keys, size_t n);
void store_kv_table_filter_put_v2(mesh_buf *out, const mesh_slice *keys, size_t n, uint64_t now_ms);
/* Returns false only if key is not among the filter's keys. A filter in an unknown format matches every key. */
bool store_kv_table_filter_matches(mesh_slice filter, mesh_slice key);

/* Returns a policy that reads both formats, and writes format 2 while *is_v2 is true. It borrows is_v2. */
leveldb_filterpolicy_t *store_kv_table_filter_policy(atomic_bool *is_v2);

#endif

/* Reads LevelDB's write-ahead logs and manifests, which are sequences of checksummed records in blocks of 32 KiB.
 *
 * Source: leveldb doc/log_format.md. */
#ifndef STORE_KV_RECORDS_H
#define STORE_KV_RECORDS_H

#include <stdbool.h>

#include "mesh/base/buf.h"
#include "mesh/base/err.h"

typedef struct store_kv_records_found {
    uint64_t size;       /* file size */
    uint64_t records;    /* complete logical records before the first bad one */
    uint64_t good_end;   /* offset just past the last complete record */
    bool bad;            /* there is a bad record; the fields below describe it */
    uint64_t bad_offset; /* offset of the bad record, or of its bad fragment if it spans blocks */
    const char *reason;  /* static text */
    bool cut;            /* the file ends inside the bad record, which LevelDB treats as a normal end of file */
    bool valid_after;    /* a later record, or its first fragment, has a valid checksum */
} store_kv_records_found;

/* Scans a file up to its first bad record. Errors: as mesh_file_read. */
mesh_err store_kv_records_scan(const char *file, store_kv_records_found *found);

typedef void store_kv_records_visitor(void *arg, mesh_slice record);
/* Like store_kv_records_scan, but starts at the offset `from`, which is 0 or the good_end of an earlier call. Passes
 * each complete record to `visit`. After an error, it has passed none. */
mesh_err store_kv_records_read(const char *file, uint64_t from, store_kv_records_found *found,
                               store_kv_records_visitor *visit, void *arg);

#endif

/* Verifies the files of a running database without LevelDB, which keeps its table files open and caches their footers,
 * indexes, filters and busy blocks. It would meet their damage only at the next start. Private to store/kv/.
 *
 * Table files are read with O_DIRECT where the file system allows it, so the page cache neither hides damage nor loses
 * its content. */
#ifndef STORE_KV_VERIFY_H
#define STORE_KV_VERIFY_H

#include "store/kv/files/kv_manifest.h"
#include "store/kv/kv.h"

typedef struct store_kv_verification {
    mesh_slice after, last; /* as in store_kv_view_verify */
    /* The result. */
    uint64_t bytes;                    /* read from table files */
    char damage[STORE_KV_DAMAGE_SIZE]; /* describes the damaged file, after MESH_CORRUPT */
} store_kv_verification;

/* Implements store_kv_view_verify for the database in `path`. It updates `manifest`, which saves the next call from
 * reading the whole manifest again. */
mesh_err store_kv_verify_range(store_kv_verification *verification, store_kv_manifest *manifest, const char *path);

#endif

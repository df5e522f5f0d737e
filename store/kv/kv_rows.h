/* Serializes database rows for transfer. Each row is encoded as u32le key size, u32le value size, key, value. A key is
 * never empty. */
#ifndef STORE_KV_ROWS_H
#define STORE_KV_ROWS_H

#include "mesh/base/buf.h"
#include "mesh/base/err.h"

#define STORE_KV_ROW_HEAD 8 /* per-row overhead in bytes */

void store_kv_rows_put(mesh_buf *rows, mesh_slice key, mesh_slice value); /* appends one row */
/* Reads the first row of *rest and advances *rest past it. key and value point into the input. Errors: MESH_AGAIN at
 * the end of the input; MESH_MALFORMED, which leaves *rest unchanged. */
mesh_err store_kv_rows_next(mesh_slice *rest, mesh_slice *key, mesh_slice *value);
/* Checks that all rows are well formed and that their keys are ascending and greater than `after`. Unless last_p is
 * NULL, sets *last_p to the last key, or to `after` if there are no rows. Errors: MESH_MALFORMED. */
mesh_err store_kv_rows_check(mesh_slice rows, mesh_slice after, mesh_slice *last_p);

#endif

/* Names and deletes single rows of the copy that a salvage works on. */
#ifndef STORE_SALVAGE_ROWS_H
#define STORE_SALVAGE_ROWS_H

#include <stdio.h>

#include "store/kv/key.h"
#include "store/kv/kv.h"

/* Reports a row that cannot be decoded, with its key in the form that --drop-row accepts. */
void store_salvage_rows_report_undecodable(mesh_slice key, FILE *report);
/* Call after a step has failed with MESH_CORRUPT. If a row was the cause, appends its key to `why`. */
void store_salvage_rows_explain(store_kv *kv, char *why, size_t why_size);
/* Returns true if the table allows --drop-row (store/kv/tables.h). Otherwise writes the reason to `why`. */
bool store_salvage_rows_may_drop(const store_key *key, char *why, size_t why_size);
/* Deletes n rows, or none of them on error. `report` may be NULL. Errors: MESH_MALFORMED if a row may not be deleted;
 * MESH_NOT_FOUND if it does not exist; as store_kv_error. */
mesh_err store_salvage_rows_drop(store_kv *kv, const store_key *keys, size_t n, FILE *report, char *why,
                                 size_t why_size);
/* Has the background work of store/apply/user/inbox/inbox_sweep.h pass over bad rows. Errors: MESH_CORRUPT; as
 * store_kv_error. */
mesh_err store_salvage_rows_skip_in_sweep(store_kv *kv);

#endif

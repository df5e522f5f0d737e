/* Checks the referential integrity of a database. Private to salvage. */
#ifndef STORE_SALVAGE_CHECK_H
#define STORE_SALVAGE_CHECK_H

#include <stdio.h>

#include "store/kv/kv.h"

typedef struct salvage_totals {
    uint64_t rows, missing;
    uint64_t unapplied; /* entries at the end of the log that are not applied yet */
} salvage_totals;

/* Reports and counts the entries that should be in the database but are missing. See store_salvage_run for `acks` and
 * `report`. Errors: MESH_CORRUPT if the Raft log or a table cannot be read; MESH_MALFORMED for an invalid line in
 * `acks`. The error's details are written to `why`. */
mesh_err store_salvage_check(store_kv *kv, FILE *acks, FILE *report, salvage_totals *totals, char *why,
                             size_t why_size);

#endif

/* store/recovery/salvage_check.h: checks that a database has everything that its rows refer to. Internal to salvage. */
#ifndef STORE_SALVAGE_CHECK_H
#define STORE_SALVAGE_CHECK_H

#include <stdio.h>

#include "store/kv/kv.h"

typedef struct salvage_totals {
    uint64_t rows, missing;
    uint64_t unapplied; /* entries at the end of the log whose rows are not written yet */
} salvage_totals;

/* Report what is missing, and count. acks, report: as in store_salvage_run. Errors: MESH_CORRUPT the log or a row
 * cannot be read; MESH_MALFORMED a line of acks. why names it. */
MESH_MUST mesh_err store_salvage_check(store_kv *kv, FILE *acks, FILE *report, salvage_totals *totals, char *why,
                                       size_t why_size);

#endif

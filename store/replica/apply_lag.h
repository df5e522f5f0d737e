/* Measures the age of a replica's oldest log entry that is committed but not applied. It uses only the local clock. */
#ifndef STORE_APPLY_LAG_H
#define STORE_APPLY_LAG_H

#include <stddef.h>
#include <stdint.h>

#include "mesh/base/clock.h"

#define STORE_APPLY_LAG_SPANS 32

typedef struct store_apply_lag_span { /* the entries up to `last` that follow the previous span */
    uint64_t last;
    mesh_ms since; /* when the first of them was seen committed */
} store_apply_lag_span;

typedef struct store_apply_lag {                       /* all zeros before the first use */
    store_apply_lag_span spans[STORE_APPLY_LAG_SPANS]; /* oldest first */
    size_t n;
} store_apply_lag;

/* Call in every turn. Returns the age, which may be too high by a small fraction, or 0 if all is applied. */
mesh_ms store_apply_lag_turn(store_apply_lag *lag, uint64_t committed, uint64_t applied, mesh_ms now);

#endif

/* Finds the limits that a planned cluster passes as its history grows, if it has the default settings. */
#ifndef SIZE_CEILINGS_H
#define SIZE_CEILINGS_H

#include "command/size/model.h"

#define SIZE_CEILINGS_MAX 7
#define SIZE_CEILING_TEXT_MAX 100

typedef struct size_ceiling {
    const char *name;     /* for scripts */
    const char *effect;   /* what happens beyond the ceiling */
    double replica_bytes; /* the size of a replica at which the ceiling is reached */
    double day;           /* the first day beyond it, if all shards exist from the start; 0 with --stored */
    char remedy[SIZE_CEILING_TEXT_MAX];
} size_ceiling;

typedef struct size_ceilings {
    size_ceiling passed[SIZE_CEILINGS_MAX]; /* the earliest first */
    size_t n;
} size_ceilings;

size_ceilings size_ceilings_of(const size_input *in, const size_costs *costs, const size_plan *plan);

#endif

/* Calculates the work that rewrites or copies a whole replica: the purge of deleted text, and a rebuild. */
#ifndef SIZE_UPKEEP_H
#define SIZE_UPKEEP_H

#include "command/size/costs.h"

#define SIZE_FORGET_S 21600.0              /* the default of store.forget_s */
#define SIZE_COPY_BYTES_S (64 * 1048576.0) /* the default of store.copy_mib_s */
#define SIZE_PURGE_WRITES 1.5              /* bytes that one purge writes per byte of the tables */

/* The purges of one store in which text is deleted all the time. */
typedef struct size_purge {
    double period_s; /* store.forget_s */
    double rounds;   /* purges per period */
    double cores;    /* the mean over the period */
} size_purge;

/* Each returns the seconds that a byte of a replica needs: of store.forget_s for a timely purge, of store.forget_s for
 * an archive base between two purges, and for its snapshot. */
double size_upkeep_purge_s_per_byte(void);
double size_upkeep_base_s_per_byte(const size_costs *costs);
double size_upkeep_copy_s_per_byte(const size_costs *costs);

/* Returns the purges with a store.forget_s of `least_s`, or with the longer period that the replica needs. */
size_purge size_upkeep_purge(const size_costs *costs, double replica_bytes, bool has_archive, double least_s);

#endif

/* Fits a backup, a restore or an archive check into the memory of the machine, or into the limit of its cgroup. They
 * plan with half of that. The rest is for the page cache, and for a node or archiver in the same container. */
#ifndef STORE_BUDGET_H
#define STORE_BUDGET_H

#include "store/kv/kv.h"

#define STORE_BUDGET_LIMIT_MIN_MIB 128 /* the lowest limit in which a shard can be rebuilt */

/* Returns how many of `wanted` processes fit if each needs `mib`. That is at least 1. */
size_t store_budget_workers(size_t wanted, unsigned mib);
uint64_t store_budget_share(size_t workers); /* the bytes for each of that many processes or databases */
/* Returns the size of one of the largest buffers in a share: `wanted`, or a lower power of two if that is too much. */
uint64_t store_budget_buffer(uint64_t share, uint64_t wanted);
store_kv_options store_budget_options(uint64_t share, store_kv_options wanted); /* with its buffers limited likewise */

#endif

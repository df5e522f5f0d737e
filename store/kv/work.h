/* Counts the work of a store, so that users can be charged for it (store/core/allowance.h). One unit is the work of
 * stepping to the next small row of a scan.
 *
 * Danger: the counts depend on the caches, so they must never affect how a log entry is applied. The weights
 * below do affect it, through Marks.work. To change one, follow rule 6 in proto/README.md. */
#ifndef STORE_WORK_H
#define STORE_WORK_H

#include <stddef.h>
#include <stdint.h>

#include "store/kv/key.h"

#define STORE_WORK_TOKEN 200        /* units per token of the rate limit */
#define STORE_WORK_BYTES 256        /* bytes read or written per unit */
#define STORE_WORK_FORWARD_BYTES 40 /* bytes of forwarded text per unit, for validating and replicating it */

/* Units per operation. */
#define STORE_WORK_STEP 1
#define STORE_WORK_LOOKUP 2 /* finding a row by its key */
#define STORE_WORK_WRITE 2
/* Estimates for work that happens in later log entries or on other shards. */
#define STORE_WORK_RECIPIENT 2   /* delivering a chat entry to one member */
#define STORE_WORK_NOTICE 16     /* delivering and applying a notice, or deleting a message */
#define STORE_WORK_COLD_MISS 128 /* fetching and decoding a cold block */

typedef struct store_work {
    uint64_t done;   /* units so far */
    uint64_t queued; /* sum of the estimates so far */
    /* For naming a row that cannot be decoded (store_row_take_bad_key). */
    store_key last_read, undecodable;
} store_work;

/* Counts one operation on a row of this size. */
static inline void store_work_count(store_work *work, unsigned units, size_t bytes)
{
    work->done += units + bytes / STORE_WORK_BYTES;
}

/* The cost of a request is the increase of this value while the request runs. */
static inline uint64_t store_work_total(const store_work *work)
{
    return work->done + work->queued;
}

#endif

/* The stage that verifies all blocks of a slot, with one read per segment. `parley cold check` runs it for every slot,
 * and the daily pass for each slot once in `cold.verify_days`.
 *
 * It only marks the segments that are intact. The review (store/cold/review.h) then reads the others block by block,
 * and decides whether they are damaged. */
#ifndef STORE_COLD_VERIFY_H
#define STORE_COLD_VERIFY_H

#include "store/cold/visit.h"

/* The daily pass verifies no further slot after this many reads, or this many bytes. */
#define STORE_COLD_VERIFY_DAILY_READS 1000000
#define STORE_COLD_VERIFY_DAILY_BYTES (UINT64_C(256) << 30)
/* The keys that are held in memory, at 44 bytes each. A larger slot needs several scans of its index. */
#define STORE_COLD_VERIFY_BLOCKS (1 << 20)

bool store_cold_verify_is_needed(store_cold_visit *v); /* also sets v->verifies */
store_cold_stage store_cold_verify_step;
void store_cold_verify_clear(store_cold_visit *v); /* frees v->verify */

#endif

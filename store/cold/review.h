/* The stage that reads a slot's blocks back from the cold store, one at a time.
 *
 * - It examines the segments that have failed their verification (store/cold/verify.h).
 * - Every pass tries the segments that are on record as damaged, in case they have been repaired.
 * - `parley cold drop` recalls the readable blocks of one segment, and drops only the others.
 * - The daily pass recalls the blocks of segments that are less than half live, or partly dead and older than
 *   `cold.rewrite_days`. With `cold.recall_all`, it recalls every block. */
#ifndef STORE_COLD_REVIEW_H
#define STORE_COLD_REVIEW_H

#include "store/cold/visit.h"

bool store_cold_review_is_needed(store_cold_visit *v);
store_cold_stage store_cold_review_step;

#endif

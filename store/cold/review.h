/* The stage that reads a slot's blocks back from the cold store, one at a time.
 *
 * - `parley cold check` decrypts every block.
 * - `parley cold drop` recalls the readable blocks of one segment, and drops only the others.
 * - The daily pass recalls the blocks of segments that are less than half live, or partly dead and older than
 *   `cold.rewrite_days`. With `cold.recall_all`, it recalls every block. */
#ifndef STORE_COLD_REVIEW_H
#define STORE_COLD_REVIEW_H

#include "store/cold/visit.h"

bool store_cold_review_is_needed(store_cold_visit *v);
store_cold_stage store_cold_review_step;

#endif

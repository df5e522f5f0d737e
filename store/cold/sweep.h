/* Compares a slot's objects with its index, and deletes the segments that have long been unreferenced. Nothing else
 * deletes objects: a failed offload does not clean up, because its log entry may have committed.
 *
 * - A backup may still refer to such a segment. The sweep therefore counts the calendar days on which it found the
 *   segment unreferenced, and waits for more than `cold.trash_days` + 1 of them. A clock jump gains only one day.
 * - Another cluster may share the bucket. The sweep therefore touches only the segments of the slot's current era, and
 *   those of its earlier eras once an operator has adopted them. A restore starts a new era.
 * - A clone has the same eras. The sweep therefore runs only while the shard owns the store (store/cold/owner.h). */
#ifndef STORE_COLD_SWEEP_H
#define STORE_COLD_SWEEP_H

#include "store/cold/visit.h"

typedef struct store_cold_usage { /* see ColdReport in proto/mesh.proto */
    uint64_t entries, segments, live_bytes, dead_bytes, trash_bytes, foreign_bytes, slots_to_adopt;
    uint64_t verified_ms; /* of one slot; 0 if it has no blocks */
} store_cold_usage;

/* These four stages build v->segments, in this order. */
store_cold_stage store_cold_sweep_list, store_cold_sweep_read_index, store_cold_sweep_read_damage,
    store_cold_sweep_read_trash;
/* These two functions add to v->segments what the visit itself has written. */
void store_cold_sweep_add_object(store_cold_visit *v, const char *name, uint64_t size);
void store_cold_sweep_add_block(store_cold_visit *v, const char *name, uint32_t offset, uint32_t size,
                                uint32_t entries);
store_cold_stage store_cold_sweep_collect; /* counts and deletes the unreferenced segments */
store_cold_stage store_cold_sweep_adopt;
store_cold_stage store_cold_sweep_record; /* after the review: records what is missing, repaired and verified */

bool store_cold_sweep_is_intact(store_cold_visit *v); /* no referenced segment is missing or too short */
/* Returns the time since which every block of the slot has been read, or 0 if it has no blocks. */
uint64_t store_cold_sweep_verified_ms(store_cold_visit *v);
store_cold_usage store_cold_sweep_usage(store_cold_visit *v); /* sums up v->segments */
void store_cold_sweep_clear(store_cold_visit *v);             /* frees v->segments */

#endif

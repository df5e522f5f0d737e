/* The names of segments. A name is "SLOT/ERA-ID": the slot in four decimal digits, and then, in hexadecimal, the slot's
 * era, the creation time and 32 random bits. The era tells apart the clusters that share a bucket. */
#ifndef STORE_COLD_SEGMENT_H
#define STORE_COLD_SEGMENT_H

#include "mesh/base/id.h"
#include "store/cold/job.h"

typedef struct store_cold_segment_id {
    mesh_slot slot;
    uint64_t era, created_ms;
    uint32_t random;
} store_cold_segment_id;

void store_cold_segment_prefix(mesh_slot slot, char prefix[STORE_COLD_NAME_MAX + 1]);
void store_cold_segment_name(store_cold_segment_id id, char name[STORE_COLD_NAME_MAX + 1]);
/* Returns false unless `name` is exactly what store_cold_segment_name writes. */
bool store_cold_segment_parse(const char *name, store_cold_segment_id *id);

#endif

/* Computes the values that a StateSet leaves, from the stored ones and the request's. StateSet.changed selects the
 * request's values; without it, all of them apply. Each result borrows from both arguments. */
#ifndef STORE_MERGE_H
#define STORE_MERGE_H

#include "mesh.pb-c.h"
#include "mesh/base/arena.h"

/* The result has `wishes`, possibly in arena, only if the request sets push settings. */
Mesh__Settings store_merge_settings(mesh_arena *arena, const Mesh__Settings *stored, const Mesh__StateSet *set);
Mesh__Audience store_merge_audience(const Mesh__Audience *stored, const Mesh__StateSet *set);
/* A status that has expired at the wall time now_ms counts as empty. The result includes since_ms. */
Mesh__Status store_merge_status(const Mesh__Status *stored, const Mesh__StateSet *set, uint64_t now_ms);

#endif

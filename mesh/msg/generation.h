/* Identifies the history that a shard's data belongs to, and ranks two of them (docs/internals/generations.md).
 *
 * A shard starts in generation 1. Whatever replaces its data outside the Raft log, such as a restore, gives the new
 * copy a higher generation. Routers and stores tell each other the best history that they know of each shard, and
 * refuse a replica that has a worse one. */
#ifndef MESH_GENERATION_H
#define MESH_GENERATION_H

#include "mesh/base/clock.h"
#include "mesh/conf/conf.h"
#include "mesh/wire/wire.h"

#define MESH_GENERATION_FIRST 1
#define MESH_GENERATION_MAX                                                                                            \
    (UINT64_C(1) << 53) /* received numbers and IDs are below this, so that metrics show them exactly */
/* A shard that is older than level 12 does not know when it was founded. It gets a random ID up to this one. */
#define MESH_GENERATION_UNDATED_MAX (UINT64_C(1) << 40)

typedef struct mesh_generation {
    uint64_t number; /* 0 for no data, or no record */
    /* Distinguishes two shards that were founded separately. The older one has the lower ID. It is 0 until the shard
     * has reached feature level 12. */
    uint64_t id;
} mesh_generation;

/* Returns a new generation number or ID above `above`. It is the time in microseconds, with random last digits, unless
 * the clock is behind. Two copies of one backup therefore differ, and the later one wins. */
uint64_t mesh_generation_next(uint64_t above, mesh_ms wall, uint64_t random);
/* Returns a record that outdates `old`, but not a copy that has since been restored or salvaged. */
mesh_generation mesh_generation_just_above(mesh_generation old);
/* Returns true if data of the history `own` must not be served, given the record `best`. A replica without an ID may
 * merely lag, so it is not outdated. */
bool mesh_generation_is_outdated(mesh_generation own, mesh_generation best);

typedef struct mesh_generations { /* the best known history of each shard; all zeros is an empty table */
    mesh_generation of[MESH_NODES_MAX];
    uint64_t changes;
} mesh_generations;

/* Keeps the better of `record` and the table's entry. Returns true if the table has changed. */
bool mesh_generations_learn(mesh_generations *table, uint32_t shard, mesh_generation record);
/* Returns false if a message has a value that no correct node sends. */
bool mesh_generations_validate(const Mesh__Generations *msg);
void mesh_generations_merge(mesh_generations *table, const Mesh__Generations *msg); /* msg must be valid */
/* Returns a message with all records of the table, allocated from arena. */
Mesh__Generations *mesh_generations_message(const mesh_generations *table, mesh_arena *arena);
uint64_t mesh_generations_highest(const mesh_generations *table); /* the highest number of any shard */

static inline bool mesh_generation_is_dated(uint64_t id)
{
    return id > MESH_GENERATION_UNDATED_MAX;
}

static inline mesh_generation mesh_generation_of(const Mesh__Generation *msg)
{
    return msg != NULL ? (mesh_generation){ msg->number, msg->id } : (mesh_generation){ 0 };
}

#endif

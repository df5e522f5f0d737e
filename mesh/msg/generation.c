/* Compares the histories of a shard, and keeps the table of the best known ones. */
#include "mesh/msg/generation.h"

#include "mesh/base/num.h"

#define US_PER_MS 1000

uint64_t mesh_generation_next(uint64_t above, mesh_ms wall, uint64_t random)
{
    return mesh_max((uint64_t)wall * US_PER_MS, mesh_max(above, MESH_GENERATION_FIRST) + 2) + random % US_PER_MS;
}

mesh_generation mesh_generation_just_above(mesh_generation old)
{
    return (mesh_generation){ mesh_max(old.number, MESH_GENERATION_FIRST) + 1, 0 };
}

static bool is_better(mesh_generation a, mesh_generation b)
{
    return a.number != b.number ? a.number > b.number : a.id != 0 && (b.id == 0 || a.id < b.id);
}

bool mesh_generation_is_outdated(mesh_generation own, mesh_generation best)
{
    return own.number != 0 && is_better(best, own) && (own.id != 0 || best.number != own.number);
}

bool mesh_generations_learn(mesh_generations *table, uint32_t shard, mesh_generation record)
{
    bool better = record.number != 0 && is_better(record, table->of[shard]);
    if (better) {
        table->of[shard] = record;
        table->changes++;
    }
    return better;
}

static bool is_valid(const Mesh__Generation *record)
{
    return record->shard < MESH_NODES_MAX && record->number < MESH_GENERATION_MAX && record->id < MESH_GENERATION_MAX;
}

bool mesh_generations_validate(const Mesh__Generations *msg)
{
    bool valid = msg->own == NULL || is_valid(msg->own);
    for (size_t i = 0; valid && i < msg->n_known; i++) {
        valid = is_valid(msg->known[i]);
    }
    return valid;
}

void mesh_generations_merge(mesh_generations *table, const Mesh__Generations *msg)
{
    for (size_t i = 0; i < msg->n_known; i++) {
        mesh_generations_learn(table, msg->known[i]->shard, mesh_generation_of(msg->known[i]));
    }
}

Mesh__Generations *mesh_generations_message(const mesh_generations *table, mesh_arena *arena)
{
    Mesh__Generations *msg = mesh_arena_alloc(arena, sizeof *msg);
    mesh__generations__init(msg);
    msg->known = mesh_arena_alloc_uninit(arena, MESH_NODES_MAX * sizeof *msg->known);
    for (uint32_t shard = 0; shard < MESH_NODES_MAX; shard++) {
        if (table->of[shard].number != 0) {
            Mesh__Generation *record = mesh_arena_alloc(arena, sizeof *record);
            mesh__generation__init(record);
            record->shard = shard;
            record->number = table->of[shard].number;
            record->id = table->of[shard].id;
            msg->known[msg->n_known++] = record;
        }
    }
    return msg;
}

uint64_t mesh_generations_highest(const mesh_generations *table)
{
    uint64_t highest = 0;
    for (size_t shard = 0; shard < MESH_NODES_MAX; shard++) {
        highest = mesh_max(highest, table->of[shard].number);
    }
    return highest;
}

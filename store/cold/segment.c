/* Formats and parses the names of segments. */
#include "store/cold/segment.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* Where each part of a name starts. */
enum { ERA_AT = 5, CREATED_AT = ERA_AT + 17, RANDOM_AT = CREATED_AT + 12, NAME_SIZE = RANDOM_AT + 8 };

void store_cold_segment_prefix(mesh_slot slot, char prefix[STORE_COLD_NAME_MAX + 1])
{
    snprintf(prefix, STORE_COLD_NAME_MAX + 1, "%04u/", (unsigned)slot);
}

void store_cold_segment_name(store_cold_segment_id id, char name[STORE_COLD_NAME_MAX + 1])
{
    snprintf(name, STORE_COLD_NAME_MAX + 1, "%04u/%016" PRIx64 "-%012" PRIx64 "%08" PRIx32, (unsigned)id.slot, id.era,
             id.created_ms, id.random);
}

bool store_cold_segment_parse(const char *name, store_cold_segment_id *id)
{
    char created[RANDOM_AT - CREATED_AT + 1] = "", canonical[STORE_COLD_NAME_MAX + 1];
    if (strlen(name) != NAME_SIZE) {
        return false;
    }
    memcpy(created, name + CREATED_AT, sizeof created - 1);
    id->slot = (mesh_slot)(strtoul(name, NULL, 10) % MESH_SLOTS);
    id->era = strtoull(name + ERA_AT, NULL, 16);
    id->created_ms = strtoull(created, NULL, 16);
    id->random = (uint32_t)strtoul(name + RANDOM_AT, NULL, 16);
    store_cold_segment_name(*id, canonical);
    return strcmp(name, canonical) == 0;
}

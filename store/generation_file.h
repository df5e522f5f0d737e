/* The files with which a store knows, without its database, that its shard has existed before.
 *
 *   <path>.generation   Next to the store's directory, so that it survives an unmounted or emptied volume. It has the
 *                       best known generation of each shard (mesh/msg/generation.h).
 *   <path>/BOOTSTRAP    Written by `parley store bootstrap`. It lets the store found its shard again, without data. */
#ifndef STORE_GENERATION_FILE_H
#define STORE_GENERATION_FILE_H

#include "mesh/msg/generation.h"

#define STORE_GENERATION_FILE ".generation"

typedef struct store_generation_file {
    mesh_generations known;
    uint32_t cluster; /* mesh_owner_cluster */
    /* The store's data was quarantined, and has not been rebuilt. If the markers of store_kv_is_lost are gone all the
     * same, an operator has deleted them, which has the meaning of BOOTSTRAP. */
    bool lost;
} store_generation_file;

/* `path` is the store's directory in all functions. */

/* Leaves *file all zeros on error. Errors: as mesh_file_read; MESH_CORRUPT. */
mesh_err store_generation_file_read(const char *path, store_generation_file *file);
MESH_MUST mesh_err store_generation_file_write(const char *path, const store_generation_file *file);
/* Returns the highest generation in the file, or 0 if it cannot be read. */
uint64_t store_generation_file_highest(const char *path);
/* Returns true if this host's cold.dir or media.dir has an owner object that this cluster's shard has written. */
bool store_generation_file_has_claim(const mesh_conf *conf, uint32_t shard);

mesh_err store_generation_file_allow_bootstrap(const char *path); /* Errors: as mesh_file_write */
bool store_generation_file_may_bootstrap(const char *path);
void store_generation_file_end_bootstrap(const char *path);

#endif

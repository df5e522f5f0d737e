/* store/recovery/restore_rows.h: a restore between the open databases of a backup and those of the new stores. It knows
 * no files: the simulator restores on its fake disks by it, too. Internal to restore. */
#ifndef STORE_RESTORE_ROWS_H
#define STORE_RESTORE_ROWS_H

#include "mesh/arena.h"
#include "mesh/rand.h"
#include "store/recovery/restore_repair.h"

typedef struct restore {
    const mesh_conf *conf;
    const char *dir; /* of the backup, for `why` */
    size_t n;
    restore_shard *shards; /* with open databases */
    mesh_ring *ring;       /* of shard 0; epoch 0: the cluster never had a ring */
    mesh_arena *arena;
    mesh_rand rand; /* for the eras and the ids of the new groups */
    store_restore_counts *counts;
    char *why;
    size_t why_size;
} restore;

const char *restore_first_store(const mesh_conf *conf, size_t shard); /* its name; NULL: there is none */
/* Put what and of into `why`. Returns err. */
mesh_err restore_refuse(restore *r, mesh_err err, const char *what, const char *of);

/* Check that the shards can be restored together. Makes shards[i].extra; *epoch: the highest one that any shard knows.
 * Errors: as store_restore_fits. */
MESH_MUST mesh_err restore_rows_check(restore *r, uint64_t *epoch);
/* Then put the rows in which each restored shard differs from its database into shards[i].extra. Errors: MESH_CORRUPT,
 * MESH_IO. */
MESH_MUST mesh_err restore_rows_make(restore *r, uint64_t epoch);

#endif

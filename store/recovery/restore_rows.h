/* The part of a restore that works on open databases. It does not access the file system, so the simulator also uses it
 * on its simulated disks. Private to restore. */
#ifndef STORE_RESTORE_ROWS_H
#define STORE_RESTORE_ROWS_H

#include "mesh/base/arena.h"
#include "mesh/base/clock.h"
#include "mesh/base/rand.h"
#include "store/recovery/restore_repair.h"

typedef struct restore {
    const mesh_conf *conf;
    const char *dir; /* the backup directory, for error messages */
    size_t n;
    restore_shard *shards; /* the n shards of the backup, with their databases open */
    /* The ring from shard 0's backup. If the cluster never had a ring, this one has version (epoch) 0. */
    mesh_ring *ring;
    uint32_t level; /* the highest cluster level in the ring of any shard */
    mesh_arena *arena;
    mesh_rand rand; /* generates the history IDs (eras) and Raft IDs of the restored shards */
    /* The restored generations are above this one, and derive from this time. A trial copy keeps those of the backup.
     */
    uint64_t above_generation;
    mesh_ms wall;
    store_restore_counts *counts;
    char *why;
    size_t why_size;
} restore;

/* Returns the node name of the shard's first store, or NULL if the shard has no store. */
const char *restore_first_store(const mesh_conf *conf, size_t shard);
/* Writes "<of>: <what>" to r->why. Returns err. */
mesh_err restore_refuse(restore *r, mesh_err err, const char *what, const char *of);

/* Checks that the shards can be restored together, and creates an empty batch of changes (`extra`) for each shard. Sets
 * *epoch to the highest ring version that any shard has recorded. Errors: as store_restore_fits. */
mesh_err restore_rows_check(restore *r, uint64_t *epoch);
/* Call after restore_rows_check. Fills shards[i].extra with the rows in which each restored shard differs from the
 * backup. Errors: MESH_CORRUPT, MESH_IO. */
mesh_err restore_rows_make(restore *r, uint64_t epoch);

#endif

/* Rebuilds a shard's database from an archive, as DIR/shard-N. Errors are those of command/archive/storage.h; one of
 * the local disk is MESH_CLOSED. */
#ifndef CMD_REBUILD_H
#define CMD_REBUILD_H

#include <sodium.h>

#include "command/archive/catalog.h"
#include "command/archive/read_ahead.h"
#include "store/archive/replay.h"

#define CMD_REBUILD_MIB 512 /* with less memory for each, fewer shards are rebuilt at once */

typedef struct cmd_rebuild_loaded { /* how much of a base is on the disk; all zeros for nothing */
    crypto_generichash_state hash;  /* of the rows of these parts */
    uint64_t parts;
} cmd_rebuild_loaded;

typedef struct cmd_rebuild { /* set the first four fields, and zero the rest */
    cmd_storage *storage;
    const mesh_conf *conf; /* the archived config */
    const char *dir;
    uint64_t memory; /* from store_budget_share */
    store_kv *kv;
    mesh_stats *stats;
    store_replay replay;
} cmd_rebuild;

/* Adapts the allocator to a low memory limit, and prints a warning if that is too low for even one shard. */
void cmd_rebuild_prepare(void);

/* Checks that a base has all of its parts, and reads those whose number is `phase` modulo `one_in`. Adds their sizes to
 * *bytes_p. The manifest must have been read. A `one_in` of 0 reads none. */
mesh_err cmd_rebuild_check_base(cmd_storage *storage, const cmd_catalog_run *run, unsigned one_in, unsigned phase,
                                uint64_t *bytes_p);

/* Replaces the database with a base, whose manifest must have been read, and opens it. */
mesh_err cmd_rebuild_load(cmd_rebuild *rebuild, const cmd_catalog_run *run);
/* The same, but continues after *loaded if those parts are still there. Updates *loaded and calls `save`, unless it is
 * NULL, after each part. */
mesh_err cmd_rebuild_resume_load(cmd_rebuild *rebuild, const cmd_catalog_run *run, cmd_rebuild_loaded *loaded,
                                 mesh_err (*save)(void *arg), void *arg);
mesh_err cmd_rebuild_open(cmd_rebuild *rebuild, uint32_t shard); /* opens an existing database */
/* Applies a log object. Errors: also MESH_AGAIN, if a limit of rebuild->replay has stopped it. */
mesh_err cmd_rebuild_apply(cmd_rebuild *rebuild, const cmd_catalog_step *step);
/* Starts reading the path from the step `first` on. The caller destroys the result. */
cmd_read_ahead *cmd_rebuild_read_ahead(const cmd_rebuild *rebuild, const cmd_catalog_path *path, size_t first);
/* Like cmd_rebuild_apply. `step` must be the next one of `ahead`. */
mesh_err cmd_rebuild_apply_next(cmd_rebuild *rebuild, const cmd_catalog_step *step, cmd_read_ahead *ahead);
/* Finds the step with the last entry that the open database has, or an earlier one. Errors: MESH_IO. */
mesh_err cmd_rebuild_find_step(cmd_rebuild *rebuild, const cmd_catalog_path *path, size_t *step_p);
/* Errors: MESH_CORRUPT if the rows differ from that base's. */
mesh_err cmd_rebuild_compare(cmd_rebuild *rebuild, const cmd_catalog_run *run);
/* Closes the database, if it is open, in the form that a backup has. */
mesh_err cmd_rebuild_close(cmd_rebuild *rebuild);

#endif

/* What an archive contains: the runs and bases of each shard, and the paths through them (docs/internals/archive.md).
 * Objects are read when they are first needed. Errors are those of command/archive/storage.h. */
#ifndef CMD_CATALOG_H
#define CMD_CATALOG_H

#include "command/archive/storage.h"
#include "store/archive/shipper.h"

#define CMD_CATALOG_OWNER "owner"
#define CMD_CATALOG_DAMAGE "damage"
#define CMD_CATALOG_WHY 256

typedef struct cmd_catalog_run {
    store_archive_run_id id;
    bool has_base;                   /* it has a manifest, or a later object says that it must */
    bool is_skipped;                 /* for the caller, who has found the base damaged */
    const Store__ArchiveRun *marker; /* NULL until it has been read */
    const Store__ArchiveBase *base;  /* likewise */
} cmd_catalog_run;

typedef struct cmd_catalog {
    cmd_storage *storage; /* borrowed */
    mesh_arena *arena;
    /* Sorted by shard and ID. It includes the runs that only a manifest or the owner object names. */
    cmd_catalog_run *runs;
    size_t n_runs;
    const Store__ArchiveOwner *owner; /* NULL if it is missing or damaged */
    const char *owner_damage;         /* says so, or that it is outdated; otherwise NULL */
} cmd_catalog;

/* Call cmd_catalog_close whatever the result. Errors: MESH_IO; MESH_DENIED if the archive has another key. */
mesh_err cmd_catalog_open(cmd_catalog *catalog, cmd_storage *storage);
void cmd_catalog_close(cmd_catalog *catalog);
size_t cmd_catalog_shards(const cmd_catalog *catalog); /* the highest shard with a run, plus 1 */
cmd_catalog_run *cmd_catalog_runs_of(const cmd_catalog *catalog, uint32_t shard, size_t *n_p);
mesh_err cmd_catalog_read_marker(cmd_catalog *catalog, cmd_catalog_run *run);
mesh_err cmd_catalog_read_base(cmd_catalog *catalog, cmd_catalog_run *run);

typedef struct cmd_catalog_step { /* one log object */
    cmd_catalog_run *run;
    uint64_t number, through_ms, size;
} cmd_catalog_step;

typedef struct cmd_catalog_path { /* the log from the start of one run, for as long as it has no gap */
    cmd_catalog_step *steps;
    size_t n_steps, capacity;
    cmd_catalog_run *last;        /* the run in which the path ends */
    bool is_superseded;           /* a later run of the shard does not continue it */
    char damage[CMD_CATALOG_WHY]; /* names the missing or invalid object at which the path ends, or is empty */
} cmd_catalog_path;

/* Follows the log, from listings and run markers alone. The caller frees path->steps. Errors: MESH_IO. */
mesh_err cmd_catalog_follow(cmd_catalog *catalog, cmd_catalog_run *first, cmd_catalog_path *path);
store_archive_name cmd_catalog_step_name(const cmd_catalog_step *step);
/* Returns the latest time that `first`, whose manifest has been read, and the first n steps can restore. */
uint64_t cmd_catalog_reach(const cmd_catalog_run *first, const cmd_catalog_path *path, size_t n);

/* Finds where a shipper continues. If no marker of the shard is intact, the state has no era, and fits no cluster.
 * Errors: MESH_IO. */
mesh_err cmd_catalog_find_end(cmd_catalog *catalog, uint32_t shard, store_shipper_state *state);

#endif

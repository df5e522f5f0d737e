/* The cluster that is archived: its config, the links to its stores, and a shipper for each shard. */
#ifndef CMD_SOURCE_H
#define CMD_SOURCE_H

#include "command/archive/catalog.h"
#include "command/operator/operator.h"
#include "mesh/os/file.h"

typedef struct cmd_source {
    const char *data; /* borrowed */
    cmd_operator *op;
    const mesh_conf *conf; /* borrowed from op, which adds nodes to the config of `parley serve` */
    mesh_conf *saved;      /* the config as its file has it */
    mesh_buf text;         /* of that file, which may since have become invalid */
    mesh_file_stamp stamp;
    size_t n_shards;
    store_shipper **shippers; /* NULL while they are stopped */
} cmd_source;

bool cmd_source_open(cmd_source *source, const char *data); /* returns false after printing an error */
void cmd_source_close(cmd_source *source);
bool cmd_source_has_new_conf(cmd_source *source); /* true once after each valid change of the file */
/* Reads the key, and opens the config's archive. An empty location may be the mount point of a missing volume, so only
 * `creates` allows one. Errors: MESH_NOT_FOUND for an empty location or a missing directory; as cmd_catalog_open. */
mesh_err cmd_source_open_archive(const cmd_source *source, bool creates, cmd_storage *storage, cmd_catalog *catalog);

/* `ends` has each shard's state, or is NULL for shippers that only report. */
void cmd_source_start_shippers(cmd_source *source, const store_shipper_state *ends);
void cmd_source_stop_shippers(cmd_source *source);
/* Passes the stores' messages to the shippers until `turn` returns false. See cmd_operator_task. */
void cmd_source_run(cmd_source *source, bool (*turn)(void *arg, mesh_time now, mesh_out *out), void *arg);

#endif

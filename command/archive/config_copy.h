/* The copies of the config and the secrets in an archive. Errors are those of command/archive/storage.h.
 *
 * Each is the object config/TIME-SHARDS-CLUSTER. Its body has one row (store/kv/kv_rows.h) for each file, with the
 * file's path in a backup (command/backup/contents.h) as the key. A row with the key `missing` says what the copy
 * lacks. The header is an ArchiveOwner with only config_ms, the time of the previous copy, so that its loss shows.
 * Release 1.2.0 neither writes nor reads a header. */
#ifndef CMD_CONFIG_COPY_H
#define CMD_CONFIG_COPY_H

#include <stdio.h>

#include "command/archive/catalog.h"

/* ---- archiving ---- */

typedef struct cmd_config_copy { /* the newest copy; all zeros before the first update */
    uint64_t time_ms, previous_ms;
    mesh_buf rows;
    store_archive_name name;
    uint64_t read_ms; /* when its object was last known to be intact */
    uint64_t bases;   /* of the source, at the last update */
    bool awaits_base; /* it is from an earlier session, and a shard had no base at the first update */
} cmd_config_copy;

typedef struct cmd_config_copy_source {
    const mesh_conf *conf;
    mesh_slice text; /* from which `conf` was loaded */
    const char *data;
    /* Changes with every new base. It is 0 while a shard has none. The previous copy then stays the newest, because a
     * restore needs all its shards. */
    uint64_t bases;
} cmd_config_copy_source;

void cmd_config_copy_fini(cmd_config_copy *copy);
/* Writes the newest copy again if its object is missing, or has proved damaged in an hourly read. Then reads the
 * config's files, and archives them if they have changed or there is a new base. A required file that has become
 * unreadable is taken from the newest copy. Errors: MESH_IO; MESH_CLOSED if the config's own file is gone. */
mesh_err cmd_config_copy_update(cmd_config_copy *copy, cmd_storage *storage, const cmd_config_copy_source *source,
                                uint64_t now_ms);
void cmd_config_copy_distrust(cmd_config_copy *copy); /* makes the next update read the object */
/* Reports the damaged copies, except the newest, and the missing ones that a time since the oldest base needs.
 * Errors: MESH_IO. */
mesh_err cmd_config_copy_review(const cmd_catalog *catalog, void (*damaged)(void *arg, const char *what), void *arg);
/* Finds out whether the newest copy has the cluster.hash_key of `conf`. Errors: MESH_IO. */
mesh_err cmd_config_copy_is_of_cluster(cmd_storage *storage, const mesh_conf *conf, bool *is_same_p);
/* Deletes the copies that were replaced before this time, but never the newest two. */
mesh_err cmd_config_copy_expire(cmd_storage *storage, uint64_t before_ms);

/* ---- restoring ---- */

typedef struct cmd_config_copy_search {
    uint64_t at_ms;
    uint64_t newest_ms; /* the time of a copy that must exist; 0 if unknown */
    bool reads_all;     /* also verifies the copies that are not needed */
    void (*damaged)(void *arg, const char *what);
    void *arg;
} cmd_config_copy_search;

/* Reads the newest intact copy that has the cluster and the shards of at_ms, so that a restore brings back no revoked
 * key. Appends its rows to `rows`. Errors: MESH_IO; MESH_NOT_FOUND if there is none. */
mesh_err cmd_config_copy_find(cmd_storage *storage, const cmd_config_copy_search *search, mesh_buf *rows);
/* Appends the rows of the copy that was the newest at at_ms. Errors: MESH_IO; damage if that is missing or damaged. */
mesh_err cmd_config_copy_read_at(cmd_storage *storage, uint64_t at_ms, mesh_buf *rows);
/* Writes the rows as files into `dir`, and their lines into a backup's `contents` unless that is NULL. Returns the
 * config, or NULL after printing an error. */
mesh_conf *cmd_config_copy_extract(mesh_slice rows, const char *dir, FILE *contents);

#endif

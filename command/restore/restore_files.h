/* Restores the config, the secrets, the uploaded files and cold.dir of a backup (command/backup/contents.h). */
#ifndef CMD_RESTORE_FILES_H
#define CMD_RESTORE_FILES_H

#include "mesh/base/buf.h"
#include "mesh/conf/conf.h"

typedef struct cmd_restore_files {
    const char *dir; /* the backup; NULL if it has only databases */
    /* With --newest, the older backups. Their uploaded files and segments are restored too. NULL ends the list. */
    const char *older[MESH_NODES_MAX];
    const char *scratch; /* the one of these that was extracted from an archive, or NULL; its files are linked */
    const char *home;    /* the directory of the new config */
    const char *keys;    /* the directory of the node keys */
    const char *own;     /* the config that existed before the restore; empty if there was none */
    /* True if the existing config (`own`) belongs to the cluster that was backed up. If so, the files that this config
     * refers to are at least as new as the backup's copies, and are not replaced. */
    bool same_cluster;
    bool bad_segments; /* the backup may have damaged segments, which must not replace existing ones */
    bool keep_keys;    /* do not generate node keys */
    bool new_keys;     /* generate missing node keys even if a key on this host matches the existing config */
    bool dry_run;      /* only edit `text`, and write no file; a key that would be generated is empty there */
    mesh_buf *text;    /* the new config, NUL-terminated; receives the paths and the public keys */
} cmd_restore_files;

/* Writes the backup's files. `conf` is the parsed form of f->text. Each file goes to the path that the existing config
 * (f->own) gives it, or else into f->home. A path in the backup's config that leads outside f->home is replaced,
 * because a running cluster may be using that path. Returns false after printing an error. */
bool cmd_restore_files_write(const cmd_restore_files *f, const mesh_conf *conf);

#endif

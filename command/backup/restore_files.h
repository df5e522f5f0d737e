/* Restores the config, the secrets and the uploaded files of a backup (command/backup/contents.h). */
#ifndef CMD_RESTORE_FILES_H
#define CMD_RESTORE_FILES_H

#include "mesh/buf.h"
#include "mesh/conf/conf.h"

typedef struct cmd_restore_files {
    const char *dir;  /* the backup; NULL if it has only databases */
    const char *home; /* the directory of the new config */
    const char *keys; /* the directory of the node keys */
    const char *own;  /* the config that existed before the restore; empty if there was none */
    /* `own` belongs to the cluster that was backed up. Its files are then at least as new as the backup's, and are not
     * replaced. */
    bool same_cluster;
    bool keep_keys; /* do not generate node keys */
    bool new_keys;  /* generate missing node keys even if `own` matches a key on this host */
    mesh_buf *text; /* the new config, NUL-terminated; receives the paths and the public keys */
} cmd_restore_files;

/* Writes the files. conf is f->text, loaded. A file goes where `own` expects it, or else into `home`. No path of the
 * backup's config leads outside `home`, because a running cluster may be using it. Returns false after printing an
 * error. */
bool cmd_restore_files_write(const cmd_restore_files *f, const mesh_conf *conf);

#endif

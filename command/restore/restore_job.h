/* The state of one `parley restore`, which its steps share. */
#ifndef CMD_RESTORE_JOB_H
#define CMD_RESTORE_JOB_H

#include "command/archive/extract.h"
#include "command/restore/restore_copy.h"
#include "command/restore/restore_files.h"
#include "command/restore/restore_mark.h"
#include "store/recovery/restore.h"

typedef struct cmd_restore_job {
    const char *name;   /* the archive or the first backup, as the operator has named it */
    const char *source; /* the directory of the first backup */
    const char *data;
    const char *archive, *at;                      /* the options of these names, or NULL */
    bool cluster, trial, newest, earlier_settings; /* likewise */
    uint8_t command[CMD_RESTORE_MARK_HASH];        /* a hash of all arguments */
    bool has_conf;                                 /* the operator has provided the config at `path` */
    bool is_conf_named;                            /* by --conf */
    cmd_restore_mark mark;
    cmd_extract extract;
    store_backup *backup; /* all parts combined */
    char path[MESH_FILE_PATH], draft[MESH_FILE_PATH], home[MESH_FILE_PATH], keys[MESH_FILE_PATH];
    /* the text of the existing config, of the backup's config and of the new config; each is NUL-terminated */
    mesh_buf own, saved, text;
    mesh_buf earlier;    /* likewise, the config of the restored time; has no bytes if that is unknown */
    mesh_conf *original; /* the backup's config; has no nodes if there is none */
    cmd_restore_files files;
    cmd_restore_copy copy;
} cmd_restore_job;

#endif

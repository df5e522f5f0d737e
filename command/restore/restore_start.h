/* Decides whether a restore may use its directory, and where an interrupted one continues. */
#ifndef CMD_RESTORE_START_H
#define CMD_RESTORE_START_H

#include "command/restore/restore_job.h"

typedef enum cmd_restore_from {
    CMD_RESTORE_FROM_SOURCE,  /* read the backups or the archive */
    CMD_RESTORE_FROM_PLACING, /* the same command has already written the databases */
    CMD_RESTORE_REFUSED,      /* an error has been printed */
} cmd_restore_from;

/* Marks the directory, unless its stores have data: a cluster there must still be able to start. Sets *conf_out to the
 * existing config, or to NULL if there is no valid one. The caller destroys it. */
cmd_restore_from cmd_restore_start(cmd_restore_job *r, mesh_conf **conf_out);

/* For a refused restore. If the stores have data that it has not placed, they belong to a cluster that must be able to
 * start, so neither the mark nor a config that this process has generated may stay. */
void cmd_restore_start_yield(cmd_restore_job *r, const mesh_conf *conf);

#endif

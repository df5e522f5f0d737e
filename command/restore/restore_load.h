/* Reads the backups of a restore, and chooses the one that supplies each shard. */
#ifndef CMD_RESTORE_LOAD_H
#define CMD_RESTORE_LOAD_H

#include "command/restore/restore_job.h"

/* Combines the manifests of the n backups in r->backup. Also verifies the config, secrets and uploaded files, which
 * come from one of them. Prints an error if it fails. */
bool cmd_restore_load(cmd_restore_job *r, const char *const *dirs, int n);

#endif

/* Turns a loaded backup into the files, the config and the stores of a cluster. A function that fails prints an
 * error. */
#ifndef CMD_RESTORE_WRITE_H
#define CMD_RESTORE_WRITE_H

#include "command/restore/restore_job.h"

/* Verifies r->backup against the new config, writes everything and finishes the restore. Records it in the audit log,
 * and returns the exit status. */
int cmd_restore_write(cmd_restore_job *r);

/* Moves the complete databases into place, and removes the mark. */
bool cmd_restore_write_finish(cmd_restore_job *r, const mesh_conf *conf, bool was_interrupted);

#endif

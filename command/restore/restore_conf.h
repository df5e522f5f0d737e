/* The config of a restored cluster, which combines the backup's config with the one that the operator has provided.
 * A function that fails prints an error. */
#ifndef CMD_RESTORE_CONF_H
#define CMD_RESTORE_CONF_H

#include "command/restore/restore_job.h"

/* Builds the new config in r->text, and returns its parsed form, or NULL. The caller destroys it. */
mesh_conf *cmd_restore_conf_draft(cmd_restore_job *r);

/* Prints the settings in which the new config deliberately differs from the backup's. */
void cmd_restore_conf_print_differences(const cmd_restore_job *r);

/* Restoring the files adds their paths to the config. If that cannot be saved, no file must be written either. */
bool cmd_restore_conf_can_save(const cmd_restore_job *r, const mesh_conf *conf);

/* Replaces the config with r->text, and keeps its owner and mode. An unchanged config is not rewritten, so it may be
 * read-only. */
bool cmd_restore_conf_save(cmd_restore_job *r);

/* Deletes the config if this unfinished restore has created it, and the operator has not edited it since. The next
 * draft then follows the present options, and takes the source's present settings and secrets. */
bool cmd_restore_conf_discard(cmd_restore_job *r);

#endif

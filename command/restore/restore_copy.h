/* Lets root restore its own backup into another user's directory in a container.
 *
 * The restore writes as that user (command/node/account.h), and normally reads root's files with CAP_DAC_READ_SEARCH.
 * Docker grants only CAP_DAC_OVERRIDE, which would also let the user's symbolic links direct writes anywhere. The
 * restore therefore uses it only to open the backup's files, and works from a copy that belongs to the user. */
#ifndef CMD_RESTORE_COPY_H
#define CMD_RESTORE_COPY_H

#include "mesh/conf/conf.h"

typedef struct cmd_restore_copy {
    const char *data; /* the data directory, which holds the copies */
    char *dirs[MESH_NODES_MAX];
    size_t n;
} cmd_restore_copy;

/* If the backup *dir_p needs a copy, creates it and points *dir_p to it, until cmd_restore_copy_fini. Returns false
 * after printing an error. */
bool cmd_restore_copy_add(cmd_restore_copy *copy, const char **dir_p);
void cmd_restore_copy_fini(cmd_restore_copy *copy); /* deletes the copies */

#endif

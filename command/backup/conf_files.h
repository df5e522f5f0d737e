/* Lists the certificates and secrets that a config refers to, with their names in a backup (command/backup/contents.h).
 */
#ifndef CMD_CONF_FILES_H
#define CMD_CONF_FILES_H

#include "mesh/conf/conf.h"
#include "mesh/conf/environment.h"

typedef enum cmd_conf_file_need {
    CMD_CONF_FILE_REQUIRED,
    CMD_CONF_FILE_OPTIONAL, /* it need not exist */
    CMD_CONF_FILE_NODE_KEY  /* it may be on another host, and a restore can replace it */
} cmd_conf_file_need;

typedef struct cmd_conf_file {
    const char *path;
    const char *dir, *name; /* in the backup; `dir` is files or secrets */
    cmd_conf_file_need need;
} cmd_conf_file;

/* `data` is the cluster's data directory. */
void cmd_conf_files_each(const mesh_conf *conf, const char *data, void (*visit)(void *arg, const cmd_conf_file *file),
                         void *arg);
/* Returns true if a variable overrides the setting, so that a copy of the config lacks its value. Stores the variable's
 * name. The image's PARLEY_EDGE_HOST does not count, because the image also sets it for the restored server. */
bool cmd_conf_files_lack(const char *setting, char variable[MESH_VARIABLE_SIZE]);

#endif

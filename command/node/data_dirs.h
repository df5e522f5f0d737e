/* Recognizes the directories in which parley keeps data. Their usual names, such as media or backup, also exist on many
 * hosts for other purposes. */
#ifndef CMD_DATA_DIRS_H
#define CMD_DATA_DIRS_H

#include "mesh/conf/conf.h"

/* Returns true if `setting` is store.path, media.dir, cold.dir or backup.dir, and `dir` holds none of its data. A
 * directory that this process may not list can hold data, so the result is then false. */
bool cmd_data_dirs_is_unused(const mesh_conf *conf, const char *setting, const char *dir);

#endif

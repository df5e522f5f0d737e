/* Helps the commands that edit a config when they cannot replace it. That is usual in a container, where the file is a
 * mount point or in a read-only directory. */
#ifndef CMD_CONF_MOUNT_H
#define CMD_CONF_MOUNT_H

#include <stdbool.h>

/* Returns false and sets errno if the config exists, and no other file can be renamed over it. Call this before
 * creating the keys or other files that the edited config will name. */
bool cmd_conf_mount_can_replace(const char *path);
/* Prints the error in errno. If mounts or permissions are the cause, also prints the lines that turn the config at
 * `path` into `text`. `text` is NULL if the edit only replaces node keys. Returns false. */
bool cmd_conf_mount_fail(const char *path, const char *text);

#endif

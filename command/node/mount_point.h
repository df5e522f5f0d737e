/* Keeps backups out of a container's own file system, which disappears with the container.
 *
 * The image lists its directories for volumes in the variable PARLEY_MOUNT_POINTS, separated by colons. A marker file
 * in them would not do, because Docker copies it into each new volume. */
#ifndef CMD_MOUNT_POINT_H
#define CMD_MOUNT_POINT_H

#include "mesh/os/file.h"

/* Returns true if this process runs in the image, which alone sets that variable. */
bool cmd_mount_point_is_image(void);
/* Returns false if `path`, which need not exist, is in such a directory and not on a volume. `why` then says so. */
bool cmd_mount_point_allows(const char *path, char why[MESH_FILE_PATH]);
/* The same, but prints the error. */
bool cmd_mount_point_check(const char *path);

#endif

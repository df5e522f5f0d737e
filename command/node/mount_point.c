/* Compares the mount of a destination with that of the directory above its mount point. */
#include "command/node/mount_point.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/node/args.h"
#include "mesh/text/utf8.h"

/* Resolves `path`, or else its nearest existing parent. */
static bool resolve(const char *path, char real[PATH_MAX])
{
    char copy[MESH_FILE_PATH];
    mesh_utf8_format(copy, sizeof copy, "%s", path);
    for (char *part = copy; realpath(part, real) == NULL; part = dirname(part)) {
        if (strcmp(part, "/") == 0 || strcmp(part, ".") == 0) {
            return false;
        }
    }
    return true;
}

/* A bind mount can have its parent's device number, and statx reports mounts only since Linux 5.8. rename compares the
 * mounts first (EXDEV), and then rejects the name "." (EBUSY), so it changes nothing. */
static bool is_on_parents_mount(const char *dir, const char *point)
{
    char from[PATH_MAX + sizeof "/."], to[MESH_FILE_PATH + sizeof "/../."];
    mesh_utf8_format(from, sizeof from, "%s/.", dir);
    mesh_utf8_format(to, sizeof to, "%s/../.", point);
    return rename(from, to) != 0 && errno == EBUSY;
}

bool cmd_mount_point_is_image(void)
{
    return getenv("PARLEY_MOUNT_POINTS") != NULL;
}

bool cmd_mount_point_allows(const char *path, char why[MESH_FILE_PATH])
{
    char list[MESH_FILE_PATH], real[PATH_MAX];
    const char *points = getenv("PARLEY_MOUNT_POINTS");
    if (points == NULL || !resolve(path, real)) {
        return true;
    }
    mesh_utf8_format(list, sizeof list, "%s", points);
    char *rest = list;
    for (const char *point; (point = strsep(&rest, ":")) != NULL;) {
        const size_t n = strlen(point);
        const bool is_inside = n > 1 && strncmp(real, point, n) == 0 && (real[n] == '/' || real[n] == '\0');
        if (is_inside && is_on_parents_mount(real, point)) {
            mesh_utf8_format(why, MESH_FILE_PATH,
                             "no volume is mounted at %s, so files there would be lost with the container; create "
                             "the container with `-v NAME:%s`",
                             point, point);
            return false;
        }
    }
    return true;
}

bool cmd_mount_point_check(const char *path)
{
    char why[MESH_FILE_PATH];
    const bool allows = cmd_mount_point_allows(path, why);
    if (!allows) {
        cmd_args_fail("cannot write to %s: %s", path, why);
    }
    return allows;
}

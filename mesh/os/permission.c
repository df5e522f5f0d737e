/* Finds the part of a path that denies access, and words the advice. */
#include "mesh/os/permission.h"

#include <errno.h>
#include <fnmatch.h>
#include <libgen.h>
#include <limits.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/stat.h>

#include "mesh/text/utf8.h"

#define SYSTEM_DIRS "/?(etc|home|media|mnt|opt|root|run|srv|usr?(/*)|var?(/+([a-z])))"

static bool is_usable(const struct stat *st, uid_t user)
{
    const mode_t needed = S_ISDIR(st->st_mode) ? S_IRWXU : S_IRUSR | S_IWUSR;
    return st->st_uid == user && (st->st_mode & needed) == needed;
}

/* Finds the last part of `path` that the user can see but does not fully control. Returns false if there is none. */
static bool find_obstacle(const char *path, uid_t user, char obstacle[PATH_MAX], struct stat *st)
{
    char copy[PATH_MAX];
    mesh_utf8_format(copy, sizeof copy, "%s", path);
    char *part = copy;
    while (stat(part, st) != 0 || is_usable(st, user)) {
        if (strcmp(part, "/") == 0 || strcmp(part, ".") == 0) {
            return false;
        }
        part = dirname(part);
    }
    if (realpath(part, obstacle) == NULL) {
        mesh_utf8_format(obstacle, PATH_MAX, "%s", part);
    }
    return true;
}

const char *mesh_permission_strerror(const char *path)
{
    static _Thread_local char text[1024];
    char obstacle[PATH_MAX], fix[sizeof text];
    struct stat st;
    if (errno != EACCES) {
        return strerror(errno);
    }
    const uid_t user = (uid_t)setfsuid((uid_t)-1); /* an invalid ID only returns the user that accesses files */
    const bool is_found = find_obstacle(path, user, obstacle, &st);
    errno = EACCES;
    if (!is_found) {
        return strerror(errno);
    }
    if (st.st_uid == user) {
        mesh_utf8_format(fix, sizeof fix, "run `chmod u+rwX %s`", obstacle);
    } else if (st.st_uid != 0) { /* chown could lock a running server out of its data */
        mesh_utf8_format(fix, sizeof fix, "run the command as UID %u", st.st_uid);
    } else if (fnmatch(SYSTEM_DIRS, obstacle, FNM_EXTMATCH) == 0) {
        mesh_utf8_format(fix, sizeof fix, "choose a directory of that user");
    } else {
        mesh_utf8_format(fix, sizeof fix, "if only parley uses it, run `chown %s%u %s` as root",
                         S_ISDIR(st.st_mode) ? "-R " : "", user, obstacle);
    }
    mesh_utf8_format(text, sizeof text, "%s: %s belongs to %sUID %u%s with mode %04o, and parley acts as UID %u; %s",
                     strerror(errno), obstacle, st.st_uid == 0 ? "root (" : "", st.st_uid, st.st_uid == 0 ? ")" : "",
                     st.st_mode & 07777, user, fix);
    return text;
}

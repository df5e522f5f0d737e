/* Appends to the audit log DIR/audit.log. Used by `parley key`, `parley restore` and the `parley cluster add-*`
 * commands that modify the config. */
#include "command/node/audit.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "command/node/args.h"
#include "command/node/data.h"
#include "mesh/log.h"
#include "mesh/os_user.h"

/* Opens the audit log for appending. If this process runs as root and creates the file, it gives the file to the
 * directory's owner, who must be able to write to it later. Symbolic links are not followed, because the directory's
 * owner could use one to make root write to another file. */
static int open_file(const char *dir, const char *path)
{
    const int flags = O_WRONLY | O_APPEND | O_NOFOLLOW | O_CLOEXEC;
    struct stat st;
    int fd = open(path, flags);
    if (fd >= 0 || errno != ENOENT) {
        return fd;
    }
    fd = open(path, flags | O_CREAT | O_EXCL, 0600);
    if (fd >= 0 && geteuid() == 0 && stat(dir, &st) == 0 && fchown(fd, st.st_uid, st.st_gid) != 0) {
        close(fd);
        return -1;
    }
    return fd;
}

bool cmd_audit(const char *dir, const char *action, const char *on, const char *result)
{
    char *path = cmd_data_path(dir, "audit.log");
    int fd = open_file(dir, path);
    bool done = fd >= 0 && mesh_log_audit(fd, "by=%s action=%s on=%s result=%s", mesh_os_user(), action, on, result) &&
                fdatasync(fd) == 0;
    if (!done) {
        cmd_args_fail("cannot write the audit log %s: %s", path, strerror(errno));
    }
    if (fd >= 0) {
        close(fd);
    }
    free(path);
    return done;
}

int cmd_audit_end(const char *dir, const char *action, const char *on, int status)
{
    (void)cmd_audit(dir, action, on, status == 0 ? "done" : "failed");
    return status;
}

/* Appends to the audit log DIR/audit.log. Used by `parley key`, `parley restore` and the `parley cluster add-*`
 * commands that modify the config. */
#include "command/node/audit.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "command/node/account.h"
#include "command/node/args.h"
#include "command/node/data.h"
#include "mesh/os/log.h"
#include "mesh/os/os_user.h"
#include "mesh/os/permission.h"

bool cmd_audit(const char *dir, const char *action, const char *on, const char *result)
{
    char *path = cmd_data_path(dir, "audit.log");
    cmd_account_enter(dir);
    int fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    bool done = fd >= 0 && mesh_log_audit(fd, "by=%s action=%s on=%s result=%s", mesh_os_user(), action, on, result) &&
                fdatasync(fd) == 0;
    if (!done) {
        cmd_args_fail("cannot write the audit log %s: %s", path, mesh_permission_strerror(path));
    }
    if (fd >= 0) {
        close(fd);
    }
    cmd_account_leave();
    free(path);
    return done;
}

int cmd_audit_end(const char *dir, const char *action, const char *on, int status)
{
    (void)cmd_audit(dir, action, on, status == 0 ? "done" : "failed");
    return status;
}

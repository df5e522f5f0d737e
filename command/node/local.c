/* Opens and locks the directory of Unix sockets through which operator commands reach `parley serve`. The sockets
 * themselves are bound and connected in mesh/link/link.c. */
#include "command/node/local.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "command/node/args.h"
#include "command/node/data.h"
#include "mesh/os/file.h"
#include "mesh/os/permission.h"

#define LOCK_TRIES 10
#define LOCK_PAUSE_US 20000

/* Opens the directory that holds the Unix sockets and returns its descriptor. cmd_local_open keeps it open and
 * addresses the sockets through /proc/self/fd/N. That path is short, whereas the data directory's path may exceed
 * the 107-byte limit of a Unix socket path. */
static int open_dir(const char *path, bool serves)
{
    if (serves && mkdir(path, 0700) != 0 && errno != EEXIST) {
        return -1;
    }
    return open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

/* Takes the lock that allows only one server per directory. Retries if the lock is busy, because another process may be
 * holding it briefly in cmd_local_port to test whether a server is running. */
static bool lock(int fd)
{
    int rc = -1;
    for (int i = 0; i < LOCK_TRIES && (rc = flock(fd, LOCK_EX | LOCK_NB)) != 0 && errno == EWOULDBLOCK; i++) {
        (void)usleep(LOCK_PAUSE_US);
    }
    return rc == 0 || errno != EWOULDBLOCK;
}

static void write_port(const char *dir, const mesh_conf *conf)
{
    char *path = cmd_data_path(dir, CMD_LOCAL_PORT);
    const char *port = mesh_conf_str(conf, "edge.port");
    if (mesh_file_write(path, 0600, (mesh_slice){ (const uint8_t *)port, strlen(port) }) != MESH_OK) {
        fprintf(stderr, "parley: warning: %s: %s; other commands will need --port %s\n", path, strerror(errno), port);
    }
    free(path);
}

int cmd_local_port(const char *dir)
{
    char *operators = cmd_data_path(dir, "operator");
    char *path = cmd_data_path(dir, CMD_LOCAL_PORT);
    mesh_buf text = { 0 };
    int port = 0;
    int fd = open_dir(operators, false);
    bool serves = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    if (serves && mesh_file_read(path, 16, &text) == MESH_OK) {
        mesh_buf_put(&text, "", 1);
        port = atoi((const char *)text.data);
    }
    if (fd >= 0) {
        close(fd);
    }
    mesh_buf_fini(&text);
    free(operators);
    free(path);
    return port > 0 && port <= 65535 ? port : 0;
}

bool cmd_local_open(mesh_conf *conf, const char *dir, bool serves)
{
    char *path = cmd_data_path(dir, "operator");
    int fd = open_dir(path, serves);
    bool ok = fd >= 0;
    if (!ok && serves) {
        cmd_args_fail("%s: %s", path, mesh_permission_strerror(path));
    } else if (!ok) {
        cmd_args_fail("cannot reach a running `parley serve` for %s (%s: %s)", dir, path,
                      mesh_permission_strerror(path));
    }
    if (ok && serves && !lock(fd)) {
        cmd_args_fail("another `parley serve` is already running on %s", dir);
        ok = false;
    }
    if (ok) {
        char place[32];
        (void)snprintf(place, sizeof place, "/proc/self/fd/%d", fd);
        /* Without /proc, as in a chroot, the directory's own path works if it is short enough. */
        ok = (access(place, F_OK) != 0 && mesh_conf_open_local(conf, path) == MESH_OK) ||
             mesh_conf_open_local(conf, place) == MESH_OK;
        if (!ok) {
            cmd_args_fail("%s/cluster.conf: cannot add the operator node", dir);
        }
    }
    if (ok && serves) {
        write_port(dir, conf);
    }
    free(path);
    return ok;
}

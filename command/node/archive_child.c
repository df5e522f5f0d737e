/* Starts, restarts and stops the archiver of `parley serve`. */
#include "command/node/archive_child.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "command/node/paths.h"
#include "mesh/backoff.h"
#include "mesh/conf/conf.h"
#include "mesh/log.h"

#define POLL_MS 1000
#define RESTART_MS 1000
#define RESTART_MAX_MS 60000

static bool has_archive(const char *path)
{
    char why[256];
    mesh_conf *conf = mesh_conf_new();
    const bool has = mesh_conf_load(conf, path, why, sizeof why) == MESH_OK && mesh_conf_has_archive(conf);
    mesh_conf_destroy(&conf);
    return has;
}

static pid_t start(const char *data)
{
    char program[PATH_MAX] = "parley";
    (void)cmd_paths_program(program);
    char *const argv[] = { program, "archive", "--data", (char *)(uintptr_t)data, NULL };
    /* Until execv, the child has the server's handler, which would consume a SIGTERM that is meant to end it. */
    sigset_t term, mask;
    sigemptyset(&term);
    sigaddset(&term, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &term, &mask);
    const pid_t parent = getpid(), pid = fork();
    if (pid == 0) {
        (void)signal(SIGTERM, SIG_DFL);
    }
    pthread_sigmask(SIG_SETMASK, &mask, NULL);
    if (pid == 0) {
        /* With SIGTERM, the archiver still stores what it has read. It must not keep the server's sockets or locks. */
        if (prctl(PR_SET_PDEATHSIG, SIGTERM) == 0 && getppid() == parent) {
            closefrom(STDERR_FILENO + 1);
            execv(program, argv);
            execv("/proc/self/exe", argv); /* the program was replaced or deleted */
        }
        _exit(1);
    }
    return pid > 0 ? pid : 0;
}

mesh_ms cmd_archive_child_turn(cmd_archive_child *c, mesh_time now)
{
    int status = 0;
    const bool has_ended = c->pid != 0 && waitpid(c->pid, &status, WNOHANG) != 0;
    if (mesh_file_changed(c->conf_path, &c->stamp)) {
        c->is_wanted = has_archive(c->conf_path);
    }
    if (has_ended) {
        c->pid = 0;
        c->backoff_ms = mesh_backoff_next(RESTART_MS, RESTART_MAX_MS,
                                          now.mono - c->started_at < RESTART_MAX_MS ? c->backoff_ms : 0);
        c->start_at = now.mono + c->backoff_ms;
    }
    if (has_ended && c->is_wanted) {
        mesh_log(MESH_ERROR, "archiver_ended", "status=%d next=%s", WIFEXITED(status) ? WEXITSTATUS(status) : -1,
                 "the server starts it again");
    }
    if (c->pid == 0 && c->is_wanted && now.mono >= c->start_at) {
        c->pid = start(c->data);
        c->started_at = now.mono;
    }
    return now.mono + POLL_MS;
}

void cmd_archive_child_stop(cmd_archive_child *c)
{
    if (c->pid != 0 && kill(c->pid, SIGTERM) == 0) {
        while (waitpid(c->pid, NULL, 0) < 0 && errno == EINTR) {
        }
    }
    c->pid = 0;
}

/* Starts, restarts and stops the archiver of `parley serve`. */
#include "command/node/archive_child.h"

#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "command/node/paths.h"
#include "mesh/base/backoff.h"
#include "mesh/conf/conf.h"
#include "mesh/os/log.h"

#define POLL_MS 1000
#define STOP_POLL_US 5000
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

/* Returns 0 on failure. */
static pid_t spawn(const char *data, int input)
{
    char program[PATH_MAX] = "parley";
    (void)cmd_paths_program(program);
    char *const argv[] = { program, "archive", "--data", (char *)(uintptr_t)data, "--supervised", NULL };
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
        /* The archiver must not keep the server's sockets or locks. */
        if (prctl(PR_SET_PDEATHSIG, SIGTERM) == 0 && getppid() == parent && dup2(input, STDIN_FILENO) >= 0) {
            closefrom(STDERR_FILENO + 1);
            execv(program, argv);
            execv("/proc/self/exe", argv); /* the program was replaced or deleted */
        }
        _exit(1);
    }
    return pid > 0 ? pid : 0;
}

/* The server keeps the reading end too, so that writing to a child that has just ended is no error. */
static void start(cmd_archive_child *c)
{
    if (pipe2(c->pipe, O_CLOEXEC) != 0) {
        return;
    }
    c->pid = spawn(c->data, c->pipe[0]);
    if (c->pid == 0) {
        (void)close(c->pipe[0]);
        (void)close(c->pipe[1]);
    }
}

/* Returns true if the child has just ended. */
static bool reap(cmd_archive_child *c, int *status_p)
{
    if (c->pid == 0 || waitpid(c->pid, status_p, WNOHANG) == 0) {
        return false;
    }
    c->pid = 0;
    (void)close(c->pipe[0]);
    if (c->pipe[1] >= 0) {
        (void)close(c->pipe[1]);
    }
    return true;
}

static void check_conf(cmd_archive_child *c)
{
    if (mesh_file_changed(c->conf_path, &c->stamp)) {
        c->is_wanted = has_archive(c->conf_path);
    }
}

mesh_ms cmd_archive_child_turn(cmd_archive_child *c, mesh_time now)
{
    int status = 0;
    const bool has_ended = reap(c, &status);
    check_conf(c);
    if (has_ended) {
        c->backoff_ms = mesh_backoff_next(RESTART_MS, RESTART_MAX_MS,
                                          now.mono - c->started_at < RESTART_MAX_MS ? c->backoff_ms : 0);
        c->start_at = now.mono + c->backoff_ms;
    }
    if (has_ended && c->is_wanted) {
        mesh_log(MESH_ERROR, "archiver_ended", "status=%d next=%s", WIFEXITED(status) ? WEXITSTATUS(status) : -1,
                 "the server starts it again");
    }
    if (c->pid == 0 && c->is_wanted && now.mono >= c->start_at) {
        start(c);
        c->started_at = now.mono;
    }
    return now.mono + POLL_MS;
}

/* Returns true if the child has exited normally, in which case it has logged what remains itself. */
static bool await_exit(cmd_archive_child *c)
{
    int status = 0;
    const mesh_ms end = mesh_clock_now().mono + CMD_ARCHIVE_CHILD_STOP_MS;
    while (!reap(c, &status)) {
        if (mesh_clock_now().mono >= end) {
            (void)kill(c->pid, SIGKILL); /* it may hang in the kernel, so the server does not wait for that */
            return false;
        }
        (void)usleep(STOP_POLL_US);
    }
    return WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

void cmd_archive_child_stop(cmd_archive_child *c, bool finishes)
{
    int status;
    (void)reap(c, &status);
    check_conf(c);
    if (c->pid == 0 && c->is_wanted && finishes) {
        start(c);
    }
    if (c->pid == 0) {
        return;
    }
    const bool is_asked = finishes && write(c->pipe[1], "", 1) == 1;
    (void)close(c->pipe[1]);
    c->pipe[1] = -1;
    if (!await_exit(c) || !is_asked) {
        mesh_log(MESH_WARN, "archive_incomplete", "what=%s next=%s",
                 finishes ? "possibly all recent changes, because the archiver has failed or hangs"
                          : "possibly the last seconds, because the store has stopped first",
                 CMD_ARCHIVE_CHILD_ADVICE);
    }
}

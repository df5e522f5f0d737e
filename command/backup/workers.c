/* Starts and awaits worker processes. */
#include "command/backup/workers.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "command/node/args.h"
#include "mesh/base/alloc.h"

#define POLL_MS 10
#define POLLS_PER_PROGRESS 50

/* Returns the worker's process ID, or 0 after printing an error. */
static pid_t start(const cmd_workers *w, size_t part)
{
    pid_t parent = getpid();
    (void)fflush(NULL);
    pid_t pid = fork();
    if (pid == 0) {
        (void)signal(SIGINT, SIG_IGN); /* the parent reports the interruption */
        (void)signal(SIGTERM, SIG_DFL);
        const int status = prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent ? w->work(w->arg, part) : 1;
        (void)fflush(NULL);
        _exit(status);
    }
    if (pid < 0) {
        cmd_args_fail("%s: cannot start a process: %s; lower --jobs", w->failure, strerror(errno));
    }
    return pid > 0 ? pid : 0;
}

/* Waits for any of the workers in pids, clears its entry and returns its status. */
static int finish_one(const cmd_workers *w, pid_t *pids)
{
    for (unsigned polls = 1;; polls++) {
        int status;
        pid_t pid = waitpid(-1, &status, w->progress != NULL ? WNOHANG : 0);
        if (pid < 0 && errno != EINTR) {
            cmd_args_fail("%s: cannot wait for a process: %s", w->failure, strerror(errno));
            return 1;
        }
        if (pid == 0 && w->progress != NULL && poll(NULL, 0, POLL_MS) == 0 && polls % POLLS_PER_PROGRESS == 0) {
            w->progress(w->arg);
        }
        for (size_t i = 0; i < w->n && pid > 0; i++) {
            if (pids[i] == pid) {
                pids[i] = 0;
                if (WIFSIGNALED(status)) {
                    cmd_args_fail("%s: a worker process received signal %d", w->failure, WTERMSIG(status));
                }
                return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
            }
        }
    }
}

int cmd_workers_run(const cmd_workers *w)
{
    pid_t *pids = mesh_alloc(w->n * sizeof *pids + 1);
    int status = 0;
    /* if SIGCHLD is ignored, which a process can inherit, wait() reports no exit status */
    (void)signal(SIGCHLD, SIG_DFL);
    for (size_t next = 0, running = 0; status == 0 && (next < w->n || running > 0);) {
        if (next < w->n && running < w->at_once) {
            pids[next] = start(w, next);
            status = pids[next++] == 0;
            running++;
        } else {
            status = finish_one(w, pids);
            running--;
        }
    }
    for (size_t i = 0; i < w->n; i++) {
        if (pids[i] != 0) {
            (void)kill(pids[i], SIGKILL);
            (void)waitpid(pids[i], NULL, 0);
        }
    }
    free(pids);
    return status;
}

void *cmd_workers_share(size_t size)
{
    void *memory = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED) {
        abort(); /* like mesh_alloc */
    }
    return memory;
}

void cmd_workers_unshare(void *memory, size_t size)
{
    (void)munmap(memory, size);
}

/* Runs one instance of the encryption library for the tests. Each line of standard input is `OFFSET JSON`: a number of
 * seconds to add to the wall clock, and the input of a step. The step's output is printed as one line.
 *
 * FAULT="KIND N" breaks the Nth commit, by replacing the functions with which SQLite writes:
 *   kill   the process dies when the commit is written, but before it returns
 *   torn   the process dies after the commit's first write
 *   full   after the commit's first write, the next three fail with ENOSPC
 *
 * With FAULT="read N", SQLite's Nth read and the next one fail with EIO. */
#include "sdk/crypto/include/parley_crypto.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { STACK_BYTES = 256 * 1024 }; /* the header promises this stack size */
enum { FAILED_WRITES = 3, FAILED_READS = 2 };

static const char *fault = "";
static long commits_left; /* the current commit is the broken one if this is 1 */
static long writes;       /* within the broken commit */
static long reads_left;   /* including the first one that fails */
static long clock_offset;

static int has_fault(const char *kind)
{
    return commits_left == 1 && strncmp(fault, kind, strlen(kind)) == 0;
}

ssize_t pwrite64(int fd, const void *bytes, size_t size, off64_t offset)
{
    if (commits_left == 1)
        writes++;
    if (has_fault("torn") && writes > 1)
        raise(SIGKILL);
    if (has_fault("full") && writes > 1 && writes <= 1 + FAILED_WRITES) {
        errno = ENOSPC;
        return -1;
    }
    return syscall(SYS_pwrite64, fd, bytes, size, offset);
}

ssize_t pread64(int fd, void *bytes, size_t size, off64_t offset)
{
    if (strncmp(fault, "read", strlen("read")) == 0 && --reads_left <= 0 && reads_left > -FAILED_READS) {
        errno = EIO;
        return -1;
    }
    return syscall(SYS_pread64, fd, bytes, size, offset);
}

/* No test cuts the power, so nothing needs to reach the disk. */
int fsync(int fd)
{
    (void)fd;
    if (has_fault("kill"))
        raise(SIGKILL);
    commits_left--;
    return 0;
}

int fdatasync(int fd)
{
    return fsync(fd);
}

int clock_gettime(clockid_t clock, struct timespec *now)
{
    int status = (int)syscall(SYS_clock_gettime, clock, now);
    if (status == 0 && clock == CLOCK_REALTIME)
        now->tv_sec += clock_offset;
    return status;
}

static void *serve(void *core)
{
    char *line = NULL;
    size_t capacity = 0;
    while (getline(&line, &capacity, stdin) > 0) {
        char *json;
        clock_offset = strtol(line, &json, 10);
        char *output = parley_crypto_step(core, json);
        puts(output);
        fflush(stdout);
        parley_crypto_free(output);
    }
    free(line);
    return NULL;
}

int main(void)
{
    const char *setting = getenv("FAULT");
    if (setting) {
        fault = setting;
        commits_left = reads_left = strtol(setting + strcspn(setting, " "), NULL, 10);
    }
    void *core = parley_crypto_new();
    pthread_attr_t attributes;
    pthread_t thread;
    if (!core || pthread_attr_init(&attributes) || pthread_attr_setstacksize(&attributes, STACK_BYTES) ||
        pthread_create(&thread, &attributes, serve, core) || pthread_join(thread, NULL))
        return 1;
    commits_left = 0;
    parley_crypto_close(core);
    return 0;
}

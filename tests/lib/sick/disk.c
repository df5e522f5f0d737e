/* Delays the calls on matching files. */
#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "control.h"

static bool is_sick(int call)
{
    return sick->disk_ms > 0 && (sick->disk_calls & call) != 0;
}

static bool matches(const char *path)
{
    return fnmatch(sick->paths, path, FNM_EXTMATCH) == 0;
}

static void stall(void)
{
    const int64_t start = sick_now_us();
    int64_t left_us;
    sick->hits++;
    while ((left_us = start + (int64_t)sick->disk_ms * 1000 - sick_now_us()) > 0) {
        usleep(left_us < SICK_POLL_US ? (useconds_t)left_us : SICK_POLL_US);
    }
}

/* Finds the path of `name` in the directory `fd`, or of `fd` itself if the name is empty. */
static const char *resolve(int fd, const char *name, char path[PATH_MAX])
{
    char link[32] = "/proc/self/cwd";
    if (name[0] == '/') {
        return name;
    }
    if (fd != AT_FDCWD) {
        snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    }
    const ssize_t n = readlink(link, path, PATH_MAX - 1);
    const size_t size = n > 0 ? (size_t)n : 0;
    snprintf(path + size, PATH_MAX - size, "%s%s", name[0] != '\0' ? "/" : "", name);
    return path;
}

static void delay(int call, int fd, const char *name)
{
    char path[PATH_MAX];
    if (is_sick(call) && matches(resolve(fd, name, path))) {
        stall();
    }
}

/* ---- system calls ---- */

#define WRAP(call, at, path, type, name, parameters, arguments)                                                        \
    type name parameters                                                                                               \
    {                                                                                                                  \
        static sick_symbol real;                                                                                       \
        delay(call, at, path);                                                                                         \
        return SICK_REAL(name) arguments;                                                                              \
    }

WRAP(SICK_SYNC, fd, "", int, fsync, (int fd), (fd))
WRAP(SICK_SYNC, fd, "", int, fdatasync, (int fd), (fd))
WRAP(SICK_WRITE, fd, "", ssize_t, write, (int fd, const void *p, size_t n), (fd, p, n))
WRAP(SICK_WRITE, fd, "", ssize_t, pwrite, (int fd, const void *p, size_t n, off_t at), (fd, p, n, at))
WRAP(SICK_WRITE, fd, "", int, fallocate, (int fd, int mode, off_t at, off_t n), (fd, mode, at, n))
WRAP(SICK_WRITE, AT_FDCWD, to, int, rename, (const char *from, const char *to), (from, to))
WRAP(SICK_WRITE, AT_FDCWD, s, int, unlink, (const char *s), (s))
WRAP(SICK_WRITE, fd, s, int, unlinkat, (int fd, const char *s, int flags), (fd, s, flags))
WRAP(SICK_READ, fd, "", ssize_t, read, (int fd, void *p, size_t n), (fd, p, n))
WRAP(SICK_READ, fd, "", ssize_t, pread, (int fd, void *p, size_t n, off_t at), (fd, p, n, at))
WRAP(SICK_READ, fd, "", ssize_t, sendfile, (int to, int fd, off_t *at, size_t n), (to, fd, at, n))
WRAP(SICK_LOOKUP, AT_FDCWD, s, int, access, (const char *s, int mode), (s, mode))
WRAP(SICK_LOOKUP, fd, s, int, faccessat, (int fd, const char *s, int mode, int flags), (fd, s, mode, flags))
WRAP(SICK_LOOKUP, AT_FDCWD, s, int, stat, (const char *s, struct stat *st), (s, st))
WRAP(SICK_LOOKUP, fd, s, int, fstatat, (int fd, const char *s, struct stat *st, int flags), (fd, s, st, flags))
WRAP(SICK_LOOKUP, AT_FDCWD, s, int, statvfs, (const char *s, struct statvfs *fs), (s, fs))
WRAP(SICK_LOOKUP, fd, "", int, fstatvfs, (int fd, struct statvfs *fs), (fd, fs))
WRAP(SICK_LOOKUP, AT_FDCWD, s, DIR *, opendir, (const char *s), (s))
WRAP(SICK_LOOKUP, AT_FDCWD, s, FILE *, fopen, (const char *s, const char *mode), (s, mode))

static int open_late(int dir, const char *name, int flags, va_list more)
{
    static sick_symbol real;
    const bool creates = (flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE;
    delay(SICK_LOOKUP, dir, name);
    return SICK_REAL(openat)(dir, name, flags, creates ? va_arg(more, mode_t) : 0);
}

int openat(int dir, const char *name, int flags, ...)
{
    va_list more;
    va_start(more, flags);
    int fd = open_late(dir, name, flags, more);
    va_end(more);
    return fd;
}

int open(const char *name, int flags, ...)
{
    va_list more;
    va_start(more, flags);
    int fd = open_late(AT_FDCWD, name, flags, more);
    va_end(more);
    return fd;
}

/* A library for LD_PRELOAD. If a file FILE.bad exists, a pread that includes the middle byte of FILE fails with EIO. */
#include <dlfcn.h>
#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const char suffix[] = ".bad";
static ssize_t (*real)(int, void *, size_t, off_t);

__attribute__((constructor)) static void install(void)
{
    *(void **)&real = dlsym(RTLD_NEXT, "pread");
}

static bool is_marked(int fd)
{
    char link[32], path[PATH_MAX + sizeof suffix];
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    const ssize_t size = readlink(link, path, PATH_MAX);
    if (size <= 0) {
        return false;
    }
    memcpy(path + size, suffix, sizeof suffix);
    return access(path, F_OK) == 0;
}

ssize_t pread(int fd, void *bytes, size_t size, off_t offset)
{
    struct stat file;
    if (fstat(fd, &file) == 0 && offset <= file.st_size / 2 && file.st_size / 2 < offset + (off_t)size &&
        is_marked(fd)) {
        errno = EIO;
        return -1;
    }
    return real(fd, bytes, size, offset);
}

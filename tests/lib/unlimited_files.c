/* A library for LD_PRELOAD. It reports the limit on open files that containerd's LimitNOFILE=infinity gives a process,
 * and lets the process change that number. The real limit stays as it is. */
#include <dlfcn.h>
#include <sys/resource.h>
#include <unistd.h>

static struct rlimit files = { 1073741816, 1073741816 };

int getrlimit(__rlimit_resource_t resource, struct rlimit *limit)
{
    if (resource != RLIMIT_NOFILE) {
        return prlimit(0, resource, NULL, limit);
    }
    *limit = files;
    return 0;
}

int setrlimit(__rlimit_resource_t resource, const struct rlimit *limit)
{
    if (resource != RLIMIT_NOFILE) {
        return prlimit(0, resource, limit, NULL);
    }
    files = *limit;
    return 0;
}

long sysconf(int name)
{
    long (*real)(int);
    *(void **)&real = dlsym(RTLD_NEXT, "sysconf");
    return name == _SC_OPEN_MAX ? (long)files.rlim_cur : real(name);
}

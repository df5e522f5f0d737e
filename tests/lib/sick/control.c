/* Maps the control file, and runs the library's thread. */
#include "control.h"

#include <assert.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

static sick_control healthy;
sick_control *sick = &healthy;

void *sick_real(sick_symbol *cache, const char *name)
{
    if (*cache == NULL) {
        *cache = dlsym(RTLD_NEXT, name);
    }
    return *cache;
}

int64_t sick_now_us(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

void sick_start_thread(void *(*run)(void *))
{
    pthread_t thread;
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int rc = pthread_create(&thread, NULL, run, NULL);
    assert(rc == 0);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    pthread_setname_np(thread, "sick");
}

static void *poll_control(void *arg)
{
    for (;;) {
        sick_cpu_poll();
        usleep(SICK_POLL_US);
    }
    return arg;
}

__attribute__((constructor)) static void attach(void)
{
    const char *path = getenv("SICK_CONTROL");
    assert(path != NULL);
    int fd = open(path, O_RDWR);
    sick = mmap(NULL, sizeof *sick, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    assert(sick != MAP_FAILED);
    close(fd);
    sick_start_thread(poll_control);
}

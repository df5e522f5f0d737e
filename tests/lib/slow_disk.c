/* A library for LD_PRELOAD that controls which pages of LevelDB's tables are in memory.
 *
 * SIGUSR2 drops all open tables from the kernel's page cache.
 *
 * SLOW_DISK_READ_US puts the tables on a simulated disk, behind a page cache of SLOW_DISK_CACHE_PAGES. A pread of other
 * pages sleeps once for that time. Reads overlap, up to SLOW_DISK_IOPS per second, and getrusage reports them like real
 * ones. The model is optimistic in three ways: the page after a thread's latest read is free, the end of a table with
 * its index and filter is always cached, and writes take no extra time. */
#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define PAGE 4096
#define SECTOR 512
#define INDEX_SHARE 16 /* the last 1/N of a table is always cached */
#define HASH_FACTOR UINT64_C(0x9e3779b97f4a7c15)
#define SECOND_US 1000000

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static _Atomic uint64_t *read_cache; /* the IDs of the pages that pread has cached, by their hash */
static size_t cache_pages;
static int64_t read_us, spacing_us, disk_free_at;

static _Thread_local long thread_reads;
static _Thread_local uint64_t latest_id;

static bool is_table_file(int fd)
{
    char link[32], path[PATH_MAX];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    const ssize_t n = readlink(link, path, sizeof path);
    return n > 4 && memcmp(path + n - 4, ".ldb", 4) == 0;
}

/* ---- the simulated disk ---- */

static void wait_for_disk(void)
{
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    const int64_t now = time.tv_sec * SECOND_US + time.tv_nsec / 1000;
    pthread_mutex_lock(&lock);
    const int64_t starts = disk_free_at > now ? disk_free_at : now;
    disk_free_at = starts + spacing_us;
    pthread_mutex_unlock(&lock);
    time = (struct timespec){ (starts + read_us) / SECOND_US, (starts + read_us) % SECOND_US * 1000 };
    clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, NULL);
    thread_reads++;
}

static void read_pages(const struct stat *file, off_t from, off_t to)
{
    const off_t first_resident = (file->st_size - file->st_size / INDEX_SHARE) / PAGE;
    bool has_waited = false;
    for (off_t page = from / PAGE; page * PAGE < to && page < first_resident; page++) {
        const uint64_t id = (uint64_t)file->st_ino << 24 | (uint64_t)page;
        _Atomic uint64_t *place = &read_cache[(id * HASH_FACTOR >> 32) % cache_pages];
        if (*place != id) {
            if (!has_waited && id != latest_id + 1) {
                wait_for_disk();
                has_waited = true;
            }
            *place = latest_id = id;
        }
    }
}

/* ---- the C library's functions ---- */

ssize_t pread(int fd, void *bytes, size_t size, off_t offset)
{
    __typeof__(pread) *next = (__typeof__(pread) *)dlsym(RTLD_NEXT, "pread");
    struct stat file;
    if (read_us > 0 && is_table_file(fd) && fstat(fd, &file) == 0) {
        read_pages(&file, offset, offset + (off_t)size);
    }
    return next(fd, bytes, size, offset);
}

int getrusage(__rusage_who_t who, struct rusage *usage)
{
    __typeof__(getrusage) *next = (__typeof__(getrusage) *)dlsym(RTLD_NEXT, "getrusage");
    const int result = next(who, usage);
    if (result == 0 && who == RUSAGE_THREAD) {
        usage->ru_majflt += thread_reads;
        usage->ru_inblock += thread_reads * (PAGE / SECTOR);
    }
    return result;
}

/* ---- startup ---- */

static void drop_open_tables(void)
{
    DIR *dir = opendir("/proc/self/fd");
    if (dir == NULL) {
        abort();
    }
    for (const struct dirent *e; (e = readdir(dir)) != NULL;) {
        const int fd = (int)strtol(e->d_name, NULL, 10);
        if (is_table_file(fd)) {
            fdatasync(fd);
            posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
        }
    }
    closedir(dir);
}

static void *drop_on_signal(void *signals)
{
    for (int number; sigwait(signals, &number) == 0;) {
        drop_open_tables();
    }
    return NULL;
}

static int64_t setting(const char *name)
{
    const char *value = getenv(name);
    return value != NULL ? strtoll(value, NULL, 10) : 0;
}

__attribute__((constructor)) static void start(void)
{
    static sigset_t drop;
    sigset_t all, mask;
    pthread_t thread;
    const int64_t iops = setting("SLOW_DISK_IOPS");
    read_us = setting("SLOW_DISK_READ_US");
    spacing_us = iops > 0 ? SECOND_US / iops : 0;
    cache_pages = (size_t)setting("SLOW_DISK_CACHE_PAGES");
    read_cache = calloc(cache_pages + 1, sizeof *read_cache);
    /* The new thread must receive none of the program's signals, and the program must not receive SIGUSR2. */
    sigfillset(&all);
    sigemptyset(&drop);
    sigaddset(&drop, SIGUSR2);
    pthread_sigmask(SIG_BLOCK, &all, &mask);
    pthread_create(&thread, NULL, drop_on_signal, &drop);
    sigaddset(&mask, SIGUSR2);
    pthread_sigmask(SIG_SETMASK, &mask, NULL);
}

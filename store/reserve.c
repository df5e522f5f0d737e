/* Creates, resizes and deletes the file that reserves disk space for a store. */
#include "store/reserve.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "mesh/base/num.h"
#include "mesh/os/file.h"
#include "store/kv/files/kv_files.h"

#define MIB (UINT64_C(1) << 20)
#define SPARE_BLOCKS 4 /* disk blocks left free for the file system's own metadata about the reserve file */
#define STAT_BLOCK 512 /* unit of st_blocks */

static const char *file_of(const char *path, char file[MESH_FILE_PATH])
{
    int n = snprintf(file, MESH_FILE_PATH, "%s/RESERVE", path);
    return n > 0 && n < MESH_FILE_PATH ? file : "";
}

uint64_t store_reserve_load(const char *path)
{
    char file[MESH_FILE_PATH];
    struct stat st;
    if (stat(file_of(path, file), &st) != 0) {
        return 0;
    }
    uint64_t size = (uint64_t)st.st_size;
    return (uint64_t)st.st_blocks * STAT_BLOCK < size ? store_reserve_resize(path, size, 0) : size;
}

/* Returns the size that the reserve should have: the size of the database files plus STORE_RESERVE_BASE, but at most
 * `max`. The sum is rounded down to whole MiB, so that it rarely changes. The directory scan stops once the sum reaches
 * `max`, which keeps it fast in a large store. */
static uint64_t needed_bytes(const char *path, uint64_t max)
{
    uint64_t sum = STORE_RESERVE_BASE;
    DIR *dir = opendir(path);
    for (const struct dirent *e; dir != NULL && sum < max && (e = readdir(dir)) != NULL;) {
        struct stat st;
        if (store_kv_files_is_data(e->d_name) && fstatat(dirfd(dir), e->d_name, &st, 0) == 0) {
            sum += (uint64_t)st.st_size;
        }
    }
    if (dir != NULL) {
        closedir(dir);
    }
    return mesh_min(sum / MIB * MIB, max);
}

void store_reserve_adjust(const char *path, uint64_t free_bytes, uint64_t free_min)
{
    /* Read the reserve file's size on every call, because an operator may delete the file. store_reserve_load also
     * returns the size, but it deletes a sparse file. Do not use it here: on a file system that compresses data, the
     * reserve file always looks sparse. */
    char file[MESH_FILE_PATH];
    struct stat st;
    uint64_t held = stat(file_of(path, file), &st) == 0 ? (uint64_t)st.st_size : 0;
    uint64_t needed = needed_bytes(path, free_min);
    if (needed <= held || free_bytes >= free_min + (needed - held)) {
        (void)store_reserve_resize(path, held, mesh_min(needed, held + STORE_RESERVE_STEP));
    }
}

uint64_t store_reserve_resize(const char *path, uint64_t held, uint64_t size)
{
    char file[MESH_FILE_PATH];
    struct rlimit limit;
    if (size == held) {
        return held;
    }
    if (size == 0) {
        (void)unlink(file_of(path, file)); /* if this fails, the next store_reserve_load finds the file again */
        return 0;
    }
    if (getrlimit(RLIMIT_FSIZE, &limit) == 0 && size > limit.rlim_cur) {
        return held; /* exceeding the file size limit would end the process with SIGXFSZ */
    }
    int fd = open(file_of(path, file), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) {
        return held;
    }
    if (size > held && posix_fallocate(fd, (off_t)held, (off_t)(size - held)) != 0) {
        size = held; /* the ftruncate below frees a partial allocation */
    }
    size = ftruncate(fd, (off_t)size) == 0 ? size : held;
    close(fd);
    return size;
}

void store_reserve_reclaim(const char *path, uint64_t free_min)
{
    struct statvfs fs;
    if (store_reserve_load(path) == 0 && statvfs(path, &fs) == 0 && fs.f_bavail > SPARE_BLOCKS) {
        uint64_t available = (uint64_t)(fs.f_bavail - SPARE_BLOCKS) * fs.f_frsize;
        (void)store_reserve_resize(path, 0, mesh_min(needed_bytes(path, free_min), available));
    }
}

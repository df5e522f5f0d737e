/* Replaces pread, to request read-ahead, count slow reads and report unreadable tables. */
#include "store/kv/files/kv_read.h"

#include <errno.h>
#include <unistd.h>

#include "mesh/base/clock.h"
#include "store/kv/files/kv_fault.h"
#include "store/kv/files/kv_read_ahead.h"

#define SLOW_US 10 /* longer than copying a block from the page cache, and shorter than a disk read */

#define SET_MAP_LIMIT "_ZN7leveldb18EnvPosixTestHelper20SetReadOnlyMMapLimitEi"
#define SET_FILE_LIMIT "_ZN7leveldb18EnvPosixTestHelper18SetReadOnlyFDLimitEi"

__attribute__((used)) ssize_t store_kv_read_at(int fd, void *bytes, size_t size, off_t offset) __asm__("__wrap_pread");
ssize_t real_pread(int fd, void *bytes, size_t size, off_t offset) __asm__("__real_pread");
void set_map_limit(int tables) __asm__(SET_MAP_LIMIT);
void set_file_limit(int tables) __asm__(SET_FILE_LIMIT);

static _Thread_local uint64_t slow_reads;

/* LevelDB reads its limits once, when the process first uses it. */
__attribute__((constructor(101))) static void turn_off_mapping(void)
{
    set_map_limit(0);
}

void store_kv_read_share_files(uint64_t files)
{
    set_file_limit((int)(files / STORE_KV_READ_FILES_SHARE));
}

ssize_t store_kv_read_at(int fd, void *bytes, size_t size, off_t offset)
{
    const uint64_t began = mesh_clock_us();
    store_kv_read_ahead_block(fd, (uint64_t)offset, size);
    const ssize_t n = TEMP_FAILURE_RETRY(real_pread(fd, bytes, size, offset));
    if (n != (ssize_t)size) {
        const int error = errno;
        store_kv_fault_incomplete_read(fd, (uint64_t)offset + size);
        errno = error;
        return n;
    }
    if (mesh_clock_us() - began >= SLOW_US) {
        slow_reads++;
    }
    store_kv_fault_complete_read(fd, bytes, size);
    return n;
}

uint64_t store_kv_read_slow_count(void)
{
    return slow_reads;
}

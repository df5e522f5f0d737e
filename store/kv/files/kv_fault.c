/* Handles an unreadable SSTable after a failed pread. Records the file's name in a marker file, logs the name and
 * exits. The next open rejects the database if the file is still unreadable. */
#include "store/kv/files/kv_fault.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#include "mesh/os/file.h"
#include "store/kv/files/kv_crc.h"
#include "store/kv/kv.h"

#define NAME_SIZE 4096
#define MARK "UNREADABLE"
#define TABLE_MAGIC "\x57\xfb\x80\x8b\x24\x75\x47\xdb" /* the last bytes of every SSTable */
#define BLOCK_CRC_SIZE 4
#define BLOCK_CRC_DELTA 0xa282ead8u /* LevelDB stores a checksum rotated, and with this added */

static _Thread_local bool is_tolerant;
static _Thread_local char damaged[STORE_KV_DAMAGE_SIZE]; /* the first such table since the tolerance began */

/* ---- the marker file ---- */

void store_kv_fault_mark(const char *file)
{
    char mark[NAME_SIZE + sizeof MARK];
    const char *slash = strrchr(file, '/');
    size_t dir = slash != NULL ? (size_t)(slash - file) + 1 : 0;
    if (dir >= NAME_SIZE) {
        return;
    }
    memcpy(mark, file, dir);
    memcpy(mark + dir, MARK, sizeof MARK);
    int fd = open(mark, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd >= 0) {
        ssize_t n = write(fd, file + dir, strlen(file + dir));
        (void)n; /* best effort: without the marker, the next read of the file reports the error again */
        (void)fsync(fd);
        (void)close(fd);
    }
}

/* Sets `file` to the full path of the file that store_kv_fault_mark recorded as unreadable in the directory `path`.
 * Returns false if no file is recorded. */
static bool read_mark(const char *path, char file[NAME_SIZE])
{
    mesh_buf name = { 0 };
    int n = snprintf(file, NAME_SIZE, "%s/" MARK, path);
    bool marked = n > 0 && n < NAME_SIZE && mesh_file_read(file, 255, &name) == MESH_OK && name.size > 0;
    if (marked) {
        n = snprintf(file, NAME_SIZE, "%s/%.*s", path, (int)name.size, (const char *)name.data);
    }
    mesh_buf_fini(&name);
    return marked && n > 0 && n < NAME_SIZE;
}

bool store_kv_unreadable(const char *path, char *why, size_t why_size)
{
    char file[NAME_SIZE];
    bool marked = read_mark(path, file);
    if (marked) {
        snprintf(why, why_size, "%s cannot be read", file);
    }
    return marked;
}

mesh_err store_kv_fault_check(const char *path, char *why, size_t why_size)
{
    char file[NAME_SIZE];
    mesh_buf bytes = { 0 };
    if (!read_mark(path, file)) {
        return MESH_OK;
    }
    bool bad = mesh_file_read(file, SIZE_MAX, &bytes) != MESH_OK && errno == EIO;
    mesh_buf_fini(&bytes);
    if (bad) {
        snprintf(why, why_size, "%s cannot be read: %s", file, strerror(EIO));
        return MESH_CORRUPT;
    }
    snprintf(file, sizeof file, "%s/" MARK, path);
    (void)unlink(file); /* if this fails, the next open retries */
    return MESH_OK;
}

/* ---- failed reads ---- */

/* Takes a name of `size` bytes as /proc shows it, and terminates it after the path. */
static bool is_table(char *file, size_t size)
{
    static const char deleted[] = " (deleted)";
    const size_t n = sizeof deleted - 1;
    if (size > n && memcmp(file + size - n, deleted, n) == 0) {
        size -= n;
    }
    file[size] = '\0';
    const char *end = size > 4 ? file + size - 4 : "";
    return strcmp(end, ".ldb") == 0 || strcmp(end, ".sst") == 0;
}

static _Noreturn void report_and_exit(const char *file)
{
    store_kv_fault_mark(file);
    dprintf(STDERR_FILENO,
            "level=error event=table_unreadable file=\"%s\" "
            "next=\"the next start quarantines or rejects the data; check the disk\"\n",
            file);
    _exit(1);
}

/* Returns true if the read failed only because its offset or size came from corrupt data, which LevelDB reports. It
 * uses preadv, because a failure of pread would call this module again. */
static bool is_beyond_whole_table(int fd, uint64_t end)
{
    char last[sizeof TABLE_MAGIC - 1];
    const struct iovec into = { last, sizeof last };
    const off_t size = lseek(fd, 0, SEEK_END);
    return end > (uint64_t)size && preadv(fd, &into, 1, size - (off_t)sizeof last) == (ssize_t)sizeof last &&
           memcmp(last, TABLE_MAGIC, sizeof last) == 0;
}

/* Returns true if fd is an SSTable, and copies its path. */
static bool find_name(int fd, char *file, size_t size)
{
    char link[32];
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    const ssize_t n = readlink(link, file, size - 1);
    return n > 0 && is_table(file, (size_t)n);
}

static void note_damaged(int fd)
{
    if (damaged[0] == '\0' && !find_name(fd, damaged, sizeof damaged)) {
        damaged[0] = '\0';
    }
}

void store_kv_fault_tolerate(bool is_on)
{
    is_tolerant = is_on;
    damaged[0] = '\0';
}

bool store_kv_fault_damaged_file(char *file, size_t size)
{
    snprintf(file, size, "%s", damaged);
    return damaged[0] != '\0';
}

void store_kv_fault_complete_read(int fd, const uint8_t *bytes, size_t size)
{
    const size_t magic = sizeof TABLE_MAGIC - 1;
    if (!is_tolerant || size < magic || memcmp(bytes + size - magic, TABLE_MAGIC, magic) == 0) {
        return; /* a footer has no checksum */
    }
    const uint32_t crc = store_kv_crc_of(0, bytes, size - BLOCK_CRC_SIZE);
    if ((crc >> 15 | crc << 17) + BLOCK_CRC_DELTA != mesh_get_u32le(bytes + size - BLOCK_CRC_SIZE)) {
        note_damaged(fd);
    }
}

void store_kv_fault_incomplete_read(int fd, uint64_t end)
{
    char file[NAME_SIZE];
    if (is_tolerant) {
        note_damaged(fd);
    } else if (find_name(fd, file, sizeof file) && !is_beyond_whole_table(fd, end)) {
        report_and_exit(file);
    }
}

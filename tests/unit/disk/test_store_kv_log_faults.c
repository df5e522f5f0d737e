/* Tests the Raft log on a failing disk: failed syncs, a full disk, unreadable files and an interrupted migration. The
 * functions below override those of the C library, for LevelDB as well. */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdatomic.h>
#include <sys/syscall.h>

#include "mesh/base/num.h"
#include "mesh/os/file.h"
#include "store/core/lost_tail.h"
#include "tests/fixtures/disk/kv_log_steps.h"
#include "tests/fixtures/shell.h"

#define FILE_1 "0000000000000001.raft"

/* ---- the disk ---- */

/* Models the page cache: writes are readable at once and reach the disk with a sync. As on Linux, a failed sync marks
 * the pages clean, so the next sync succeeds without writing them. */
static struct {
    atomic_int syncs_that_fail; /* number of upcoming syncs of log files that fail */
    atomic_long room;           /* free bytes for the log files; negative for no limit */
    atomic_bool unreadable;     /* reads of the log files fail */
    /* Number of log writes and file syncs that succeed before all later ones fail. Negative for no limit. */
    atomic_long steps;
    mesh_buf in_memory; /* everything written to FILE_1 */
    size_t from, to;    /* byte range of FILE_1 written since the last sync */
    mesh_buf on_disk;   /* contents of FILE_1 after a power failure */
} disk = { .room = -1, .steps = -1 };

static bool is_log(int fd)
{
    char link[64], name[256];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t n = readlink(link, name, sizeof name - 1);
    return n > 5 && memcmp(name + n - 5, ".raft", 5) == 0;
}

static bool is_dead(void)
{
    long steps = atomic_load(&disk.steps);
    if (steps > 0) {
        atomic_store(&disk.steps, steps - 1);
    }
    return steps == 0;
}

/* Writes into the in-memory copy of a file. */
static void put_at(mesh_buf *file, size_t at, const void *bytes, size_t n)
{
    if (file->size < at + n) {
        size_t more = at + n - file->size;
        memset(mesh_buf_grow(file, more), 0, more);
    }
    memcpy(file->data + at, bytes, n);
}

static int fails(int why)
{
    errno = why;
    return -1;
}

ssize_t pwrite(int fd, const void *bytes, size_t n, off_t at)
{
    if (is_dead()) {
        return fails(EIO);
    }
    long room = atomic_load(&disk.room);
    if (room == 0) {
        return fails(ENOSPC);
    }
    if (room > 0) {
        n = mesh_min(n, (size_t)room);
        atomic_store(&disk.room, room - (long)n);
    }
    put_at(&disk.in_memory, (size_t)at, bytes, n);
    disk.from = disk.to == 0 ? (size_t)at : mesh_min(disk.from, (size_t)at);
    disk.to = mesh_max(disk.to, (size_t)at + n);
    return syscall(SYS_pwrite64, fd, bytes, n, at);
}

int fdatasync(int fd)
{
    if (is_dead()) {
        return fails(EIO);
    }
    if (!is_log(fd)) {
        return (int)syscall(SYS_fdatasync, fd);
    }
    int left = atomic_load(&disk.syncs_that_fail);
    if (left == 0 && disk.to > 0) {
        put_at(&disk.on_disk, disk.from, disk.in_memory.data + disk.from, disk.to - disk.from);
    }
    disk.from = disk.to = 0;
    atomic_store(&disk.syncs_that_fail, left > 0 ? left - 1 : 0);
    return left == 0 ? 0 : fails(EIO);
}

ssize_t read(int fd, void *bytes, size_t n)
{
    return atomic_load(&disk.unreadable) && is_log(fd) ? fails(EIO) : syscall(SYS_read, fd, bytes, n);
}

ssize_t pread(int fd, void *bytes, size_t n, off_t at)
{
    return atomic_load(&disk.unreadable) && is_log(fd) ? fails(EIO) : syscall(SYS_pread64, fd, bytes, n, at);
}

/* ---- tests ---- */

static void expect_end(store_kv *kv, mesh_err err)
{
    while (store_kv_error(kv) == MESH_OK) {
        sched_yield();
    }
    assert_int_equal(store_kv_error(kv), err);
}

TEST(data_of_a_failed_sync_is_never_treated_as_durable)
{
    const char *path = kv_steps_dir_named("sync");
    char file[256];
    snprintf(file, sizeof file, "%s/" FILE_1, path);
    store_kv *kv = kv_log_steps_new(path);
    assert_int_equal(store_kv_wait(kv, kv_log_steps_append(kv, 1, 1, "good")), MESH_OK);
    atomic_store(&disk.syncs_that_fail, 1);
    uint64_t ticket = kv_log_steps_append(kv, 2, 2, "not on disk");
    expect_end(kv, MESH_IO);
    (void)kv_log_steps_append(kv, 3, 3, "later"); /* the disk would now sync, but the handle must stay failed */
    assert_int_equal(store_kv_wait(kv, ticket + 1), MESH_IO);
    assert_true(store_kv_logged(kv) < ticket);
    store_kv_close(&kv);
    kv = kv_steps_open_ok(path);
    kv_log_steps_expect_range(kv, 1, 2); /* the page cache still has entry 2 */
    assert_int_equal(store_kv_wait(kv, kv_log_steps_append(kv, 3, 3, "acked")), MESH_OK);
    store_kv_close(&kv);
    /* simulate a power failure */
    assert_int_equal(mesh_file_write(file, 0600, mesh_buf_slice(&disk.on_disk)), MESH_OK);
    kv = kv_steps_open_ok(path);
    kv_log_steps_expect(kv, 2, "not on disk");
    kv_log_steps_expect(kv, 3, "acked");
    store_kv_close(&kv);
}

TEST(entry_cut_short_by_a_full_disk_is_discarded)
{
    const char *path = kv_steps_dir_named("full");
    store_kv *kv = kv_log_steps_new(path);
    assert_int_equal(store_kv_wait(kv, kv_log_steps_append(kv, 1, 1, "good")), MESH_OK);
    for (long room = 0; room < 60; room += 7) {
        atomic_store(&disk.room, room);
        uint64_t ticket = kv_log_steps_append(kv, 2, 2, "an entry that does not fit on the disk");
        expect_end(kv, MESH_NO_SPACE);
        assert_true(store_kv_logged(kv) < ticket);
        store_kv_close(&kv);
        atomic_store(&disk.room, -1);
        kv = kv_steps_open_ok(path);
        kv_log_steps_expect_range(kv, 1, 1);
        /* The failed write must not be mistaken for an acknowledged entry that the disk lost. A shard with one voter
         * reacts to such a loss by making all its devices discard their state and reload. */
        assert_false(store_lost_tail_noted(kv));
    }
    assert_int_equal(store_kv_wait(kv, kv_log_steps_append(kv, 2, 2, "fits")), MESH_OK);
    store_kv_close(&kv);
    kv = kv_steps_open_ok(path);
    kv_log_steps_expect(kv, 2, "fits");
    store_kv_close(&kv);
}

static void expect_open_error(const char *path, const char *words)
{
    store_kv *kv = NULL;
    char why[512] = "";
    assert_int_equal(store_kv_open(path, &kv_steps_options, &kv, why, sizeof why), MESH_CORRUPT);
    if (strstr(why, words) == NULL) {
        fail_msg("'%s' does not contain '%s'", why, words);
    }
}

/* An unreadable log file must be reported as corruption, like a flipped bit. A store that detects corruption
 * quarantines its data, or refuses to start if it is the only replica. */
TEST(unreadable_log_file_is_reported_as_corruption)
{
    const char *path = kv_steps_dir_named("unreadable");
    char why[512] = "";
    mesh_buf out = { 0 };
    store_kv *kv = kv_log_steps_new(path);
    assert_int_equal(store_kv_wait(kv, kv_log_steps_append(kv, 1, 3, "entry")), MESH_OK);
    atomic_store(&disk.unreadable, true);
    assert_int_equal(store_kv_get(kv, (mesh_slice){ (const uint8_t *)"\0L\0\0\0\0\0\0\0\2", 10 }, &out), MESH_CORRUPT);
    assert_int_equal(store_kv_error(kv), MESH_CORRUPT);
    assert_true(store_kv_unreadable(path, why, sizeof why));
    assert_non_null(strstr(why, FILE_1 " cannot be read"));
    store_kv_close(&kv);
    expect_open_error(path, FILE_1 " cannot be read: Input/output error");
    expect_open_error(path, FILE_1 " cannot be read: Input/output error");
    atomic_store(&disk.unreadable, false);
    kv = kv_steps_open_ok(path);
    kv_log_steps_expect_range(kv, 1, 3);
    store_kv_close(&kv);
    mesh_buf_fini(&out);
}

/* Simulates kill -9 at each step of the migration: the chosen write or sync fails, and so do all later ones. */
TEST(migration_survives_interruption_at_any_step)
{
    const char *path = kv_steps_dir_named("before");
    long steps = 0;
    mesh_err err = MESH_IO;
    for (; err != MESH_OK; steps++) {
        char why[256] = "";
        uint64_t last;
        shell("rm -rf %s && cp -r " KV_LOG_STEPS_FORMAT_2 " %s", path, path);
        store_kv *kv = kv_steps_open_ok(path);
        assert_false(store_kv_log_begun(kv));
        atomic_store(&disk.steps, steps);
        err = kv_log_steps_start(kv, &last, why, sizeof why);
        store_kv_close(&kv);
        atomic_store(&disk.steps, -1);
        kv = kv_steps_open_ok(path);
        assert_in_range(kv_log_steps_start_ok(kv), 41, 45);
        assert_true(store_kv_log_begun(kv));
        store_kv_close(&kv);
    }
    /* A migration has at least four steps: the log frame, its sync, the rows and the new term. */
    assert_in_range(steps, 4, 100);
}

static int free_disk(void **state)
{
    mesh_buf_fini(&disk.in_memory);
    mesh_buf_fini(&disk.on_disk);
    return kv_steps_remove_root(state);
}

int main(void)
{
    return test_run(kv_steps_make_root, free_disk);
}

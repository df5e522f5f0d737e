/* Tests the Raft log files on a real disk: appending, truncation, recovery from an incomplete last write (a torn tail),
 * detection of corruption, and migration from the previous storage format (2). See test_store_kv_log_faults.c for I/O
 * errors. */
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>

#include "tests/fixtures/disk/kv_log_steps.h"
#include "tests/fixtures/shell.h"

#define FILE_1 "0000000000000001.raft"
#define FILE_2 "0000000000000002.raft"

TEST(appended_entries_survive_reopening)
{
    const char *path = kv_steps_dir_named("entries");
    store_kv *kv = kv_log_steps_new(path);
    (void)kv_log_steps_append(kv, 1, 5, "old");
    uint64_t ticket = kv_log_steps_append(kv, 4, 6, "new"); /* replaces 4 and 5 */
    /* Reads return the same entries while the write is queued and after it has reached the disk. */
    kv_log_steps_expect_range(kv, 1, 6);
    while (store_kv_logged(kv) < ticket) {
        assert_int_equal(store_kv_error(kv), MESH_OK);
    }
    (void)kv_log_steps_cut(kv, 6, 6, NULL);
    kv_log_steps_expect_range(kv, 1, 5);
    store_kv_close(&kv);
    kv = kv_steps_open_ok(path);
    assert_true(store_kv_log_begun(kv));
    kv_log_steps_expect_range(kv, 1, 5);
    kv_log_steps_expect(kv, 3, "old");
    kv_log_steps_expect(kv, 4, "new");
    kv_log_steps_expect(kv, 6, NULL);
    kv_steps_expect(kv, "with", "it");
    assert_int_equal(store_kv_wait(kv, kv_log_steps_cut(kv, 1, 5, "all gone")), MESH_OK);
    kv_log_steps_expect(kv, 5, NULL);
    /* Skip ahead to index 100, as the log does after a snapshot is installed. */
    assert_int_equal(store_kv_wait(kv, kv_log_steps_append(kv, 100, 101, "far")), MESH_OK);
    store_kv_close(&kv);
    kv = kv_steps_open_ok(path);
    kv_log_steps_expect_range(kv, 100, 101);
    store_kv_close(&kv);
}

/* New batches arrive while the writer is busy, and the buffers of old batches are reused. */
TEST(rapid_appends_are_all_stored)
{
    enum { N = 200000 };
    const char *path = kv_steps_dir_named("fast");
    char value[32];
    store_kv *kv = kv_log_steps_new(path);
    for (uint64_t i = 1; i <= N; i++) {
        snprintf(value, sizeof value, "entry %" PRIu64, i);
        (void)kv_log_steps_append(kv, i, i, value);
        (void)store_kv_logged(kv);
    }
    store_kv_close(&kv);
    kv = kv_steps_open_ok(path);
    for (uint64_t i = 1; i <= N; i++) {
        snprintf(value, sizeof value, "entry %" PRIu64, i);
        kv_log_steps_expect(kv, i, value);
    }
    store_kv_close(&kv);
}

TEST(trimming_deletes_the_oldest_files)
{
    enum { SIZE = 1 << 20, N = 40 };
    const char *path = kv_steps_dir_named("front");
    char *value = calloc(1, SIZE + 1), file[256];
    mesh_buf got = { 0 };
    memset(value, 'v', SIZE);
    store_kv *kv = kv_log_steps_new(path);
    for (uint64_t i = 1; i <= N; i++) {
        assert_int_equal(store_kv_wait(kv, kv_log_steps_append(kv, i, i, value)), MESH_OK);
    }
    snprintf(file, sizeof file, "%s/" FILE_1, path);
    assert_int_equal(access(file, F_OK), 0);
    store_kv_view *view = store_kv_view_new(kv); /* as if a snapshot were being sent */
    assert_int_equal(store_kv_wait(kv, kv_log_steps_cut(kv, 1, 30, "snapshot")), MESH_OK);
    assert_int_equal(access(file, F_OK), -1);
    kv_log_steps_expect_range(kv, 31, N);
    assert_int_equal(store_kv_view_get(view, text("with"), &got), MESH_OK);
    assert_int_equal(store_kv_view_get(view, text("snapshot"), &got), MESH_NOT_FOUND);
    store_kv_view_destroy(&view);
    mesh_buf_fini(&got);
    store_kv_close(&kv);
    kv = kv_steps_open_ok(path);
    kv_log_steps_expect(kv, 31, value);
    kv_log_steps_expect(kv, N, value);
    kv_log_steps_expect(kv, 1, NULL);
    store_kv_close(&kv);
    free(value);
}

/* ---- corruption ---- */

static off_t size_of(const char *file)
{
    struct stat st;
    assert_int_equal(stat(file, &st), 0);
    return st.st_size;
}

static void flip(const char *file, off_t at)
{
    uint8_t byte;
    int fd = open(file, O_RDWR | O_CLOEXEC);
    assert_int_equal(pread(fd, &byte, 1, at), 1);
    byte ^= 0x10;
    assert_int_equal(pwrite(fd, &byte, 1, at), 1);
    close(fd);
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

TEST(torn_tail_is_truncated_and_corruption_is_rejected)
{
    const char *path = kv_steps_dir_named("damage");
    char whole[160], file[256];
    off_t ends[4] = { 0 }; /* end offsets of the frames */
    snprintf(file, sizeof file, "%s/" FILE_1, path);
    store_kv *kv = kv_log_steps_new(path);
    for (uint64_t i = 1; i <= 3; i++) {
        assert_int_equal(store_kv_wait(kv, kv_log_steps_append(kv, i, i, "a body of some length")), MESH_OK);
        ends[i] = size_of(file);
    }
    store_kv_close(&kv);
    snprintf(whole, sizeof whole, "%s.whole", path);
    shell("cp -r %s %s", path, whole);
    for (off_t size = ends[2]; size < ends[3]; size++) { /* a crash while the last frame was written */
        shell("rm -rf %s && cp -r %s %s && truncate -s %ld %s", path, whole, path, (long)size, file);
        kv = kv_steps_open_ok(path);
        kv_log_steps_expect_range(kv, 1, 2);
        assert_int_equal(store_kv_wait(kv, kv_log_steps_append(kv, 3, 3, "again")), MESH_OK);
        store_kv_close(&kv);
        kv = kv_steps_open_ok(path);
        kv_log_steps_expect(kv, 3, "again");
        store_kv_close(&kv);
    }
    for (off_t at = 0; at < ends[3]; at += at < ends[2] ? 5 : 1) {
        shell("rm -rf %s && cp -r %s %s", path, whole, path);
        flip(file, at);
        expect_open_error(path, at < ends[2] ? FILE_1 ": corrupt frame at offset" : "no valid records follow");
    }
    shell("rm -rf %s && cp -r %s %s && rm %s", path, whole, path, file);
    expect_open_error(path, FILE_1 " is missing");
    shell("rm -rf %s && cp -r %s %s && rm %s/" FILE_2, path, whole, path, path);
    expect_open_error(path, FILE_2 " is missing");
}

/* After a power failure, a file can have its new length but contain zeros in a sector that was not written. */
TEST(zeroed_sector_in_the_last_frame_counts_as_a_torn_tail)
{
    const char *path = kv_steps_dir_named("blank");
    char whole[160], file[256], body[2020]; /* sized so that the frame ends 16 bytes into its last sector */
    memset(body, 'b', sizeof body - 1);
    body[sizeof body - 1] = 0;
    snprintf(file, sizeof file, "%s/" FILE_1, path);
    store_kv *kv = kv_log_steps_new(path);
    for (uint64_t i = 1; i <= 2; i++) {
        assert_int_equal(store_kv_wait(kv, kv_log_steps_append(kv, i, i, body)), MESH_OK);
    }
    store_kv_close(&kv);
    off_t end = size_of(file), begin = end / 2;
    snprintf(whole, sizeof whole, "%s.whole", path);
    shell("cp -r %s %s", path, whole);
    for (off_t at = begin, next; at < end; at = next) {
        next = (at / 512 + 1) * 512 < end ? (at / 512 + 1) * 512 : end;
        shell("rm -rf %s && cp -r %s %s && dd if=/dev/zero of=%s bs=1 seek=%ld count=%ld conv=notrunc status=none",
              path, whole, path, file, (long)at, (long)(next - at));
        kv = kv_steps_open_ok(path);
        kv_log_steps_expect_range(kv, 1, 1);
        store_kv_close(&kv);
    }
    shell("rm -rf %s && cp -r %s %s && dd if=/dev/zero of=%s bs=1 seek=512 count=512 conv=notrunc status=none", path,
          whole, path, file);
    expect_open_error(path, ", valid records follow");
}

/* ---- the previous format ---- */

TEST(format_2_log_is_migrated)
{
    const char *path = kv_steps_dir_named("before");
    shell("cp -r " KV_LOG_STEPS_FORMAT_2 " %s && echo rest > %s/" FILE_1, path,
          path); /* left over from an interrupted migration */
    store_kv *kv = kv_steps_open_ok(path);
    assert_false(store_kv_log_begun(kv));
    kv_log_steps_expect_range(kv, 1, 41);
    assert_in_range(kv_log_steps_start_ok(kv), 41, 43); /* a new leader adds entries */
    assert_true(store_kv_log_begun(kv));
    store_kv_close(&kv);
    shell("grep -qa payload %s/" FILE_1, path);
    kv = kv_steps_open_ok(path);
    assert_true(store_kv_log_begun(kv));
    assert_in_range(kv_log_steps_start_ok(kv), 41, 45);
    store_kv_close(&kv);
}

int main(void)
{
    return test_run(kv_steps_make_root, kv_steps_remove_root);
}

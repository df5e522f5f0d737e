/* Tests corrupt LevelDB databases: flipped bits, missing files, unreadable rows and quarantine. */
#include "mesh/base/clock.h"
#include "mesh/os/file.h"
#include "store/kv/files/kv_files.h"
#include "tests/fixtures/disk/kv.h"
#include "tests/fixtures/disk/kv_steps.h"
#include "tests/fixtures/test.h"
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

static void build_closed(const char *path)
{
    store_kv *kv = kv_steps_open_ok(path);
    for (int i = 0; i < 200; i++) {
        char key[16];
        snprintf(key, sizeof key, "k%03d", i);
        assert_int_equal(store_kv_wait(kv, kv_steps_put(kv, key, "some value of a row", true)), MESH_OK);
    }
    store_kv_close(&kv);
}

static void expect_open_error(const char *path, mesh_err want, const char *names)
{
    store_kv *kv = NULL;
    char why[512] = "";
    assert_int_equal(store_kv_open(path, &kv_steps_options, &kv, why, sizeof why), want);
    assert_null(kv);
    if (strstr(why, names) == NULL) {
        fail_msg("'%s' does not contain '%s'", why, names);
    }
}

static void shell(const char *format, const char *path)
{
    char command[512];
    /* cppcheck-suppress wrongPrintfScanfArgNum ; the format uses the path once or twice */
    snprintf(command, sizeof command, format, path, path);
    assert_int_equal(system(command), 0);
}

TEST(flipped_bit_is_reported_with_file_and_offset)
{
    const char *path = kv_steps_dir_named("flipped");
    build_closed(path);
    char command[512];
    snprintf(command, sizeof command, "f=$(ls %s/*.log); printf X | dd of=$f bs=1 seek=3000 conv=notrunc 2>/dev/null",
             path);
    assert_int_equal(system(command), 0);
    expect_open_error(path, MESH_CORRUPT, ".log: record checksum mismatch at offset ");
}

/* Corruption of any byte of LevelDB's write-ahead log is detected. That includes the length field of the last record,
 * although damage there resembles a write that a crash cut short. Only the padding at the end of a block is not
 * checked. */
TEST(corruption_of_any_log_byte_is_detected)
{
    const char *path = kv_steps_dir_named("every");
    char file[512], why[512];
    mesh_buf bytes = { 0 };
    build_closed(path);
    snprintf(file, sizeof file, "%s/000003.log", path);
    assert_int_equal(mesh_file_read(file, SIZE_MAX, &bytes), MESH_OK);
    assert_true(bytes.size > 5000 && bytes.size < 32768); /* the log fits in one block, so it has no padding */
    int fd = open(file, O_WRONLY);
    for (size_t at = 0; at < bytes.size; at++) {
        for (int bit = at + 60 < bytes.size ? (int)(at % 8) : 0; bit < 8; bit += at + 60 < bytes.size ? 8 : 1) {
            uint8_t bad = (uint8_t)(bytes.data[at] ^ 1 << bit);
            assert_int_equal(pwrite(fd, &bad, 1, (off_t)at), 1);
            if (store_kv_files_check(path, why, sizeof why) != MESH_CORRUPT) {
                fail_msg("flipping bit %d of byte %zu of %zu was not detected", bit, at, bytes.size);
            }
        }
        assert_int_equal(pwrite(fd, &bytes.data[at], 1, (off_t)at), 1);
    }
    assert_int_equal(store_kv_files_check(path, why, sizeof why), MESH_OK);
    /* a log whose last write was cut short is not corrupt */
    for (size_t size = bytes.size - 1; size > bytes.size - 60; size--) {
        assert_int_equal(ftruncate(fd, (off_t)size), 0);
        assert_int_equal(store_kv_files_check(path, why, sizeof why), MESH_OK);
    }
    close(fd);
    mesh_buf_fini(&bytes);
}

TEST(open_fails_if_files_are_missing)
{
    const char *path = kv_steps_dir_named("missing");
    build_closed(path);
    shell("mv %s/CURRENT %s.current", path);
    expect_open_error(path, MESH_CORRUPT, "CURRENT is missing");
    shell("mv %2$s.current %1$s/CURRENT", path);
    shell("mv %s/*.log %s.log", path);
    expect_open_error(path, MESH_CORRUPT, ".log is missing");
    shell("mv %2$s.log %1$s/000003.log", path);
    store_kv *kv = kv_steps_open_ok(path);
    kv_steps_expect(kv, "k199", "some value of a row");
    expect_open_error(path, MESH_IO, STORE_KV_IN_USE); /* already open */
    store_kv_close(&kv);
    expect_open_error(kv_steps_dir_named("no/parent"), MESH_IO, "no/parent");
}

TEST(corrupt_row_fails_the_handle)
{
    const char *path = kv_steps_dir_named("rotten");
    store_kv *kv = kv_steps_open_ok(path);
    char value[4001];
    for (int i = 0; i < 3000; i++) {
        char key[16];
        snprintf(key, sizeof key, "k%04d", i);
        for (int j = 0; j < 4000; j++) {
            value[j] = (char)('a' + (i * 31 + j * j) % 26);
        }
        value[4000] = 0;
        (void)kv_steps_put(kv, key, value, true);
    }
    store_kv_close(&kv);
    kv = kv_steps_open_ok(path); /* reopening moves the log's contents into table files */
    store_kv_close(&kv);
    char command[512];
    snprintf(command, sizeof command,
             "for f in %s/*.ldb; do printf XXXX | dd of=$f bs=1 seek=2000 conv=notrunc 2>/dev/null; done", path);
    assert_int_equal(system(command), 0);
    char why[512] = "";
    mesh_err err = store_kv_open(path, &kv_steps_options, &kv, why, sizeof why);
    if (err == MESH_OK) {
        mesh_err worst = MESH_OK;
        mesh_buf out = { 0 };
        for (int i = 0; i < 3000; i++) {
            char key[16];
            snprintf(key, sizeof key, "k%04d", i);
            mesh_err e = store_kv_get(kv, text(key), &out);
            assert_true(e == MESH_OK || e == MESH_CORRUPT); /* never MESH_NOT_FOUND */
            worst = e != MESH_OK ? e : worst;
        }
        mesh_buf_fini(&out);
        assert_int_equal(worst, MESH_CORRUPT);
        assert_int_equal(store_kv_error(kv), MESH_CORRUPT);
        store_kv_close(&kv);
    } else {
        assert_int_equal(err, MESH_CORRUPT);
    }
}

/* After one byte in the middle of a table file is flipped, both lookups and iterators report MESH_CORRUPT for that
 * block. Other rows stay readable. */
TEST(flipped_table_byte_corrupts_only_its_block)
{
    const char *path = kv_steps_dir_named("byte");
    char key[16], value[64];
    store_kv *kv = kv_steps_open_ok(path);
    for (int i = 0; i < 3000; i++) {
        snprintf(key, sizeof key, "k%04d", i);
        snprintf(value, sizeof value, "value %d and %u", i, (unsigned)i * 2654435761u);
        (void)kv_steps_put(kv, key, value, true);
    }
    store_kv_close(&kv);
    kv = kv_steps_open_ok(path); /* reopening moves the log's contents into a table file */
    store_kv_close(&kv);
    shell("f=$(ls %s/*.ldb | tail -n 1); s=$(($(stat -c %%s $f) / 2)); b=$(od -An -tu1 -j $s -N1 $f); "
          "printf \"\\\\$(printf %%o $((b ^ 16)))\" | dd of=$f bs=1 seek=$s conv=notrunc 2>/dev/null",
          path);
    kv = kv_steps_open_ok(path);
    mesh_buf out = { 0 };
    unsigned bad = 0, scanned = 0;
    for (int i = 0; i < 3000; i++) {
        snprintf(key, sizeof key, "k%04d", i);
        snprintf(value, sizeof value, "value %d and %u", i, (unsigned)i * 2654435761u);
        mesh_err err = store_kv_get(kv, text(key), &out);
        bad += err == MESH_CORRUPT;
        assert_true(err == MESH_CORRUPT || (err == MESH_OK && out.size == strlen(value)));
        assert_true(err == MESH_CORRUPT || memcmp(out.data, value, out.size) == 0);
    }
    assert_true(bad > 0 && bad < 1000);
    assert_int_equal(store_kv_error(kv), MESH_CORRUPT);
    store_kv_close(&kv);
    kv = kv_steps_open_ok(path);
    store_kv_iter *it = store_kv_iter_new(kv, text("k"));
    for (store_kv_iter_first(it); store_kv_iter_valid(it); store_kv_iter_next(it)) {
        scanned++;
    }
    assert_true(scanned < 3000);
    store_kv_iter_destroy(&it); /* the handle reports the error even if the iterator's status is ignored */
    assert_int_equal(store_kv_error(kv), MESH_CORRUPT);
    store_kv_close(&kv);
    mesh_buf_fini(&out);
}

TEST(quarantine_keeps_the_data_and_marks_the_store_as_lost)
{
    const char *path = kv_steps_dir_named("aside");
    char kept[512], why[256];
    build_closed(path);
    assert_false(store_kv_is_lost(path));
    for (int i = 0; i < STORE_QUARANTINES_MAX; i++) { /* all with the same timestamp */
        assert_int_equal(store_kv_quarantine(path, "20260101T000000Z", kept, sizeof kept), MESH_OK);
        assert_true(store_kv_is_lost(path));
        store_kv *kv = kv_steps_open_ok(path);
        kv_steps_expect(kv, "k199", NULL);
        store_kv_close(&kv);
    }
    assert_int_equal(store_kv_quarantine(path, "20260101T000001Z", kept, sizeof kept), MESH_FULL);
    store_kv *kv = kv_steps_open_ok(path);
    store_kv_close(&kv);
    snprintf(kept, sizeof kept, "%s/quarantine-20260101T000000Z", path);
    /* the quarantined data is intact */
    assert_int_equal(store_kv_open(kept, &kv_steps_options, &kv, why, sizeof why), MESH_OK);
    kv_steps_expect(kv, "k199", "some value of a row");
    store_kv_close(&kv);
    assert_int_equal(store_kv_clear_lost(path), MESH_OK);
    assert_false(store_kv_is_lost(path));
    assert_int_equal(store_kv_clear_lost(path), MESH_OK);
}

int main(void)
{
    return test_run(kv_steps_make_root, kv_steps_remove_root);
}

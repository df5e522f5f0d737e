/* Tests how a LevelDB database reads its disk: read-ahead, warming threads, and the set of open tables. */
#include <fcntl.h>
#include <glob.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "store/kv/files/kv_read.h"
#include "store/kv/leveldb/kv_disk.h"
#include "store/kv/leveldb/kv_warm.h"
#include "tests/fixtures/files.h"

#define KIB 1024
#define MIB (UINT64_C(1024) * KIB)
#define GIB (1024 * MIB)
#define ROWS 8000
#define ROW_BYTES 1000
#define SHARED_FILES 100
#define APART 400 /* rows that share no page */

static char root[64];
static const store_kv_options usual = {
    .write_buffer = 16 * MIB, .block_cache = 4 * MIB, .max_open_files = 200, .read_threads = 2
};

static store_kv *open_ok(const char *path, const store_kv_options *options)
{
    store_kv *kv = NULL;
    char why[512] = "";
    if (store_kv_open(path, options, &kv, why, sizeof why) != MESH_OK) {
        fail_msg("open: %s", why);
    }
    return kv;
}

static mesh_slice key_of(unsigned row)
{
    static char key[16];
    snprintf(key, sizeof key, "k%05u", row);
    return text(key);
}

/* Creates a closed database whose rows are all in table files. They are incompressible. */
static const char *build(const char *name, const store_kv_options *options)
{
    const char *path = files_new_path(root, name);
    store_kv *kv = open_ok(path, options);
    store_kv_batch *batch = store_kv_batch_new();
    uint8_t value[ROW_BYTES];
    uint32_t seed = 1;
    for (unsigned i = 1; i <= ROWS; i++) {
        for (size_t b = 0; b < sizeof value; b++) {
            seed = seed * 1664525u + 1013904223u;
            value[b] = (uint8_t)(seed >> 24);
        }
        store_kv_batch_put(batch, key_of(i), (mesh_slice){ value, sizeof value });
        if (i % 80 == 0) {
            assert_int_equal(store_kv_wait(kv, store_kv_write(kv, batch, true)), MESH_OK);
        }
    }
    store_kv_batch_destroy(&batch);
    store_kv_close(&kv);
    kv = open_ok(path, options); /* moves the log's contents into a table file */
    store_kv_close(&kv);
    return path;
}

static void read_row(store_kv *kv, unsigned row)
{
    mesh_buf value = { 0 };
    assert_int_equal(store_kv_get(kv, key_of(row), &value), MESH_OK);
    mesh_buf_fini(&value);
}

static struct rusage thread_usage(void)
{
    struct rusage usage;
    assert_int_equal(getrusage(RUSAGE_THREAD, &usage), 0);
    return usage;
}

/* Opens a new database whose tables are not in the page cache. Skips the test on a file system that has no disk. */
static store_kv *open_cold(const char *name)
{
    const char *path = build(name, &usual);
    char pattern[256];
    glob_t tables;
    snprintf(pattern, sizeof pattern, "%s/*.ldb", path);
    assert_int_equal(glob(pattern, 0, NULL, &tables), 0);
    for (size_t i = 0; i < tables.gl_pathc; i++) {
        const int fd = open(tables.gl_pathv[i], O_RDONLY);
        assert_int_equal(posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED), 0);
        close(fd);
    }
    globfree(&tables);
    const long before = thread_usage().ru_inblock;
    store_kv *kv = open_ok(path, &usual);
    read_row(kv, 1);
    if (thread_usage().ru_inblock == before) {
        store_kv_close(&kv);
        skip();
    }
    return kv;
}

/* ---- read-ahead ---- */

TEST(a_point_read_fetches_only_its_block)
{
    store_kv *kv = open_cold("point");
    const long before = thread_usage().ru_inblock;
    for (unsigned row = APART; row < ROWS; row += APART) {
        read_row(kv, row);
    }
    assert_in_range((thread_usage().ru_inblock - before) * 512 / (ROWS / APART), 2 * KIB, 16 * KIB);
    store_kv_close(&kv);
}

TEST(a_block_of_several_pages_costs_one_disk_read)
{
    store_kv *kv = open_cold("once");
    const uint64_t before = store_kv_read_slow_count();
    for (unsigned row = APART; row < ROWS; row += APART) {
        read_row(kv, row);
    }
    assert_in_range(store_kv_read_slow_count() - before, 1, ROWS / APART - 1);
    store_kv_close(&kv);
}

/* The kernel can evict the pages of a mapping for random access however often they are used. */
TEST(tables_are_not_mapped)
{
    store_kv *kv = open_ok(build("unmapped", &usual), &usual);
    read_row(kv, 1);
    FILE *maps = fopen("/proc/self/maps", "r");
    assert_non_null(maps);
    for (char line[512]; fgets(line, sizeof line, maps) != NULL;) {
        assert_null(strstr(line, ".ldb"));
    }
    fclose(maps);
    store_kv_close(&kv);
}

static void check_scan(const char *name, void (*start)(store_kv_iter *it), void (*step)(store_kv_iter *it))
{
    store_kv *kv = open_cold(name);
    store_kv_iter *it = store_kv_iter_new(kv, text("k"));
    long sectors = thread_usage().ru_inblock;
    unsigned rows = 0, fetches = 0;
    for (start(it); store_kv_iter_valid(it); step(it)) {
        const long now = thread_usage().ru_inblock;
        fetches += now != sectors;
        sectors = now;
        rows++;
    }
    assert_int_equal(rows, ROWS);
    assert_in_range(fetches, 1, ROWS * ROW_BYTES / (4 * KIB) / 20);
    store_kv_iter_destroy(&it);
    store_kv_close(&kv);
}

TEST(a_scan_gets_read_ahead_in_both_directions)
{
    check_scan("forward", store_kv_iter_first, store_kv_iter_next);
    check_scan("backward", store_kv_iter_last, store_kv_iter_prev);
}

/* ---- warming ---- */

static store_kv_job *run_job(store_kv *kv, store_kv_probe probe, mesh_ms until)
{
    store_kv_jobs jobs = STAILQ_HEAD_INITIALIZER(jobs);
    store_kv_job *job = store_kv_job_new();
    job->until = until;
    store_kv_job_add(job, probe);
    STAILQ_INSERT_TAIL(&jobs, job, link);
    store_kv_warm_submit(kv, &jobs);
    while ((job = store_kv_warm_finished(kv)) == NULL) {
        assert_int_equal(poll(&(struct pollfd){ .fd = store_kv_fd(kv), .events = POLLIN }, 1, 60000), 1);
        store_kv_fd_clear(kv);
    }
    return job;
}

TEST(a_database_is_disk_bound_for_a_minute_after_disk_reads)
{
    store_kv *kv = open_cold("bound");
    assert_false(store_kv_warm_is_on(kv));
    for (unsigned row = APART; row < ROWS; row += APART) {
        read_row(kv, row);
    }
    store_kv_disk_sample(kv, 1);
    assert_true(store_kv_warm_is_on(kv));
    assert_true(store_kv_disk_counted(kv).loop_reads >= ROWS / APART - 1);
    store_kv_disk_sample(kv, 1 + STORE_KV_DISK_BOUND_MS);
    assert_false(store_kv_warm_is_on(kv));
    store_kv_close(&kv);
}

TEST(rows_that_a_thread_has_warmed_need_no_disk)
{
    store_kv *kv = open_cold("warm");
    for (unsigned row = APART; row < ROWS; row += APART) {
        read_row(kv, row);
    }
    store_kv_disk_sample(kv, 1);
    const store_kv_probe probes[] = { { .kind = STORE_KV_GET, .key = text("k00200") },
                                      { STORE_KV_FORWARD, text("k00600"), 10, 1 },
                                      { STORE_KV_BACKWARD, text("k01000"), 10, 1 } };
    for (size_t i = 0; i < sizeof probes / sizeof *probes; i++) {
        store_kv_job *job = run_job(kv, probes[i], MESH_NEVER);
        assert_true(job->ran && job->disk_reads > 0);
        store_kv_job_destroy(&job);
    }
    const long before = thread_usage().ru_inblock;
    read_row(kv, 200);
    read_row(kv, 609);
    read_row(kv, 991);
    assert_int_equal(thread_usage().ru_inblock, before);
    store_kv_job *expired = run_job(kv, probes[0], 0);
    assert_false(expired->ran);
    store_kv_job_destroy(&expired);
    store_kv_close(&kv);
}

/* ---- open tables ---- */

static store_kv_disk_counts read_all_three_times(const char *path, const store_kv_options *options)
{
    store_kv *kv = open_ok(path, options);
    for (unsigned row = 0; row < 3 * ROWS; row += 10) {
        read_row(kv, 1 + row % ROWS);
    }
    store_kv_disk_sample(kv, 1);
    const store_kv_disk_counts counts = store_kv_disk_counted(kv);
    store_kv_close(&kv);
    return counts;
}

TEST(tables_are_reopened_only_beyond_the_limit)
{
    store_kv_options options = { .write_buffer = 64 * KIB, .block_cache = 64 * KIB, .max_open_files = 64 };
    const char *path = build("reopen", &options);
    store_kv_disk_counts counts = read_all_three_times(path, &options);
    assert_true(counts.tables > counts.tables_max && counts.reopens > 0);
    options.max_open_files = 0;
    options.memory = GIB;
    counts = read_all_three_times(path, &options);
    assert_true(counts.tables < counts.tables_max);
    assert_int_equal(counts.reopens, 0);
}

static unsigned count_table_descriptors(void)
{
    glob_t links;
    unsigned n = 0;
    assert_int_equal(glob("/proc/self/fd/*", 0, NULL, &links), 0);
    for (size_t i = 0; i < links.gl_pathc; i++) {
        char file[256] = "";
        n += readlink(links.gl_pathv[i], file, sizeof file - 1) > 0 && strstr(file, ".ldb") != NULL;
    }
    globfree(&links);
    return n;
}

TEST(tables_keep_only_their_share_of_the_descriptors)
{
    const store_kv_options options = { .write_buffer = 64 * KIB, .block_cache = 64 * KIB, .max_open_files = 4000 };
    const unsigned share = SHARED_FILES / STORE_KV_READ_FILES_SHARE;
    store_kv *kv = open_ok(build("share", &options), &options);
    for (unsigned row = 1; row <= ROWS; row += 10) {
        read_row(kv, row);
    }
    assert_true(store_kv_disk_counted(kv).tables > 2 * (uint64_t)share);
    assert_in_range(count_table_descriptors(), 1, share + 2); /* a compaction may be reading and writing */
    store_kv_close(&kv);
}

TEST(the_derived_limit_follows_memory_and_descriptors)
{
    assert_int_equal(store_kv_disk_tables_max(64 * GIB, 32 * MIB / 23, 250000), 11776);
    assert_int_equal(store_kv_disk_tables_max(64 * GIB, 32 * MIB / 23, 1024), 1204);
    assert_int_equal(store_kv_disk_tables_max(128 * MIB, 32 * MIB / 23, 250000), 256);
    assert_int_equal(store_kv_disk_tables_max(1024 * GIB, 32 * MIB / 23, 1000000), 50000);
}

static int make_root(void **state)
{
    (void)state;
    snprintf(root, sizeof root, "/var/tmp/parley-disk-XXXXXX"); /* /tmp is often in memory */
    return mkdtemp(root) == NULL;
}

static int remove_root(void **state)
{
    (void)state;
    char command[128];
    snprintf(command, sizeof command, "rm -rf %s", root);
    return system(command);
}

int main(void)
{
    store_kv_read_share_files(SHARED_FILES);
    return test_run(make_root, remove_root);
}


/* Tests the key-value layer on real LevelDB: reads of queued writes, ordering, group commit, kill -9 and a full
 * disk. */
#include "mesh/base/clock.h"
#include "tests/fixtures/disk/kv.h"
#include "tests/fixtures/disk/kv_steps.h"
#include "tests/fixtures/test.h"
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

TEST(random_operations_match_the_model)
{
    for (uint64_t seed = 1; seed <= test_sized(1, 4); seed++) {
        char name[16];
        snprintf(name, sizeof name, "model%d", (int)seed);
        const char *path = kv_steps_dir_named(name);
        mesh_rand r = { seed };
        kv_model *m = calloc(1, sizeof *m);
        store_kv_batch *batch = store_kv_batch_new();
        store_kv *kv = kv_steps_open_ok(path);
        for (int i = 0; i < 1500; i++) {
            model_write(m, kv, batch, &r, mesh_rand_below(&r, 4) == 0);
            if (mesh_rand_below(&r, 3) == 0) {
                /* At random times, drop the durable rows from the in-memory overlay of queued writes, so that reads get
                 * them from LevelDB. */
                (void)store_kv_durable(kv);
            }
            model_walk(m, kv, &r);
            if (i % 300 == 299) {
                model_check(m, kv);
                store_kv_close(&kv);
                kv = kv_steps_open_ok(path);
                model_check(m, kv);
            }
        }
        store_kv_close(&kv);
        store_kv_batch_destroy(&batch);
        free(m);
    }
}

TEST(iterator_survives_concurrent_writes)
{
    store_kv *kv = kv_steps_open_ok(kv_steps_dir_named("through"));
    uint64_t ticket = 0;
    for (int i = 0; i < 50; i++) {
        char key[16];
        snprintf(key, sizeof key, "k%02d", i);
        ticket = kv_steps_put(kv, key, key, true);
    }
    store_kv_iter *it = store_kv_iter_new(kv, text("k"));
    store_kv_iter_first(it);
    for (int i = 0; i < 50; i++) {
        char key[16];
        snprintf(key, sizeof key, "k%02d", i);
        assert_int_equal(store_omap_compare(store_kv_iter_key(it), text(key)), 0);
        if (i == 10) { /* rows become durable and are overwritten while the iterator is open */
            assert_int_equal(store_kv_wait(kv, kv_steps_put(kv, "k10", "new", true)), MESH_OK);
            assert_true(store_kv_durable(kv) > ticket);
        }
        store_kv_iter_next(it);
    }
    assert_false(store_kv_iter_valid(it));
    store_kv_iter_destroy(&it);
    (void)store_kv_durable(kv);
    assert_int_equal(store_kv_counted(kv).queued_bytes, 0);
    kv_steps_expect(kv, "k10", "new");
    store_kv_close(&kv);
}

TEST(durable_tickets_are_signalled_on_the_eventfd)
{
    store_kv *kv = kv_steps_open_ok(kv_steps_dir_named("tickets"));
    assert_int_equal(store_kv_durable(kv), 0);
    assert_int_equal(kv_steps_put(kv, "a", "1", false), 1);
    assert_int_equal(kv_steps_put(kv, "b", "2", false), 2);
    assert_int_equal(kv_steps_put(kv, "c", "3", true), 3);
    struct pollfd p = { .fd = store_kv_fd(kv), .events = POLLIN };
    while (store_kv_durable(kv) < 3) {
        assert_int_equal(poll(&p, 1, 10000), 1);
        store_kv_fd_clear(kv);
    }
    assert_int_equal(kv_steps_put(kv, "a", "4", false), 4); /* becomes durable even without a requested sync */
    while (store_kv_durable(kv) < 4) {
        assert_int_equal(poll(&p, 1, 10000), 1);
        store_kv_fd_clear(kv);
    }
    assert_int_equal(kv_steps_put(kv, "a", "5", false), 5);
    assert_int_equal(store_kv_wait(kv, 5), MESH_OK);
    assert_int_equal(store_kv_error(kv), MESH_OK);
    assert_true(store_kv_free_bytes(kv) > 0);
    store_kv_counts counts = store_kv_counted(kv);
    assert_int_equal(counts.batches, 5);
    assert_int_equal(counts.rows, 5);
    assert_true(counts.syncs >= 3 && counts.syncs <= 5);
    store_kv_close(&kv);
}

/* A write counts as queued until the event loop has seen that it is durable. The queue therefore fills up in this test
 * however fast the writer thread is. */
TEST(write_queue_reports_full_at_its_limit)
{
    enum { SIZE = 600 * 1024 };
    store_kv *kv = kv_steps_open_ok(kv_steps_dir_named("queue"));
    char *value = calloc(1, SIZE + 1);
    memset(value, 'v', SIZE);
    uint64_t last = 0;
    uint64_t n = 0;
    char key[16];
    while (!store_kv_full(kv)) {
        assert_true(store_kv_counted(kv).queued_bytes <= STORE_KV_QUEUE_MAX);
        snprintf(key, sizeof key, "q%03d", (int)++n);
        last = kv_steps_put(kv, key, value, true);
    }
    assert_in_range(store_kv_counted(kv).queued_bytes, STORE_KV_QUEUE_MAX + 1, STORE_KV_QUEUE_MAX + SIZE + 100);
    assert_int_equal(n, STORE_KV_QUEUE_MAX / SIZE + 1);
    kv_steps_expect(kv, "q001", value);
    assert_int_equal(store_kv_wait(kv, last), MESH_OK);
    assert_false(store_kv_full(kv));
    assert_int_equal(store_kv_counted(kv).queued_bytes, 0);
    assert_int_equal(store_kv_counted(kv).syncs, 2); /* one sync for the first batch, and one for all the others */
    kv_steps_expect(kv, "q001", value);
    kv_steps_expect(kv, key, value);
    assert_int_equal(store_kv_wait(kv, kv_steps_put(kv, "after", "it goes on", true)), MESH_OK);
    store_kv_close(&kv);
    free(value);
}

TEST(queued_batches_share_a_sync)
{
    store_kv *kv = kv_steps_open_ok(kv_steps_dir_named("share"));
    uint64_t last = 0;
    for (int i = 0; i < 5000; i++) {
        char key[16];
        snprintf(key, sizeof key, "%d", i);
        last = kv_steps_put(kv, key, "v", true);
    }
    assert_int_equal(store_kv_wait(kv, last), MESH_OK);
    assert_true(store_kv_counted(kv).syncs < 4000);
    store_kv_close(&kv);
}

/* Starts a child process that runs this program again. A plain fork is not enough, because LevelDB's background thread
 * does not survive it. */
static pid_t start_child(const char *what, const char *path, int fd)
{
    pid_t child = fixture_fork();
    if (child == 0) {
        char number[16];
        snprintf(number, sizeof number, "%d", fd);
        execl(program_invocation_name, "test_store_kv", what, path, number, (char *)NULL);
        _exit(9);
    }
    return child;
}

/* Runs in the child: writes forever and reports each durable ticket through the pipe. */
static int write_forever(const char *path, int fd)
{
    store_kv *kv = NULL;
    char why[256];
    if (store_kv_open(path, &kv_steps_options, &kv, why, sizeof why) != MESH_OK) {
        return 3;
    }
    uint64_t told = 0;
    for (;;) {
        for (int i = 0; i < 5; i++) {
            char key[32];
            store_kv_batch *batch = store_kv_batch_new();
            uint64_t ticket = store_kv_counted(kv).batches + 1;
            snprintf(key, sizeof key, "a%llu", (unsigned long long)ticket);
            store_kv_batch_put(batch, text(key), text("x"));
            key[0] = 'b';
            store_kv_batch_put(batch, text(key), text("y"));
            (void)store_kv_write(kv, batch, i == 4);
            store_kv_batch_destroy(&batch);
        }
        uint64_t durable = store_kv_durable(kv), last = store_kv_counted(kv).batches;
        if (last - durable > 1000 && store_kv_wait(kv, last) == MESH_OK) {
            durable = last; /* let the disk catch up */
        }
        if (durable > told) {
            told = durable;
            if (write(fd, &told, sizeof told) != sizeof told) {
                return 4;
            }
        }
    }
}

TEST(durable_writes_survive_sigkill)
{
    const char *path = kv_steps_dir_named("killed");
    for (int round = 0; round < 5; round++) {
        char rm[192];
        snprintf(rm, sizeof rm, "rm -rf %s", path);
        assert_int_equal(system(rm), 0);
        int fds[2];
        assert_int_equal(pipe(fds), 0);
        pid_t child = start_child("for-ever", path, fds[1]);
        close(fds[1]);
        uint64_t told = 0, got = 0;
        while (got < (uint64_t)(50 + round * 77)) {
            assert_int_equal(read(fds[0], &told, sizeof told), sizeof told);
            got++;
        }
        kill(child, SIGKILL);
        while (read(fds[0], &got, sizeof got) == sizeof got) {
            told = got;
        }
        int status;
        assert_int_equal(waitpid(child, &status, 0), child);
        assert_true(WIFSIGNALED(status));
        close(fds[0]);

        store_kv *kv = kv_steps_open_ok(path);
        bool ended = false;
        for (uint64_t t = 1; t <= told + 2000; t++) {
            char a[32], b[32];
            mesh_buf out = { 0 };
            snprintf(a, sizeof a, "a%llu", (unsigned long long)t);
            snprintf(b, sizeof b, "b%llu", (unsigned long long)t);
            bool has_a = store_kv_get(kv, text(a), &out) == MESH_OK;
            bool has_b = store_kv_get(kv, text(b), &out) == MESH_OK;
            mesh_buf_fini(&out);
            assert_int_equal(has_a, has_b); /* batches are atomic */
            assert_true(has_a || t > told); /* durable batches are present */
            assert_false(has_a && ended);   /* if a batch is lost, no later batch survives */
            ended = ended || !has_a;
        }
        store_kv_close(&kv);
    }
}

/* Simulates a full disk with RLIMIT_FSIZE, which causes a short write. Runs in a child process, so that the limit does
 * not affect other tests. */
static int fill_the_disk(const char *path, int fd)
{
    signal(SIGXFSZ, SIG_IGN);
    struct rlimit limit = { 300000, RLIM_INFINITY };
    setrlimit(RLIMIT_FSIZE, &limit);
    store_kv *kv = NULL;
    char why[256];
    if (store_kv_open(path, &kv_steps_options, &kv, why, sizeof why) != MESH_OK) {
        return 3;
    }
    char value[1001];
    memset(value, 'v', 1000);
    value[1000] = 0;
    uint64_t durable = 0;
    mesh_err err = MESH_OK;
    for (int i = 1; err == MESH_OK && i < 2000; i++) {
        char key[16];
        snprintf(key, sizeof key, "%d", i);
        err = store_kv_wait(kv, kv_steps_put(kv, key, value, true));
        durable = store_kv_durable(kv);
    }
    if (err != MESH_NO_SPACE || store_kv_error(kv) != MESH_NO_SPACE) {
        return 4;
    }
    /* the handle must stay failed even when space is available again */
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_FSIZE, &limit);
    for (int i = 0; i < 20; i++) {
        if (store_kv_wait(kv, kv_steps_put(kv, "later", "x", true)) != MESH_NO_SPACE ||
            store_kv_durable(kv) != durable) {
            return 5;
        }
    }
    if (write(fd, &durable, sizeof durable) != sizeof durable) {
        return 6;
    }
    store_kv_close(&kv);
    return 0;
}

TEST(full_disk_fails_the_handle_permanently)
{
    const char *path = kv_steps_dir_named("full");
    int fds[2];
    assert_int_equal(pipe(fds), 0);
    pid_t child = start_child("full", path, fds[1]);
    int status;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), 0);
    uint64_t durable = 0;
    assert_int_equal(read(fds[0], &durable, sizeof durable), sizeof durable);
    assert_true(durable > 100);
    close(fds[0]);
    close(fds[1]);
    store_kv *kv = kv_steps_open_ok(path); /* the partly written last record is ignored, as after a crash */
    mesh_buf out = { 0 };
    for (uint64_t i = 1; i <= durable; i++) {
        char key[16];
        snprintf(key, sizeof key, "%d", (int)i);
        assert_int_equal(store_kv_get(kv, text(key), &out), MESH_OK);
    }
    mesh_buf_fini(&out);
    kv_steps_expect(kv, "later", NULL);
    store_kv_close(&kv);
}

int main(int argc, char **argv)
{
    if (argc == 4) {
        return strcmp(argv[1], "full") == 0 ? fill_the_disk(argv[2], atoi(argv[3]))
                                            : write_forever(argv[2], atoi(argv[3]));
    }
    return test_run(kv_steps_make_root, kv_steps_remove_root);
}

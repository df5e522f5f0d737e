
/* Tests both ends of a snapshot on real LevelDB: reading a view of a database during writes, and filling an incoming
 * database. */
#include "mesh/base/rand.h"
#include "store/kv/kv.h"
#include "store/kv/kv_rows.h"
#include "store/kv/omap.h"
#include "store/kv/replace/kv_plan.h"
#include "tests/fixtures/disk/view.h"
#include "tests/fixtures/fixture.h"
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

/* Batch i writes a<i> and b<i>, deletes b<i - 1> and sets the row n to i. */
static void write_numbered(store_kv *kv, store_kv_batch *batch, unsigned i, mesh_rand *r)
{
    char key[16], value[16];
    snprintf(key, sizeof key, "a%07u", i);
    snprintf(value, sizeof value, "%u", i);
    store_kv_batch_put(batch, text(key), text(value));
    key[0] = 'b';
    store_kv_batch_put(batch, text(key), text(value));
    snprintf(key, sizeof key, "b%07u", i - 1);
    store_kv_batch_delete(batch, text(key));
    store_kv_batch_put(batch, text("n"), text(value));
    (void)store_kv_write(kv, batch, mesh_rand_below(r, 3) == 0);
}

typedef struct reading {
    store_kv_view *view;
    mesh_buf after;
    unsigned as, bs, b, n;
    bool end;
} reading;

static void read_some(reading *g, mesh_rand *r)
{
    mesh_buf rows = { 0 };
    mesh_slice key, value, rest, last;
    size_t max = 1 + (size_t)mesh_rand_below(r, 3000);
    assert_int_equal(store_kv_view_read(g->view, mesh_buf_slice(&g->after), max, &rows, &g->end), MESH_OK);
    assert_int_equal(store_kv_rows_check(mesh_buf_slice(&rows), mesh_buf_slice(&g->after), &last), MESH_OK);
    rest = mesh_buf_slice(&rows);
    unsigned count = 0;
    for (; store_kv_rows_next(&rest, &key, &value) == MESH_OK; count++) {
        char number[16] = "";
        memcpy(number, value.data, value.size);
        unsigned v = (unsigned)atoi(number);
        if (key.data[0] == 'a') {
            assert_int_equal(v, ++g->as); /* no "a" row is skipped */
        } else if (key.data[0] == 'b') {
            g->bs++;
            g->b = v;
        } else {
            g->n = v;
        }
    }
    assert_true(rows.size <= max || count == 1);
    assert_true(count > 0 || g->end);
    mesh_buf_clear(&g->after);
    if (last.size > 0) {
        mesh_buf_put(&g->after, last.data, last.size);
    }
    mesh_buf_fini(&rows);
}

TEST(view_is_a_consistent_snapshot)
{
    const char *path = view_fixture_dir_named("moment");
    store_kv *kv = view_fixture_open_ok(path);
    store_kv_batch *batch = store_kv_batch_new();
    mesh_rand r = { 4 };
    reading views[3] = { 0 };
    unsigned n = 0, done = 0, later = 0;
    while (done < 12) {
        for (int i = 0; i < 40; i++) {
            write_numbered(kv, batch, ++n, &r);
        }
        (void)store_kv_durable(kv);
        reading *g = &views[mesh_rand_below(&r, 3)];
        if (g->view == NULL) {
            g->view = store_kv_view_new(kv);
            g->n = 0;
            g->as = g->bs = g->b = 0;
            g->end = false;
            mesh_buf_clear(&g->after);
        }
        for (int i = 0; i < 3 && !g->end; i++) {
            read_some(g, &r);
        }
        if (g->end) {
            assert_int_equal(g->as, g->n);
            assert_int_equal(g->bs, g->n > 0);
            assert_int_equal(g->b, g->n);
            later += n > g->n;
            store_kv_view_destroy(&g->view);
            done++;
        }
    }
    assert_true(later > 3); /* writes continued while the views were read */
    for (size_t i = 0; i < 3; i++) {
        store_kv_view_destroy(&views[i].view);
        mesh_buf_fini(&views[i].after);
    }
    store_kv_batch_destroy(&batch);
    store_kv_close(&kv);
}

TEST(view_handles_an_empty_database_and_large_rows)
{
    store_kv *kv = view_fixture_open_ok(view_fixture_dir_named("large"));
    mesh_buf rows = { 0 }, value = { 0 };
    bool end = false;
    store_kv_view *view = store_kv_view_new(kv);
    assert_int_equal(store_kv_view_read(view, text(""), 1000, &rows, &end), MESH_OK);
    assert_true(end && rows.size == 0);
    char *large = malloc(100001);
    memset(large, 'x', 100000);
    large[100000] = 0;
    (void)view_fixture_put(kv, "b", large);
    (void)view_fixture_put(kv, "a", "1");
    (void)view_fixture_put(kv, "c", "");
    assert_int_equal(store_kv_wait(kv, view_fixture_put(kv, "d", "2")), MESH_OK);
    assert_int_equal(store_kv_view_get(view, text("a"), &value), MESH_NOT_FOUND); /* the view predates the row */
    store_kv_view_destroy(&view);
    view = store_kv_view_new(kv);
    assert_int_equal(store_kv_view_get(view, text("a"), &value), MESH_OK);
    assert_int_equal(value.size, 1);
    mesh_buf_puts(&rows, "before");
    assert_int_equal(store_kv_view_read(view, text(""), 1000, &rows, &end), MESH_OK);
    assert_true(!end && rows.size == 6 + STORE_KV_ROW_HEAD + 2);
    mesh_buf_clear(&rows);
    assert_int_equal(store_kv_view_read(view, text("a"), 1000, &rows, &end), MESH_OK);
    assert_true(!end && rows.size == STORE_KV_ROW_HEAD + 1 + 100000);
    mesh_buf_clear(&rows);
    assert_int_equal(store_kv_view_read(view, text("b5"), 1000, &rows, &end), MESH_OK); /* a key that does not exist */
    assert_true(end && rows.size == 2 * STORE_KV_ROW_HEAD + 3);
    mesh_buf_clear(&rows);
    assert_int_equal(store_kv_view_read(view, text("d"), 1000, &rows, &end), MESH_OK);
    assert_true(end && rows.size == 0);
    store_kv_view_destroy(&view);
    store_kv_close(&kv);
    mesh_buf_fini(&rows);
    mesh_buf_fini(&value);
    free(large);
}

static void wait_until_idle(store_kv *kv, store_kv_view *view)
{
    while (!store_kv_view_is_idle(view)) {
        struct pollfd fd = { .fd = store_kv_fd(kv), .events = POLLIN };
        assert_int_equal(poll(&fd, 1, 60000), 1);
        store_kv_fd_clear(kv);
        (void)store_kv_durable(kv);
    }
}

static void read_counter(store_kv_view *view, void *value)
{
    (void)!store_kv_view_get(view, text("n"), value);
}

/* The row check relies on this to read the rows as of one log entry. */
TEST(view_that_does_not_block_has_exactly_the_earlier_batches)
{
    store_kv *kv = view_fixture_open_ok(view_fixture_dir_named("begun"));
    store_kv_batch *batch = store_kv_batch_new();
    mesh_rand r = { 5 };
    for (unsigned round = 0, n = 0; round < 20; round++) {
        char expected[16];
        mesh_buf value = { 0 };
        write_numbered(kv, batch, ++n, &r);
        snprintf(expected, sizeof expected, "%u", n);
        store_kv_view *view = store_kv_view_begin(kv, true);
        for (int i = 0; i < 10; i++) {
            write_numbered(kv, batch, ++n, &r);
        }
        wait_until_idle(kv, view);
        store_kv_view_run(view, read_counter, &value);
        wait_until_idle(kv, view);
        assert_int_equal(value.size, strlen(expected));
        assert_memory_equal(value.data, expected, value.size);
        store_kv_view_destroy(&view);
        mesh_buf_fini(&value);
    }
    store_kv_view *unopened = store_kv_view_begin(kv, true);
    store_kv_view_destroy(&unopened);
    store_kv_batch_destroy(&batch);
    store_kv_close(&kv);
}

TEST(view_reports_corrupt_tables)
{
    const char *path = view_fixture_dir_named("rotten");
    store_kv *kv = view_fixture_open_ok(path);
    char value[4001];
    for (int i = 0; i < 1500; i++) { /* enough to flush several memtables to table files */
        char key[16];
        snprintf(key, sizeof key, "k%04d", i);
        for (int j = 0; j < 4000; j++) {
            value[j] = (char)('a' + (i * 31 + j * j) % 26);
        }
        value[4000] = 0;
        (void)view_fixture_put(kv, key, value);
    }
    store_kv_close(&kv);
    kv = view_fixture_open_ok(path); /* reopening moves the rest of the log into a table file */
    view_fixture_shell("for f in %s/*.ldb; do printf XXXX | dd of=$f bs=1 seek=2000 conv=notrunc 2>/dev/null; done",
                       path);
    store_kv_view *view = store_kv_view_new(kv);
    mesh_buf rows = { 0 }, after = { 0 };
    mesh_slice last;
    bool end = false;
    mesh_err err = MESH_OK;
    while (err == MESH_OK && !end) {
        err = store_kv_view_read(view, mesh_buf_slice(&after), 100000, &rows, &end);
        if (err == MESH_OK) {
            assert_int_equal(store_kv_rows_check(mesh_buf_slice(&rows), mesh_buf_slice(&after), &last), MESH_OK);
            mesh_buf_clear(&after);
            mesh_buf_put(&after, last.data, last.size);
            mesh_buf_clear(&rows);
        }
    }
    assert_int_equal(err, MESH_CORRUPT);
    assert_int_equal(rows.size, 0);
    char damage[STORE_KV_DAMAGE_SIZE];
    assert_true(store_kv_take_damage(kv, damage));
    assert_non_null(strstr(damage, ".ldb"));
    assert_false(store_kv_take_damage(kv, damage));
    assert_int_equal(store_kv_error(kv), MESH_OK);
    store_kv_view_destroy(&view);
    store_kv_close(&kv);
    mesh_buf_fini(&rows);
    mesh_buf_fini(&after);
}

TEST(incoming_database_rejects_malformed_rows)
{
    const char *path = view_fixture_dir_named("rows");
    store_kv_incoming *in = view_fixture_incoming_ok(path);
    mesh_buf rows = { 0 };
    view_fixture_expect_at(in, "", "");
    assert_int_equal(view_fixture_put_letters(in, "bd", "1"), MESH_OK);
    view_fixture_expect_at(in, "d", "1");
    assert_int_equal(view_fixture_put_letters(in, "d", "2"), MESH_MALFORMED);
    assert_int_equal(view_fixture_put_letters(in, "c", "2"), MESH_MALFORMED);
    assert_int_equal(view_fixture_put_letters(in, "ee", "2"), MESH_MALFORMED);
    assert_int_equal(view_fixture_put_letters(in, "fe", "2"), MESH_MALFORMED);
    static const char *const bad[] = {
        "\1",                           /* truncated header */
        "\1\0\0\0\0\0\0",               /* truncated header */
        "\0\0\0\0\1\0\0\0x",            /* empty key */
        "\2\0\0\0\0\0\0\0x",            /* key length too large */
        "\1\0\0\0\2\0\0\0xy",           /* value length too large */
        "\1\0\0\0\377\377\377\377xy",   /* huge value length */
        "\377\377\377\377\1\0\0\0xy",   /* huge key length */
        "\377\377\377\377\2\0\0\0xy",   /* key length plus value length overflows 32 bits */
        "\1\0\0\0\0\0\0\0x\1\0\0\0\0\0" /* trailing bytes */
    };
    static const size_t sizes[] = { 1, 7, 9, 9, 10, 10, 10, 10, 15 };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        /* copy to the heap, so that ASan detects a read past the end */
        mesh_buf_clear(&rows);
        mesh_buf_put(&rows, bad[i], sizes[i]);
        uint8_t *copy = malloc(sizes[i]);
        memcpy(copy, rows.data, sizes[i]);
        assert_int_equal(store_kv_incoming_put(in, (mesh_slice){ copy, sizes[i] }, text("2")), MESH_MALFORMED);
        free(copy);
    }
    view_fixture_expect_at(in, "d", "1"); /* the rejected rows changed nothing */
    assert_int_equal(store_kv_incoming_put(in, text(""), text("3")), MESH_OK);
    view_fixture_expect_at(in, "d", "3");
    store_kv_incoming_close(&in);
    in = view_fixture_incoming_ok(path);
    view_fixture_expect_at(in, "d", "3");
    assert_int_equal(view_fixture_put_letters(in, "xyz", "4"), MESH_OK);
    store_kv_incoming_close(&in);
    assert_int_equal(store_kv_incoming_discard(path), MESH_OK);
    assert_int_equal(store_kv_incoming_discard(path), MESH_OK); /* nothing to discard */
    in = view_fixture_incoming_ok(path);
    view_fixture_expect_at(in, "", "");
    mesh_buf_clear(&rows);
    store_kv_rows_put(&rows, (mesh_slice){ (const uint8_t *)"\0A", 2 }, text("v"));
    assert_int_equal(store_kv_incoming_put(in, mesh_buf_slice(&rows), text("5")), MESH_OK);
    assert_int_equal(store_omap_compare(store_kv_incoming_last_key(in), (mesh_slice){ (const uint8_t *)"\0A", 2 }), 0);
    mesh_buf_clear(&rows);
    store_kv_rows_put(&rows, (mesh_slice){ (const uint8_t *)"\0I", 2 }, text("v"));
    assert_int_equal(store_kv_incoming_put(in, mesh_buf_slice(&rows), text("6")), MESH_MALFORMED);
    store_kv_incoming_close(&in);
    /* The incoming database stores its progress note under the key \0I, which sorts after \0A, the only key received so
     * far. After reopening, the note's key must not be reported as the last key received. */
    in = view_fixture_incoming_ok(path);
    assert_int_equal(store_omap_compare(store_kv_incoming_last_key(in), (mesh_slice){ (const uint8_t *)"\0A", 2 }), 0);
    assert_int_equal(view_fixture_put_letters(in, "a", "7"), MESH_OK);
    store_kv_incoming_close(&in);
    mesh_buf_fini(&rows);
}

/* Runs in the child: writes three rows at a time forever and reports each write through the pipe. */
static int put_forever(const char *path, int fd)
{
    store_kv_incoming *in = NULL;
    char why[256], key[32], note[16];
    if (store_kv_incoming_open(path, &view_fixture_options, &in, why, sizeof why) != MESH_OK) {
        return 3;
    }
    static uint8_t value[5000];
    for (unsigned i = (unsigned)store_kv_incoming_last_key(in).size == 0 ? 1 : 1000000;; i++) {
        mesh_buf rows = { 0 };
        for (int k = 0; k < 3; k++) {
            snprintf(key, sizeof key, "k%07u/%d", i, k);
            store_kv_rows_put(&rows, text(key), (mesh_slice){ value, sizeof value });
        }
        snprintf(note, sizeof note, "%07u", i);
        if (store_kv_incoming_put(in, mesh_buf_slice(&rows), text(note)) != MESH_OK ||
            write(fd, &i, sizeof i) != sizeof i) {
            return 4;
        }
        mesh_buf_fini(&rows);
    }
}

TEST(incoming_database_resumes_after_sigkill)
{
    const char *path = view_fixture_dir_named("kill");
    for (unsigned round = 0; round < 4; round++) {
        int fds[2];
        assert_int_equal(pipe(fds), 0);
        pid_t child = fixture_fork();
        if (child == 0) { /* re-execute: LevelDB's thread does not survive a fork */
            char number[16];
            snprintf(number, sizeof number, "%d", fds[1]);
            execl(program_invocation_name, "test_store_kv_view", path, number, (char *)NULL);
            _exit(9);
        }
        close(fds[1]);
        unsigned told = 0, i;
        while (told % 1000000 < 40 + round * 130 && read(fds[0], &i, sizeof i) == sizeof i) {
            told = i;
        }
        assert_int_equal(kill(child, SIGKILL), 0);
        while (read(fds[0], &i, sizeof i) == sizeof i) {
            told = i;
        }
        close(fds[0]);
        int status;
        assert_int_equal(waitpid(child, &status, 0), child);
        assert_true(WIFSIGNALED(status));
        store_kv_incoming *in = view_fixture_incoming_ok(path);
        mesh_slice last = store_kv_incoming_last_key(in), note = store_kv_incoming_note(in);
        char number[16] = "";
        assert_true(last.size == 10 && note.size == 7 && memcmp(last.data + 1, note.data, 7) == 0);
        assert_memory_equal(last.data + 8, "/2", 2);
        memcpy(number, note.data, 7);
        i = (unsigned)strtoul(number, NULL, 10);
        assert_true(i == told || i == told + 1); /* the kill may come between the write and its report */
        store_kv_incoming_close(&in);
        if (round % 2 == 1) {
            assert_int_equal(store_kv_incoming_discard(path), MESH_OK);
        }
    }
}

TEST(full_disk_fails_the_incoming_database)
{
    const char *path = view_fixture_dir_named("full");
    store_kv_incoming *in = view_fixture_incoming_ok(path);
    assert_int_equal(view_fixture_put_letters(in, "a", "1"), MESH_OK);
    struct rlimit before, low = { 300000, 0 };
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    low.rlim_max = before.rlim_max;
    signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &low), 0);
    mesh_err err = MESH_OK;
    static uint8_t value[30000];
    for (int i = 0; err == MESH_OK && i < 1000; i++) {
        char key[16];
        mesh_buf rows = { 0 };
        snprintf(key, sizeof key, "k%04d", i);
        store_kv_rows_put(&rows, text(key), (mesh_slice){ value, sizeof value });
        err = store_kv_incoming_put(in, mesh_buf_slice(&rows), text("2"));
        mesh_buf_fini(&rows);
    }
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    assert_int_equal(err, MESH_NO_SPACE);
    store_kv_incoming_close(&in);
    assert_int_equal(store_kv_incoming_discard(path), MESH_OK);
}

int main(int argc, char **argv)
{
    if (argc == 3) {
        return put_forever(argv[1], atoi(argv[2]));
    }
    return test_run(view_fixture_make_root, view_fixture_remove_root);
}

/* Tests replacing the live database with an incoming snapshot, including recovery from an interrupted switch. */
#include "mesh/base/rand.h"
#include "store/kv/files/kv_files.h"
#include "store/kv/kv.h"
#include "store/kv/kv_rows.h"
#include "store/kv/omap.h"
#include "store/kv/replace/kv_plan.h"
#include "tests/fixtures/disk/view.h"
#include "tests/fixtures/fixture.h"
#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

static bool exists(const char *path, const char *suffix)
{
    char name[256];
    snprintf(name, sizeof name, "%s%s", path, suffix);
    return access(name, F_OK) == 0;
}

static void expect_open_error(const char *path, mesh_err want, const char *names)
{
    store_kv *kv = NULL;
    char why[512] = "";
    assert_int_equal(store_kv_open(path, &view_fixture_options, &kv, why, sizeof why), want);
    if (strstr(why, names) == NULL) {
        fail_msg("'%s' does not contain '%s'", why, names);
    }
}

static void expect_row(store_kv *kv, const char *key, const char *value)
{
    mesh_buf out = { 0 };
    mesh_err err = store_kv_get(kv, text(key), &out);
    if (err != (value == NULL ? MESH_NOT_FOUND : MESH_OK) ||
        (value != NULL && store_omap_compare(mesh_buf_slice(&out), text(value)) != 0)) {
        fail_msg("%s is not %s", key, value != NULL ? value : "absent");
    }
    mesh_buf_fini(&out);
}

static void finish_ok(store_kv_incoming **in_p, const char *key, const char *value)
{
    store_kv_batch *extra = store_kv_batch_new();
    store_kv_batch_put(extra, text(key), text(value));
    assert_int_equal(store_kv_incoming_finish(in_p, extra), MESH_OK);
    assert_null(*in_p);
    assert_int_equal(store_kv_batch_rows(extra), 0);
    store_kv_batch_destroy(&extra);
}

/* Creates a database in which the row "which" is "old". If `incoming` is set, also creates an incoming database. If
 * `finished` is set too, that database is complete and its row "which" is "new". */
static void build(const char *path, bool incoming, bool finished)
{
    store_kv *kv = view_fixture_open_ok(path);
    assert_int_equal(store_kv_wait(kv, view_fixture_put(kv, "which", "old")), MESH_OK);
    store_kv_close(&kv);
    if (incoming) {
        store_kv_incoming *in = view_fixture_incoming_ok(path);
        assert_int_equal(view_fixture_put_letters(in, "abc", "note"), MESH_OK);
        if (finished) {
            finish_ok(&in, "which", "new");
        }
        store_kv_incoming_close(&in);
    }
}

static void expect_settled(const char *path, const char *which, bool incoming)
{
    bool new = strcmp(which, "new") == 0;
    for (int i = 0; i < 2; i++) { /* a second open finds the same state */
        store_kv *kv = view_fixture_open_ok(path);
        expect_row(kv, "which", which);
        expect_row(kv, "b", new ? "v" : NULL);
        mesh_buf note = { 0 };
        assert_int_equal(store_kv_get(kv, (mesh_slice){ (const uint8_t *)"\0I", 2 }, &note), MESH_NOT_FOUND);
        mesh_buf_fini(&note);
        assert_false(exists(path, "/outgoing") || exists(path, ".old") || exists(path, ".incoming"));
        assert_int_equal(exists(path, "/incoming"), incoming);
        store_kv_close(&kv);
    }
}

static mesh_err switch_now(const char *path)
{
    char why[512] = "";
    mesh_err err = store_kv_switch(path, why, sizeof why);
    assert_true(err == MESH_OK || why[0] != 0);
    return err;
}

TEST(switch_replaces_the_database)
{
    const char *path = view_fixture_dir_named("switched");
    build(path, true, true);
    store_kv_incoming *in = NULL;
    char why[512] = "";
    assert_int_equal(store_kv_incoming_open(path, &view_fixture_options, &in, why, sizeof why), MESH_CONFLICT);
    assert_int_equal(switch_now(path), MESH_OK);
    assert_false(exists(path, "/outgoing") || exists(path, "/FINISHED"));
    expect_settled(path, "new", false);
    assert_int_equal(switch_now(path), MESH_NOT_FOUND);
    /* Switch again, this time with files left over from a failed deletion of the old database. */
    in = view_fixture_incoming_ok(path);
    finish_ok(&in, "which", "newer");
    view_fixture_shell("mkdir %s/outgoing && touch %s/outgoing/000007.ldb", path);
    assert_int_equal(switch_now(path), MESH_OK);
    store_kv *kv = view_fixture_open_ok(path);
    expect_row(kv, "which", "newer");
    expect_row(kv, "b", NULL);
    assert_false(exists(path, "/outgoing"));
    store_kv_close(&kv);
    path = view_fixture_dir_named("fresh"); /* without an existing database */
    in = view_fixture_incoming_ok(path);
    finish_ok(&in, "which", "first");
    assert_int_equal(switch_now(path), MESH_OK);
    kv = view_fixture_open_ok(path);
    expect_row(kv, "which", "first");
    store_kv_close(&kv);
}

/* The previous version of parley switched databases by renaming whole directories. Each case is the state after one
 * step of such a switch. */
TEST(switch_interrupted_in_the_previous_version_is_recovered)
{
    static const struct {
        const char *moment;
        bool incoming, finished;
        const char *then; /* shell commands; $p is the path */
        const char *which;
        bool left; /* whether the incoming database must still exist after recovery */
    } steps[] = {
        { "while receiving", true, false, ":", "old", true },
        { "finished", true, true, ":", "old", false },
        { "discarding", true, true, "rm $p.incoming/FINISHED $p.incoming/CURRENT", "old", true },
        { "moved out", true, true, "mv $p $p.old", "new", false },
        { "moved out, incoming not finished", true, false, "mv $p $p.old", "old", true },
        { "moved out, no incoming", false, false, "mv $p $p.old", "old", false },
        { "moved in", true, true, "mv $p $p.old && mv $p.incoming $p", "new", false },
        { "deleting", true, true, "mv $p $p.old && mv $p.incoming $p && rm $p.old/CURRENT $p.old/*.log", "new", false },
        { "deleted except for the directory", true, true, "mv $p $p.old && mv $p.incoming $p && rm $p.old/*", "new",
          false },
        { "an empty directory in its place", false, false, "mv $p $p.old && mkdir $p", "old", false },
    };
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        char name[32];
        snprintf(name, sizeof name, "killed%d", (int)i);
        const char *path = view_fixture_dir_named(name);
        print_message("%s\n", steps[i].moment);
        build(path, steps[i].incoming, steps[i].finished);
        view_fixture_shell(steps[i].incoming ? "mv %s/incoming %s.incoming" : ": %s", path);
        char then[256];
        snprintf(then, sizeof then, "p=%%s; %s", steps[i].then);
        view_fixture_shell(then, path);
        expect_settled(path, steps[i].which, steps[i].left);
        if (steps[i].left && strcmp(steps[i].moment, "discarding") != 0) { /* the download can resume */
            store_kv_incoming *in = view_fixture_incoming_ok(path);
            view_fixture_expect_at(in, "c", "note");
            store_kv_incoming_close(&in);
        }
    }
}

TEST(recovery_plan_covers_every_directory_state)
{
    static const kv_step want[16] = {
        /* The index is a bitmask of what exists: 1 the database, 2 the old database, 4 the incoming database, 8 the
         * marker that the incoming database is finished. */
        KV_SETTLED, KV_SETTLED,       KV_MOVE_BACK, KV_DROP_OLD, /* no incoming */
        KV_SETTLED, KV_SETTLED,       KV_MOVE_BACK, KV_DROP_OLD, /* incoming in progress */
        KV_SETTLED, KV_SETTLED,       KV_MOVE_BACK, KV_DROP_OLD, /* no incoming */
        KV_MOVE_IN, KV_DROP_INCOMING, KV_MOVE_IN,   KV_DROP_OLD, /* finished incoming */
    };
    static const kv_step leaving[4] = { KV_MOVE_BACK, KV_STOP_MOVING, KV_MOVE_OUT, KV_STOP_MOVING };
    for (unsigned i = 0; i < 16; i++) {
        kv_places places = { (i & 1) != 0, (i & 2) != 0, (i & 4) != 0, (i & 8) != 0, KV_STILL };
        assert_int_equal(store_kv_plan_next(&places), want[i]);
        places.moving = KV_LEAVING;
        assert_int_equal(store_kv_plan_next(&places), leaving[(i & 1) | (i >= 12 ? 2 : 0)]);
        places.moving = KV_ARRIVING;
        assert_int_equal(store_kv_plan_next(&places), places.db ? KV_STOP_MOVING : KV_MOVE_IN);
    }
}

TEST(switch_rejects_a_corrupt_database)
{
    const char *path = view_fixture_dir_named("damage");
    build(path, true, true);
    view_fixture_shell("cp -r %s/incoming %s.good", path);
    view_fixture_shell("f=$(ls %s/incoming/*.log); printf X | dd of=$f bs=1 seek=9 conv=notrunc 2>/dev/null", path);
    assert_int_equal(switch_now(path), MESH_CORRUPT); /* nothing was moved */
    assert_true(exists(path, "/CURRENT") && exists(path, "/incoming") && !exists(path, "/outgoing"));
    view_fixture_shell("rm -r %1$s/incoming; mv %1$s.good %1$s/incoming", path);
    assert_int_equal(switch_now(path), MESH_OK);
    view_fixture_shell("f=$(ls %s/*.log); printf X | dd of=$f bs=1 seek=9 conv=notrunc 2>/dev/null", path);
    expect_open_error(path, MESH_CORRUPT, ".log: record checksum mismatch at offset ");

    /* Recovery would move the old database back, but the destination directory holds a corrupt database. */
    path = view_fixture_dir_named("hidden");
    build(path, false, false);
    view_fixture_shell("cp -r %s %s.old && rm %1$s/CURRENT", path);
    expect_open_error(path, MESH_CORRUPT, "CURRENT is missing");
    assert_true(exists(path, "/outgoing/CURRENT"));
}

TEST(a_clone_shares_only_the_table_files_that_the_manifest_lists)
{
    const char *path = view_fixture_dir_named("original");
    char copy[256];
    snprintf(copy, sizeof copy, "%s.clone", path);
    build(path, false, false);
    expect_settled(path, "old", false); /* opening it turns the write-ahead log into a table file */
    view_fixture_shell("echo unfinished >%s/000099.ldb", path);
    assert_int_equal(store_kv_files_clone(path, copy), MESH_OK);
    view_fixture_shell("test $(stat -c %%h %s/000099.ldb) = 1", path);
    view_fixture_shell("test -n \"$(find %s -name '*.ldb' -links 2)\"", path);
    expect_settled(copy, "old", false);
}

int main(void)
{
    return test_run(view_fixture_make_root, view_fixture_remove_root);
}

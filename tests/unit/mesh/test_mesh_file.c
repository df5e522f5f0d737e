/* Tests reading and atomic replacement of small files, and the mapping of failures to mesh_err. */
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/os/file.h"
#include "tests/fixtures/fixture.h"

static char dir[64];

static const char *in_dir(const char *name)
{
    static char path[128];
    snprintf(path, sizeof path, "%s/%s", dir, name);
    return path;
}

static void assert_holds(const char *path, const char *want)
{
    mesh_buf got = { 0 };
    assert_int_equal(mesh_file_read(path, 100, &got), MESH_OK);
    assert_int_equal(got.size, strlen(want));
    assert_memory_equal(got.data, want, got.size);
    mesh_buf_fini(&got);
}

TEST(file_is_replaced_atomically_with_its_mode)
{
    struct stat st;
    const char *path = in_dir("key");
    assert_int_equal(mesh_file_write(path, 0644, text("first")), MESH_OK);
    FILE *draft = fopen(in_dir("key.new"), "w"); /* Simulate a world-readable temporary file left by a crash. */
    assert_non_null(draft);
    fclose(draft);
    path = in_dir("key");
    assert_int_equal(mesh_file_write(path, 0600, text("second")), MESH_OK);
    assert_holds(path, "second");
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_mode & 0777, 0600);
    assert_int_not_equal(access(in_dir("key.new"), F_OK), 0);
}

TEST(failed_write_changes_nothing)
{
    assert_int_equal(mkdir(in_dir("full"), 0700), 0);
    assert_int_equal(mesh_file_write(in_dir("full/in"), 0600, text("x")), MESH_OK);
    assert_int_equal(mesh_file_write(in_dir("full"), 0600, text("x")), MESH_IO); /* the path is a directory */
    assert_int_not_equal(access(in_dir("full.new"), F_OK), 0);
    assert_holds(in_dir("full/in"), "x");
    assert_int_equal(mesh_file_write(in_dir("no/such"), 0600, text("x")), MESH_NOT_FOUND);
}

TEST(file_is_open_only_if_every_account_can_reach_it)
{
    unsigned mode = 0;
    assert_int_equal(mkdir(in_dir("room"), 0700), 0);
    assert_int_equal(mesh_file_write(in_dir("room/conf"), 0600, text("x")), MESH_OK);
    assert_int_equal(chmod(in_dir("room/conf"), 0644), 0);
    assert_false(mesh_file_is_world_accessible(in_dir("room/conf"), &mode)); /* the directory is private */
    assert_int_equal(chmod(dir, 0755), 0);
    assert_int_equal(chmod(in_dir("room"), 0755), 0);
    assert_true(mesh_file_is_world_accessible(in_dir("room/conf"), &mode));
    assert_int_equal(mode, 0644);
    assert_int_equal(chmod(in_dir("room/conf"), 0640), 0);
    /* Group access is not reported, because an operator grants it deliberately. */
    assert_false(mesh_file_is_world_accessible(in_dir("room/conf"), &mode));
    assert_int_equal(chmod(dir, 0700), 0);
    assert_false(mesh_file_is_world_accessible(in_dir("room"), &mode));
    assert_false(mesh_file_is_world_accessible(in_dir("nothing"), &mode));
}

TEST(a_file_is_read_up_to_a_limit)
{
    mesh_buf got = { 0 };
    mesh_buf_puts(&got, "before");
    assert_int_equal(mesh_file_write(in_dir("ten"), 0600, text("0123456789")), MESH_OK);
    assert_int_equal(mesh_file_read(in_dir("ten"), 9, &got), MESH_TOO_BIG);
    assert_int_equal(got.size, 6);
    assert_int_equal(mesh_file_read(in_dir("ten"), 10, &got), MESH_OK);
    assert_int_equal(got.size, 16);
    assert_int_equal(mesh_file_read(in_dir("none"), 10, &got), MESH_NOT_FOUND);
    assert_int_equal(mesh_file_read(in_dir("ten/below"), 10, &got), MESH_NOT_FOUND);
    assert_int_equal(mesh_file_read(dir, 10, &got), MESH_IO);
    assert_int_equal(got.size, 16);
    mesh_buf_fini(&got);
}

TEST(large_files_are_read_whole)
{
    mesh_buf big = { 0 };
    mesh_buf got = { 0 };
    for (size_t i = 0; i < 3000000; i++) {
        mesh_buf_put(&big, &(uint8_t){ (uint8_t)(i * 7 >> 3) }, 1);
    }
    assert_int_equal(mesh_file_write(in_dir("big"), 0600, mesh_buf_slice(&big)), MESH_OK);
    assert_int_equal(mesh_file_read(in_dir("big"), SIZE_MAX, &got), MESH_OK);
    assert_int_equal(got.size, big.size);
    assert_memory_equal(got.data, big.data, got.size);
    mesh_buf_fini(&big);
    mesh_buf_fini(&got);
}

static int make_dir(void **state)
{
    (void)state;
    snprintf(dir, sizeof dir, "/tmp/parley-file-XXXXXX");
    return mkdtemp(dir) != NULL ? 0 : -1;
}

static int remove_dir(void **state)
{
    (void)state;
    static const char *const names[] = { "key", "full/in", "ten", "big", "room/conf" };
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        unlink(in_dir(names[i]));
    }
    rmdir(in_dir("full"));
    rmdir(in_dir("room"));
    return rmdir(dir);
}

int main(void)
{
    return test_run(make_dir, remove_dir);
}

TEST(private_file_is_shared_only_with_a_group_of_the_process)
{
    const uid_t me = geteuid(), other = me + 1;
    const gid_t mine = getegid(), foreign = 1999999999;
    const struct {
        uid_t owner;
        gid_t group;
        mode_t mode;
        bool is_private;
    } files[] = {
        { me, foreign, 0600, true },  { other, mine, 0440, true },  { me, mine, 0660, true },
        { other, mine, 0660, false }, { me, foreign, 0640, false }, { me, mine, 0444, false },
    };
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        struct stat st = { .st_uid = files[i].owner, .st_gid = files[i].group, .st_mode = files[i].mode };
        assert_int_equal(mesh_file_is_private(&st), files[i].is_private);
    }
}

/* Tests replacing a store's database when its directory cannot be renamed because it is a mount point or symbolic link.
 * Also tests recovery after the process is killed at each step that changes the file system. */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "store/kv/kv.h"
#include "store/kv/kv_rows.h"
#include "tests/fixtures/files.h"
#include "tests/fixtures/fixture.h"

static char root[64];
static const store_kv_options options = { .write_buffer = 1u << 20, .block_cache = 4u << 20, .max_open_files = 200 };
static const char stamp[] = "20260101T000000Z";

/* ---- killing the process before file system change number kill_at ---- */

static int kill_at; /* countdown of file system changes until the kill; 0 for never */

static void one_change(void)
{
    if (kill_at > 0 && --kill_at == 0) {
        raise(SIGKILL);
    }
}

/* These functions override those of the C library for the whole program. */
int rename(const char *from, const char *to)
{
    one_change();
    return (int)syscall(SYS_renameat2, AT_FDCWD, from, AT_FDCWD, to, 0);
}

int unlink(const char *name)
{
    one_change();
    return (int)syscall(SYS_unlinkat, AT_FDCWD, name, 0);
}

int mkdir(const char *name, mode_t mode)
{
    one_change();
    return (int)syscall(SYS_mkdirat, AT_FDCWD, name, mode);
}

int remove(const char *name)
{
    one_change();
    int rc = (int)syscall(SYS_unlinkat, AT_FDCWD, name, 0);
    return rc != 0 && errno == EISDIR ? (int)syscall(SYS_unlinkat, AT_FDCWD, name, AT_REMOVEDIR) : rc;
}

/* ---- databases ---- */

static int shell(const char *format, const char *path)
{
    char command[512];
    /* cppcheck-suppress wrongPrintfScanfArgNum ; the format uses the path once or twice */
    snprintf(command, sizeof command, format, path, path);
    return system(command);
}

static store_kv *open_ok(const char *path)
{
    store_kv *kv = NULL;
    char why[512] = "";
    if (store_kv_open(path, &options, &kv, why, sizeof why) != MESH_OK) {
        fail_msg("open: %s", why);
    }
    return kv;
}

static void put(const char *path, const char *value)
{
    store_kv *kv = open_ok(path);
    store_kv_batch *batch = store_kv_batch_new();
    store_kv_batch_put(batch, text("which"), text(value));
    assert_int_equal(store_kv_wait(kv, store_kv_write(kv, batch, true)), MESH_OK);
    store_kv_batch_destroy(&batch);
    store_kv_close(&kv);
}

/* Returns the first letter of the row "which": 'o' for old, 'n' for new, or '-' if it is missing. */
static char which_database(const char *path)
{
    store_kv *kv = open_ok(path);
    mesh_buf out = { 0 };
    char which = store_kv_get(kv, text("which"), &out) == MESH_OK ? (char)out.data[0] : '-';
    mesh_buf_fini(&out);
    store_kv_close(&kv);
    return which;
}

static void fill_incoming(const char *path)
{
    store_kv_incoming *in = NULL;
    char why[512] = "";
    store_kv_batch *extra = store_kv_batch_new();
    assert_int_equal(store_kv_incoming_open(path, &options, &in, why, sizeof why), MESH_OK);
    store_kv_batch_put(extra, text("which"), text("new"));
    assert_int_equal(store_kv_incoming_finish(&in, extra), MESH_OK);
    store_kv_batch_destroy(&extra);
}

/* Creates an old database with several kinds of files, including an unknown one, and a new incoming database. */
static void build(const char *path)
{
    assert_int_equal(shell("rm -rf %s %s.lost", path), 0);
    put(path, "old");
    put(path, "old");
    assert_int_equal(shell("echo old > %s/00000000000000a1.raft", path), 0);
    fill_incoming(path);
    assert_int_equal(shell("echo new > %s/incoming/00000000000000a1.raft", path), 0);
}

static mesh_err exchange(const char *path, bool quarantine)
{
    char why[512] = "";
    return quarantine ? store_kv_quarantine(path, stamp, why, sizeof why) : store_kv_switch(path, why, sizeof why);
}

/* Replaces or quarantines the database in a child process, which is killed before file system change number n. Returns
 * true if the child was killed. */
static bool dies_at(const char *path, bool quarantine, int n)
{
    pid_t child = fixture_fork();
    assert_true(child >= 0);
    if (child == 0) {
        kill_at = n;
        _exit(exchange(path, quarantine) == MESH_OK ? 0 : 1);
    }
    int status = 0;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFSIGNALED(status) || WEXITSTATUS(status) == 0);
    return WIFSIGNALED(status);
}

/* Asserts that the previous version of parley would not mistake the directory for a new, empty store. That version
 * opens the directory if it contains LevelDB's CURRENT file, rejects it if it has only other database files, and
 * otherwise treats it as new. So either CURRENT must exist with all its files, or another database file must exist. */
static void assert_safe_for_previous_version(const char *path)
{
    assert_int_equal(shell("cd %s && if [ -e CURRENT ]; then [ -e \"$(cat CURRENT)\" ] && [ -e *.raft ]; "
                           "else ls | grep -qE '\\.(log|ldb)$'; fi",
                           path),
                     0);
}

TEST(switch_survives_a_kill_at_any_step)
{
    const char *path = files_new_path(root, "switch");
    int news = 0, n = 1;
    for (bool died = true; died; n++) {
        build(path);
        died = dies_at(path, false, n);
        assert_safe_for_previous_version(path);
        char which = which_database(path);
        /* If recovery selects the new database after a kill at one step, it must do so for all later steps. */
        assert_true(which == 'n' || (which == 'o' && news == 0 && died));
        news += which == 'n';
        assert_int_equal(shell(which == 'n' ? "grep -q new %s/*.raft" : "grep -q old %s/*.raft", path), 0);
        assert_int_equal(shell("! ls %s | grep -E 'outgoing|moving' && [ ! -e %s/incoming/FINISHED ]", path), 0);
    }
    assert_true(n > 20 && news > 10);
}

TEST(quarantine_survives_a_kill_at_any_step)
{
    const char *path = files_new_path(root, "quarantine");
    int n = 1, back = 0;
    for (bool died = true; died; n++) {
        build(path);
        died = dies_at(path, true, n);
        char which = which_database(path);
        if (which == 'o') { /* the quarantine was rolled back, so the old database is still in place */
            back++;
            assert_int_equal(shell("grep -q old %s/*.raft", path), 0);
            assert_int_equal(exchange(path, true), MESH_OK);
            which = which_database(path);
        }
        assert_true(which == '-' && store_kv_is_lost(path));
        assert_int_equal(shell("grep -q old %s/quarantine-*/*.raft", path), 0);
        assert_int_equal(shell("! ls %s | grep -E 'incoming|outgoing|moving|raft'", path), 0);
        char kept[256];
        snprintf(kept, sizeof kept, "%s/quarantine-%s", path, stamp);
        assert_int_equal(which_database(kept), 'o');
    }
    assert_true(n > 10 && back > 5);
}

/* ---- directories that cannot be renamed ---- */

static void exchanges(const char *path)
{
    put(path, "old");
    fill_incoming(path);
    assert_int_equal(exchange(path, false), MESH_OK);
    assert_int_equal(which_database(path), 'n');
    assert_int_equal(exchange(path, true), MESH_OK);
    assert_int_equal(which_database(path), '-');
    assert_true(store_kv_is_lost(path));
    assert_int_equal(store_kv_clear_lost(path), MESH_OK);
    assert_false(store_kv_is_lost(path));
}

TEST(exchange_preserves_a_symbolic_link)
{
    struct stat st;
    const char *path = files_new_path(root, "link");
    assert_int_equal(shell("mkdir %s.disk && ln -s %s.disk %1$s", path), 0);
    exchanges(path);
    assert_true(lstat(path, &st) == 0 && S_ISLNK(st.st_mode));
    assert_int_equal(shell("[ -e %s.disk/CURRENT ] && [ -e %s.disk/quarantine-*/CURRENT ]", path), 0);
}

/* Mounts a tmpfs at path, visible to this process only. */
static bool mount_at(const char *path)
{
    return unshare(CLONE_NEWNS) == 0 && mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0 &&
           mount("parley", path, "tmpfs", 0, "size=64m") == 0;
}

TEST(exchange_preserves_a_mount_point)
{
    const char *path = files_new_path(root, "mount");
    assert_int_equal(mkdir(path, 0700), 0);
    if (!mount_at(path)) {
        print_message("skipped: mounting is not permitted: %s\n", strerror(errno));
        skip();
    }
    assert_int_equal(shell("mkdir %s/lost+found", path), 0);
    exchanges(path);
    /* Now simulate the previous version of parley, which kept its incoming directory on the parent file system. */
    put(path, "old");
    fill_incoming(path);
    assert_int_equal(shell("cp -r %s/incoming %s.incoming && rm -r %1$s/incoming", path), 0);
    assert_int_equal(which_database(path), 'o');
    assert_int_equal(shell("[ ! -e %s.incoming ] && [ -d %s/lost+found ]", path), 0);
    assert_int_equal(umount(path), 0);
}

/* The store's user owns only the store's directory, as is common with mount points. */
TEST(exchange_works_if_another_user_owns_the_parent_directory)
{
    const char *path = files_new_path(root, "above");
    if (getuid() != 0) {
        print_message("skipped: switching users requires root\n");
        skip();
    }
    for (int quarantine = 0; quarantine < 2; quarantine++) {
        build(path);
        assert_int_equal(shell("chmod 755 %s/.. && chown -R 65534:65534 %s", path), 0);
        pid_t child = fixture_fork();
        assert_true(child >= 0);
        if (child == 0) {
            _exit(setgid(65534) != 0 || setuid(65534) != 0 || exchange(path, quarantine != 0) != MESH_OK);
        }
        int status = 0;
        assert_int_equal(waitpid(child, &status, 0), child);
        assert_int_equal(status, 0);
        assert_int_equal(store_kv_is_lost(path), quarantine);
        assert_int_equal(which_database(path), quarantine != 0 ? '-' : 'n');
    }
}

static int make_root(void **state)
{
    (void)state;
    snprintf(root, sizeof root, "/dev/shm/parley-places-XXXXXX"); /* tmpfs: these tests do not need real syncs */
    if (mkdtemp(root) != NULL) {
        return 0;
    }
    snprintf(root, sizeof root, "/tmp/parley-places-XXXXXX");
    return mkdtemp(root) == NULL;
}

static int remove_root(void **state)
{
    (void)state;
    return shell("rm -rf %s", root);
}

int main(void)
{
    return test_run(make_root, remove_root);
}

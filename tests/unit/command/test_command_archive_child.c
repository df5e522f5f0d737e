/* Tests how `parley serve` starts its archiver. */
#include <pthread.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "command/node/archive_child.h"
#include "tests/fixtures/test.h"

static void servers_handler(int signal_number)
{
    (void)signal_number;
    _exit(1);
}

static void terminate_self(void)
{
    (void)raise(SIGTERM);
}

TEST(a_sigterm_right_after_the_fork_ends_the_archiver)
{
    cmd_archive_child child = { .data = "/nonexistent", .conf_path = "/nonexistent/cluster.conf" };
    (void)cmd_archive_child_turn(&child, mesh_clock_now());
    assert_int_equal(child.pid, 0);

    (void)signal(SIGTERM, servers_handler);
    assert_int_equal(pthread_atfork(NULL, NULL, terminate_self), 0);
    child.is_wanted = true;
    (void)cmd_archive_child_turn(&child, mesh_clock_now());
    int status = 0;
    assert_int_equal(waitpid(child.pid, &status, 0), child.pid);
    assert_true(WIFSIGNALED(status));
    assert_int_equal(WTERMSIG(status), SIGTERM);
}

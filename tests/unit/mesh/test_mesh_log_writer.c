/* Tests the log's queue in child processes. A child checks its conditions with assert, and an alarm ends one that
 * hangs. */
#include <assert.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "mesh/base/clock.h"
#include "mesh/os/log.h"
#include "mesh/os/log_writer.h"
#include "tests/fixtures/test.h"

#define LINE 4000
#define THREADS 4
#define LINES_PER_THREAD 500

static pid_t spawn(void (*run)(void), int log)
{
    (void)fflush(NULL);
    const pid_t child = fork();
    if (child == 0) {
        alarm(60);
        dup2(log, STDERR_FILENO);
        mesh_log_writer_start();
        run();
        exit(0);
    }
    return child;
}

static pid_t spawn_with_pipe(void (*run)(void), FILE **log_p)
{
    int ends[2];
    assert_int_equal(pipe(ends), 0);
    const pid_t child = spawn(run, ends[1]);
    close(ends[1]);
    *log_p = fdopen(ends[0], "r");
    return child;
}

static int await_status(pid_t child)
{
    int status = -1;
    assert_int_equal(waitpid(child, &status, WUNTRACED), child);
    return status;
}

/* A child stops itself to show that it has come this far without a reader. */
static void await_stop(pid_t child)
{
    const int status = await_status(child);
    assert_true(WIFSTOPPED(status));
    assert_int_equal(kill(child, SIGCONT), 0);
}

static void put_number(unsigned n, mesh_log_kind kind)
{
    char line[LINE + 1];
    (void)snprintf(line, sizeof line, "%*u\n", LINE - 1, n);
    (void)mesh_log_writer_put((mesh_slice){ (const uint8_t *)line, LINE }, kind);
}

static bool read_number(FILE *log, unsigned long *n)
{
    char line[2 * LINE];
    if (fgets(line, sizeof line, log) == NULL) {
        return false;
    }
    assert_int_equal(strlen(line), LINE);
    *n = strtoul(line, NULL, 10);
    return true;
}

static void *flood(void *arg)
{
    for (unsigned i = 0; i < LINES_PER_THREAD; i++) {
        put_number(i, MESH_LOG_ROUTINE);
    }
    return arg;
}

static void flood_from_threads(void)
{
    pthread_t threads[THREADS];
    for (size_t i = 0; i < THREADS; i++) {
        pthread_create(&threads[i], NULL, flood, NULL);
    }
    for (size_t i = 0; i < THREADS; i++) {
        pthread_join(threads[i], NULL);
    }
    assert(!mesh_log_writer_is_congested());
}

static void flood_and_report_losses(void)
{
    flood_from_threads();
    put_number((unsigned)mesh_log_lost(), MESH_LOG_AUDIT);
    (void)raise(SIGSTOP);
}

TEST(unread_pipe_blocks_no_thread_and_dropped_lines_are_counted)
{
    FILE *log;
    const pid_t child = spawn_with_pipe(flood_and_report_losses, &log);
    await_stop(child);
    unsigned long lines = 0, lost = 0;
    while (read_number(log, &lost)) {
        lines++;
    }
    assert_true(lost > 0);
    assert_int_equal(lines - 1 + lost, THREADS * LINES_PER_THREAD);
    assert_int_equal(await_status(child), 0);
    (void)fclose(log);
}

TEST(unread_pipe_does_not_prevent_an_exit)
{
    FILE *log;
    assert_int_equal(await_status(spawn_with_pipe(flood_from_threads, &log)), 0);
    (void)fclose(log);
}

static unsigned n_records;

static void write_records(void)
{
    for (unsigned i = 0; i < n_records; i++) {
        put_number(i, MESH_LOG_AUDIT);
        if (i == 2 * MESH_LOG_WRITER_REJECT_BYTES / LINE) {
            assert(mesh_log_writer_is_congested());
            (void)raise(SIGSTOP);
        }
    }
}

static void expect_all_records(unsigned bytes, int pause_ms)
{
    FILE *log;
    unsigned long next = 0, n;
    n_records = bytes / LINE;
    const pid_t child = spawn_with_pipe(write_records, &log);
    await_stop(child);
    poll(NULL, 0, pause_ms);
    for (; read_number(log, &n); next++) {
        assert_int_equal(n, next);
    }
    assert_int_equal(next, n_records);
    assert_int_equal(await_status(child), 0);
    (void)fclose(log);
}

TEST(exit_waits_for_audit_records)
{
    expect_all_records(MESH_LOG_WRITER_MAX_BYTES, MESH_LOG_WRITER_EXIT_MS + 500);
}

TEST(full_queue_drops_no_audit_record)
{
    expect_all_records(MESH_LOG_WRITER_MAX_BYTES + MESH_LOG_WRITER_REJECT_BYTES, 500);
}

static void log_and_crash(void)
{
    const mesh_ms began = mesh_clock_now().mono;
    mesh_log(MESH_ERROR, "last_words", "n=%d", 1);
    if (mesh_clock_now().mono - began < MESH_LOG_WRITER_WAIT_MS) { /* otherwise the host is too busy to promise it */
        (void)raise(SIGKILL);
    }
}

TEST(line_before_a_crash_reaches_a_file)
{
    char text[256] = "";
    FILE *log = tmpfile();
    (void)await_status(spawn(log_and_crash, fileno(log)));
    assert_true(pread(fileno(log), text, sizeof text - 1, 0) > 0);
    assert_non_null(strstr(text, "event=last_words n=1\n"));
    (void)fclose(log);
}

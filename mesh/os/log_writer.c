/* The queue of log lines and its thread. Positions count the bytes that have ever been queued. */
#include "mesh/os/log_writer.h"

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>
#include <uv.h>

#include "mesh/base/num.h"
#include "mesh/os/io_wait.h"
#include "mesh/os/thread.h"

static struct {
    bool is_started;
    bool is_stream; /* stderr is a pipe or a socket */
    atomic_uint_least64_t lost;
    pthread_mutex_t lock; /* protects the rest */
    uv_cond_t has_lines, has_written;
    mesh_buf lines; /* those that the thread has not taken yet */
    uint64_t queued_to, written_to, audit_to;
    uint64_t overdue_to; /* the end of the latest line whose caller has waited in vain */
    mesh_io_wait wait;
} writer = { .lock = PTHREAD_MUTEX_INITIALIZER };

/* ---- writing ---- */

static bool write_blocking(const uint8_t *bytes, size_t size)
{
    size_t done = 0;
    while (done < size) {
        const ssize_t n = write(STDERR_FILENO, bytes + done, size - done);
        if (n > 0) {
            done += (size_t)n;
        } else if (n < 0 && errno == EAGAIN) { /* the parent process has set O_NONBLOCK */
            (void)poll(&(struct pollfd){ .fd = STDERR_FILENO, .events = POLLOUT }, 1, -1);
        } else if (n == 0 || errno != EINTR) {
            break;
        }
    }
    for (size_t i = done; i < size; i++) {
        writer.lost += bytes[i] == '\n';
    }
    return done == size;
}

/* Returns the number of bytes written, which is 0 if the kernel lacks RWF_NOWAIT. Setting O_NONBLOCK instead would
 * affect the other processes that share the pipe. */
static size_t write_at_once(mesh_slice line)
{
    const struct iovec part = { (void *)(uintptr_t)line.data, line.size };
    /* cppcheck-suppress invalidFunctionArg ; the offset -1 means the current position */
    const ssize_t n = writer.is_stream ? pwritev2(STDERR_FILENO, &part, 1, -1, RWF_NOWAIT) : 0;
    return n > 0 ? (size_t)n : 0;
}

/* Writes whole lines of up to PIPE_BUF bytes at a time, so that another process cannot split one. */
static void write_batch(mesh_slice batch)
{
    while (batch.size > 0) {
        const uint8_t *last = memrchr(batch.data, '\n', mesh_min(batch.size, PIPE_BUF));
        assert(last != NULL);
        const size_t size = (size_t)(last - batch.data) + 1;
        (void)write_blocking(batch.data, size);
        batch = (mesh_slice){ last + 1, batch.size - size };
    }
}

static void write_next_batch(void)
{
    mesh_io_wait_op op;
    pthread_mutex_lock(&writer.lock);
    while (writer.lines.size == 0) {
        uv_cond_wait(&writer.has_lines, &writer.lock);
    }
    mesh_buf batch = writer.lines;
    writer.lines = (mesh_buf){ 0 };
    mesh_io_wait_begin(&writer.wait, &op, mesh_clock_now().mono);
    pthread_mutex_unlock(&writer.lock);

    write_batch(mesh_buf_slice(&batch));

    pthread_mutex_lock(&writer.lock);
    mesh_io_wait_end(&writer.wait, &op, mesh_clock_now().mono);
    writer.written_to += batch.size;
    mesh_buf_fini(&batch);
    pthread_mutex_unlock(&writer.lock);
    uv_cond_broadcast(&writer.has_written);
}

static void run(void *arg)
{
    (void)arg;
    mesh_thread_name("log");
    for (;;) {
        write_next_batch();
    }
}

/* ---- queueing, with the lock held ---- */

static uint64_t backlog(void)
{
    return writer.queued_to - writer.written_to;
}

static void await_queue(uint64_t deadline_us)
{
    const uint64_t end = writer.queued_to;
    while (writer.written_to < end) {
        const uint64_t now_us = mesh_clock_us();
        if (now_us >= deadline_us) {
            writer.overdue_to = end;
            return;
        }
        (void)uv_cond_timedwait(&writer.has_written, &writer.lock, (deadline_us - now_us) * 1000);
    }
}

static void await_within_budget(mesh_log_kind kind)
{
    static _Thread_local mesh_io_wait_budget budgets[MESH_LOG_KINDS];
    const uint64_t began_us = mesh_clock_us();
    const uint64_t allowed_us = mesh_io_wait_allowed_us(&budgets[kind], MESH_LOG_WRITER_WAIT_MS * 1000, began_us);
    if (allowed_us > 0 && (writer.written_to >= writer.overdue_to || kind == MESH_LOG_ERROR)) {
        await_queue(began_us + allowed_us);
        mesh_io_wait_charge(&budgets[kind], began_us, mesh_min(mesh_clock_us() - began_us, allowed_us));
    }
}

static bool enqueue(mesh_slice line, mesh_log_kind kind)
{
    if (kind != MESH_LOG_AUDIT && backlog() + line.size > MESH_LOG_WRITER_DROP_BYTES) {
        writer.lost++;
        return false;
    }
    while (backlog() + line.size > MESH_LOG_WRITER_MAX_BYTES) {
        uv_cond_wait(&writer.has_written, &writer.lock);
    }
    mesh_buf_put(&writer.lines, line.data, line.size);
    writer.queued_to += line.size;
    if (kind == MESH_LOG_AUDIT) {
        writer.audit_to = writer.queued_to;
    }
    uv_cond_signal(&writer.has_lines);
    await_within_budget(kind);
    return true;
}

/* ---- interface ---- */

bool mesh_log_writer_put(mesh_slice line, mesh_log_kind kind)
{
    if (!writer.is_started) {
        return write_blocking(line.data, line.size);
    }
    pthread_mutex_lock(&writer.lock);
    const size_t done = backlog() == 0 ? write_at_once(line) : 0;
    const bool is_kept = done == line.size || enqueue((mesh_slice){ line.data + done, line.size - done }, kind);
    pthread_mutex_unlock(&writer.lock);
    return is_kept;
}

static void flush(void)
{
    pthread_mutex_lock(&writer.lock);
    while (writer.written_to < writer.audit_to) {
        uv_cond_wait(&writer.has_written, &writer.lock);
    }
    await_queue(mesh_clock_us() + MESH_LOG_WRITER_EXIT_MS * 1000);
    pthread_mutex_unlock(&writer.lock);
}

void mesh_log_writer_start(void)
{
    struct stat st;
    uv_thread_t thread;
    writer.is_stream = fstat(STDERR_FILENO, &st) == 0 && (S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode));
    writer.is_started = uv_cond_init(&writer.has_lines) == 0 && uv_cond_init(&writer.has_written) == 0 &&
                        uv_thread_create(&thread, run, NULL) == 0 && atexit(flush) == 0;
}

bool mesh_log_writer_is_congested(void)
{
    pthread_mutex_lock(&writer.lock);
    const bool is_congested = backlog() >= MESH_LOG_WRITER_REJECT_BYTES;
    pthread_mutex_unlock(&writer.lock);
    return is_congested;
}

uint64_t mesh_log_writer_lost(void)
{
    return writer.lost;
}

void mesh_log_writer_print_stats(const char *node, mesh_buf *out)
{
    pthread_mutex_lock(&writer.lock);
    mesh_io_wait_print(&writer.wait, "parley_log_wait_seconds",
                       "Duration of the longest current or recent write to the log.", node, out);
    pthread_mutex_unlock(&writer.lock);
}

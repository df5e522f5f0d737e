/* The archiver copies a running cluster to its archive (docs/internals/archive.md).
 *
 * An archive consists of these, for example:
 *
 *   runs/0000-T1                     A RUN is a sequence of log objects of one shard, written by one process. Its
 *   log-0000-T1/00000001-T2          MARKER comes first, and names the run that it continues. T1 is the run's ID.
 *   base-0000-T1/00000001            A BASE is a snapshot of the shard, taken at the start of a run. Its MANIFEST is
 *   bases/0000-T1                    written after its parts. A base and the later runs restore any time after it.
 *   config/T1-0001-CLUSTER           A copy of the config and the secrets.
 *   media-3f/..., cold-0a/...        Copies of uploaded files and of segments. Each such directory is a SHELF.
 *   owner                            A lease. It names the archiver that may write, and the newest objects.
 *   damage                           The findings of the last verification.
 *
 * The code uses these terms:
 *
 *   SOURCE    The cluster: its config, the links to its stores, and the shippers (source.h).
 *   SHIPPER   Reads one shard, and turns it into objects without any I/O (store/archive/shipper.h).
 *   LANE      Holds the one object that a shipper has handed out. Each shard has a lane for the log and one for bases.
 *   ATTEMPT   Reads where the archive ends, checks that the source continues it, and then writes for as long as it
 *             can. It is the archiver's state machine (attempt.c).
 *   SESSION   The threads that do an attempt's I/O (session.h).
 *   TICKET    Numbers the log objects of a session. One is uploaded only after the segments that it may refer to.
 *   WINDOW    The last backup.keep_days, which must stay restorable (expiry.h).
 *
 * This file runs one attempt after another, and decides when the process stops. */
#include "command/archive/archiver.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <sys/file.h>
#include <unistd.h>

#include "command/archive/attempt.h"
#include "command/node/archive_child.h"
#include "command/node/args.h"
#include "mesh/os/log.h"
#include "mesh/os/log_writer.h"
#include "mesh/os/loop.h"
#include "mesh/os/thread.h"

#define WATCH_MS 100
#define FINISH_POLL_MS 10
#define FINISH_MS 7000       /* the rest of CMD_ARCHIVE_CHILD_STOP_MS is for releasing the lease and ending threads */
#define SERVER_STOP_MS 30000 /* `parley serve` has drained by then */

typedef struct archiver {
    cmd_attempt_context context;
    bool is_supervised;
    atomic_bool is_over;
} archiver;

/* ---- stopping ---- */

/* A service manager or a terminal signals the server and its archiver together, and the server acknowledges messages
 * until it has drained. After a signal, a supervised archiver therefore still waits for the server's request. */
static cmd_attempt_stop await_stop(const archiver *a)
{
    struct pollfd input = { .fd = a->is_supervised ? STDIN_FILENO : -1, .events = POLLIN };
    mesh_ms stop_at = MESH_NEVER;
    while (!atomic_load(&a->is_over) && mesh_clock_now().mono < stop_at) {
        char request;
        if (poll(&input, 1, WATCH_MS) > 0) {
            return read(input.fd, &request, 1) == 1 ? CMD_ATTEMPT_FINISH : CMD_ATTEMPT_ABANDON;
        }
        if (stop_at == MESH_NEVER && mesh_loop_stopping()) {
            stop_at = mesh_clock_now().mono + (a->is_supervised ? SERVER_STOP_MS : 0);
        }
    }
    return CMD_ATTEMPT_FINISH;
}

/* Any other thread can hang in the archive, also the main one. The alarm then ends the process. */
static void *watch(void *arg)
{
    mesh_thread_name("watchdog");
    archiver *a = arg;
    atomic_store(&a->context.stop, await_stop(a));
    (void)alarm(CMD_ARCHIVE_CHILD_STOP_MS / 1000);
    const mesh_ms end = mesh_clock_now().mono + FINISH_MS;
    while (!atomic_load(&a->is_over) && mesh_clock_now().mono < end) {
        (void)poll(NULL, 0, FINISH_POLL_MS);
    }
    atomic_store(&a->context.is_overdue, true);
    return NULL;
}

/* ---- running ---- */

/* Returns false if the config has become unusable. */
static bool run_attempts(archiver *a, const char *data)
{
    cmd_attempt_next next = CMD_ATTEMPT_RELOAD;
    while (next == CMD_ATTEMPT_RELOAD) {
        cmd_source source;
        if (!cmd_source_open(&source, data)) {
            return false;
        }
        mesh_log_setup("archive", mesh_log_level_of(mesh_conf_str(source.conf, "log.level")));
        cmd_operator_ignore_stop(source.op);
        a->context.has_archived = false;
        do {
            next = cmd_attempt_run(&source, &a->context);
        } while (next == CMD_ATTEMPT_RETRY);
        cmd_source_close(&source);
    }
    return true;
}

static int run_watched(const char *data, bool is_supervised)
{
    archiver a = { .is_supervised = is_supervised };
    pthread_t watchdog;
    mesh_loop_signals();
    mesh_log_writer_start();
    if (pthread_create(&watchdog, NULL, watch, &a) != 0) {
        cmd_args_fail("the archiver cannot start a thread");
        return 1;
    }
    const bool ok = run_attempts(&a, data) || mesh_loop_stopping();
    atomic_store(&a.is_over, true);
    pthread_join(watchdog, NULL);
    return ok ? 0 : 1;
}

int cmd_archiver_run(const char *data, bool is_supervised)
{
    int code = 1;
    const int lock = open(data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (lock >= 0 && flock(lock, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        cmd_args_fail("another archiver is already running on %s; `parley serve` runs one by itself", data);
    } else {
        code = run_watched(data, is_supervised);
    }
    if (lock >= 0) {
        (void)close(lock);
    }
    return code;
}

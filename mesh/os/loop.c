/* Event loop built on libuv. Each iteration calls the role's `turn` callback once. SIGTERM stops all loops of the
 * process.
 *
 * One iteration runs these steps:
 * 1. The timers.
 * 2. `prepare`, which calls `turn` and then every mesh_loop_ready callback.
 * 3. The poll, which blocks at most until the deadline. While an idle handle is active, it returns immediately.
 * 4. The callbacks of file descriptors.
 * Because `turn` runs just before the poll, output caused by any other callback is sent before the loop blocks.
 *
 * SIGTERM sets a flag and writes one byte to a pipe that is never read. Every loop watches the pipe, wakes once and
 * stops watching it. This needs no list of loops, and the signal handler only calls write(2). */
#include "mesh/os/loop.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/os/log.h"

typedef struct watch { /* heap-allocated, because libuv uses `poll` until its close callback has run */
    uv_poll_t poll;
    int fd;
    bool *flag; /* see mesh_loop_watch_flag; NULL if there is none */
    struct watch *next;
} watch;

struct mesh_loop {
    uv_loop_t uv;
    uv_prepare_t prepare;
    uv_idle_t idle;
    uv_timer_t timer;
    uv_async_t async;
    uv_poll_t stop_poll;
    watch *watches;
    mesh_ms turn_at;   /* time at which the `turn` callback was last called */
    uint64_t turn_us;  /* see mesh_loop_pace */
    uint64_t paced_us; /* when the wakeups so far would have ended at exactly that pace */
    uint64_t created_us;
    uint64_t paused_us; /* total of the pauses that keep the pace */
    struct {
        mesh_loop_ready *ready;
        void *arg;
    } readies[MESH_LOOP_READY];
    mesh_loop_woken *woken;
    void *woken_arg;
    mesh_loop_turn *turn;
    void *arg;
    mesh_loop *kept; /* next in the list of destroyed loops that could not be freed (mesh_loop_destroy) */
};

static struct {
    atomic_bool stopping;
    atomic_bool reload;
    pthread_once_t once;
    int pipe[2];
    bool on_terminal; /* the process was started on a terminal */
} stop = { .once = PTHREAD_ONCE_INIT, .pipe = { -1, -1 } };

static void stop_init(void)
{
    int rc = pipe2(stop.pipe, O_CLOEXEC | O_NONBLOCK);
    assert(rc == 0);
}

static void on_signal(int signum)
{
    (void)signum;
    int saved = errno;
    atomic_store(&stop.stopping, true);
    ssize_t n = write(stop.pipe[1], "", 1);
    (void)n; /* if the pipe is full, the loops are woken anyway */
    errno = saved;
}

bool mesh_loop_hangup(void)
{
    bool gone = stop.on_terminal && !isatty(STDIN_FILENO);
    if (gone) {
        on_signal(SIGHUP);
    } else {
        mesh_loop_request_reload();
    }
    return gone;
}

void mesh_loop_request_reload(void)
{
    atomic_store(&stop.reload, true);
}

bool mesh_loop_take_reload(void)
{
    return atomic_load(&stop.reload) && atomic_exchange(&stop.reload, false);
}

static void on_hangup(int signum)
{
    (void)signum;
    int saved = errno;
    (void)mesh_loop_hangup();
    errno = saved;
}

void mesh_loop_signals(void)
{
    pthread_once(&stop.once, stop_init);
    stop.on_terminal = isatty(STDIN_FILENO);
    struct sigaction action = { .sa_handler = on_signal, .sa_flags = SA_RESTART };
    sigemptyset(&action.sa_mask);
    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGINT, &action, NULL);
    action.sa_handler = on_hangup;
    sigaction(SIGHUP, &action, NULL); /* an edge replaces this handler with one that reloads its keys */
    struct sigaction ignore = { .sa_handler = SIG_IGN };
    sigemptyset(&ignore.sa_mask);
    sigaction(SIGPIPE, &ignore, NULL);
}

bool mesh_loop_stopping(void)
{
    return atomic_load(&stop.stopping);
}

void mesh_loop_stop_all(void)
{
    pthread_once(&stop.once, stop_init);
    on_signal(0);
}

static void on_nothing_idle(uv_idle_t *idle)
{
    (void)idle;
}

static void on_nothing_timer(uv_timer_t *timer)
{
    (void)timer;
}

static void on_async(uv_async_t *async)
{
    mesh_loop *loop = async->data;
    if (loop->woken != NULL) {
        loop->woken(loop->woken_arg);
    }
}

static void set_flag(const watch *w)
{
    if (w->flag != NULL) {
        *w->flag = true;
    }
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    set_flag(poll->data);
}

static void on_stop_poll(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    uv_poll_stop(poll); /* do not read the stop byte: other loops must see it too */
}

static bool any_ready(const mesh_loop *loop)
{
    for (size_t i = 0; i < MESH_LOOP_READY; i++) {
        if (loop->readies[i].ready != NULL && loop->readies[i].ready(loop->readies[i].arg)) {
            return true;
        }
    }
    return false;
}

void mesh_loop_pace(mesh_loop *loop, uint64_t turn_us)
{
    loop->turn_us = turn_us;
}

static void keep_pace(mesh_loop *loop)
{
    const uint64_t now = mesh_clock_us();
    const uint64_t allowed = now + MESH_LOOP_BURST * loop->turn_us;
    loop->paced_us = mesh_max(loop->paced_us, now) + loop->turn_us;
    if (loop->paced_us > allowed) {
        const struct timespec pause = { .tv_nsec = (long)(loop->paced_us - allowed) * 1000 };
        (void)nanosleep(&pause, NULL);
        loop->paused_us += mesh_clock_us() - now;
        uv_update_time(&loop->uv);
    }
}

static void on_prepare(uv_prepare_t *prepare)
{
    mesh_loop *loop = prepare->data;
    mesh_time start = mesh_clock_now();
    /* After a gap of at least MESH_LOOP_PAUSE_MS since the last iteration began, mark every watched descriptor as
     * readable. The process may have been suspended since the last poll. The `turn` callback must read what arrived
     * during the suspension, or it would wrongly time out its peers. */
    if (start.mono - loop->turn_at >= MESH_LOOP_PAUSE_MS) {
        for (const watch *w = loop->watches; w != NULL; w = w->next) {
            set_flag(w);
        }
    }
    loop->turn_at = start.mono;
    mesh_ms deadline = loop->turn(loop->arg, start);
    mesh_ms now = mesh_clock_now().mono;

    uv_timer_stop(&loop->timer);
    if (deadline <= now || any_ready(loop)) {
        uv_idle_start(&loop->idle, on_nothing_idle);
        return;
    }
    uv_idle_stop(&loop->idle);
    if (deadline != MESH_NEVER) {
        /* Refresh libuv's cached time, from which timers count. A slow `turn` callback leaves that time stale. */
        uv_update_time(&loop->uv);
        uv_timer_start(&loop->timer, on_nothing_timer, (uint64_t)(deadline - now), 0);
    }
    if (loop->turn_us > 0) {
        keep_pace(loop);
    }
}

mesh_loop *mesh_loop_new(mesh_loop_turn *turn, void *arg)
{
    assert(turn != NULL);
    pthread_once(&stop.once, stop_init);
    mesh_loop *loop = mesh_alloc(sizeof *loop);
    loop->turn = turn;
    loop->arg = arg;
    loop->created_us = mesh_clock_us();

    int rc = uv_loop_init(&loop->uv);
    assert(rc == 0);
    rc = uv_loop_configure(&loop->uv, UV_METRICS_IDLE_TIME);
    assert(rc == 0);
    rc = uv_prepare_init(&loop->uv, &loop->prepare);
    assert(rc == 0);
    loop->prepare.data = loop;
    uv_prepare_start(&loop->prepare, on_prepare);
    uv_idle_init(&loop->uv, &loop->idle);
    uv_timer_init(&loop->uv, &loop->timer);
    rc = uv_async_init(&loop->uv, &loop->async, on_async);
    assert(rc == 0);
    loop->async.data = loop;
    rc = uv_poll_init(&loop->uv, &loop->stop_poll, stop.pipe[0]);
    assert(rc == 0);
    uv_poll_start(&loop->stop_poll, UV_READABLE, on_stop_poll);
    return loop;
}

static void on_watch_closed(uv_handle_t *handle)
{
    free(handle->data);
}

void mesh_loop_destroy(mesh_loop **loop_p)
{
    mesh_loop *loop = *loop_p;
    if (loop == NULL) {
        return;
    }
    while (loop->watches != NULL) {
        mesh_loop_unwatch_fd(loop, loop->watches->fd);
    }
    uv_prepare_stop(&loop->prepare);
    uv_close((uv_handle_t *)&loop->prepare, NULL);
    uv_close((uv_handle_t *)&loop->idle, NULL);
    uv_close((uv_handle_t *)&loop->timer, NULL);
    uv_close((uv_handle_t *)&loop->async, NULL);
    uv_close((uv_handle_t *)&loop->stop_poll, NULL);
    int busy = UV_EBUSY;
    for (int tries = 0; tries < 1000 && busy != 0; tries++) {
        uv_run(&loop->uv, UV_RUN_NOWAIT);
        busy = uv_loop_close(&loop->uv);
    }
    if (busy != 0) { /* a library left handles open, so the loop must stay allocated */
        static _Atomic(mesh_loop *) kept;
        mesh_log(MESH_WARN, "loop_busy", "error=%s", uv_strerror(busy));
        loop->kept = atomic_exchange(&kept, loop);
    } else {
        free(loop);
    }
    *loop_p = NULL;
}

uv_loop_t *mesh_loop_uv(mesh_loop *loop)
{
    return &loop->uv;
}

double mesh_loop_busy_seconds(mesh_loop *loop)
{
    const uint64_t unpaused_us = mesh_clock_us() - loop->created_us - loop->paused_us;
    return (double)unpaused_us / 1e6 - (double)uv_metrics_idle_time(&loop->uv) / 1e9;
}

void mesh_loop_watch_fd(mesh_loop *loop, int fd)
{
    mesh_loop_watch_flag(loop, fd, NULL);
}

void mesh_loop_watch_flag(mesh_loop *loop, int fd, bool *flag)
{
    watch *w = mesh_alloc(sizeof *w);
    w->fd = fd;
    w->flag = flag;
    int rc = uv_poll_init(&loop->uv, &w->poll, fd);
    assert(rc == 0);
    w->poll.data = w;
    rc = uv_poll_start(&w->poll, UV_READABLE, on_readable);
    assert(rc == 0);
    w->next = loop->watches;
    loop->watches = w;
}

void mesh_loop_unwatch_fd(mesh_loop *loop, int fd)
{
    for (watch **w_p = &loop->watches; *w_p != NULL; w_p = &(*w_p)->next) {
        watch *w = *w_p;
        if (w->fd == fd) {
            *w_p = w->next;
            uv_poll_stop(&w->poll);
            uv_close((uv_handle_t *)&w->poll, on_watch_closed);
            return;
        }
    }
    assert(false && "fd is not watched");
}

void mesh_loop_watch_ready(mesh_loop *loop, mesh_loop_ready *ready, void *arg)
{
    for (size_t i = 0; i < MESH_LOOP_READY; i++) {
        if (loop->readies[i].ready == NULL) {
            loop->readies[i].ready = ready;
            loop->readies[i].arg = arg;
            return;
        }
    }
    assert(false && "MESH_LOOP_READY is too small");
}

void mesh_loop_unwatch_ready(mesh_loop *loop, void *arg)
{
    for (size_t i = 0; i < MESH_LOOP_READY; i++) {
        if (loop->readies[i].arg == arg) {
            loop->readies[i].ready = NULL;
            loop->readies[i].arg = NULL;
        }
    }
}

void mesh_loop_run(mesh_loop *loop)
{
    uv_run(&loop->uv, UV_RUN_DEFAULT);
}

void mesh_loop_stop(mesh_loop *loop)
{
    uv_stop(&loop->uv);
}

void mesh_loop_watch_wake(mesh_loop *loop, mesh_loop_woken *woken, void *arg)
{
    loop->woken = woken;
    loop->woken_arg = arg;
}

void mesh_loop_wake(mesh_loop *loop)
{
    uv_async_send(&loop->async);
}

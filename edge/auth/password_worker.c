/* Runs password jobs in a worker thread and reports their completion to the event loop.
 *
 * The thread has a low priority, so that message delivery gets most of the CPU. On a busy host, the kernel can
 * suspend the thread for a long time, so the event loop must never wait for it. This has two consequences:
 * - The thread is permanent. With one thread per job, the loop would block while joining each thread.
 * - The thread signals the loop through an eventfd. With uv_async_send, the loop would wait for the thread to finish
 *   that call. */
#include "edge/auth/password_worker.h"

#include <assert.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>

#include "mesh/base/alloc.h"
#include "mesh/os/thread.h"

/* Beside one busy thread, this leaves the worker a quarter of a core. With SCHED_IDLE's 0.3%, logins would time out. */
#define NICE_INCREMENT 5

struct edge_password_worker {
    edge_password_worked *worked;
    void *arg;
    int ended; /* eventfd that signals a completed job */
    uv_poll_t poll;
    pthread_t thread;
    bool started;           /* the thread exists; the first job starts it */
    atomic_bool stop;       /* asks the thread to exit */
    sem_t next;             /* semaphore that wakes the thread for a job or for `stop` */
    edge_password_job *job; /* the current job; NULL while the worker is idle */
    atomic_bool done;       /* the job is complete, so the event loop may access it again */
};

static void *run(void *arg)
{
    mesh_thread_name("edge-password");
    edge_password_worker *r = arg;
    (void)setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, 0) + NICE_INCREMENT); /* per thread on Linux */
    for (;;) {
        while (sem_wait(&r->next) != 0) { /* interrupted by a signal */
        }
        if (r->stop) {
            return NULL;
        }
        edge_password_work(r->job);
        atomic_store(&r->done, true);
        (void)eventfd_write(r->ended, 1);
    }
}

static void on_ended(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    edge_password_worker *r = poll->data;
    eventfd_t times;
    (void)eventfd_read(r->ended, &times);
    if (atomic_exchange(&r->done, false)) {
        edge_password_job *job = r->job;
        r->job = NULL;
        r->worked(r->arg, &job);
    }
}

edge_password_worker *edge_password_worker_new(mesh_loop *loop, edge_password_worked *worked, void *arg)
{
    edge_password_worker *r = mesh_alloc(sizeof *r);
    r->worked = worked;
    r->arg = arg;
    r->ended = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    r->poll.data = r;
    int rc = sem_init(&r->next, 0, 0);
    assert(rc == 0);
    rc = uv_poll_init(mesh_loop_uv(loop), &r->poll, r->ended);
    assert(rc == 0);
    rc = uv_poll_start(&r->poll, UV_READABLE, on_ended);
    assert(rc == 0);
    return r;
}

static void on_closed(uv_handle_t *handle)
{
    edge_password_worker *r = handle->data;
    close(r->ended);
    free(r);
}

void edge_password_worker_destroy(edge_password_worker **run_p)
{
    edge_password_worker *r = *run_p;
    if (r == NULL) {
        return;
    }
    if (r->started) {
        r->stop = true;
        (void)sem_post(&r->next);
        (void)pthread_join(r->thread, NULL);
    }
    edge_password_free(r->job);
    (void)sem_destroy(&r->next);
    uv_close((uv_handle_t *)&r->poll, on_closed);
    *run_p = NULL;
}

bool edge_password_worker_idle(const edge_password_worker *r)
{
    return r->job == NULL;
}

void edge_password_worker_start(edge_password_worker *r, edge_password_job *job)
{
    assert(r->job == NULL);
    r->job = job;
    if (!r->started) {
        int rc = pthread_create(&r->thread, NULL, run, r);
        assert(rc == 0);
        r->started = true;
    }
    (void)sem_post(&r->next);
}

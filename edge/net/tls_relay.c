/* Event loop of the TLS relay thread.
 *
 * Both sockets of a client use edge-triggered epoll. An event marks the socket as ready, and it stays ready until a
 * read has emptied it. */
#include "edge/net/tls_relay.h"

#include <assert.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/queue.h>
#include <unistd.h>

#include "edge/net/tls_client.h"
#include "mesh/base/alloc.h"
#include "mesh/base/clock.h"
#include "mesh/base/num.h"
#include "mesh/os/thread.h"

#define EVENTS 64 /* events per epoll_wait */

typedef struct entry entry;

typedef struct watched { /* user data of an epoll event */
    entry *entry;
    bool inside;
} watched;

struct entry {
    pthread_mutex_t lock; /* guards the parts of `client` that edge_tls_client_write accesses */
    edge_tls_client client;
    int edge_fd; /* the edge's end of the socket pair; not owned */
    watched outside, inside;
    bool listed;  /* the entry is in the relay's list `all` */
    bool closed;  /* closed; freed after the current batch of events */
    bool queued;  /* the entry is in the relay's list `run_queue`, waiting to be served */
    bool waiting; /* the entry is in the relay's list `hellos`, since `hello_at` */
    mesh_ms hello_at;
    bool blocked;     /* the socket pair is full and is watched for EPOLLOUT */
    mesh_ms close_at; /* deadline for flushing the remaining output; 0 unless the entry is in the list `ending` */
    /* The value of client.bytes_written when close_at was set. A higher value means that the client is making
     * progress. */
    uint64_t written_before;
    TAILQ_ENTRY(entry) all, run, hello, end;
};

TAILQ_HEAD(entries, entry);

struct edge_tls_relay {
    pthread_t thread;
    int epoll, wake;
    atomic_bool stop;
    atomic_uint_fast64_t open, handshakes, failed, plain, waiting;
    _Atomic mesh_ms oldest_hello_at; /* MESH_NEVER if none is waiting */
    /* The entries by their edge_fd. When the edge reuses a descriptor, the new entry replaces the old one. */
    pthread_mutex_t index_lock;
    entry **index;
    size_t index_size;
    /* Accessed only by the relay thread. */
    struct entries all, run_queue, closed;
    struct entries hellos; /* clients whose ClientHello waits for its turn, oldest first */
    struct entries ending; /* connections that the edge has closed, sorted by close_at */
    size_t n_ending;
    mesh_ms flush_ms;
    mesh_ms stop_at; /* MESH_NEVER until shutdown */
};

/* ---- index ---- */

static void add_to_index(edge_tls_relay *r, entry *e)
{
    pthread_mutex_lock(&r->index_lock);
    if ((size_t)e->edge_fd >= r->index_size) {
        size_t size = 2 * (size_t)e->edge_fd + 1;
        r->index = mesh_realloc(r->index, size * sizeof(entry *));
        memset(r->index + r->index_size, 0, (size - r->index_size) * sizeof(entry *));
        r->index_size = size;
    }
    r->index[e->edge_fd] = e;
    pthread_mutex_unlock(&r->index_lock);
}

/* Returns the entry with its lock held, or NULL if it is gone or the relay thread is using it. */
static entry *try_lock_entry(edge_tls_relay *r, int edge_fd)
{
    pthread_mutex_lock(&r->index_lock);
    entry *e = (size_t)edge_fd < r->index_size ? r->index[edge_fd] : NULL;
    bool locked = e != NULL && pthread_mutex_trylock(&e->lock) == 0;
    pthread_mutex_unlock(&r->index_lock);
    return locked ? e : NULL;
}

/* Closes the entry's sockets once the edge's thread can no longer use it. */
static void close_entry(edge_tls_relay *r, entry *e)
{
    pthread_mutex_lock(&r->index_lock);
    if (r->index[e->edge_fd] == e) {
        r->index[e->edge_fd] = NULL;
    }
    pthread_mutex_unlock(&r->index_lock);
    pthread_mutex_lock(&e->lock); /* waits for a write that has already begun */
    edge_tls_client_close(&e->client);
    pthread_mutex_unlock(&e->lock);
    pthread_mutex_destroy(&e->lock);
}

/* ---- one client ---- */

/* Adds a client to the list `hellos`, or removes it. */
static void set_waiting(edge_tls_relay *r, entry *e, bool waiting)
{
    if (waiting == e->waiting) {
        return;
    }
    e->waiting = waiting;
    if (waiting) {
        e->hello_at = mesh_clock_now().mono;
        TAILQ_INSERT_TAIL(&r->hellos, e, hello);
        atomic_fetch_add(&r->waiting, 1);
    } else {
        TAILQ_REMOVE(&r->hellos, e, hello);
        atomic_fetch_sub(&r->waiting, 1);
    }
    const entry *oldest = TAILQ_FIRST(&r->hellos);
    atomic_store(&r->oldest_hello_at, oldest != NULL ? oldest->hello_at : MESH_NEVER);
}

static void end_client(edge_tls_relay *r, entry *e)
{
    set_waiting(r, e, false);
    if (!e->client.handshake_done) {
        atomic_fetch_add(&r->failed, 1);
    }
    if (e->queued) {
        TAILQ_REMOVE(&r->run_queue, e, run);
    }
    if (e->close_at != 0) {
        TAILQ_REMOVE(&r->ending, e, end);
        r->n_ending--;
    }
    TAILQ_REMOVE(&r->all, e, all);
    TAILQ_INSERT_TAIL(&r->closed, e, all);
    e->closed = true;
    close_entry(r, e);
}

static void enqueue(edge_tls_relay *r, entry *e)
{
    if (!e->queued) {
        e->queued = true;
        TAILQ_INSERT_TAIL(&r->run_queue, e, run);
    }
}

static void watch_writable(edge_tls_relay *r, entry *e)
{
    bool blocked = e->client.up.size > 0;
    if (blocked != e->blocked) {
        e->blocked = blocked;
        struct epoll_event event = { .events = EPOLLIN | EPOLLRDHUP | EPOLLET | (blocked ? EPOLLOUT : 0),
                                     .data.ptr = &e->inside };
        int rc = epoll_ctl(r->epoll, EPOLL_CTL_MOD, e->client.inside, &event);
        assert(rc == 0);
    }
}

/* Sets the deadline for flushing the remaining output of a connection that the edge has closed. The deadline restarts
 * whenever the client accepts more data. */
static void await_end(edge_tls_relay *r, entry *e, uint64_t written)
{
    if (e->close_at != 0 && e->written_before == written) {
        return;
    }
    if (e->close_at != 0) {
        TAILQ_REMOVE(&r->ending, e, end);
    } else {
        r->n_ending++;
    }
    e->written_before = written;
    e->close_at = mesh_clock_now().mono + r->flush_ms;
    TAILQ_INSERT_TAIL(&r->ending, e, end);
    if (r->n_ending > EDGE_TLS_ENDING_MAX) {
        end_client(r, TAILQ_FIRST(&r->ending));
    }
}

static void serve_client(edge_tls_relay *r, entry *e)
{
    bool was_open = e->client.handshake_done;
    pthread_mutex_lock(&e->lock);
    edge_tls_next next = edge_tls_client_relay(&e->client);
    uint64_t written = e->client.bytes_written;
    pthread_mutex_unlock(&e->lock);
    if (e->client.handshake_done && !was_open) {
        atomic_fetch_add(e->client.ssl != NULL ? &r->handshakes : &r->plain, 1);
    }
    if (next == EDGE_TLS_OVER) {
        end_client(r, e);
        return;
    }
    watch_writable(r, e);
    set_waiting(r, e, next == EDGE_TLS_HELLO);
    if (next == EDGE_TLS_MORE) {
        enqueue(r, e);
    }
    if (e->client.edge_closed) {
        await_end(r, e, written);
    }
}

static void on_event(edge_tls_relay *r, const watched *w, uint32_t events)
{
    entry *e = w->entry;
    if (e->closed) {
        return;
    }
    if (!e->listed) {
        e->listed = true;
        TAILQ_INSERT_TAIL(&r->all, e, all);
    }
    edge_tls_direction *from = w->inside ? &e->client.down : &e->client.up;
    /* EOF and errors count as readable, because the next read detects them. */
    from->ready = from->ready || (events & ~(uint32_t)EPOLLOUT) != 0;
    from->hung_up = from->hung_up || (events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0;
    e->client.edge_closed = e->client.edge_closed || (w->inside && (events & (EPOLLHUP | EPOLLERR)) != 0);
    serve_client(r, e);
}

/* ---- relay loop ---- */

static void take_turns(edge_tls_relay *r)
{
    for (int i = 0; i < EDGE_TLS_STEPS && !TAILQ_EMPTY(&r->run_queue); i++) {
        entry *e = TAILQ_FIRST(&r->run_queue);
        TAILQ_REMOVE(&r->run_queue, e, run);
        e->queued = false;
        serve_client(r, e);
    }
}

/* Processes up to `steps` ClientHellos. Under overload the newest goes first, because the oldest would use up the
 * client's timeout, so that every signature came too late. */
static void answer_hellos(edge_tls_relay *r, int steps)
{
    for (int i = 0; i < steps && !TAILQ_EMPTY(&r->hellos); i++) {
        entry *e = TAILQ_FIRST(&r->hellos);
        if (mesh_clock_now().mono - e->hello_at >= EDGE_TLS_OVERLOAD_MS) {
            e = TAILQ_LAST(&r->hellos, entries);
        }
        set_waiting(r, e, false);
        e->client.hello = EDGE_TLS_HELLO_ADMITTED;
        serve_client(r, e);
    }
}

static void free_over(edge_tls_relay *r)
{
    for (entry *e; (e = TAILQ_FIRST(&r->closed)) != NULL;) {
        TAILQ_REMOVE(&r->closed, e, all);
        free(e);
        atomic_fetch_sub(&r->open, 1);
    }
}

/* Closes connections whose flush deadline has passed. Returns the epoll timeout in milliseconds, or -1 for none. */
static int expire_clients(edge_tls_relay *r, mesh_ms now)
{
    entry *e;
    while ((e = TAILQ_FIRST(&r->ending)) != NULL && now >= e->close_at) {
        end_client(r, e);
    }
    mesh_ms next = mesh_earlier(e != NULL ? e->close_at : MESH_NEVER, r->stop_at);
    if (!TAILQ_EMPTY(&r->run_queue) || !TAILQ_EMPTY(&r->hellos)) {
        return 0;
    }
    return next == MESH_NEVER ? -1 : (int)(next - now);
}

static void *relay_main(void *arg)
{
    mesh_thread_name("edge-tls");
    edge_tls_relay *r = arg;
    struct epoll_event events[EVENTS];
    mesh_ms now = mesh_clock_now().mono;
    while (now < r->stop_at && (r->stop_at == MESH_NEVER || atomic_load(&r->open) > 0)) {
        int n = epoll_wait(r->epoll, events, EVENTS, expire_clients(r, now));
        for (int i = 0; i < n; i++) {
            if (events[i].data.ptr != NULL) { /* a NULL pointer identifies the eventfd that wakes this thread */
                on_event(r, events[i].data.ptr, events[i].events);
            }
        }
        take_turns(r);
        /* More events may be waiting. They finish handshakes and report closed connections, so they get most time. */
        answer_hellos(r, n == EVENTS ? 1 : EDGE_TLS_STEPS);
        free_over(r);
        now = mesh_clock_now().mono;
        if (r->stop_at == MESH_NEVER && atomic_load(&r->stop)) {
            r->stop_at = now + EDGE_TLS_STOP_MS;
        }
    }
    while (!TAILQ_EMPTY(&r->all)) {
        end_client(r, TAILQ_FIRST(&r->all));
    }
    free_over(r);
    return NULL;
}

/* ---- called from the edge's thread ---- */

edge_tls_relay *edge_tls_relay_new(mesh_ms flush_ms)
{
    edge_tls_relay *r = mesh_alloc(sizeof *r);
    r->flush_ms = flush_ms;
    pthread_mutex_init(&r->index_lock, NULL);
    TAILQ_INIT(&r->all);
    TAILQ_INIT(&r->run_queue);
    TAILQ_INIT(&r->hellos);
    TAILQ_INIT(&r->closed);
    TAILQ_INIT(&r->ending);
    r->stop_at = MESH_NEVER;
    atomic_init(&r->oldest_hello_at, MESH_NEVER);
    r->epoll = epoll_create1(EPOLL_CLOEXEC);
    r->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    struct epoll_event event = { .events = EPOLLIN | EPOLLET };
    int rc = epoll_ctl(r->epoll, EPOLL_CTL_ADD, r->wake, &event);
    assert(rc == 0);
    sigset_t all, before;
    /* Block all signals in the relay thread: the main thread handles them, and SIGPIPE must be ignored. */
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    rc = pthread_create(&r->thread, NULL, relay_main, r);
    assert(rc == 0);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return r;
}

void edge_tls_relay_destroy(edge_tls_relay **relay_p)
{
    edge_tls_relay *r = *relay_p;
    if (r != NULL) {
        atomic_store(&r->stop, true);
        int rc = eventfd_write(r->wake, 1);
        assert(rc == 0);
        pthread_join(r->thread, NULL);
        close(r->wake);
        close(r->epoll);
        pthread_mutex_destroy(&r->index_lock);
        free(r->index);
        free(r);
        *relay_p = NULL;
    }
}

void edge_tls_relay_add(edge_tls_relay *r, SSL *ssl, int client, const int pair[2], unsigned how)
{
    entry *e = mesh_alloc(sizeof *e);
    e->client = (edge_tls_client){ .ssl = ssl, .outside = client, .inside = pair[0], .flags = how };
    e->edge_fd = pair[1];
    pthread_mutex_init(&e->lock, NULL);
    add_to_index(r, e);
    e->outside.entry = e->inside.entry = e;
    e->inside.inside = true;
    atomic_fetch_add(&r->open, 1);
    /* The relay thread must not get an event for this entry until both sockets are registered with epoll. Register
     * the socket pair first, because it has no events yet. Register the client's socket last, because it is writable
     * and triggers an event immediately. */
    struct epoll_event inside = { .events = EPOLLIN | EPOLLRDHUP | EPOLLET, .data.ptr = &e->inside };
    struct epoll_event outside = { .events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET, .data.ptr = &e->outside };
    if (epoll_ctl(r->epoll, EPOLL_CTL_ADD, pair[0], &inside) != 0 ||
        epoll_ctl(r->epoll, EPOLL_CTL_ADD, client, &outside) != 0) {
        atomic_fetch_sub(&r->open, 1);
        /* The kernel's limit on epoll watches was reached. Close the connection; the edge sees EOF. */
        close_entry(r, e);
        free(e);
    }
}

bool edge_tls_relay_write(edge_tls_relay *r, int edge_fd, mesh_slice bytes)
{
    entry *e = try_lock_entry(r, edge_fd);
    if (e == NULL) {
        return false;
    }
    bool written = edge_tls_client_write(&e->client, bytes.data, bytes.size);
    pthread_mutex_unlock(&e->lock);
    return written;
}

edge_tls_counts edge_tls_relay_counts(const edge_tls_relay *r)
{
    const mesh_ms oldest = atomic_load(&r->oldest_hello_at), now = mesh_clock_now().mono;
    return (edge_tls_counts){ .open = atomic_load(&r->open),
                              .waiting = atomic_load(&r->waiting),
                              .wait_ms = now - mesh_earlier(oldest, now),
                              .handshakes = atomic_load(&r->handshakes),
                              .failed = atomic_load(&r->failed),
                              .plain = atomic_load(&r->plain) };
}

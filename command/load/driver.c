/* The epoll loop that serves all client sockets. The caller generates the requests and handles the events; driver_out.c
 * and driver_in.c encode and decode them. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "command/load/driver_state.h"
#include "edge/auth/jwt.h"
#include "mesh/base/alloc.h"
#include "mesh/base/clock.h"

#define READ_BYTES 65536

driver *driver_new(uint16_t port, mesh_slice key, const char *prefix, unsigned n)
{
    const client_url url = { .host = "127.0.0.1", .port = port, .path = "/v1/ws" };
    const driver_conf conf = {
        .urls = &url, .n_urls = 1, .key = key, .prefix = prefix, .users = n, .devices = 1, .token_ttl_s = 24 * 3600
    };
    return driver_open(&conf);
}

driver *driver_open(const driver_conf *conf)
{
    driver *d = mesh_alloc(sizeof *d);
    for (unsigned i = 0; i < conf->n_urls; i++) {
        if (!driver_resolve(d, &conf->urls[i])) {
            free(d);
            return NULL;
        }
    }
    unsigned n = conf->users * conf->devices;
    d->n = n;
    d->devices = conf->devices;
    d->rand.state = mesh_rand_seed();
    d->conns = mesh_alloc(n * sizeof *d->conns);
    d->dirty = mesh_alloc(n * sizeof(driver_conn *));
    d->arena = mesh_arena_new();
    d->epoll = epoll_create1(EPOLL_CLOEXEC);
    d->timer = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
    struct epoll_event event = { .events = EPOLLIN, .data.ptr = NULL };
    epoll_ctl(d->epoll, EPOLL_CTL_ADD, d->timer, &event);
    for (unsigned i = 0; i < n; i++) {
        driver_conn *c = &d->conns[i];
        c->fd = -1;
        c->index = i;
        (void)snprintf(c->user, sizeof c->user, "%s%u", conf->prefix, i / d->devices);
        c->token =
            edge_jwt_create(conf->key, c->user, conf->tenant, NULL, mesh_clock_now().wall / 1000, conf->token_ttl_s);
    }
    return d;
}

void driver_destroy(driver **d_p)
{
    driver *d = *d_p;
    for (unsigned i = 0; i < d->n; i++) {
        driver_conn *c = &d->conns[i];
        driver_tls_close(c);
        if (c->fd >= 0) {
            close(c->fd);
        }
        mesh_buf_fini(&c->in);
        mesh_buf_fini(&c->out);
        mesh_buf_fini(&c->fragments);
        free(c->token);
    }
    driver_tls_end(d);
    close(d->epoll);
    close(d->timer);
    mesh_arena_destroy(&d->arena);
    mesh_buf_fini(&d->frame);
    free(d->conns);
    free(d->dirty);
    free(d);
    *d_p = NULL;
}

void driver_also(driver *d, int fd)
{
    /* A NULL data.ptr marks an event that belongs to no client. The timer's event is marked the same way. */
    struct epoll_event event = { .events = EPOLLIN, .data.ptr = NULL };
    epoll_ctl(d->epoll, EPOLL_CTL_ADD, fd, &event);
}

driver_conn *driver_get(driver *d, unsigned i)
{
    return &d->conns[i];
}

const driver_counts *driver_counted(const driver *d)
{
    return &d->counts;
}

void driver_want_state(driver *d)
{
    d->wants_state = true;
}

void driver_want_channels(driver *d)
{
    d->wants_channels = true;
}

void driver_want_json(driver *d)
{
    d->json = true;
}

void driver_want_tls(driver *d)
{
    d->insecure = true;
    for (unsigned i = 0; i < d->n_targets; i++) {
        d->targets[i].url.tls = true;
    }
}

void driver_want_reconnect(driver *d)
{
    d->reconnects = true;
}

/* ---- sockets ---- */

static void fail_with_errno(driver *d, driver_conn *c)
{
    driver_fail(d, c, errno == EPROTO && c->ssl != NULL ? driver_tls_error(c) : strerror(errno));
}

static void flush(driver *d)
{
    for (size_t i = 0; i < d->n_dirty; i++) {
        driver_conn *c = d->dirty[i];
        c->dirty = false;
        if (c->out.size == 0) {
            continue; /* the connection was closed after the output was queued */
        }
        ssize_t n = c->ssl != NULL ? driver_tls_send(c) : send(c->fd, c->out.data, c->out.size, MSG_NOSIGNAL);
        if (n < 0 && errno != EAGAIN) {
            fail_with_errno(d, c);
            continue;
        }
        mesh_buf_shift(&c->out, n > 0 ? (size_t)n : 0);
        if (c->out.size > 0 && (c->ssl == NULL || driver_tls_is_full(c))) {
            driver_watch(d, c, EPOLL_CTL_MOD, EPOLLIN | EPOLLOUT);
        }
    }
    d->n_dirty = 0;
}

static void on_readable(driver *d, driver_conn *c, uint64_t now)
{
    uint8_t *p = mesh_buf_grow(&c->in, READ_BYTES);
    ssize_t got = c->ssl != NULL ? driver_tls_recv(c, p, READ_BYTES) : recv(c->fd, p, READ_BYTES, 0);
    c->in.size -= READ_BYTES - (size_t)(got > 0 ? got : 0);
    if (got == 0) {
        driver_fail(d, c, "the connection was closed");
    } else if (got < 0 && errno != EAGAIN) {
        fail_with_errno(d, c);
    } else {
        if (c->ssl != NULL && c->out.size > 0) {
            driver_mark(d, c); /* schedules the output that was waiting for the handshake */
        }
        c->heard_us = now;
        load_watchdog_received(&c->watchdog, now);
        driver_read(d, c, now);
    }
    if (c->in.size == 0 && c->in.cap >= READ_BYTES && d->n > 2000) {
        mesh_buf_fini(&c->in); /* with thousands of clients, idle buffers use too much memory */
        mesh_buf_init(&c->in);
    }
}

static void on_writable(driver *d, driver_conn *c)
{
    if (c->state == DRIVER_CONNECTING_TCP) {
        driver_upgrade(d, c);
    }
    if (c->state != DRIVER_IDLE) {
        driver_watch(d, c, EPOLL_CTL_MOD, EPOLLIN);
        driver_mark(d, c);
    }
}

/* ---- the loop ---- */

static void sweep(driver *d, uint64_t now)
{
    if (now - d->swept_us < DRIVER_ACK_US / 5) {
        return;
    }
    d->swept_us = now;
    for (unsigned i = 0; i < d->n; i++) {
        driver_conn *c = &d->conns[i];
        if (c->ack_due_us != 0 && now >= c->ack_due_us) {
            driver_ack(d, c);
        }
        if (d->reconnects) {
            driver_tend(d, c, now);
        }
    }
}

static void round_of_events(driver *d, int timeout_ms)
{
    struct epoll_event ready[512];
    flush(d);
    int n = epoll_wait(d->epoll, ready, 512, timeout_ms);
    uint64_t now = mesh_clock_us();
    for (int i = 0; i < n; i++) {
        driver_conn *c = ready[i].data.ptr;
        if (c == NULL) {
            uint64_t ticks;
            ssize_t got = read(d->timer, &ticks, sizeof ticks);
            (void)got;
            continue;
        }
        if ((ready[i].events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0 && c->state >= DRIVER_UPGRADING) {
            on_readable(d, c, now);
        }
        if ((ready[i].events & (EPOLLOUT | EPOLLERR)) != 0) {
            on_writable(d, c);
        }
    }
    sweep(d, now);
}

double driver_connect(driver *d, unsigned from, unsigned to)
{
    uint64_t begin = mesh_clock_us();
    uint64_t goal = d->counts.live + (to - from);
    unsigned next = from;
    d->handler = NULL;
    while (d->counts.live < goal) {
        while (next < to && d->handshakes < DRIVER_CONNECTING) {
            driver_dial(d, &d->conns[next++]);
        }
        round_of_events(d, 100);
        if (mesh_clock_us() - begin > 60u * 1000000) {
            fprintf(stderr, "parley: only %llu of %llu clients are live after a minute\n",
                    (unsigned long long)d->counts.live, (unsigned long long)goal);
            exit(1);
        }
    }
    return (double)(mesh_clock_us() - begin) / 1e6;
}

void driver_run(driver *d, const driver_handler *handler, void *arg, uint64_t until_us, unsigned tick_us)
{
    struct itimerspec every = { { 0, (long)tick_us * 1000 }, { 0, (long)tick_us * 1000 } };
    timerfd_settime(d->timer, 0, &every, NULL);
    d->handler = handler;
    d->arg = arg;
    bool more = true;
    for (uint64_t now = mesh_clock_us(); more && now < until_us; now = mesh_clock_us()) {
        round_of_events(d, 10);
        more = handler->turn == NULL || handler->turn(arg, mesh_clock_us());
    }
    flush(d);
    every = (struct itimerspec){ 0 };
    timerfd_settime(d->timer, 0, &every, NULL);
    d->handler = NULL;
}

void driver_rest(driver *d, double seconds, unsigned heartbeat_ms)
{
    uint64_t begin = mesh_clock_us(), done = 0;
    double per_us = (double)d->n / (heartbeat_ms * 1e3);
    for (uint64_t t = 0; (double)t < seconds * 1e6; t = mesh_clock_us() - begin) {
        for (; (double)done < (double)t * per_us; done++) {
            driver_ping(d, &d->conns[done % d->n]);
        }
        round_of_events(d, 10);
    }
}

/* Opens the driver's connections, detects dead ones, and opens them again with backoff. */
#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "command/load/driver_state.h"
#include "mesh/base/backoff.h"
#include "mesh/base/clock.h"

#define ADDRESSES 16 /* number of loopback source addresses for clients, starting at 127.0.0.2 */
#define HANDSHAKE_US 15000000
#define BACKOFF_FIRST_MS 200
#define BACKOFF_MAX_MS 10000

/* If the host has both IPv4 and IPv6 addresses, uses only the IPv4 ones, so that no server is counted twice. */
bool driver_resolve(driver *d, const client_url *url)
{
    char port[12];
    (void)snprintf(port, sizeof port, "%d", url->port);
    struct addrinfo hints = { .ai_family = AF_INET, .ai_socktype = SOCK_STREAM }, *list;
    int rc = getaddrinfo(url->host, port, &hints, &list);
    if (rc != 0) {
        hints.ai_family = AF_INET6;
        rc = getaddrinfo(url->host, port, &hints, &list);
    }
    if (rc != 0) {
        fprintf(stderr, "parley: cannot resolve %s: %s\n", url->host, gai_strerror(rc));
        return false;
    }
    for (const struct addrinfo *a = list; a != NULL && d->n_targets < DRIVER_TARGETS; a = a->ai_next) {
        driver_target *t = &d->targets[d->n_targets++];
        t->url = *url;
        t->size = a->ai_addrlen;
        memcpy(&t->address, a->ai_addr, a->ai_addrlen);
    }
    freeaddrinfo(list);
    return true;
}

const driver_target *driver_target_of(const driver *d, const driver_conn *c)
{
    return &d->targets[(c->index + c->dials) % d->n_targets];
}

static void hang_up(driver *d, driver_conn *c, uint64_t now)
{
    if (c->state == DRIVER_LIVE) {
        d->counts.live--;
        c->wanted_us = now;
    } else if (c->state != DRIVER_IDLE) {
        d->handshakes--;
    }
    driver_tls_close(c);
    if (c->fd >= 0) {
        close(c->fd);
    }
    c->fd = -1;
    c->state = DRIVER_IDLE;
    c->acked = c->cursor; /* the cursor in the next hello acknowledges these entries */
    c->ack_due_us = 0;
    mesh_buf_clear(&c->in);
    mesh_buf_clear(&c->out);
    mesh_buf_clear(&c->fragments);
}

void driver_fail(driver *d, driver_conn *c, const char *why)
{
    if (!d->reconnects) {
        fprintf(stderr, "parley: client %s: %s\n", c->user, why);
        exit(1);
    }
    if (d->handler != NULL && d->handler->closed != NULL) {
        d->handler->closed(d->arg, c, why);
    }
    uint64_t now = mesh_clock_us();
    hang_up(d, c, now);
    mesh_ms most = mesh_backoff(BACKOFF_FIRST_MS, BACKOFF_MAX_MS, c->failures++);
    c->due_us = now + mesh_rand_below(&d->rand, (uint64_t)most * 1000);
}

void driver_redial(driver *d, driver_conn *c)
{
    uint64_t now = mesh_clock_us();
    hang_up(d, c, now);
    c->due_us = now;
    c->wanted_us = now;
}

void driver_watch(driver *d, driver_conn *c, int op, uint32_t events)
{
    struct epoll_event event = { .events = events, .data.ptr = c };
    if (epoll_ctl(d->epoll, op, c->fd, &event) != 0) {
        driver_fail(d, c, strerror(errno));
    }
}

/* If the server is on the loopback interface, binds the client to one of several source addresses, because each address
 * has only about 28,000 ports. Does nothing for other servers. */
static bool bind_source(const driver_conn *c, const driver_target *t)
{
    struct sockaddr_in to, from = { .sin_family = AF_INET };
    memcpy(&to, &t->address, sizeof to);
    if (to.sin_family != AF_INET || ntohl(to.sin_addr.s_addr) >> 24 != IN_LOOPBACKNET) {
        return true;
    }
    int yes = 1;
    from.sin_addr.s_addr = htonl(INADDR_LOOPBACK + 1 + c->index % ADDRESSES);
    return setsockopt(c->fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &yes, sizeof yes) == 0 &&
           bind(c->fd, (struct sockaddr *)&from, sizeof from) == 0;
}

void driver_dial(driver *d, driver_conn *c)
{
    c->dials++;
    c->state = DRIVER_CONNECTING_TCP;
    c->dialed_us = mesh_clock_us();
    c->due_us = c->dialed_us + HANDSHAKE_US;
    d->handshakes++;
    const driver_target *t = driver_target_of(d, c);
    int yes = 1;
    c->fd = socket(t->address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (c->fd < 0 || setsockopt(c->fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes) != 0 || !bind_source(c, t) ||
        (connect(c->fd, (const struct sockaddr *)&t->address, t->size) != 0 && errno != EINPROGRESS)) {
        driver_fail(d, c, strerror(errno));
        return;
    }
    driver_watch(d, c, EPOLL_CTL_ADD, EPOLLOUT);
}

void driver_upgrade(driver *d, driver_conn *c)
{
    const client_url *url = &driver_target_of(d, c)->url;
    int error = 0;
    socklen_t size = sizeof error;
    getsockopt(c->fd, SOL_SOCKET, SO_ERROR, &error, &size);
    if (error != 0 || (url->tls && !driver_tls_open(d, c))) {
        driver_fail(d, c, error != 0 ? strerror(error) : "cannot create a TLS connection");
        return;
    }
    mesh_buf_printf(&c->out, "GET %s HTTP/1.1\r\nHost: %s", url->path, client_url_host(url).s);
    if (url->port != (url->tls ? 443 : 80)) {
        mesh_buf_printf(&c->out, ":%d", url->port);
    }
    mesh_buf_printf(&c->out,
                    "\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
                    "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Protocol: parley.v1.%s\r\n\r\n",
                    d->json ? "json" : "protobuf");
    c->state = DRIVER_UPGRADING;
}

/* An overloaded driver may not have read the pong yet. */
static bool has_input(const driver_conn *c)
{
    return poll(&(struct pollfd){ .fd = c->fd, .events = POLLIN }, 1, 0) > 0;
}

static void keep_alive(driver *d, driver_conn *c, uint64_t now)
{
    uint64_t interval = (uint64_t)c->heartbeat_ms * 1000;
    const load_watchdog_action action = load_watchdog_turn(&c->watchdog, now);
    if (action == LOAD_WATCHDOG_PING) {
        driver_ping(d, c);
    } else if (action == LOAD_WATCHDOG_CLOSE && !has_input(c)) {
        driver_fail(d, c, "the server answered neither a request nor a ping");
    } else if (now > c->heard_us + interval * 5 / 2) {
        driver_fail(d, c, "the server was silent for 2.5 heartbeat intervals");
    } else if (c->pinged_us == 0) {
        c->pinged_us = now - mesh_rand_below(&d->rand, interval < now ? interval : now); /* spreads the pings */
    } else if (now >= c->pinged_us + interval) {
        c->pinged_us = now;
        driver_ping(d, c);
    }
}

void driver_tend(driver *d, driver_conn *c, uint64_t now)
{
    if (c->due_us == 0 || now < c->due_us) {
        if (c->state == DRIVER_LIVE && c->heartbeat_ms > 0) {
            keep_alive(d, c, now);
        }
    } else if (c->state != DRIVER_IDLE) {
        driver_fail(d, c, c->state == DRIVER_LIVE ? "the server requested a reconnect" : "the login timed out");
    } else if (d->handshakes < DRIVER_CONNECTING) {
        driver_dial(d, c);
    }
}

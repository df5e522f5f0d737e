/* Accepts client sockets and passes them to the HTTP server, through the TLS relay if TLS is enabled. */
#include "edge/listener.h"

#include <assert.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "edge/net/tls_client.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/os/log.h"
#include "mesh/os/stats.h"

#define RETRY_ACCEPT_MS 1000 /* delay before listening again after running out of descriptors or memory */
/* File descriptors that are not available for client sockets. They are reserved for links to other nodes, and for a
 * store in the same process. At most a tenth of the process limit is reserved. */
#define SPARE_FILES 900

enum { STAT_ACCEPTED, STAT_SOCKETS, STAT_ADDRESSES, STAT_ADDRESS_FULL, STAT_STOPPED, STATS };

static const mesh_stat_info STAT_INFOS[STATS] = {
    [STAT_ACCEPTED] = { "parley_edge_accepted_total", "Sockets accepted.", MESH_COUNTER, NULL },
    [STAT_SOCKETS] = { "parley_edge_sockets", "Open sockets.", MESH_GAUGE, NULL },
    [STAT_ADDRESSES] = { "parley_edge_addresses", "Client addresses with at least one open socket.", MESH_GAUGE, NULL },
    [STAT_ADDRESS_FULL] = { "parley_edge_address_full_total", "Sockets rejected by the per-address limit.",
                            MESH_COUNTER, NULL },
    [STAT_STOPPED] = { "parley_edge_accept_stopped_total",
                       "Times the edge stopped accepting because it was at capacity.", MESH_COUNTER, NULL },
};

struct edge_listener {
    edge_listener_conf conf;
    edge_http_conns *conns;
    edge_tls *tls;   /* NULL if TLS is disabled */
    uv_poll_t *poll; /* allocated separately, because libuv closes it after the listener is freed */
    int fd;
    struct sockaddr_storage self; /* local address of fd */
    socklen_t self_size;
    int port;
    bool paused;
    bool stopped;
    mesh_ms retry_at;
    size_t sockets;
    edge_conn_limit_table *addresses;
    mesh_stats *stats;
};

typedef enum accepted { ACCEPT_ONE, ACCEPT_NONE, ACCEPT_EXHAUSTED } accepted;

static void on_accept(uv_poll_t *poll, int status, int events);

size_t edge_listener_capacity(size_t files, bool tls)
{
    size_t spare = mesh_min(files / 10, SPARE_FILES) + (tls ? mesh_min(files / 10, EDGE_TLS_SPARE_FILES) : 0);
    return (files - spare) / (tls ? EDGE_TLS_FILES : 1);
}

static bool has_capacity(const edge_listener *l)
{
    return l->sockets < l->conf.max_sockets;
}

/* Accepts one socket. `refuse` is 0 for a normal connection. If it is 503, the client gets that HTTP status instead of
 * a WebSocket upgrade. */
static accepted accept_one(edge_listener *l, unsigned refuse)
{
    struct sockaddr_storage peer;
    socklen_t size = sizeof peer;
    int fd = accept4(l->fd, (struct sockaddr *)&peer, &size, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd < 0) {
        bool exhausted = errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM;
        return exhausted ? ACCEPT_EXHAUSTED : errno == ECONNABORTED || errno == EINTR ? ACCEPT_ONE : ACCEPT_NONE;
    }
    mesh_stats_add(l->stats, STAT_ACCEPTED, 1);
    edge_conn_limit *address;
    if (edge_conn_limit_hold(l->addresses, (struct sockaddr *)&peer, &address) != MESH_OK) {
        mesh_stats_add(l->stats, STAT_ADDRESS_FULL, 1);
        refuse = 429;
        if (edge_conn_limit_hold_excess(l->addresses, (struct sockaddr *)&peer, &address) != MESH_OK) {
            close(fd);
            return ACCEPT_ONE;
        }
    }
    unsigned how = (edge_conn_limit_loopback(address) ? EDGE_TLS_ALLOW_PLAIN : 0) |
                   (l->conf.proxy_protocol && edge_conn_limit_trusted(address) ? EDGE_TLS_PROXY : 0);
    if (l->tls != NULL && edge_tls_accept(l->tls, fd, how, &fd) != MESH_OK) {
        edge_conn_limit_drop(l->addresses, address);
        close(fd);
        return ACCEPT_EXHAUSTED;
    }
    l->sockets++;
    edge_http_conns_add(l->conns, fd, address, refuse);
    return ACCEPT_ONE;
}

/* Stops listening, so that clients do not wait for an edge that is not accepting. New connections then go to another
 * edge that shares the port. If there is none, the kernel refuses them. Up to `max_replies` connections that are
 * already in the backlog get a 503 response. The socket stays bound, so no other program can take the port in the
 * meantime. */
static void stop_listening(edge_listener *l, int max_replies)
{
    for (int i = 0; i < max_replies && accept_one(l, 503) == ACCEPT_ONE; i++) {
    }
    uv_poll_stop(l->poll);
    shutdown(l->fd, SHUT_RD);
    /* Bind again, because shutdown() releases the port if the kernel chose it (port 0). */
    int rc = bind(l->fd, (struct sockaddr *)&l->self, l->self_size);
    (void)rc;
}

static void pause_accepting(edge_listener *l, mesh_ms retry_at)
{
    l->paused = true;
    l->retry_at = retry_at;
    mesh_stats_add(l->stats, STAT_STOPPED, 1);
    mesh_log(MESH_WARN, "accept_stopped", "sockets=%zu max=%zu", l->sockets, l->conf.max_sockets);
    stop_listening(l, EDGE_LISTENER_BUDGET);
}

static void resume_accepting(edge_listener *l)
{
    if (listen(l->fd, EDGE_LISTENER_BACKLOG) != 0) {
        l->retry_at = mesh_clock_now().mono + RETRY_ACCEPT_MS;
        return;
    }
    l->paused = false;
    l->retry_at = MESH_NEVER;
    uv_poll_start(l->poll, UV_READABLE, on_accept);
}

static void on_accept(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    edge_listener *l = poll->data;
    accepted last = ACCEPT_ONE;
    for (int i = 0; i < EDGE_LISTENER_BUDGET && last == ACCEPT_ONE && has_capacity(l); i++) {
        last = accept_one(l, 0);
    }
    if (last == ACCEPT_EXHAUSTED) {
        pause_accepting(l, mesh_clock_now().mono + RETRY_ACCEPT_MS);
    } else if (!has_capacity(l)) {
        pause_accepting(l, MESH_NEVER);
    }
}

static mesh_err open_socket(edge_listener *l, const struct addrinfo *info)
{
    int on = 1;
    int off = 0;
    l->fd = socket(info->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (l->fd < 0) {
        return MESH_IO;
    }
    setsockopt(l->fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    /* accepted sockets inherit TCP_NODELAY and SO_KEEPALIVE */
    setsockopt(l->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    setsockopt(l->fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
    if (info->ai_family == AF_INET6) {
        setsockopt(l->fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
    }
    if (l->conf.reuse_port) {
        setsockopt(l->fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on);
    }
    if (bind(l->fd, info->ai_addr, info->ai_addrlen) != 0 || listen(l->fd, EDGE_LISTENER_BACKLOG) != 0) {
        return errno == EADDRINUSE ? MESH_CONFLICT : MESH_IO;
    }
    l->self_size = sizeof l->self;
    if (getsockname(l->fd, (struct sockaddr *)&l->self, &l->self_size) != 0) {
        return MESH_IO;
    }
    l->port = ntohs(l->self.ss_family == AF_INET6 ? ((struct sockaddr_in6 *)(void *)&l->self)->sin6_port
                                                  : ((struct sockaddr_in *)(void *)&l->self)->sin_port);
    return MESH_OK;
}

static mesh_err open_port(edge_listener *l)
{
    char port[8];
    snprintf(port, sizeof port, "%d", l->conf.port);
    struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE | AI_NUMERICSERV };
    struct addrinfo *info = NULL;
    int rc = getaddrinfo(l->conf.host, port, &hints, &info);
    mesh_err err = MESH_IO;
    const char *why = rc != 0 ? gai_strerror(rc) : NULL;
    if (rc == 0) {
        err = open_socket(l, info);
        why = err == MESH_OK ? NULL : strerror(errno);
        freeaddrinfo(info);
    }
    if (err != MESH_OK) {
        mesh_log(MESH_ERROR, "listen_failed", "host=%s port=%d error=%s", l->conf.host, l->conf.port, why);
    }
    return err;
}

static void release_conn(void *arg, edge_conn_limit *address)
{
    edge_listener_release(arg, address);
}

mesh_err edge_listener_new(const edge_listener_conf *conf, const edge_http_conn_handler *handler, void *arg,
                           edge_listener **listener_p)
{
    edge_listener *l = mesh_alloc(sizeof *l);
    l->conf = *conf;
    l->fd = -1;
    l->retry_at = MESH_NEVER;
    mesh_err err = MESH_OK;
    if (conf->tls_cert != NULL && conf->tls_cert[0] != '\0') {
        err = edge_tls_new(conf->tls_cert, conf->tls_key, &l->tls);
    }
    if (err == MESH_OK) {
        err = open_port(l);
    }
    if (err != MESH_OK) {
        if (l->fd >= 0) {
            close(l->fd);
        }
        edge_tls_destroy(&l->tls);
        free(l);
        return err;
    }
    l->addresses = edge_conn_limit_new(conf->max_per_address, &l->conf.proxies);
    l->stats = mesh_stats_new(STAT_INFOS, STATS);
    l->conns = edge_http_conns_new(&(edge_http_conn_conf){ .uv = conf->uv,
                                                           .http = conf->http,
                                                           .admin_url = conf->admin_url,
                                                           .origins = conf->origins,
                                                           .proxy_protocol = conf->proxy_protocol,
                                                           .handler = handler,
                                                           .handler_arg = arg,
                                                           .release = release_conn,
                                                           .release_arg = l });
    l->poll = mesh_alloc(sizeof *l->poll);
    int rc = uv_poll_init(conf->uv, l->poll, l->fd);
    assert(rc == 0);
    l->poll->data = l;
    resume_accepting(l);
    *listener_p = l;
    return MESH_OK;
}

static void free_poll(uv_handle_t *handle)
{
    free(handle); /* the handle was allocated separately */
}

void edge_listener_stop(edge_listener *l)
{
    if (l->stopped) {
        return;
    }
    edge_http_conns_drain(l->conns);
    if (!l->paused) {
        stop_listening(l, EDGE_LISTENER_BACKLOG);
    }
    l->stopped = true;
    l->retry_at = MESH_NEVER;
    uv_close((uv_handle_t *)l->poll, free_poll);
    l->poll = NULL;
    close(l->fd);
    l->fd = -1;
}

void edge_listener_destroy(edge_listener **listener_p)
{
    edge_listener *l = *listener_p;
    if (!l) {
        return;
    }
    edge_listener_stop(l);
    edge_http_conns_destroy(&l->conns);
    edge_tls_destroy(&l->tls);
    edge_conn_limit_destroy(&l->addresses);
    mesh_stats_destroy(&l->stats);
    free(l);
    *listener_p = NULL;
}

int edge_listener_port(const edge_listener *l)
{
    return l->port;
}

edge_tls *edge_listener_tls(const edge_listener *l)
{
    return l->tls;
}

bool edge_listener_accepts(const edge_listener *l)
{
    return !l->paused && !l->stopped;
}

void edge_listener_reload(edge_listener *l)
{
    if (l->tls != NULL) {
        edge_tls_reload(l->tls);
    }
}

void edge_listener_reply(edge_listener *l, edge_reply *reply)
{
    edge_http_conns_reply(l->conns, reply);
}

void edge_listener_release(edge_listener *l, edge_conn_limit *address)
{
    edge_conn_limit_drop(l->addresses, address);
    l->sockets--;
    /* Resume only when 1% of the capacity is free, so that a single socket cannot toggle the listener on and off. */
    if (l->paused && !l->stopped && l->retry_at == MESH_NEVER &&
        l->sockets < l->conf.max_sockets - l->conf.max_sockets / 100) {
        resume_accepting(l);
    }
}

mesh_ms edge_listener_tick(edge_listener *l, mesh_ms now)
{
    if (now >= l->retry_at && !l->stopped) {
        resume_accepting(l);
    }
    mesh_ms next = mesh_earlier(edge_http_conns_tick(l->conns, now), l->retry_at);
    return l->tls != NULL ? mesh_earlier(next, edge_tls_tick(l->tls, now)) : next;
}

void edge_listener_print_stats(edge_listener *l, const char *node, mesh_buf *out)
{
    mesh_stats_set(l->stats, STAT_SOCKETS, l->sockets);
    mesh_stats_set(l->stats, STAT_ADDRESSES, edge_conn_limit_count(l->addresses));
    mesh_stats_print(l->stats, node, out);
    edge_http_conns_print_stats(l->conns, node, out);
    if (l->tls != NULL) {
        edge_tls_print_stats(l->tls, node, out);
    }
}

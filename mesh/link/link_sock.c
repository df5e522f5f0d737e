/* Creates and configures ZeroMQ sockets, and sends and receives single frames over them. */
#include "mesh/link/link_sock.h"

#include <assert.h>
#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/os/log.h"
#include "mesh/os/system.h"
#include "mesh/wire/wire.h"

#define NEVER_MS (24 * 3600 * 1000) /* reconnect interval of one day, which in effect disables it */

typedef struct watched {
    void *zmq;
    int fd;
    bool unchecked; /* may have input; cleared when ZeroMQ reports that there is none */
} watched;

struct mesh_link_sock {
    mesh_loop *loop;
    watched data;
    watched monitor; /* receives the connection events of `data`; a listener has none, so its monitor.zmq is NULL */
};

static void watch(mesh_loop *loop, watched *w, void *socket)
{
    size_t size = sizeof w->fd;
    int rc = zmq_getsockopt(socket, ZMQ_FD, &w->fd, &size);
    assert(rc == 0);
    w->zmq = socket;
    w->unchecked = true;
    if (loop != NULL) {
        mesh_loop_watch_flag(loop, w->fd, &w->unchecked);
    }
}

static mesh_link_sock *sock_new(mesh_loop *loop, void *socket, void *monitor)
{
    mesh_link_sock *sock = mesh_alloc(sizeof *sock);
    sock->loop = loop;
    watch(loop, &sock->data, socket);
    if (monitor != NULL) {
        watch(loop, &sock->monitor, monitor);
    }
    return sock;
}

static void set_int(void *socket, int option, int value)
{
    int rc = zmq_setsockopt(socket, option, &value, sizeof value);
    assert(rc == 0);
}

static void set_common(void *socket)
{
    const int64_t max = MESH_FRAME_MAX;
    int rc = zmq_setsockopt(socket, ZMQ_MAXMSGSIZE, &max, sizeof max);
    assert(rc == 0);
    set_int(socket, ZMQ_HANDSHAKE_IVL, 3000);
    set_int(socket, ZMQ_SNDHWM, MESH_LINK_HWM);
    set_int(socket, ZMQ_RCVHWM, MESH_LINK_HWM);
    set_int(socket, ZMQ_SNDTIMEO, 0);
    set_int(socket, ZMQ_LINGER, 0);
    set_int(socket, ZMQ_TCP_KEEPALIVE, 1);
}

static bool is_ipv6(const char *endpoint)
{
    return strchr(endpoint, '[') != NULL;
}

static int bind_one(void *socket, const char *endpoint)
{
    set_int(socket, ZMQ_IPV6, is_ipv6(endpoint)); /* applies to subsequent binds */
    return zmq_bind(socket, endpoint);
}

/* A name may resolve to several machines, so the socket binds each address that is local, and skips the others. */
static int bind_endpoint(void *socket, const char *endpoint)
{
    const mesh_link_endpoints all = mesh_link_dns_resolve_own(endpoint);
    int error = EADDRNOTAVAIL;
    bool loopback = strncmp(endpoint, "tcp://localhost:", 16) != 0 && strcmp(endpoint, all.at[0]) != 0;
    for (size_t i = 0; i < all.n && (error == 0 || error == EADDRNOTAVAIL); i++) {
        if (bind_one(socket, all.at[i]) == 0) {
            error = 0;
            loopback = loopback && (strstr(all.at[i], "//127.") != NULL || strstr(all.at[i], "[::1]") != NULL);
        } else if (zmq_errno() != EADDRNOTAVAIL && zmq_errno() != ENODEV) {
            error = zmq_errno();
        }
    }
    if (error == 0 && loopback) {
        mesh_log(MESH_WARN, "endpoint_is_loopback", "endpoint=%s", endpoint);
    }
    errno = error;
    return error == 0 ? 0 : -1;
}

const char *mesh_link_sock_own_endpoint(const mesh_conf *conf, const char *endpoint,
                                        char out[MESH_LINK_DNS_ENDPOINT_SIZE])
{
    const char *host = mesh_system_listen_host(mesh_conf_str(conf, "cluster.listen_host"));
    if (host[0] == '\0' || strncmp(endpoint, "tcp://", 6) != 0) {
        return endpoint;
    }
    bool bare_ipv6 = host[0] != '[' && strchr(host, ':') != NULL;
    snprintf(out, MESH_LINK_DNS_ENDPOINT_SIZE, bare_ipv6 ? "tcp://[%s]%s" : "tcp://%s%s", host, strrchr(endpoint, ':'));
    return out;
}

/* Binds socket and returns it. On error, closes it and returns NULL. */
static mesh_link_sock *open_listener(mesh_loop *loop, void *socket, const char *endpoint, const mesh_link_keys *keys)
{
    if (keys != NULL) {
        mesh_link_auth_guard(socket, keys);
    }
    if (bind_endpoint(socket, endpoint) != 0) {
        int saved = zmq_errno();
        zmq_close(socket);
        errno = saved;
        return NULL;
    }
    return sock_new(loop, socket, NULL);
}

mesh_link_sock *mesh_link_sock_listen(mesh_loop *loop, const char *endpoint, const mesh_link_keys *keys)
{
    void *socket = zmq_socket(mesh_link_auth_context(), ZMQ_ROUTER);
    if (socket == NULL) {
        return NULL;
    }
    set_common(socket);
    set_int(socket, ZMQ_ROUTER_MANDATORY, 1);
    return open_listener(loop, socket, endpoint, keys);
}

mesh_link_sock *mesh_link_sock_publish(mesh_loop *loop, const char *endpoint, const mesh_link_keys *keys, int hwm)
{
    void *socket = zmq_socket(mesh_link_auth_context(), ZMQ_XPUB);
    if (socket == NULL) {
        return NULL;
    }
    set_common(socket);
    set_int(socket, ZMQ_SNDHWM, hwm);
    set_int(socket, ZMQ_XPUB_MANUAL, 1); /* the router, not the subscriber, chooses the topics */
    set_int(socket, ZMQ_XPUB_NODROP, 1); /* fail when the queue is full, so that drops can be counted */
    return open_listener(loop, socket, endpoint, keys);
}

/* Creates a monitor socket that receives the connection events of `socket`. */
static void *monitor_of(void *socket)
{
    static atomic_uint_fast64_t number; /* makes each monitor's inproc name unique */
    char endpoint[64];
    (void)snprintf(endpoint, sizeof endpoint, "inproc://parley.monitor.%llu",
                   (unsigned long long)atomic_fetch_add(&number, 1));
    void *monitor = zmq_socket(mesh_link_auth_context(), ZMQ_PAIR);
    if (monitor == NULL) {
        return NULL;
    }
    set_int(monitor, ZMQ_LINGER, 0);
    if (zmq_socket_monitor(socket, endpoint,
                           ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_CONNECT_RETRIED |
                               ZMQ_EVENT_HANDSHAKE_FAILED_AUTH) != 0 ||
        zmq_connect(monitor, endpoint) != 0) {
        int saved = zmq_errno();
        zmq_close(monitor);
        errno = saved;
        return NULL;
    }
    return monitor;
}

static void close_with_monitor(void *socket, void *monitor, int linger_ms)
{
    zmq_socket_monitor(socket, NULL, 0);
    set_int(socket, ZMQ_LINGER, linger_ms);
    zmq_close(socket);
    if (monitor != NULL) {
        zmq_close(monitor);
    }
}

/* Connects socket and returns it. On error, closes it and returns NULL. */
static mesh_link_sock *open_dialer(mesh_loop *loop, void *socket, const char *endpoint, const char *server_key,
                                   const mesh_link_keys *keys)
{
    /* Disable libzmq's automatic reconnect. Each socket is used for one connection, and link_peer.c creates a new
     * socket when that connection fails or ends.
     *
     * ZMQ_IMMEDIATE stays off, because with it libzmq 4.3.4 discards received but unread frames when the connection
     * ends. The option is not needed, since nothing is sent before the handshake completes. */
    set_int(socket, ZMQ_RECONNECT_IVL, NEVER_MS);
    set_int(socket, ZMQ_IPV6, is_ipv6(endpoint));
    bool ok = true;
    if (keys != NULL) {
        ok = zmq_setsockopt(socket, ZMQ_CURVE_SERVERKEY, server_key, MESH_LINK_KEY_SIZE) == 0 &&
             zmq_setsockopt(socket, ZMQ_CURVE_PUBLICKEY, keys->public_key, MESH_LINK_KEY_SIZE) == 0 &&
             zmq_setsockopt(socket, ZMQ_CURVE_SECRETKEY, keys->secret_key, MESH_LINK_KEY_SIZE) == 0;
    }
    void *monitor = ok ? monitor_of(socket) : NULL;
    if (monitor == NULL || zmq_connect(socket, endpoint) != 0) {
        int saved = zmq_errno();
        close_with_monitor(socket, monitor, 0);
        errno = saved;
        return NULL;
    }
    return sock_new(loop, socket, monitor);
}

mesh_link_sock *mesh_link_sock_dial(mesh_loop *loop, const char *endpoint, const char *server_key, const char *rid,
                                    const mesh_link_keys *keys)
{
    void *socket = zmq_socket(mesh_link_auth_context(), ZMQ_DEALER);
    if (socket == NULL) {
        return NULL;
    }
    set_common(socket);
    int rc = zmq_setsockopt(socket, ZMQ_ROUTING_ID, rid, strlen(rid));
    assert(rc == 0);
    return open_dialer(loop, socket, endpoint, server_key, keys);
}

mesh_link_sock *mesh_link_sock_subscribe(mesh_loop *loop, const char *endpoint, const char *server_key,
                                         const char *topic, const mesh_link_keys *keys)
{
    void *socket = zmq_socket(mesh_link_auth_context(), ZMQ_SUB);
    if (socket == NULL) {
        return NULL;
    }
    set_common(socket);
    /* A subscriber sends no pings, so only TCP keepalives can reveal that its packets are being dropped. */
    set_int(socket, ZMQ_TCP_KEEPALIVE_IDLE, 2);
    set_int(socket, ZMQ_TCP_KEEPALIVE_INTVL, 1);
    set_int(socket, ZMQ_TCP_KEEPALIVE_CNT, 3);
    int rc = zmq_setsockopt(socket, ZMQ_SUBSCRIBE, topic, strlen(topic) + 1);
    assert(rc == 0);
    return open_dialer(loop, socket, endpoint, server_key, keys);
}

void mesh_link_sock_close(mesh_link_sock **sock_p, int linger_ms)
{
    mesh_link_sock *sock = *sock_p;
    if (sock == NULL) {
        return;
    }
    if (sock->loop != NULL) {
        mesh_loop_unwatch_fd(sock->loop, sock->data.fd);
        if (sock->monitor.zmq != NULL) {
            mesh_loop_unwatch_fd(sock->loop, sock->monitor.fd);
        }
    }
    close_with_monitor(sock->data.zmq, sock->monitor.zmq, linger_ms);
    free(sock);
    *sock_p = NULL;
}

void *mesh_link_sock_use(mesh_link_sock *sock)
{
    sock->data.unchecked = true;
    return sock->data.zmq;
}

/* Records that ZeroMQ has no input for this socket, so that it is not queried again until the event loop reports
 * input. Without an event loop, the socket stays marked as unchecked and is queried every time. */
static void found_empty(const mesh_link_sock *sock, watched *w)
{
    w->unchecked = sock->loop == NULL;
}

static bool has_input(void *socket)
{
    int events = 0;
    size_t size = sizeof events;
    int rc;
    do {
        rc = zmq_getsockopt(socket, ZMQ_EVENTS, &events, &size);
    } while (rc != 0 && zmq_errno() == EINTR);
    return rc == 0 && (events & ZMQ_POLLIN) != 0;
}

bool mesh_link_sock_readable(mesh_link_sock *sock)
{
    if (sock->data.unchecked && has_input(sock->data.zmq)) {
        return true;
    }
    found_empty(sock, &sock->data);
    return false;
}

static int receive_part(void *socket, zmq_msg_t *part)
{
    int n;
    do {
        n = zmq_msg_recv(part, socket, ZMQ_DONTWAIT);
    } while (n < 0 && zmq_errno() == EINTR);
    return n;
}

/* Discards the remaining parts of a message. All parts arrive together, so this never waits. */
static void skip_parts(void *socket)
{
    zmq_msg_t part;
    zmq_msg_init(&part);
    bool more = true;
    while (more) {
        more = receive_part(socket, &part) >= 0 && zmq_msg_more(&part) != 0;
    }
    zmq_msg_close(&part);
}

mesh_err mesh_link_sock_receive(mesh_link_sock *sock, zmq_msg_t *rid, zmq_msg_t *frame)
{
    if (!sock->data.unchecked) {
        return MESH_AGAIN;
    }
    void *socket = sock->data.zmq;
    zmq_msg_t *first = rid != NULL ? rid : frame;
    if (receive_part(socket, first) < 0) {
        found_empty(sock, &sock->data);
        return zmq_errno() == EAGAIN ? MESH_AGAIN : MESH_CLOSED;
    }
    if (rid != NULL) {
        if (zmq_msg_more(rid) == 0) {
            return MESH_MALFORMED;
        }
        if (receive_part(socket, frame) < 0) {
            return MESH_CLOSED;
        }
    }
    if (zmq_msg_more(frame) != 0) {
        skip_parts(socket);
        return MESH_MALFORMED;
    }
    return MESH_OK;
}

static int try_send(void *socket, const char *rid, zmq_msg_t *frame)
{
    if (rid != NULL) {
        int n;
        do {
            n = zmq_send(socket, rid, strlen(rid), ZMQ_SNDMORE | ZMQ_DONTWAIT);
        } while (n < 0 && zmq_errno() == EINTR);
        if (n < 0) {
            return -1;
        }
    }
    int n;
    do {
        n = zmq_msg_send(frame, socket, ZMQ_DONTWAIT);
    } while (n < 0 && zmq_errno() == EINTR);
    return n;
}

mesh_link_sent mesh_link_sock_send(mesh_link_sock *sock, const char *rid, zmq_msg_t *frame)
{
    void *socket = mesh_link_sock_use(sock);
    if (try_send(socket, rid, frame) >= 0) {
        return MESH_LINK_SENT;
    }
    if (zmq_errno() == EAGAIN) {
        /* The queue may have free space that this socket does not know about yet. ZeroMQ reports free space through an
         * internal mailbox, which a failed send does not read. Call has_input to read the mailbox, and retry once. */
        (void)has_input(socket);
        if (try_send(socket, rid, frame) >= 0) {
            return MESH_LINK_SENT;
        }
    }
    return zmq_errno() == EAGAIN ? MESH_LINK_WAIT : MESH_LINK_GONE;
}

mesh_link_event mesh_link_sock_event(mesh_link_sock *sock)
{
    if (!sock->monitor.unchecked) {
        return MESH_LINK_NONE;
    }
    void *monitor = sock->monitor.zmq;
    mesh_link_event event = MESH_LINK_NONE;
    zmq_msg_t part;
    zmq_msg_init(&part);
    uint16_t kind = 0;
    if (receive_part(monitor, &part) >= 0) {
        if (zmq_msg_size(&part) >= sizeof kind) {
            memcpy(&kind, zmq_msg_data(&part), sizeof kind);
        }
        if (zmq_msg_more(&part) != 0) {
            skip_parts(monitor);
        }
    } else {
        found_empty(sock, &sock->monitor);
    }
    zmq_msg_close(&part);
    switch (kind) {
    case ZMQ_EVENT_HANDSHAKE_SUCCEEDED:
        event = MESH_LINK_CONNECTED;
        break;
    case ZMQ_EVENT_DISCONNECTED:
    case ZMQ_EVENT_CONNECT_RETRIED: /* connect failed; libzmq would retry only after NEVER_MS */
        event = MESH_LINK_DISCONNECTED;
        break;
    case ZMQ_EVENT_HANDSHAKE_FAILED_AUTH:
        event = MESH_LINK_REFUSED;
        break;
    default: /* no event, or "monitor stopped" */
        break;
    }
    return event;
}

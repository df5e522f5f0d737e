/* Publishes hints (best-effort updates such as typing indicators) on a router and receives them on an edge. The
 * node's event loop calls this module in every iteration.
 *
 * A router has one XPUB socket. The router identifies each subscribing edge by its key, and subscribes the edge only to
 * the topic with the edge's name. An edge has one SUB socket per router that is up, and reconnects with exponential
 * backoff. */
#include "mesh/link/hint_socket.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/backoff.h"
#include "mesh/base/num.h"
#include "mesh/link/link_sock.h"
#include "mesh/link/missing.h"
#include "mesh/os/log.h"
#include "mesh/os/stats.h"

enum { STAT_OUT, STAT_IN, STAT_BYTES, STAT_DROPPED, STAT_REFUSED, STAT_MALFORMED, STATS };

static const mesh_stat_info stat_infos[STATS] = {
    [STAT_OUT] = { "parley_hints_frames_total", "Hint frames sent and received.", MESH_COUNTER, "way=\"out\"" },
    [STAT_IN] = { "parley_hints_frames_total", "Hint frames sent and received.", MESH_COUNTER, "way=\"in\"" },
    [STAT_BYTES] = { "parley_hints_bytes_total", "Bytes of hints sent.", MESH_COUNTER, NULL },
    [STAT_DROPPED] = { "parley_hints_dropped_total",
                       "Hint frames not sent, because 8 frames were already queued for the edge or the router's hint "
                       "port is in use.",
                       MESH_COUNTER, NULL },
    [STAT_REFUSED] = { "parley_hints_refused_total", "Hint subscriptions rejected because the node is not an edge.",
                       MESH_COUNTER, NULL },
    [STAT_MALFORMED] = { "parley_hints_malformed_total", "Hint frames that could not be decoded.", MESH_COUNTER, NULL },
};

typedef struct source { /* an edge's SUB socket to one router, or a router's own XPUB */
    char endpoint[MESH_HINTS_ENDPOINT_MAX];
    const mesh_node_conf *node;
    bool wanted;
    bool connected;
    mesh_link_sock *socket;
    /* attempts to open the socket, for the backoff; reset when the socket connects or `wanted` becomes true */
    uint64_t tries;
    mesh_ms retry_at;
    mesh_ms down_at; /* when the socket was first wanted, or lost its connection */
} source;

struct mesh_hint_socket {
    mesh_loop *loop; /* NULL if the caller runs the receive and tick functions itself */
    const mesh_conf *conf;
    mesh_peer self;
    const mesh_node_conf *node;
    mesh_hint_socket_message *message;
    void *arg;
    bool secure; /* uses TCP and CURVE */
    mesh_link_keys keys;
    source *sources; /* indexed by mesh_peer; a router uses only its own entry */
    size_t n;
    mesh_arena *arena;
    mesh_stats *stats;
};

/* ---- sockets ---- */

/* Opens the socket of s. Also sets s->retry_at, the time of the next attempt if this socket fails to open or
 * connect. */
static void open_source(mesh_hint_socket *hints, source *s, mesh_time now)
{
    const mesh_link_keys *keys = hints->secure ? &hints->keys : NULL;
    bool publish = s->node == hints->node;
    mesh_link_sock_close(&s->socket, 0);
    s->retry_at = now.mono + mesh_backoff(MESH_HINT_SOCKET_RETRY_MS, MESH_HINT_SOCKET_RETRY_MAX, s->tries);
    if (publish) {
        char own[MESH_LINK_DNS_ENDPOINT_SIZE];
        const char *endpoint = mesh_link_sock_own_endpoint(hints->conf, s->endpoint, own);
        s->socket = mesh_link_sock_publish(hints->loop, endpoint, keys, MESH_HINT_SOCKET_HWM);
    } else {
        const mesh_link_endpoints all = mesh_link_dns_resolve(s->endpoint);
        if (all.n == 0) {
            return;
        }
        s->socket =
            mesh_link_sock_subscribe(hints->loop, all.at[s->tries % all.n],
                                     mesh_link_auth_server_key(s->node, s->tries / all.n), hints->node->name, keys);
    }
    s->tries++;
    if (s->socket == NULL) {
        if (s->tries == 1) {
            mesh_log(MESH_WARN, "no_hints", "endpoint=%s reason=%s", s->endpoint, zmq_strerror(zmq_errno()));
        }
        return;
    }
    s->connected = publish || !hints->secure;
}

/* Returns true if any hint socket has a frame to read. The loop calls this before it sleeps, because a ZeroMQ socket's
 * file descriptor does not signal every pending frame. */
static bool ready(void *arg)
{
    mesh_hint_socket *hints = arg;
    for (size_t i = 0; i < hints->n; i++) {
        if (hints->sources[i].socket != NULL && mesh_link_sock_readable(hints->sources[i].socket)) {
            return true;
        }
    }
    return false;
}

mesh_hint_socket *mesh_hint_socket_new(mesh_loop *loop, const mesh_conf *conf, mesh_peer self,
                                       mesh_hint_socket_message *message, void *arg)
{
    mesh_hint_socket *hints = mesh_alloc(sizeof *hints);
    hints->loop = loop;
    hints->conf = conf;
    hints->self = self;
    hints->node = mesh_conf_node(conf, self);
    hints->message = message;
    hints->arg = arg;
    hints->n = mesh_conf_nodes(conf);
    hints->sources = mesh_alloc(mesh_conf_capacity(conf) * sizeof *hints->sources);
    hints->arena = mesh_arena_new();
    hints->stats = mesh_stats_new(stat_infos, STATS);
    for (size_t i = 0; i < hints->n; i++) {
        hints->sources[i].node = mesh_conf_node(conf, (mesh_peer)i);
        hints->secure = hints->secure || strncmp(hints->sources[i].node->endpoint, "tcp://", 6) == 0;
    }
    if (hints->secure && mesh_link_auth_own(hints->node, &hints->keys) != MESH_OK) {
        hints->n = 0; /* The key cannot be read, so open no sockets. mesh_link_new will report the error. */
    }
    if (loop != NULL) {
        mesh_loop_watch_ready(loop, ready, hints);
    }
    if (hints->node->role == MESH_ROUTER && hints->n > 0) {
        mesh_hint_socket_up(hints, self, mesh_clock_now());
    }
    return hints;
}

void mesh_hint_socket_destroy(mesh_hint_socket **hints_p)
{
    mesh_hint_socket *hints = *hints_p;
    if (hints == NULL) {
        return;
    }
    for (size_t i = 0; i < hints->n; i++) {
        mesh_link_sock_close(&hints->sources[i].socket, 0);
    }
    if (hints->loop != NULL) {
        mesh_loop_unwatch_ready(hints->loop, hints);
    }
    mesh_arena_destroy(&hints->arena);
    mesh_stats_destroy(&hints->stats);
    free(hints->sources);
    explicit_bzero(&hints->keys, sizeof hints->keys);
    free(hints);
    *hints_p = NULL;
}

void mesh_hint_socket_up(mesh_hint_socket *hints, mesh_peer router, mesh_time now)
{
    for (; hints->n <= router; hints->n++) { /* Create entries for nodes that were added to the config at run time. */
        hints->sources[hints->n].node = mesh_conf_node(hints->conf, (mesh_peer)hints->n);
    }
    source *s = &hints->sources[router];
    if (!s->wanted && mesh_conf_hints(hints->conf, s->node, s->endpoint)) {
        s->wanted = true;
        s->down_at = now.mono;
        s->tries = 0;
        open_source(hints, s, now);
    }
}

void mesh_hint_socket_down(mesh_hint_socket *hints, mesh_peer router)
{
    hints->sources[router].wanted = false;
    mesh_link_sock_close(&hints->sources[router].socket, 0);
}

/* ---- router side ---- */

/* Handles an edge's subscription request by subscribing the edge to its own topic. The XPUB socket is in manual mode,
 * where setting ZMQ_SUBSCRIBE subscribes the peer whose message was read last. */
static void handle_subscription(mesh_hint_socket *hints, void *socket, zmq_msg_t *ask)
{
    const char *data = zmq_msg_data(ask);
    size_t size = zmq_msg_size(ask);
    if (size == 0 || data[0] != 1) {
        return; /* Ignore an unsubscribe request. libzmq removes the subscription when the connection closes. */
    }
    const char *name = hints->secure ? zmq_msg_gets(ask, "User-Id") : data[size - 1] == '\0' ? data + 1 : NULL;
    mesh_peer edge = name != NULL ? mesh_conf_find(hints->conf, name) : MESH_NO_PEER;
    if (edge == MESH_NO_PEER || mesh_conf_node(hints->conf, edge)->role != MESH_EDGE) {
        mesh_stats_add(hints->stats, STAT_REFUSED, 1);
        return;
    }
    const char *topic = mesh_conf_node(hints->conf, edge)->name;
    int rc = zmq_setsockopt(socket, ZMQ_SUBSCRIBE, topic, strlen(topic) + 1);
    assert(rc == 0);
}

static void free_frame(void *data, void *hint)
{
    (void)hint;
    free(data);
}

static void publish(mesh_hint_socket *hints, void *socket, const char *edge, mesh_buf *bytes)
{
    int n;
    do {
        n = zmq_send(socket, edge, strlen(edge) + 1, ZMQ_SNDMORE | ZMQ_DONTWAIT);
    } while (n < 0 && zmq_errno() == EINTR);
    if (n < 0) {
        mesh_stats_add(hints->stats, STAT_DROPPED, 1);
        mesh_buf_fini(bytes);
        return;
    }
    zmq_msg_t frame;
    mesh_stats_add(hints->stats, STAT_OUT, 1);
    mesh_stats_add(hints->stats, STAT_BYTES, bytes->size);
    int rc = zmq_msg_init_data(&frame, bytes->data, bytes->size, free_frame, NULL);
    assert(rc == 0);
    /* Send the second part. The queue cannot be full now: its limit counts whole messages, and libzmq has already
     * accepted the first part (the topic). */
    do {
        n = zmq_msg_send(&frame, socket, ZMQ_DONTWAIT);
    } while (n < 0 && zmq_errno() == EINTR);
    zmq_msg_close(&frame);
}

void mesh_hint_socket_send(mesh_hint_socket *hints, mesh_out *out)
{
    mesh_peer to;
    mesh_buf bytes;
    while (mesh_out_take(out, &to, &bytes)) {
        mesh_link_sock *socket = hints->sources[hints->self].socket;
        if (socket == NULL) {
            mesh_stats_add(hints->stats, STAT_DROPPED, 1);
            mesh_buf_fini(&bytes);
        } else {
            publish(hints, mesh_link_sock_use(socket), mesh_conf_node(hints->conf, to)->name, &bytes);
        }
    }
}

/* ---- edge side ---- */

static void handle_events(source *s, mesh_time now)
{
    mesh_link_event event;
    while ((event = mesh_link_sock_event(s->socket)) != MESH_LINK_NONE) {
        if (event == MESH_LINK_REFUSED) {
            mesh_log(MESH_WARN, "key_refused_by", "peer=%s", s->node->name);
        }
        s->down_at = s->connected ? now.mono : s->down_at;
        s->connected = event == MESH_LINK_CONNECTED;
        s->tries = s->connected ? 0 : s->tries;
    }
}

static void handle_frame(mesh_hint_socket *hints, mesh_peer from, mesh_slice bytes, mesh_time now)
{
    mesh_frame_reader reader;
    Mesh__Msg *msg;
    mesh_slice packed;
    mesh_err err = mesh_frame_open(&reader, bytes);
    mesh_stats_add(hints->stats, STAT_IN, 1);
    while (err == MESH_OK) {
        mesh_arena_reset(hints->arena);
        err = mesh_frame_next(&reader, hints->arena, &msg, &packed);
        if (err == MESH_OK && msg->body_case == MESH__MSG__BODY_HINTS) {
            hints->message(hints->arg, from, msg, packed, now);
        }
    }
    if (err != MESH_AGAIN) {
        mesh_stats_add(hints->stats, STAT_MALFORMED, 1);
    }
}

/* Reads pending frames. Returns true if more may be pending. */
static bool drain(mesh_hint_socket *hints, source *s, mesh_time now)
{
    mesh_err err = MESH_OK;
    unsigned n = 0;
    bool publishes = s->node == hints->node;
    for (; n < MESH_HINT_SOCKET_DRAIN && (err == MESH_OK || err == MESH_MALFORMED); n++) {
        zmq_msg_t topic;
        zmq_msg_t frame;
        zmq_msg_init(&topic);
        zmq_msg_init(&frame);
        err = mesh_link_sock_receive(s->socket, publishes ? NULL : &topic, &frame);
        if (err == MESH_MALFORMED) {
            mesh_stats_add(hints->stats, STAT_MALFORMED, 1);
        } else if (err == MESH_OK && publishes) {
            handle_subscription(hints, mesh_link_sock_use(s->socket), &frame);
        } else if (err == MESH_OK) {
            handle_frame(hints, (mesh_peer)(s - hints->sources),
                         (mesh_slice){ zmq_msg_data(&frame), zmq_msg_size(&frame) }, now);
        }
        zmq_msg_close(&topic);
        zmq_msg_close(&frame);
    }
    return n == MESH_HINT_SOCKET_DRAIN;
}

bool mesh_hint_socket_receive(mesh_hint_socket *hints, mesh_time now)
{
    bool more = false;
    for (size_t i = 0; i < hints->n; i++) {
        source *s = &hints->sources[i];
        if (s->socket != NULL) {
            handle_events(s, now);
            more = drain(hints, s, now) || more;
        }
    }
    return more;
}

static bool is_missing(const source *s)
{
    return s->wanted && (s->socket == NULL || !s->connected);
}

mesh_ms mesh_hint_socket_tick(mesh_hint_socket *hints, mesh_time now)
{
    mesh_ms next = MESH_NEVER;
    for (size_t i = 0; i < hints->n; i++) {
        source *s = &hints->sources[i];
        if (!is_missing(s)) {
            continue;
        }
        if (now.mono >= s->retry_at) {
            open_source(hints, s, now);
        }
        next = mesh_earlier(next, s->retry_at);
    }
    return next;
}

void mesh_hint_socket_print_stats(const mesh_hint_socket *hints, const char *node, mesh_buf *out)
{
    mesh_stats_print(hints->stats, node, out);
    mesh_missing missing = { .kind = "hints", .node = node, .out = out };
    for (const source *s = hints->sources; s < hints->sources + hints->n; s++) {
        if (s->node != hints->node && is_missing(s)) {
            mesh_missing_add(&missing, s->node->name, mesh_clock_now().mono - s->down_at);
        }
    }
    mesh_missing_end(&missing);
}

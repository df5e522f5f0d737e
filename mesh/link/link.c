/* Creates and destroys a node's links, sends its outgoing frames and keeps connections alive. The node's event loop
 * calls two functions once per iteration:
 * - mesh_link_tick marks peers as down if their connection is broken, sends the pings and hellos that are due, and
 *   retries queued frames.
 * - mesh_link_send passes frames to ZeroMQ, and queues those that ZeroMQ does not accept (link_queue.c). */
#include "mesh/link/link.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/commit.h"
#include "mesh/link/link_priv.h"
#include "mesh/link/missing.h"
#include "mesh/os/file_guard.h"
#include "mesh/os/log.h"
#include "mesh/os/log_writer.h"
#include "mesh/version.h"

#define HELLO_MS 300     /* retry interval for an unanswered hello */
#define PONG_SLACK_MS 50 /* see ping_time */
#define RETRY_MS 5       /* retry interval for a frame that ZeroMQ did not accept */
#define LINGER_MS 1000   /* how long ZeroMQ keeps sending queued frames after a link is destroyed */

#define REFUSED_HELP                                                                                                   \
    "Rejected nodes; late includes a duplicate process, and full means 32 concurrent operator commands."

static const mesh_stat_info stat_infos[LINK_STATS] = {
    [LINK_STAT_FRAMES_IN] = { "parley_link_frames_total", "Frames sent and received over node links.", MESH_COUNTER,
                              "way=\"in\"" },
    [LINK_STAT_FRAMES_OUT] = { "parley_link_frames_total", "Frames sent and received over node links.", MESH_COUNTER,
                               "way=\"out\"" },
    [LINK_STAT_MSGS_IN] = { "parley_link_messages_total", "Messages sent and received over node links.", MESH_COUNTER,
                            "way=\"in\"" },
    [LINK_STAT_MSGS_OUT] = { "parley_link_messages_total", "Messages sent and received over node links.", MESH_COUNTER,
                             "way=\"out\"" },
    [LINK_STAT_BYTES_IN] = { "parley_link_bytes_total", "Bytes sent and received over node links.", MESH_COUNTER,
                             "way=\"in\"" },
    [LINK_STAT_BYTES_OUT] = { "parley_link_bytes_total", "Bytes sent and received over node links.", MESH_COUNTER,
                              "way=\"out\"" },
    [LINK_STAT_MALFORMED] = { "parley_link_malformed_total", "Frames dropped because they could not be decoded.",
                              MESH_COUNTER, NULL },
    [LINK_STAT_REFUSED_KEY] = { "parley_link_refused_total", REFUSED_HELP, MESH_COUNTER, "reason=\"key\"" },
    [LINK_STAT_REFUSED_NAME] = { "parley_link_refused_total", REFUSED_HELP, MESH_COUNTER, "reason=\"name\"" },
    [LINK_STAT_REFUSED_CLUSTER] = { "parley_link_refused_total", REFUSED_HELP, MESH_COUNTER, "reason=\"cluster\"" },
    [LINK_STAT_REFUSED_VERSION] = { "parley_link_refused_total", REFUSED_HELP, MESH_COUNTER, "reason=\"version\"" },
    [LINK_STAT_REFUSED_LATE] = { "parley_link_refused_total", REFUSED_HELP, MESH_COUNTER, "reason=\"late\"" },
    [LINK_STAT_REFUSED_FULL] = { "parley_link_refused_total", REFUSED_HELP, MESH_COUNTER, "reason=\"full\"" },
    [LINK_STAT_DUPLICATES] = { "parley_link_duplicates_total",
                               "Connections rejected because a running process has their node's name.", MESH_COUNTER,
                               NULL },
    [LINK_STAT_DENIED] = { "parley_link_denied_total",
                           "Messages rejected because the sending node is not permitted to send them.", MESH_COUNTER,
                           NULL },
    [LINK_STAT_DROPPED_IN] = { "parley_link_dropped_total", "Messages from, and frames to, a peer that was not up.",
                               MESH_COUNTER, "way=\"in\"" },
    [LINK_STAT_DROPPED_OUT] = { "parley_link_dropped_total", "Messages from, and frames to, a peer that was not up.",
                                MESH_COUNTER, "way=\"out\"" },
    [LINK_STAT_WAITED] = { "parley_link_waited_total", "Frames queued because ZeroMQ did not accept them immediately.",
                           MESH_COUNTER, NULL },
    [LINK_STAT_OVERFLOWS] = { "parley_link_overflows_total", "Peers disconnected because their send queue was full.",
                              MESH_COUNTER, NULL },
    [LINK_STAT_UPS] = { "parley_link_ups_total", "Times a peer came up.", MESH_COUNTER, NULL },
    [LINK_STAT_DOWNS] = { "parley_link_downs_total",
                          "Times a peer went down, including the end of an operator command.", MESH_COUNTER, NULL },
    [LINK_STAT_NODE_DOWNS] = { "parley_link_node_downs_total", "Times a link to another node was lost.", MESH_COUNTER,
                               NULL },
    [LINK_STAT_PEERS_UP] = { "parley_link_peers_up", "Peers that are up.", MESH_GAUGE, NULL },
    [LINK_STAT_BACKLOG] = { "parley_link_backlog_bytes",
                            "Bytes received but not yet processed. A value that stays above 0 means that the node is "
                            "overloaded.",
                            MESH_GAUGE, NULL },
};

/* ---- send and tick ---- */

static void free_frame(void *data, void *hint)
{
    (void)hint;
    free(data);
}

/* Returns when to ping a peer to which a frame has just been sent. The node that dialed the connection pings at
 * multiples of LINK_PING_MS, so that it pings all idle peers in one wakeup. The listening node waits LINK_PING_MS +
 * PONG_SLACK_MS. The dialer's ping usually arrives within that time, and the pong in response makes a separate ping
 * unnecessary. */
static mesh_ms ping_time(const mesh_link_peer *peer, mesh_time now)
{
    return now.mono + LINK_PING_MS + (peer->dialed ? -(now.mono % LINK_PING_MS) : PONG_SLACK_MS);
}

/* Any frame shows the peer that this node is alive, so a ping is needed only if nothing else was sent. */
static void postpone_ping(mesh_link_peer *peer, mesh_time now)
{
    if (peer->sent) {
        peer->next_ping = ping_time(peer, now);
        peer->sent = false;
    }
}

void mesh_link_send(mesh_link *link, mesh_out *out, mesh_time now)
{
    mesh_peer to;
    mesh_buf bytes;
    while (mesh_out_take(out, &to, &bytes)) {
        assert(to < link->n_peers);
        mesh_link_peer *peer = &link->peers[to];
        if (peer->state != LINK_UP) {
            mesh_stats_add(link->stats, LINK_STAT_DROPPED_OUT, 1);
            mesh_buf_fini(&bytes);
            continue;
        }
        if (peer->node->role == MESH_OPERATOR) {
            mesh_link_audit_answered(link, peer, mesh_buf_slice(&bytes));
        }
        zmq_msg_t frame; /* takes ownership of the buffer without copying */
        int rc = zmq_msg_init_data(&frame, bytes.data, bytes.size, free_frame, NULL);
        assert(rc == 0);
        mesh_link_queue_put(link, peer, &frame);
        postpone_ping(peer, now);
    }
}

static mesh_ms tick_hello(mesh_link *link, mesh_link_peer *peer, mesh_time now)
{
    /* During a key rotation, it takes two attempts to try both keys. */
    mesh_ms retry = mesh_conf_second_key(peer->node)[0] != '\0' ? HELLO_MS / 2 : HELLO_MS;
    mesh_ms redial = peer->dialed_at + (peer->broken ? retry : LINK_DEAD_MS);
    if (now.mono >= redial || (!peer->connected && mesh_link_peer_has_moved(peer, now))) {
        mesh_link_peer_redial(link, peer, now);
        redial = now.mono + LINK_DEAD_MS;
    }
    if (!peer->connected) {
        return mesh_earlier(redial, peer->resolve_at);
    }
    if (now.mono >= peer->next_hello) {
        mesh_link_peer_send_hello(link, peer);
        peer->next_hello = now.mono + HELLO_MS;
    }
    return mesh_earlier(redial, peer->next_hello);
}

static mesh_ms tick_up(mesh_link *link, mesh_link_peer *peer, mesh_time now)
{
    mesh_link_queue_flush(link, peer);
    if (peer->broken) {
        mesh_link_peer_down(link, peer, now, "connection lost");
        /* Request another tick at once, because the `down` handler may have queued messages to other peers. */
        return now.mono;
    }
    if (now.mono - peer->received_at >= LINK_DEAD_MS) {
        mesh_link_peer_down(link, peer, now, "silent");
        return now.mono;
    }
    postpone_ping(peer, now);
    if (now.mono >= mesh_earlier(peer->next_ping, peer->measure_at)) {
        mesh_link_ping_send(link, peer, now);
        peer->next_ping = ping_time(peer, now);
        peer->sent = false;
    }
    mesh_ms next = mesh_earlier(peer->received_at + LINK_DEAD_MS, peer->next_ping);
    return peer->out.first != NULL ? mesh_earlier(next, now.mono + RETRY_MS) : next;
}

mesh_ms mesh_link_tick(mesh_link *link, mesh_time now)
{
    link->urgent = false;
    mesh_cpu_wait_tick(&link->cpu_wait, now.mono);
    mesh_ms next = MESH_NEVER;
    for (size_t i = 0; i < link->n_peers; i = mesh_link_after(link, i)) {
        mesh_link_peer *peer = &link->peers[i];
        if (peer->state == LINK_UP) {
            next = mesh_earlier(next, tick_up(link, peer, now));
        } else if (peer->state == LINK_HELLO) {
            next = mesh_earlier(next, tick_hello(link, peer, now));
        }
    }
    return link->urgent ? now.mono : next;
}

/* Returns true if there is pending work that no file descriptor will signal. The event loop calls this before it
 * sleeps. The check is needed because sending on a ZeroMQ socket can clear the descriptor's readable state, even though
 * a received frame is still waiting. */
static bool ready(void *arg)
{
    mesh_link *link = arg;
    if (link->urgent || (link->listener != NULL && mesh_link_sock_readable(link->listener))) {
        return true;
    }
    for (size_t i = 0; i < link->n_nodes; i++) {
        if (link->peers[i].socket != NULL && mesh_link_sock_readable(link->peers[i].socket)) {
            return true;
        }
    }
    return false;
}

/* ---- lifecycle ---- */

static bool is_plain(const char *endpoint)
{
    return strncmp(endpoint, "inproc://", 9) == 0;
}

/* Returns true if any endpoint in the config is TCP. Every node of the cluster then needs its key. */
static bool needs_keys(const mesh_conf *conf)
{
    for (size_t i = 0; i < mesh_conf_nodes(conf); i++) {
        const char *endpoint = mesh_conf_node(conf, (mesh_peer)i)->endpoint;
        if (endpoint[0] != '\0' && !is_plain(endpoint)) {
            return true;
        }
    }
    return false;
}

static mesh_err start(mesh_link *link)
{
    char own[MESH_LINK_DNS_ENDPOINT_SIZE];
    const char *endpoint = mesh_link_sock_own_endpoint(link->conf, link->node->endpoint, own);
    if (needs_keys(link->conf)) {
        mesh_err err = mesh_link_auth_own(link->node, &link->keys);
        if (err != MESH_OK) {
            return err;
        }
    }
    if (endpoint[0] == '\0') {
        return MESH_OK;
    }
    link->secure = !is_plain(endpoint);
    link->listener = mesh_link_sock_listen(link->loop, endpoint, link->secure ? &link->keys : NULL);
    if (link->listener == NULL) {
        mesh_log(MESH_ERROR, "bind_failed", "endpoint=%s reason=%s", endpoint, zmq_strerror(zmq_errno()));
        return MESH_IO;
    }
    if (link->node->local[0] != '\0' && zmq_bind(mesh_link_sock_use(link->listener), link->node->local) != 0) {
        mesh_log(MESH_WARN, "no_operator_socket", "endpoint=%s reason=%s", link->node->local,
                 zmq_strerror(zmq_errno())); /* not fatal: some file systems do not support Unix sockets */
    }
    return MESH_OK;
}

/* With a single store, there are too few links for fuller frames to be worth a delay. */
static uint64_t turn_us_of(const mesh_link *link)
{
    mesh_peer stores[MESH_REPLICAS_MAX];
    const bool has_stores = mesh_conf_shards(link->conf) > 1 || mesh_conf_stores(link->conf, 0, stores) > 1;
    return has_stores && link->node->role != MESH_OPERATOR ? (uint64_t)mesh_conf_int(link->conf, "cluster.turn_us") : 0;
}

mesh_err mesh_link_new(mesh_loop *loop, const mesh_conf *conf, mesh_peer self, uint64_t boot,
                       const mesh_link_handler *handler, void *arg, mesh_link **link_p)
{
    assert(boot != 0 && self < mesh_conf_nodes(conf) && handler->message != NULL);
    mesh_link *link = mesh_alloc(sizeof *link);
    link->loop = loop;
    link->conf = conf;
    link->began = mesh_clock_now();
    link->self = self;
    link->node = mesh_conf_node(conf, self);
    link->boot = boot;
    link->handler = *handler;
    link->arg = arg;
    link->n_nodes = mesh_conf_nodes(conf);
    link->first_extra = mesh_conf_capacity(conf);
    link->n_peers = mesh_conf_peers(conf);
    link->peers = mesh_alloc(link->n_peers * sizeof *link->peers);
    for (size_t i = 0; i < link->n_peers; i = mesh_link_after(link, i)) {
        link->peers[i].index = (mesh_peer)i;
        link->peers[i].node = mesh_conf_node(conf, (mesh_peer)i);
    }
    link->by_rid = mesh_table_new(mesh_conf_hash_key(conf));
    link->arena = mesh_arena_new();
    link->stats = mesh_stats_new(stat_infos, LINK_STATS);
    if (loop != NULL) {
        mesh_loop_watch_ready(loop, ready, link);
        mesh_loop_pace(loop, turn_us_of(link));
    }
    mesh_err err = start(link);
    if (err != MESH_OK) {
        mesh_link_destroy(&link);
        return err;
    }
    *link_p = link;
    return MESH_OK;
}

void mesh_link_destroy(mesh_link **link_p)
{
    mesh_link *link = *link_p;
    if (link == NULL) {
        return;
    }
    for (size_t i = 0; i < link->n_peers; i = mesh_link_after(link, i)) {
        mesh_link_list_clear(&link->peers[i].out);
        mesh_link_list_clear(&link->peers[i].in);
        mesh_link_sock_close(&link->peers[i].socket, LINGER_MS);
    }
    mesh_link_sock_close(&link->listener, LINGER_MS);
    if (link->loop != NULL) {
        mesh_loop_unwatch_ready(link->loop, link);
    }
    mesh_table_destroy(&link->by_rid);
    mesh_arena_destroy(&link->arena);
    mesh_stats_destroy(&link->stats);
    free(link->inbox);
    free(link->peers);
    explicit_bzero(&link->keys, sizeof link->keys);
    free(link);
    *link_p = NULL;
}

void mesh_link_dial(mesh_link *link, mesh_peer peer)
{
    assert(peer < link->n_nodes && peer != link->self);
    mesh_link_peer *p = &link->peers[peer];
    assert(!p->dialed && p->node->endpoint[0] != '\0');
    p->dialed = true;
    mesh_link_peer_redial(link, p, mesh_clock_now());
}

static void print_missing(const mesh_link *link, const char *node, mesh_buf *out)
{
    mesh_missing missing = { .kind = "link", .node = node, .out = out };
    for (const mesh_link_peer *peer = link->peers; peer < link->peers + link->n_nodes; peer++) {
        if (peer->state == LINK_HELLO) {
            mesh_missing_add(&missing, peer->node->name, mesh_clock_now().mono - peer->down_at);
        }
    }
    mesh_missing_end(&missing);
}

void mesh_link_print_stats(const mesh_link *link, const char *node, mesh_buf *out)
{
    mesh_stats_set(link->stats, LINK_STAT_REFUSED_KEY, mesh_link_auth_refused());
    mesh_stats_print(link->stats, node, out);
    print_missing(link, node, out);
    mesh_ms uptime = mesh_clock_now().mono - link->began.mono;
    mesh_buf_printf(out,
                    "# HELP parley_build_info The release, the commit, the supported node protocol versions and a "
                    "config checksum, as labels.\n"
                    "# TYPE parley_build_info gauge\n"
                    "parley_build_info{node=\"%s\",version=\"%s\",wire_min=\"%d\",wire_max=\"%d\",config=\"%08" PRIx32
                    "\",commit=\"%s\"} 1\n"
                    "# HELP parley_log_lost_total Log lines that the process failed to write.\n"
                    "# TYPE parley_log_lost_total counter\n"
                    "parley_log_lost_total{node=\"%s\"} %" PRIu64 "\n"
                    "# HELP parley_start_time_ms Unix time at which the node opened its links, in milliseconds.\n"
                    "# TYPE parley_start_time_ms gauge\n"
                    "parley_start_time_ms{node=\"%s\"} %" PRId64 "\n"
                    "# HELP parley_uptime_seconds Seconds since the node opened its links.\n"
                    "# TYPE parley_uptime_seconds gauge\n"
                    "parley_uptime_seconds{node=\"%s\"} %" PRId64 "\n",
                    node, MESH_VERSION, LINK_VERSION_MIN, LINK_VERSION, mesh_conf_checksum(link->conf), mesh_commit(),
                    node, mesh_log_lost(), node, (int64_t)link->began.wall, node, (int64_t)(uptime / 1000));
    mesh_buf_printf(out,
                    "# HELP parley_supported_level Highest feature level that the node's release supports.\n"
                    "# TYPE parley_supported_level gauge\n"
                    "parley_supported_level{node=\"%s\"} %d\n",
                    node, STORE_GROUP_LEVEL);
    if (link->loop != NULL) {
        mesh_buf_printf(out,
                        "# HELP parley_loop_busy_seconds_total Time for which the event loop was not idle.\n"
                        "# TYPE parley_loop_busy_seconds_total counter\n"
                        "parley_loop_busy_seconds_total{node=\"%s\"} %.3f\n",
                        node, mesh_loop_busy_seconds(link->loop));
    }
    mesh_log_writer_print_stats(node, out);
    mesh_file_guard_print_stats(node, out);
    mesh_cpu_wait_print(&link->cpu_wait, node, out);
    mesh_link_ping_print_stats(link, node, out);
}

/* Connection state machine of one peer. It reacts to hellos, timeouts and broken connections, and calls the node's
 * `up` and `down` handlers.
 *
 *   dialer:   HELLO --response--> UP --timeout, disconnect, full queue--> HELLO, with a new socket and identity
 *   listener: DOWN  --hello-----> UP --timeout, disconnect, full queue--> DOWN, and the identity is discarded
 *
 * An identity is a ZeroMQ routing ID of the form name.boot.number: the dialer's name, its random boot ID, and a socket
 * counter. A late frame from an earlier connection must not be mistaken for one from the current connection. Each
 * identity is therefore used by only one socket:
 * - The dialer closes its old socket before the new one sends a hello.
 * - The listener accepts a new identity only if its number is higher than any that the same boot ID has used.
 *
 * Two running processes can have one name. All listeners must prefer the same one, so they go by the start time. A
 * rejected edge keeps dialing, and takes over when the preferred one is gone.
 *
 * If only the listener considers the link down, the listener stops responding. The dialer times out and redials. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "mesh/base/num.h"
#include "mesh/conf/regions.h"
#include "mesh/link/link_priv.h"
#include "mesh/os/log.h"
#include "mesh/version.h"
#include "mesh/wire/fault.h"

#define FIRST_RESOLVE_MS 5 /* most lookups end within this time */
#define TO(state) (1u << (state))
static const struct {
    const char *name;
    unsigned next;
} states[LINK_STATES] = {
    [LINK_DOWN] = { "away", TO(LINK_HELLO) | TO(LINK_UP) },
    [LINK_HELLO] = { "hello", TO(LINK_UP) },
    [LINK_UP] = { "up", TO(LINK_HELLO) | TO(LINK_DOWN) },
};

static void move_to(mesh_link_peer *peer, mesh_link_state state)
{
    assert((states[peer->state].next & TO(state)) != 0);
    peer->state = state;
}

void mesh_link_peer_send(mesh_link *link, mesh_link_peer *peer, const Mesh__Msg *msg)
{
    mesh_buf bytes = { 0 };
    mesh_frame_put(&bytes, msg);
    zmq_msg_t frame;
    int rc = zmq_msg_init_size(&frame, bytes.size);
    assert(rc == 0);
    memcpy(zmq_msg_data(&frame), bytes.data, bytes.size);
    mesh_buf_fini(&bytes);
    /* Do not queue a hello that cannot be sent now, because the next tick sends another one. */
    if (peer->state == LINK_HELLO) {
        if (peer->socket != NULL) {
            (void)mesh_link_sock_send(peer->socket, NULL, &frame);
        }
        zmq_msg_close(&frame);
    } else {
        mesh_link_queue_put(link, peer, &frame);
    }
}

static Mesh__NodeHello own_hello(const mesh_link *link)
{
    Mesh__NodeHello hello = MESH__NODE_HELLO__INIT;
    hello.node = (char *)link->node->name;
    hello.role = (char *)mesh_role_name(link->node->role);
    hello.boot = link->boot;
    hello.cluster = (char *)mesh_conf_str(link->conf, "cluster.name");
    hello.min_version = LINK_VERSION_MIN;
    hello.max_version = LINK_VERSION;
    hello.level = STORE_GROUP_LEVEL;
    hello.started_ms = (uint64_t)link->began.wall;
    hello.cluster_level = link->min_level;
    if (link->node->role == MESH_OPERATOR) {
        hello.by = (char *)(uintptr_t)mesh_os_user();
    }
    return hello;
}

void mesh_link_peer_send_hello(mesh_link *link, mesh_link_peer *peer)
{
    Mesh__NodeHello hello = own_hello(link);
    MESH_MSG(msg, NODE_HELLO, node_hello, &hello);
    mesh_link_peer_send(link, peer, &msg);
}

static void send_to_rejected(mesh_link *link, const char *rid, const Mesh__Msg *msg)
{
    mesh_buf bytes = { 0 };
    zmq_msg_t frame;
    mesh_frame_put(&bytes, msg);
    int rc = zmq_msg_init_size(&frame, bytes.size);
    assert(rc == 0);
    memcpy(zmq_msg_data(&frame), bytes.data, bytes.size);
    mesh_buf_fini(&bytes);
    (void)mesh_link_sock_send(link->listener, rid, &frame);
    zmq_msg_close(&frame);
}

void mesh_link_peer_redial(mesh_link *link, mesh_link_peer *peer, mesh_time now)
{
    mesh_link_sock_close(&peer->socket, 0);
    peer->broken = false;
    peer->dialed_at = now.mono;
    bool local = link->node->role == MESH_OPERATOR && peer->node->local[0] != '\0';
    const char *endpoint = local ? peer->node->local : peer->node->endpoint;
    bool secure = strncmp(endpoint, "tcp://", 6) == 0;
    /* inproc has no handshake, so it is connected at once */
    peer->connected = strncmp(endpoint, "inproc://", 9) == 0;
    peer->next_hello = now.mono;
    const mesh_link_endpoints all = mesh_link_dns_resolve(endpoint);
    peer->resolve_at = strcmp(all.at[0], endpoint) == 0 ? MESH_NEVER : now.mono + FIRST_RESOLVE_MS;
    if (all.n > 0) {
        /* The addresses take turns, because only one of them may be reachable. */
        const char *key = mesh_link_auth_server_key(peer->node, peer->attempt / all.n);
        memcpy(peer->address, all.at[peer->attempt++ % all.n], sizeof peer->address);
        mesh_link_rid(peer->rid, link->node->name, link->boot, ++peer->socket_n);
        peer->socket = mesh_link_sock_dial(link->loop, peer->address, key, peer->rid, secure ? &link->keys : NULL);
    }
    if (all.n > 0 && peer->socket == NULL) {
        mesh_log(MESH_ERROR, "dial_failed", "peer=%s endpoint=%s reason=%s", peer->node->name, endpoint,
                 zmq_strerror(zmq_errno()));
    }
    if (peer->state != LINK_HELLO) {
        move_to(peer, LINK_HELLO);
        peer->down_at = now.mono;
    }
}

bool mesh_link_peer_has_moved(mesh_link_peer *peer, mesh_time now)
{
    if (now.mono < peer->resolve_at) {
        return false;
    }
    peer->resolve_at = now.mono + mesh_earlier(now.mono - peer->dialed_at, MESH_LINK_DNS_FIRST_MS);
    const mesh_link_endpoints all = mesh_link_dns_resolve(peer->node->endpoint);
    return all.n > 0 && strcmp(all.at[(peer->attempt - 1) % all.n], peer->address) != 0;
}

/* Each command connects to every node of `parley serve`, and a container's health check runs one twice a minute. */
static mesh_level log_level_of(const mesh_link *link, const mesh_link_peer *peer)
{
    return peer->node->role == MESH_OPERATOR && link->node->local[0] != '\0' ? MESH_DEBUG : MESH_INFO;
}

static void come_up(mesh_link *link, mesh_link_peer *peer, const Mesh__NodeHello *hello, mesh_time now)
{
    uint64_t boot = hello->boot;
    move_to(peer, LINK_UP);
    peer->started_ms = hello->started_ms;
    peer->rival_boot = 0;
    peer->rival_logged = false;
    peer->level = hello->level;
    peer->cluster_level = hello->cluster_level;
    peer->broken = peer->closed = false;
    peer->boot = boot;
    peer->received_at = now.mono;
    peer->next_ping = now.mono + LINK_PING_MS;
    peer->measure_at = now.mono + (mesh_regions_differ(link->node, peer->node) ? 0 : LINK_MEASURE_MS);
    peer->n_round_trips = 0;
    mesh_stats_add(link->stats, LINK_STAT_UPS, 1);
    mesh_stats_set(link->stats, LINK_STAT_PEERS_UP, mesh_stats_get(link->stats, LINK_STAT_PEERS_UP) + 1);
    mesh_log(log_level_of(link, peer), "peer_up", "peer=%s boot=%016" PRIx64, peer->node->name, boot);
    if (link->handler.up != NULL) {
        link->handler.up(link->arg, peer->index, boot, now);
    }
}

void mesh_link_peer_down(mesh_link *link, mesh_link_peer *peer, mesh_time now, const char *reason)
{
    assert(peer->state == LINK_UP);
    mesh_link_list_clear(&peer->out);
    mesh_link_backlog_clear(link, peer);
    if (peer->dialed) {
        /* After a closed connection, first try what has worked. A router has time for only one attempt. */
        if (peer->broken) {
            peer->attempt--;
        }
        mesh_link_peer_redial(link, peer, now);
    } else {
        mesh_table_remove(link->by_rid, mesh_table_str(peer->rid));
        move_to(peer, LINK_DOWN);
        peer->broken = false;
    }
    mesh_stats_add(link->stats, LINK_STAT_DOWNS, 1);
    if (peer->node->role != MESH_OPERATOR) {
        mesh_stats_add(link->stats, LINK_STAT_NODE_DOWNS, 1);
    }
    mesh_stats_set(link->stats, LINK_STAT_PEERS_UP, mesh_stats_get(link->stats, LINK_STAT_PEERS_UP) - 1);
    mesh_log(log_level_of(link, peer), "peer_down", "peer=%s reason=%s", peer->node->name, reason);
    if (link->handler.down != NULL) {
        link->handler.down(link->arg, peer->index, now);
    }
}

/* Returns the highest socket number that was accepted from an earlier process with this boot ID, or 0. */
static uint64_t old_socket_n(const mesh_link_peer *peer, uint64_t boot)
{
    uint64_t highest = 0;
    for (unsigned i = 0; i < LINK_OLD_BOOTS; i++) {
        highest = peer->old_boots[i].boot == boot ? mesh_max(highest, peer->old_boots[i].socket_n) : highest;
    }
    return highest;
}

/* Returns true if this hello is older than one that was already accepted. */
static bool is_late(const mesh_link_peer *peer, uint64_t boot, uint64_t number)
{
    return number <= (boot == peer->boot ? peer->socket_n : old_socket_n(peer, boot));
}

/* If the node has an endpoint, the older process is the one that the other nodes have dialed. Of two edges, the newer
 * one is preferred, because the older may be draining. */
static bool outranks(const Mesh__NodeHello *hello, const mesh_link_peer *peer)
{
    if (hello->started_ms == 0 || peer->started_ms == 0) {
        return old_socket_n(peer, hello->boot) == 0;
    }
    bool newer =
        hello->started_ms != peer->started_ms ? hello->started_ms > peer->started_ms : hello->boot > peer->boot;
    return newer == (peer->node->endpoint[0] == '\0');
}

/* Returns true if another process keeps the name. Once that one has shown that it still runs, both sides log it. */
static bool is_duplicate(mesh_link *link, mesh_link_peer *peer, const char *rid, const Mesh__NodeHello *hello,
                         mesh_time now)
{
    if (peer->state != LINK_UP || hello->boot == peer->boot || outranks(hello, peer)) {
        return false;
    }
    Mesh__NodePing ping = MESH__NODE_PING__INIT;
    MESH_MSG(probe, NODE_PING, node_ping, &ping);
    mesh_link_peer_send(link, peer, &probe); /* only a send reveals that a process has exited */
    if (peer->rival_boot == 0) {
        peer->rival_at = now.mono;
    }
    peer->rival_logged = peer->rival_logged && peer->rival_boot == hello->boot;
    peer->rival_boot = hello->boot;
    if (!peer->broken && !peer->rival_logged && peer->received_at > peer->rival_at + LINK_PING_MS) {
        Mesh__Fault fault = MESH__FAULT__INIT;
        fault.code = FAULT_CONFLICT;
        MESH_MSG(notice, FAULT, fault, &fault);
        send_to_rejected(link, rid, &notice);
        mesh_log(MESH_ERROR, "duplicate_node", "name=%s next=%s", peer->node->name,
                 "two processes use this name; stop one");
        peer->rival_logged = true;
    }
    if (!peer->broken && peer->rival_logged) {
        mesh_stats_add(link->stats, LINK_STAT_DUPLICATES, 1);
    }
    return !peer->broken;
}

/* A second router or store must not wait. It would take the name when the first one restarts, although the other nodes
 * cannot reach it. It must not drain either, which would act in the name of the first. */
void mesh_link_peer_rejected(const mesh_link *link, const mesh_link_peer *peer, const Mesh__Msg *msg)
{
    if (msg->body_case != MESH__MSG__BODY_FAULT || msg->fault->code != FAULT_CONFLICT) {
        return;
    }
    bool waits = link->node->endpoint[0] == '\0';
    mesh_log(MESH_ERROR, "duplicate_node", "rejected_by=%s next=%s", peer->node->name,
             waits ? "another process has this node's name, and this one waits until it is gone; stop one"
                   : "another process has this node's name, so this one exits");
    if (!waits) {
        _exit(1);
    }
}

static mesh_link_peer *accept_hello(mesh_link *link, mesh_link_peer *peer, const char *rid,
                                    const Mesh__NodeHello *hello, uint64_t number, mesh_time now)
{
    uint64_t boot = hello->boot;
    /* The peer is already up on this connection. It repeated its hello because our response was slow, so respond
     * again. */
    if (peer->state == LINK_UP && strcmp(peer->rid, rid) == 0) {
        mesh_link_peer_send_hello(link, peer);
        return peer;
    }
    if (is_late(peer, boot, number) || is_duplicate(link, peer, rid, hello, now)) {
        mesh_stats_add(link->stats, LINK_STAT_REFUSED_LATE, 1);
        return NULL;
    }
    if (peer->state == LINK_UP) {
        mesh_link_peer_down(link, peer, now, "replaced by a new connection");
    }
    if (peer->boot != 0 && peer->boot != boot && peer->node->role != MESH_OPERATOR) {
        peer->old_boots[peer->n_old_boots % LINK_OLD_BOOTS].boot = peer->boot;
        peer->old_boots[peer->n_old_boots++ % LINK_OLD_BOOTS].socket_n = peer->socket_n;
    }
    memcpy(peer->rid, rid, strlen(rid) + 1);
    (void)snprintf(peer->audit.by, sizeof peer->audit.by, "%s", hello->by);
    peer->audit.action = NULL;
    peer->audit.corr = 0;
    peer->socket_n = number;
    mesh_table_put(link->by_rid, mesh_table_str(peer->rid), peer);
    mesh_link_peer_send_hello(link, peer);
    come_up(link, peer, hello, now);
    return peer;
}

mesh_link_peer *mesh_link_peer_handle_hello(mesh_link *link, mesh_link_peer *dialed, const char *rid, const char *user,
                                            const Mesh__NodeHello *hello, mesh_time now)
{
    if (dialed != NULL) {
        dialed->is_outdated = mesh_link_hello_is_outdated(hello);
        /* Ignore the hello if the peer is marked broken, because the connection on which it arrived has since been
         * lost. The next connection starts a new handshake. */
        if (dialed->broken || !mesh_link_hello_answer(link, dialed, hello)) {
            return NULL;
        }
        if (dialed->state == LINK_HELLO) {
            come_up(link, dialed, hello, now);
        } else if (dialed->boot != hello->boot) {
            dialed->broken = true;
            link->urgent = true;
        }
        return dialed;
    }
    uint64_t number;
    mesh_link_peer *peer = mesh_link_hello_inbound(link, rid, user, hello, &number);
    if (peer == NULL && !mesh_link_hello_is_compatible(hello)) {
        /* Our hello has our versions, so the rejected node can also log the mismatch. */
        Mesh__NodeHello own = own_hello(link);
        MESH_MSG(msg, NODE_HELLO, node_hello, &own);
        send_to_rejected(link, rid, &msg);
    }
    return peer != NULL ? accept_hello(link, peer, rid, hello, number, now) : NULL;
}

bool mesh_link_was_closed(const mesh_link *link, mesh_peer peer)
{
    return link->peers[peer].closed;
}

bool mesh_link_is_connected(const mesh_link *link, mesh_peer peer)
{
    return link->peers[peer].connected && !link->peers[peer].broken;
}

bool mesh_link_is_outdated(const mesh_link *link, mesh_peer peer)
{
    return link->peers[peer].is_outdated;
}

uint32_t mesh_link_level(const mesh_link *link, mesh_peer peer)
{
    return link->peers[peer].level;
}

uint64_t mesh_link_started_ms(const mesh_link *link, mesh_peer peer)
{
    return link->peers[peer].started_ms;
}

uint32_t mesh_link_cluster_level(const mesh_link *link, mesh_peer peer)
{
    return link->peers[peer].cluster_level;
}

void mesh_link_require_level(mesh_link *link, uint32_t level)
{
    if (level <= link->min_level) {
        return;
    }
    link->min_level = level;
    for (size_t i = 0; i < link->n_nodes; i++) {
        mesh_link_peer *peer = &link->peers[i];
        if (peer->state == LINK_UP && peer->level < level && peer->node->role != MESH_OPERATOR) {
            peer->broken = true;
            link->urgent = true;
        }
    }
}

/* Receives frames from all peers. Link-level messages are handled here, and all others go to the node's message
 * handler.
 *
 * Each event loop iteration processes connection events and reads up to LINK_DRAIN_FRAMES frames per socket. Control
 * frames (mesh/msg/control.h) are handled immediately. Other frames go into the backlog (link_backlog.c), which is
 * processed for up to LINK_TURN_MS per iteration.
 *
 * A frame is delivered only if all of it can be parsed and its sender is up. With CURVE, the connection's key must
 * also belong to the name that the sender uses. */
#include <string.h>

#include "mesh/base/array.h"
#include "mesh/base/num.h"
#include "mesh/base/table.h"
#include "mesh/conf/facts.h"
#include "mesh/link/link_priv.h"
#include "mesh/os/file_guard.h"
#include "mesh/os/log.h"

#define PREFETCH_MIN 3    /* fewer lookups gain nothing from waiting together */
#define FRAME_MSGS 65536u /* a frame with more messages is malformed */

static void handle_events(mesh_link *link, mesh_link_peer *peer, mesh_time now)
{
    mesh_link_event event;
    while ((event = mesh_link_sock_event(peer->socket)) != MESH_LINK_NONE) {
        switch (event) {
        case MESH_LINK_CONNECTED:
            peer->connected = true;
            peer->next_hello = now.mono;
            break;
        case MESH_LINK_REFUSED:
            mesh_log(MESH_WARN, "key_refused_by", "peer=%s", peer->node->name);
            break;
        case MESH_LINK_DISCONNECTED:
            /* The connection was lost or could not be established. Frames that were already received are still read,
             * and the next tick redials. */
            peer->broken = true;
            link->urgent = true;
            break;
        case MESH_LINK_NONE:
        default:
            break;
        }
    }
}

/* Unpacks all messages of a frame into link->inbox. Returns their number, or -1 if the frame is malformed. */
static long unpack_frame(mesh_link *link, mesh_slice bytes)
{
    mesh_arena_reset(link->arena);
    mesh_frame_reader reader;
    if (mesh_frame_open(&reader, bytes) != MESH_OK) {
        return -1;
    }
    for (size_t n = 0;; n++) {
        MESH_ARRAY_GROW(link->inbox, n, link->inbox_cap, 64);
        mesh_err err = mesh_frame_next(&reader, link->arena, &link->inbox[n].msg, &link->inbox[n].packed);
        if (err == MESH_AGAIN) {
            return (long)n;
        }
        if (err != MESH_OK || n == FRAME_MSGS) {
            return -1;
        }
    }
}

static void print_facts(mesh_link *link, mesh_buf *out)
{
    if (link->handler.facts != NULL) {
        link->handler.facts(link->arg, out);
    } else {
        mesh_facts_print(link->conf, link->conf, link->node->role, out);
    }
}

static void answer_stats(mesh_link *link, mesh_link_peer *peer, const Mesh__Msg *ask)
{
    mesh_buf text = { 0 }, facts = { 0 };
    if (ask->stats->facts) {
        mesh_file_guard_enter();
        print_facts(link, &facts);
        mesh_file_guard_leave();
    }
    if (link->handler.stats != NULL) {
        link->handler.stats(link->arg, &text);
    }
    if (text.size > MESH_MSG_MAX / 2) { /* too long for one message: truncate at a line boundary */
        text.size = MESH_MSG_MAX / 2;
        while (text.size > 0 && text.data[text.size - 1] != '\n') {
            text.size--;
        }
    }
    mesh_buf_put(&text, "", 1);
    Mesh__StatsText answer = MESH__STATS_TEXT__INIT;
    answer.text = (char *)text.data;
    answer.facts = (ProtobufCBinaryData){ facts.size, facts.data };
    MESH_MSG(msg, STATS_TEXT, stats_text, &answer);
    msg.corr = ask->corr;
    mesh_link_peer_send(link, peer, &msg);
    mesh_buf_fini(&text);
    mesh_buf_fini(&facts);
}

/* Handles a link-level message, such as a ping. Returns false for any other message, which belongs to the node's
 * message handler. */
static bool node_message(mesh_link *link, mesh_link_peer *peer, const Mesh__Msg *msg)
{
    switch (msg->body_case) {
    case MESH__MSG__BODY_NODE_PING: {
        Mesh__NodePong pong = MESH__NODE_PONG__INIT;
        pong.n = msg->node_ping->n;
        MESH_MSG(answer, NODE_PONG, node_pong, &pong);
        mesh_link_peer_send(link, peer, &answer);
        return true;
    }
    case MESH__MSG__BODY_NODE_PONG:
        mesh_link_ping_handle_pong(link, peer, msg->node_pong);
        return true;
    case MESH__MSG__BODY_STATS:
        answer_stats(link, peer, msg);
        return true;
    default:
        return false;
    }
}

/* Returns true if this node is a store and msg is a request that one of these `parley` subcommands needs:
 * - `backup` copies the store's rows, and reports its success.
 * - `archive` copies the rows and the log.
 * - `reports` reads abuse reports.
 * - `console` also reads names, and deletes reported messages.
 * - `push why` and `push test` query and send notifications.
 * - `message why` reads the state of deliveries.
 * - `hooks` reads the webhook backlog.
 * - `cold` manages cold storage.
 * - `retention` applies a pending retention period.
 * - `user` exports or erases a user's data.
 * - `tenant` also lists a tenant's chats, reports and users, deletes the chats, and reads and sets its row. */
static bool is_store_request(const mesh_link *link, const Mesh__Msg *msg)
{
    switch (msg->body_case) {
    case MESH__MSG__BODY_STATE_ASK:
    case MESH__MSG__BODY_STATE_DONE:
    case MESH__MSG__BODY_TAIL_ASK:
    case MESH__MSG__BODY_BACKUP_DONE:
    case MESH__MSG__BODY_REPORTS_READ:
    case MESH__MSG__BODY_REPORT_DONE:
    case MESH__MSG__BODY_ERASE:
    case MESH__MSG__BODY_HISTORY:
    case MESH__MSG__BODY_USER_CHATS:
    case MESH__MSG__BODY_STATE_READ:
    case MESH__MSG__BODY_RECORDS_READ:
    case MESH__MSG__BODY_PUSH_ASK:
    case MESH__MSG__BODY_DELIVERY_QUERY:
    case MESH__MSG__BODY_HOOKS_READ:
    case MESH__MSG__BODY_COLD_COMMAND:
    case MESH__MSG__BODY_RETENTION_APPLY:
    case MESH__MSG__BODY_CARD_ASK:
    case MESH__MSG__BODY_HEADS:
    case MESH__MSG__BODY_TENANT_NAMES:
    case MESH__MSG__BODY_DIRECTORY_SCAN:
    case MESH__MSG__BODY_TENANT_SCAN:
    case MESH__MSG__BODY_TENANT_GET:
    case MESH__MSG__BODY_TENANT_SET:
    case MESH__MSG__BODY_CHAT_DELETE:
        return link->node->role == MESH_STORE;
    case MESH__MSG__BODY_CHANGE:
        return link->node->role == MESH_STORE && msg->change->op == MESH__CHANGE_OP__CHANGE_DELETE;
    default:
        return false;
    }
}

/* Authorizes a message by the role of its sender:
 * - An operator may only send commands, revoke tokens and send the store requests listed above.
 * - A router may forward commands to an edge.
 * - Apart from that, nodes may send everything except commands. */
static bool may_send(const mesh_link *link, const mesh_link_peer *peer, const Mesh__Msg *msg)
{
    bool command = msg->body_case == MESH__MSG__BODY_OPERATE || msg->body_case == MESH__MSG__BODY_SLOT_MOVE;
    if (peer->node->role == MESH_OPERATOR) {
        return command || is_store_request(link, msg) ||
               (msg->body_case == MESH__MSG__BODY_REVOKE && link->node->role == MESH_ROUTER);
    }
    return !command || (peer->node->role == MESH_ROUTER && link->node->role == MESH_EDGE);
}

/* Announces the n messages of the frame that start at index `from`, or as many as one batch of lookups holds. */
static void prefetch(mesh_link *link, size_t from, size_t n)
{
    if (link->handler.prefetch == NULL || n < PREFETCH_MIN) {
        return;
    }
    const Mesh__Msg *messages[MESH_TABLE_MANY];
    n = mesh_min(n, MESH_TABLE_MANY);
    for (size_t i = 0; i < n; i++) {
        messages[i] = link->inbox[from + i].msg;
    }
    link->handler.prefetch(link->arg, messages, n);
}

/* Handles one frame. `peer` is the sender, or NULL if no hello from the sender has been accepted yet. `rid` is the
 * sender's routing ID, or NULL if this node dialed the sender. */
static void handle_frame(mesh_link *link, mesh_link_peer *peer, const char *rid, const char *user, mesh_slice bytes,
                         mesh_time now)
{
    mesh_link_peer *dialed = rid == NULL ? peer : NULL;
    mesh_stats_add(link->stats, LINK_STAT_FRAMES_IN, 1);
    mesh_stats_add(link->stats, LINK_STAT_BYTES_IN, bytes.size);
    long n = unpack_frame(link, bytes);
    if (n < 0) {
        mesh_stats_add(link->stats, LINK_STAT_MALFORMED, 1);
        return;
    }
    mesh_stats_add(link->stats, LINK_STAT_MSGS_IN, (uint64_t)n);
    for (long i = 0; i < n; i++) {
        const Mesh__Msg *msg = link->inbox[i].msg;
        if (msg->body_case == MESH__MSG__BODY_NODE_HELLO) {
            peer = mesh_link_peer_handle_hello(link, dialed, rid, user, msg->node_hello, now);
            continue;
        }
        if (peer == NULL || peer->state != LINK_UP) {
            dialed != NULL ? mesh_link_peer_rejected(link, dialed, msg) : (void)0;
            mesh_stats_add(link->stats, LINK_STAT_DROPPED_IN, 1);
            continue;
        }
        if (i % MESH_TABLE_MANY == 0) {
            prefetch(link, (size_t)i, (size_t)(n - i));
        }
        if (node_message(link, peer, msg)) {
            continue;
        }
        if (!may_send(link, peer, msg)) {
            mesh_stats_add(link->stats, LINK_STAT_DENIED, 1);
        } else {
            if (peer->node->role == MESH_OPERATOR) {
                mesh_link_audit_asked(peer, msg);
            }
            if (!mesh_link_reload_command(link, peer, msg, now)) {
                link->handler.message(link->arg, peer->index, msg, link->inbox[i].packed, now);
            }
        }
    }
}

static mesh_slice slice_of(zmq_msg_t *frame)
{
    return (mesh_slice){ zmq_msg_data(frame), zmq_msg_size(frame) };
}

/* Returns the name of the node whose key authenticated the connection. A Unix socket connection counts as the operator,
 * because only the user who runs the nodes can open the socket. Returns NULL for inproc, which no other process can
 * reach. */
static const char *user_of(const mesh_link *link, zmq_msg_t *frame)
{
    if (link->secure) {
        return zmq_msg_gets(frame, "User-Id");
    }
    /* Frames from a Unix socket have the Socket-Type property; inproc frames do not. */
    return zmq_msg_gets(frame, "Socket-Type") != NULL ? "operator" : NULL;
}

static void handle_peer_frame(mesh_link *link, mesh_link_peer *peer, zmq_msg_t *frame, mesh_time now)
{
    if (peer->dialed) {
        handle_frame(link, peer, NULL, NULL, slice_of(frame), now);
        return;
    }
    char rid[LINK_RID_MAX + 1];
    memcpy(rid, peer->rid, sizeof rid);
    handle_frame(link, peer, rid, user_of(link, frame), slice_of(frame), now);
}

/* Records that a known peer is alive, and handles or queues its frame. While the peer is up, its frames go into its
 * backlog. A control frame skips the backlog. */
static void arrived(mesh_link *link, mesh_link_peer *peer, zmq_msg_t *frame, mesh_time now)
{
    peer->received_at = now.mono;
    if (peer->state != LINK_UP || mesh_control_frame(slice_of(frame))) {
        handle_peer_frame(link, peer, frame, now);
    } else {
        mesh_link_backlog_put(link, peer, frame);
    }
}

static void handle_listener_frame(mesh_link *link, zmq_msg_t *id, zmq_msg_t *frame, mesh_time now)
{
    char rid[LINK_RID_MAX + 1];
    size_t size = zmq_msg_size(id);
    if (size > LINK_RID_MAX || memchr(zmq_msg_data(id), '\0', size) != NULL) { /* not a valid node identity */
        mesh_stats_add(link->stats, LINK_STAT_MALFORMED, 1);
        return;
    }
    memcpy(rid, zmq_msg_data(id), size);
    rid[size] = '\0';
    const char *user = user_of(link, frame);
    mesh_link_peer *peer = mesh_table_get(link->by_rid, mesh_table_str(rid));
    if (peer == NULL) {
        handle_frame(link, NULL, rid, user, slice_of(frame), now);
    } else if (mesh_link_hello_is(link, user, peer->node->name)) {
        arrived(link, peer, frame, now);
    } else {
        mesh_stats_add(link->stats, LINK_STAT_REFUSED_NAME, 1); /* the sender used the routing ID of another node */
    }
}

/* Reads frames from a dialed peer, or from the listener if peer is NULL. Returns true if more may be pending. */
static bool drain(mesh_link *link, mesh_link_peer *peer, mesh_time now)
{
    mesh_err err = MESH_OK;
    unsigned n = 0;
    mesh_link_sock *socket = peer != NULL ? peer->socket : link->listener;
    for (; n < LINK_DRAIN_FRAMES && link->backlog < LINK_BACKLOG_MAX && (err == MESH_OK || err == MESH_MALFORMED);
         n++) {
        zmq_msg_t id;
        zmq_msg_t frame;
        zmq_msg_init(&id);
        zmq_msg_init(&frame);
        err = mesh_link_sock_receive(socket, peer != NULL ? NULL : &id, &frame);
        if (err == MESH_MALFORMED) {
            mesh_stats_add(link->stats, LINK_STAT_MALFORMED, 1);
        } else if (err == MESH_OK && peer != NULL) {
            arrived(link, peer, &frame, now);
        } else if (err == MESH_OK) {
            handle_listener_frame(link, &id, &frame, now);
        }
        zmq_msg_close(&id);
        zmq_msg_close(&frame);
    }
    return err == MESH_OK || err == MESH_MALFORMED;
}

static void handle_next(mesh_link *link, mesh_link_peer *peer, mesh_time now)
{
    zmq_msg_t frame;
    link->waited_ms = now.mono - peer->in.first->received_at;
    mesh_link_backlog_take(link, peer, &frame);
    handle_peer_frame(link, peer, &frame, now);
    zmq_msg_close(&frame);
    link->waited_ms = 0;
}

mesh_ms mesh_link_waited_ms(const mesh_link *link)
{
    return link->waited_ms;
}

/* Handles received frames from the backlog for up to LINK_TURN_MS. Returns true if frames remain. If a peer's
 * connection broke, all of its frames are handled first, because the next tick takes that peer down and discards its
 * backlog. */
static bool process_backlog(mesh_link *link, mesh_time now)
{
    for (size_t i = 0; link->backlog > 0 && i < link->n_peers; i = mesh_link_after(link, i)) {
        while (link->peers[i].broken && link->peers[i].in.first != NULL) {
            handle_next(link, &link->peers[i], now);
        }
    }
    mesh_ms until = mesh_clock_now().mono + LINK_TURN_MS;
    mesh_link_peer *peer;
    while ((peer = mesh_link_backlog_next(link)) != NULL) {
        handle_next(link, peer, now);
        if (mesh_clock_now().mono >= until) {
            return link->backlog > 0;
        }
    }
    return false;
}

bool mesh_link_receive(mesh_link *link, mesh_time now)
{
    bool more = false;
    if (link->listener != NULL) {
        more = drain(link, NULL, now);
    }
    for (size_t i = 0; i < link->n_nodes; i++) {
        mesh_link_peer *peer = &link->peers[i];
        if (peer->socket != NULL) {
            handle_events(link, peer, now);
            more = drain(link, peer, now) || more;
        }
    }
    return process_backlog(link, now) || more;
}

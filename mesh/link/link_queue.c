/* Per-peer send queue: passes frames to ZeroMQ and queues those that it does not accept yet.
 *
 * To preserve order, a new frame is queued whenever another frame is already waiting for that peer. Control frames wait
 * only behind other control frames. */
#include "mesh/link/link_priv.h"

static void set_broken(mesh_link *link, mesh_link_peer *peer)
{
    peer->broken = true;
    link->urgent = true;
}

/* Passes a frame to ZeroMQ, which takes ownership only if the result is MESH_LINK_SENT. */
static mesh_link_sent try_send(mesh_link *link, mesh_link_peer *peer, zmq_msg_t *frame)
{
    mesh_link_sock *socket = peer->dialed ? peer->socket : link->listener;
    if (socket == NULL) {
        return MESH_LINK_GONE;
    }
    mesh_link_sent sent = mesh_link_sock_send(socket, peer->dialed ? NULL : peer->rid, frame);
    peer->sent = peer->sent || sent == MESH_LINK_SENT;
    peer->closed = peer->closed || sent == MESH_LINK_GONE;
    return sent;
}

static uint64_t count_msgs(const uint8_t *frame, size_t size)
{
    uint64_t n = 0;
    for (size_t at = 1; at + 4 <= size; at += 4 + mesh_get_u32le(frame + at)) {
        n++;
    }
    return n;
}

static void count_out(mesh_link *link, zmq_msg_t *frame)
{
    mesh_stats_add(link->stats, LINK_STAT_FRAMES_OUT, 1);
    mesh_stats_add(link->stats, LINK_STAT_BYTES_OUT, zmq_msg_size(frame));
    mesh_stats_add(link->stats, LINK_STAT_MSGS_OUT, count_msgs(zmq_msg_data(frame), zmq_msg_size(frame)));
}

static bool is_control(zmq_msg_t *frame)
{
    return mesh_control_frame((mesh_slice){ zmq_msg_data(frame), zmq_msg_size(frame) });
}

void mesh_link_queue_put(mesh_link *link, mesh_link_peer *peer, zmq_msg_t *frame)
{
    mesh_link_sent sent = MESH_LINK_WAIT;
    size_t size = zmq_msg_size(frame);
    if (peer->broken) {
        sent = MESH_LINK_GONE;
    } else {
        count_out(link, frame);
        if (peer->out.first == NULL || (!peer->out.first->is_control && is_control(frame))) {
            sent = try_send(link, peer, frame);
        }
    }
    if (sent == MESH_LINK_WAIT && peer->out.bytes + size <= LINK_QUEUE_MAX) {
        mesh_link_list_put(&peer->out, frame, is_control(frame));
        mesh_stats_add(link->stats, LINK_STAT_WAITED, 1);
    } else if (sent != MESH_LINK_SENT) {
        if (sent == MESH_LINK_WAIT) {
            mesh_stats_add(link->stats, LINK_STAT_OVERFLOWS, 1);
        }
        mesh_stats_add(link->stats, LINK_STAT_DROPPED_OUT, 1);
        set_broken(link, peer);
    }
    zmq_msg_close(frame);
}

void mesh_link_queue_flush(mesh_link *link, mesh_link_peer *peer)
{
    while (peer->out.first != NULL && !peer->broken) {
        mesh_link_sent sent = try_send(link, peer, &peer->out.first->frame);
        if (sent == MESH_LINK_WAIT) {
            return;
        }
        if (sent == MESH_LINK_GONE) {
            set_broken(link, peer);
            return;
        }
        zmq_msg_t taken;
        mesh_link_list_take(&peer->out, &taken);
        zmq_msg_close(&taken);
    }
}

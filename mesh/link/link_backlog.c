/* Per-peer FIFO queues of frames that were received but not yet handled. Peers are served round-robin, one frame at a
 * time, so that a busy peer does not delay the others. */
#include "mesh/link/link_priv.h"

static void count(mesh_link *link, size_t before, size_t after)
{
    link->backlog += after - before;
    mesh_stats_set(link->stats, LINK_STAT_BACKLOG, link->backlog);
}

void mesh_link_backlog_put(mesh_link *link, mesh_link_peer *peer, zmq_msg_t *frame)
{
    size_t before = peer->in.bytes;
    mesh_link_list_put(&peer->in, frame, false);
    peer->in.last->received_at = peer->received_at;
    count(link, before, peer->in.bytes);
}

mesh_link_peer *mesh_link_backlog_next(mesh_link *link)
{
    mesh_link_peer *peer = NULL;
    while (link->backlog > 0 && (peer == NULL || peer->in.first == NULL)) {
        peer = &link->peers[link->next_peer];
        link->next_peer = mesh_link_after(link, link->next_peer) % link->n_peers;
    }
    return peer;
}

void mesh_link_backlog_take(mesh_link *link, mesh_link_peer *peer, zmq_msg_t *frame)
{
    size_t before = peer->in.bytes;
    mesh_link_list_take(&peer->in, frame);
    count(link, before, peer->in.bytes);
}

void mesh_link_backlog_clear(mesh_link *link, mesh_link_peer *peer)
{
    size_t before = peer->in.bytes;
    mesh_link_list_clear(&peer->in);
    count(link, before, 0);
}
